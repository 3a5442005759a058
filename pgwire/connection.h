// One client: its bytes in, its session, its bytes out.
//
//     run():  start-up ──► messages until Terminate, the end of the stream, or a FATAL error
//
// A defect of the program that one of its statements meets is such an error (XX000), and ends
// nothing but this connection.
//
// Output is gathered in one buffer and leaves when the client waits for it (after ReadyForQuery or
// Flush, when no whole message is left to work on) or when it has grown large: a statement costs
// one recv and one send, and a slow reader holds up only itself. Input is taken a message at a
// time, so a client that does not wait for answers is held up by TCP.
//
// A notice does not wait for the end of a slow statement. After a short delay, a task beside the
// statement sends the output up to the last notice. The delay lets a quick statement cost one send,
// and be retried without the client seeing its notices twice.
//
// While a statement runs for long, tick() begins to read ahead: that is how a client that has gone
// is noticed, and what it held is released. One that went without a word (power, a gateway that
// forgot it) is found by the stream's keepalive.
#pragma once

#include <functional>
#include <memory>

#include "pgwire/cancel_registry.h"
#include "pgwire/codec.h"
#include "pgwire/sampler.h"
#include "pgwire/seating.h"
#include "runtime/env.h"
#include "runtime/start_tls.h"
#include "runtime/sync.h"
#include "sql/session/session.h"
#include "sql/session/slices.h"

namespace quorate::pgwire {

using SessionFactory = std::function<runtime::Task<Result<std::unique_ptr<sql::Session>>>(
    sql::SessionOptions options)>;

struct ConnectionOptions {
  runtime::Duration startup_limit = std::chrono::seconds(60);
  // Asked once the client has logged in. False: its start-up ends with 53300.
  std::function<bool()> admit;
  PlantedBugs planted;
  Seating* seating = nullptr;   // null: the node has one reactor
  Counter* finished = nullptr;  // this reactor's transactions
  Sampler* sampler = nullptr;
};

// A connection between two reactors.
struct MovedConnection {
  runtime::CoreId to = runtime::kStoreCore;
  Seating::Ticket ticket;  // of the seating
  std::unique_ptr<runtime::Stream> stream;
  std::shared_ptr<sql::MovedSession> session;
  Bytes in, out;
  sql::ClientWatch watch;
  std::shared_ptr<MemoryAccount> memory;
};
using Departure = std::unique_ptr<MovedConnection>;  // null: the connection has ended

void bind_parameters(const BindMessage& bind, std::vector<sql::BoundParameter>* out);

class Connection final : private sql::ResultSink {
 public:
  Connection(runtime::Env& env, std::unique_ptr<runtime::Stream> stream, SessionFactory* factory,
             CancelRegistry* cancels, ConnectionOptions options);
  ~Connection() override;
  Connection(const Connection&) = delete;

  // Returns when the connection has ended; the stream is closed. Or when it has set out for another reactor.
  runtime::Task<void> run();
  // After run().
  Departure take_departure() { return std::move(departure_); }
  // Before run(), in the place of the start-up. The constructor was given the stream.
  void arrive(sql::NodeServices* node, MovedConnection& moved);
  // From the listener, every kTick.
  static constexpr runtime::Duration kTick = std::chrono::milliseconds(500);
  void tick();
  // The server stops: idle clients go at once, others after their statement. 57P01.
  void shut_down();
  // The same, but not before the open transaction has ended.
  void drain();
  // As shut_down(), but it waits for no client that has stopped sending or reading.
  void terminate();

 private:
  runtime::Task<void> serve();
  void tell_defect();
  void end_session();
  bool depart();  // connection_move.cc
  void set_callbacks(sql::SessionOptions& options);

  // --- start-up (connection_startup.cc) ---
  runtime::Task<bool> start_up();
  runtime::Task<Result<Frame>> startup_frame();
  runtime::Task<bool> start_tls(runtime::TlsService service);
  runtime::Task<bool> open_session(StartupPacket packet);
  Status startup_options(const StartupPacket& packet, sql::SessionOptions* out,
                         std::vector<std::string_view>* unknown);

  // --- connection_password.cc ---
  runtime::Task<Result<bool>> ask_password(const sql::scram::Verifier* verifier, bool cleartext);
  runtime::Task<Result<Bytes>> password_response();

  // --- connection_call.cc ---
  // Ends the implicit transaction, and sends the result unless it fails.
  runtime::Task<Status> call_function(BytesView body);

  // --- connection_memory.cc ---
  void use_account(std::shared_ptr<MemoryAccount> account);
  std::shared_ptr<MemoryAccount> leave_account();
  // Waits for room, and makes in_ so large. 53200 if the session may not have that much.
  runtime::Task<Status> reserve_input(size_t bytes, runtime::CancelToken token);
  void follow(MemoryNotice notice);
  void end_for_memory(const Status& refusal);
  runtime::Task<void> give_up_memory(Status refusal);
  void simulate_pressure();

  // --- messages (connection.cc) ---
  runtime::Task<Result<bool>> more_input();
  bool dispatch_now(const Frame& frame);
  runtime::Task<bool> dispatch(Frame frame);
  // sampler.cc
  void begin_sample();
  runtime::Task<bool> dispatch_sampled(Frame frame);
  runtime::Task<void> query(BytesView body);
  runtime::Task<Status> extended(Frame frame);
  runtime::Task<Status> parse(BytesView body);
  Status bind(BytesView body, bool in_place);
  runtime::Task<Status> describe(BytesView body);
  void tell(const sql::Session::Description& d);
  runtime::Task<Status> execute(BytesView body);
  Status close(BytesView body);
  runtime::Task<void> sync();
  void ready();
  bool put_notifications();
  runtime::Task<Status> fill_listening(runtime::CancelToken token);
  bool sync_follows() const;
  // Sends the error of a message. False: the connection ends, and must not say that it is ready.
  bool tell_error(const Status& error);
  void fatal(const Status& error);
  // Null: the client's text is UTF-8, or it has no session yet.
  const sql::ClientEncoding* encoding() const {
    return session_ != nullptr ? session_->client_encoding() : nullptr;
  }
  bool needs_conversion(std::string_view name) const {
    return !name.empty() && encoding() != nullptr;
  }

  // --- bytes ---
  BytesView pending() const { return BytesView(in_).substr(in_at_); }
  runtime::Task<Status> fill(runtime::CancelToken token);
  runtime::Task<void> read_ahead();
  runtime::Task<Status> write_out();
  // Its two halves.
  runtime::Task<Status> begin_write();
  Status end_write(const Status& outcome);
  void schedule_notices();
  runtime::Task<void> send_notices();
  runtime::Task<Status> write_after_notices();
  // Stops the timer, and removes from the buffer what send_notices() has sent.
  void settle_notices();

  // --- sql::ResultSink ---
  void describe(const sql::ResultShape& shape) override;
  Status add_rows(const sql::ResultShape& shape, const sql::RowBatch& rows, size_t begin,
                  size_t end, const sql::IoContext& io) override;
  void complete(std::string_view tag) override;
  void suspended() override;
  void empty_query() override;
  void notice(std::string_view severity, const Status& notice) override;
  void parameter_status(std::string_view name, std::string_view value) override;
  bool should_flush() const override;
  runtime::Task<Status> flush() override;
  uint64_t mark() const override { return left_bytes_ + out_.size(); }
  bool rewind(uint64_t mark) override;
  bool has_upcoming() const override;  // connection_upcoming.cc
  void each_upcoming(absl::FunctionRef<bool(const sql::UpcomingStatement&)> visit) const override;
  void copy_out_begin(bool binary, size_t columns) override;
  void copy_out_data(BytesView data) override;
  void copy_out_end() override;
  runtime::Task<Status> copy_in_begin(bool binary, size_t columns) override;
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override;
  void copy_in_end() override;
  runtime::Task<Status> copy_both_begin() override;
  runtime::Task<Status> copy_both_write(Bytes messages) override;
  runtime::Task<Status> begin_copy(char type, bool binary, size_t columns);

  runtime::Env& env_;
  std::unique_ptr<runtime::Stream> stream_;
  SessionFactory* const factory_;
  CancelRegistry* const cancels_;
  const ConnectionOptions options_;
  CancelKey key_;
  sql::ChannelSecurity channel_;
  std::shared_ptr<MemoryAccount> memory_;  // while there is a session
  std::shared_ptr<Connection*> notified_;  // notices that are on their way watch it
  bool giving_up_ = false;                 // give_up_memory() runs
  runtime::WaitList gave_up_{*env_.executor};
  std::unique_ptr<sql::Session> session_;
  sql::Slices slices_;

  Bytes in_;
  size_t in_at_ = 0;        // what is before it has been worked on
  size_t frame_bytes_ = 0;  // of the message being worked on, at in_at_; 0: it is in held_
  Bytes held_;              // the statement's own message while COPY reads further ones
  Bytes out_;
  uint64_t left_bytes_ = 0;  // written to the stream and removed from out_ so far
  // The start of out_ that send_notices() has sent. It stays there, because a paused statement may
  // be in the middle of a message.
  size_t sent_early_ = 0;
  runtime::TimerId notice_timer_ = 0;
  bool sending_notices_ = false;
  runtime::WaitList notices_sent_{*env_.executor};
  // Marks between which the output is notices alone. A statement that runs again may repeat these.
  uint64_t notices_from_ = 0, notices_to_ = 0;
  bool flush_wanted_ = false;  // the client waits for what is in out_
  // A message that has no place in a COPY: where the next one begins means nothing any more.
  bool lost_sync_ = false;
  bool skipping_ = false;  // to the next Sync, after an error
  bool copying_ = false;
  bool streaming_ = false;  // a copy in both directions, which has no end of its own
  bool draining_ = false;
  bool terminated_ = false;
  std::optional<uint64_t> writes_since_;  // the tick in which the unfinished write began
  bool ending_ = false;                   // no further message is taken
  Status shutdown_;                       // why, where the server wants it
  bool waiting_ = false;                  // for the client's next message
  BindMessage bind_;
  std::vector<sql::BoundParameter> bound_;

  sql::ClientWatch watch_;
  runtime::KeepsAlive* const keeps_alive_;  // the stream, where it can
  uint64_t ticks_ = 0;

  Seating::Ticket ticket_;
  bool move_due_ = false;  // just after ReadyForQuery
  Departure departure_;

  // Reading ahead while a statement runs.
  Bytes ahead_;
  Status ahead_error_;
  bool reading_ahead_ = false;
  runtime::WaitList ahead_done_;
  std::unique_ptr<TransactionSample> sample_;  // of the open transaction, if it is sampled
  uint64_t messages_ = 0, messages_at_tick_ = 0, messages_at_ready_ = 0;
  int64_t ticks_in_message_ = 0;
  runtime::CancelSource leave_;  // ends waits for the client: shutdown
  runtime::TaskScope scope_;
};

}  // namespace quorate::pgwire
