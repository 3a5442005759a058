// Four tasks, so that neither a long window nor a client that does not read holds up the others:
//
//   follow()       decodes window after window
//   listen()       takes the client's positions
//   keep_alive()   speaks while follow() is silent
//   watch()        ends the stream
#include "replication/send/sender.h"

#include "absl/cleanup/cleanup.h"
#include "base/ordered_encoding.h"
#include "pgwire/codec.h"
#include "replication/send/feed.h"
#include "values/types/scalar_io.h"

namespace quorate::replication {

using runtime::Task;

namespace {

// Between two windows. It grows while nothing changes. A busy stream takes longer windows, which cost
// the writers less.
constexpr runtime::Duration kWindowPauseLeast = std::chrono::milliseconds(50);
constexpr runtime::Duration kWindowPauseMost = std::chrono::milliseconds(200);
constexpr runtime::Duration kWindowPauseBusy = std::chrono::milliseconds(120);
constexpr uint64_t kMessagesOfBusyWindow = 100;
constexpr runtime::Duration kKeepaliveInterval = std::chrono::seconds(1);
constexpr runtime::Duration kSenderWatchInterval = std::chrono::milliseconds(250);
// For a client to read what is under way when the stream has ended.
constexpr runtime::Duration kLastWritePatience = std::chrono::seconds(10);
constexpr size_t kSentAtOnceBytes = 128u << 10;

runtime::Duration next_window_pause(runtime::Duration last, uint64_t messages) {
  if (messages == 0) return std::min(last + last / 4, kWindowPauseMost);
  return messages < kMessagesOfBusyWindow ? kWindowPauseLeast : kWindowPauseBusy;
}

class Sender final : private Feed::Consumer {
 public:
  Sender(sql::SessionContext& session, const StoreSide& store, SlotHold hold, Slot from)
      : session_(session),
        client_(*session.client),
        store_(store),
        executor_(*store.here),
        hold_(std::move(hold)),
        timeout_(std::chrono::milliseconds(setting_number(session, "wal_sender_timeout"))),
        history_(store, session.node.client, runtime::Duration::max(), token_),
        feed_(session, history_, std::move(from), *this, token_) {
    const sql::SessionRow& about = session.state.about;
    shown_.role = about.role;
    shown_.user = about.user;
    const sql::Datum name = sql::name_input(session.settings.find("application_name").value_or(""));
    shown_.application = name.as_bytes();
    shown_.address = about.client_addr;
    shown_.port = about.client_port;
    shown_.started = about.backend_start;
  }

  Task<Status> run(PluginOptions options) {
    scope_.spawn(stop_after(watch()));
    CO_RETURN_IF_ERROR(co_await feed_.open(std::move(options)));
    // Other sessions must know the role of this stream before its client can act on it.
    hold_->lock()->holder.stream = shown_;
    hold_->lock()->publications = feed_.publications();
    auto saving = store_.call(token_, &Slots::save, store_.slots, hold_, Slots::Then::kKeep);
    CO_RETURN_IF_ERROR(co_await saving);
    CO_RETURN_IF_ERROR(co_await client_.copy_both_begin());
    heard_ = executor_.now();
    scope_.spawn(stop_after(listen()));
    scope_.spawn(stop_after(keep_alive()));
    Status outcome = co_await follow();
    stop_.cancel(outcome);
    // No task may be destroyed within a write.
    const runtime::CancelToken never;
    (void)co_await writing_.acquire(1, never);
    scope_.cancel_all();
    client_.copy_in_end();
    if (!client_is_done_) co_return outcome;
    client_.copy_out_end();
    client_.complete("COPY 0");
    co_return Status();
  }

 private:
  Task<void> stop_after(Task<Status> task) {
    task = runtime::contained(&session_.node.client.env(), "a replication stream", std::move(task));
    Status why = co_await task;
    stop_.cancel(std::move(why));
  }

  Task<Status> follow() {
    for (runtime::Duration pause = kWindowPauseLeast;;) {
      const runtime::Instant began = executor_.now();
      CO_ASSIGN_OR_RETURN(const Timestamp upto, co_await history_.closable());
      if (session_.node.client.planted.has<"keepalive_ahead">()) put_keepalive(upto);
      CO_RETURN_IF_ERROR(co_await feed_.advance(upto));
      shown_.caught_up = true;
      note_quiet_time();
      put_keepalive(feed_.position());
      CO_RETURN_IF_ERROR(co_await flush());
      if (session_.node.client.planted.has<"slot_follows_sender">())
        confirm(feed_.position().packed);
      pause = next_window_pause(pause, std::exchange(messages_of_window_, 0));
      CO_RETURN_IF_ERROR(co_await runtime::sleep_until(executor_, began + pause, token_));
    }
  }

  Task<Status> listen() {
    for (;;) {
      CO_ASSIGN_OR_RETURN(const std::optional<BytesView> data, co_await client_.copy_in_read());
      client_is_done_ = !data;
      if (!data) co_return cancelled();
      CO_ASSIGN_OR_RETURN(const std::optional<StatusUpdate> update, parse_reply(*data));
      heard_ = executor_.now();
      asked_for_reply_ = false;
      if (update) note(*update);
      co_await runtime::yield(executor_);
    }
  }

  void note(const StatusUpdate& update) {
    shown_.written = update.written;
    shown_.flushed = update.flushed;
    shown_.replayed = update.replayed;
    shown_.replied = session_.clock_micros();
    confirm(update.flushed);
    if (update.wants_keepalive) keepalive_wanted_.set();
  }

  // A client can't confirm what it was not sent (safety: slot-position).
  void confirm(Lsn lsn) {
    hold_->lock()->slot.position.forward(std::min(Timestamp(lsn), feed_.position()));
  }

  // Between windows. A client that has confirmed all its messages needs nothing up to here, whether or
  // not it confirms keepalives (safety: slot-position).
  void note_quiet_time() {
    const auto held = hold_->lock();
    if (std::max(held->slot.position, held->slot.quiet_until).packed >= last_sent_ ||
        session_.node.client.planted.has<"quiet_before_confirmed">())
      held->slot.quiet_until.forward(streamed_after(feed_.position().packed));
  }

  Task<Status> keep_alive() {
    for (;;) {
      (void)co_await keepalive_wanted_.wait(token_, executor_.now() + kKeepaliveInterval);
      keepalive_wanted_.reset();
      put_keepalive(feed_.position());
      CO_RETURN_IF_ERROR(co_await flush());
    }
  }

  bool is_silent_for(runtime::Duration time) const {
    return timeout_.count() > 0 && executor_.now() - heard_ >= time;
  }

  Task<Status> watch() {
    while (!token_.cancelled() && !is_silent_for(timeout_)) {
      shown_.sent = feed_.position().packed;
      hold_->lock()->holder.stream = shown_;
      Status s = co_await runtime::sleep_for(executor_, kSenderWatchInterval, session_.cancel);
      if (s.ok()) s = check_hold();
      if (!s.ok()) stop_.cancel(std::move(s));
    }
    const runtime::CancelToken never;
    if (token_.cancelled()) (void)co_await runtime::sleep_for(executor_, kLastWritePatience, never);
    Status why = deadline_exceeded("terminating walsender process due to replication timeout");
    session_.node.client.env().log.info("session {}: {}", session_.state.about.pid, why.message());
    if (session_.terminate) session_.terminate();
    co_return why;
  }

  // safety: one-consumer
  Status check_hold() const {
    const auto held = hold_->lock();
    RETURN_IF_ERROR(held->ended);
    RETURN_IF_ERROR(check_not_lost(held->slot));
    if (session_.node.client.now() < held->holder.expiry) return Status();
    return unavailable("could not renew the lease on replication slot \"" + held->slot.name + "\"");
  }

  void put_keepalive(Timestamp position) {
    const size_t length_at = pgwire::begin_message(unsent_, 'd');
    unsent_ += 'k';
    put_ordered_u64(position.packed, unsent_);
    put_ordered_u64(static_cast<uint64_t>(session_.clock_micros()), unsent_);
    const bool asks = is_silent_for(timeout_ / 2) && !std::exchange(asked_for_reply_, true);
    unsent_ += static_cast<char>(asks);
    pgwire::end_message(unsent_, length_at);
  }

  // --- Feed::Consumer ---

  void take(const Decoder::Message& message) override {
    if (unsent_.empty()) batch_time_ = static_cast<uint64_t>(session_.clock_micros());
    const size_t length_at = pgwire::begin_message(unsent_, 'd');
    unsent_ += 'w';
    const Lsn told = message.describes ? 0 : message.lsn;
    for (const uint64_t field : {told, told, batch_time_}) put_ordered_u64(field, unsent_);
    unsent_ += message.data;
    last_sent_ = std::max(last_sent_, message.lsn);
    pgwire::end_message(unsent_, length_at);
    ++messages_of_window_;
  }

  bool is_full() const override { return unsent_.size() >= kSentAtOnceBytes; }

  Task<Status> flush() override {
    CO_RETURN_IF_ERROR(token_.status());
    CO_RETURN_IF_ERROR(co_await writing_.acquire(1, token_));
    const absl::Cleanup release = [this] { writing_.release(1); };
    CO_RETURN_IF_ERROR(check_hold());
    Task<Status> sending = client_.copy_both_write(std::exchange(unsent_, Bytes()));
    co_return co_await sending;
  }

  sql::SessionContext& session_;
  sql::ResultSink& client_;
  const StoreSide& store_;
  runtime::Executor& executor_;
  const SlotHold hold_;
  const runtime::Duration timeout_;  // zero: none
  runtime::CancelSource stop_;
  const runtime::CancelToken token_ = stop_.token();
  const History history_;
  Feed feed_;
  sql::SlotStream shown_;
  Bytes unsent_;  // whole messages. A keepalive stands behind all that its position covers
  uint64_t batch_time_ = static_cast<uint64_t>(session_.clock_micros());
  runtime::Instant heard_ = executor_.now();
  // The highest LSN of a message. Those that the client asked to skip count as sent.
  Lsn last_sent_ = feed_.position().packed;
  uint64_t messages_of_window_ = 0;
  bool asked_for_reply_ = false, client_is_done_ = false;
  runtime::Semaphore writing_{executor_, 1};
  runtime::Event keepalive_wanted_{executor_};
  runtime::TaskScope scope_{executor_};
};

}  // namespace

Task<Status> stream_slot(sql::SessionContext* session, const StoreSide* store, SlotHold hold,
                         const Command* command) {
  Slot from = hold->lock()->slot;
  from.position.forward(Timestamp(command->start));
  Sender sender(*session, *store, hold, std::move(from));
  const absl::Cleanup hide = [&hold] { hold->lock()->holder.stream.reset(); };
  co_return co_await sender.run(command->options);
}

}  // namespace quorate::replication
