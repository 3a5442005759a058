#include "pgwire/connection.h"

#include "base/limits.h"
#include "base/mark.h"
#include "pgwire/client_text.h"
#include "pgwire/row_encoder.h"
#include "runtime/contain.h"
#include "sql/context/changed_result.h"

namespace quorate::pgwire {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kReadBytes = 64 * 1024;
// A client that has sent this much may have sent more, and reading it then does not wait.
constexpr size_t kPipelineBytes = 4096;
// Output beyond this leaves before the statement ends.
constexpr size_t kOutBytesMax = 256 * 1024;
// Buffers that grew larger than this for one message are given back, and smaller ones when memory
// is tight.
constexpr size_t kKeptBytesMax = 1024 * 1024, kKeptBytesLeast = 16 * 1024;
// What is read while a statement runs; the rest waits in the socket.
constexpr size_t kAheadBytesMax = 1024 * 1024;
// How long a notice waits for the end of its statement.
constexpr runtime::Duration kNoticeDelay = std::chrono::milliseconds(100);
// Of a statement's text, in the log.
constexpr size_t kLoggedTextMax = 300;

// A client that leaves that long unacknowledged what it was sent is gone; looked at every few
// ticks.
constexpr runtime::Duration kSilenceMax = std::chrono::minutes(2);
constexpr uint64_t kTicksToSilence = 10;
// How long a terminated session keeps its locks for a client that does not read.
constexpr uint64_t kTicksToLastWrite = 2;

Status client_gone() {
  return Status(StatusCode::kUnavailable, sqlstate::kConnectionFailure,
                "connection to client lost");
}

Status outcome_of_read(Status s, const CancelToken& token) {
  return s.ok() || token.cancelled() ? std::move(s) : client_gone();
}

bool is_worth_keeping(const Bytes& buffer, const MemoryAccount* memory) {
  return buffer.capacity() <= kKeptBytesLeast ||
         (buffer.capacity() <= kKeptBytesMax && !memory_is_tight(memory));
}

// The size of the message that `begun` is the start of, if its session can go on without it. Else 0.
size_t refusable_bytes(BytesView begun) {
  if (begun.size() < 5 || BytesView("QPBd").find(begun[0]) == BytesView::npos) return 0;
  size_t length = 0;
  for (const char byte : begun.substr(1, 4)) length = length << 8 | static_cast<uint8_t>(byte);
  return 1 + length;
}

// A statement's own connection, to a publisher, fails as a precondition.
bool is_gone(const Status& s) {
  return s.sqlstate() == sqlstate::kConnectionFailure &&
         s.code() != StatusCode::kFailedPrecondition;
}

}  // namespace

Connection::Connection(runtime::Env& env, std::unique_ptr<runtime::Stream> stream,
                       SessionFactory* factory, CancelRegistry* cancels, ConnectionOptions options)
    : env_(env),
      stream_(std::move(stream)),
      factory_(factory),
      cancels_(cancels),
      options_(options),
      slices_(env, [this] { return session_->running_token(); }),
      keeps_alive_(dynamic_cast<runtime::KeepsAlive*>(stream_.get())),
      ahead_done_(*env.executor),
      scope_(*env.executor) {}

Connection::~Connection() {
  if (notice_timer_ != 0) env_.executor->cancel_timer(notice_timer_);
  if (key_.pid != 0) cancels_->release(key_);
  if (memory_ != nullptr) memory_->listen(nullptr);
}

Task<void> Connection::run() {
  bool defect = false;
  try {
    co_await serve();
  } catch (...) {
    defect = true;
    tell_defect();
  }
  if (departure_ != nullptr) co_return;
  // What it holds is given back before the client hears of it.
  if (defect) end_session();
  if (!shutdown_.ok() && !defect) fatal(shutdown_);
  if (!out_.empty()) (void)co_await write_out();
  end_session();
  stream_->close();
}

void Connection::end_session() {
  if (key_.pid != 0) cancels_->attach(key_, nullptr);
  session_.reset();
  leave_account();
}

// In a catch clause: what runs has met a defect of the program (base/defect.h). The session's state
// may be half changed, so it ends.
void Connection::tell_defect() {
  std::string text = session_ == nullptr ? "a client's start-up" : session_->activity().query;
  text.resize(std::min(text.size(), kLoggedTextMax));
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ') c = ' ';
  Status error = runtime::contain(env_, text);
  if (error.sqlstate() != sqlstate::kInternalError) {
    // No defect, but a limit, such as that of memory.
    const bool committing = session_ != nullptr && session_->commit_untold();
    return fatal(committing ? ambiguous(error.message() + " after the commit started") : error);
  }
  // Nobody could say any more what has become of the transaction.
  if (session_ != nullptr && session_->commit_untold())
    end_process("internal error after the commit started: " + error.message());
  fatal(
      std::move(error).with_hint("This is a bug in the server; see the server log. The session was "
                                 "closed and its transaction rolled back."));
}

Task<void> Connection::serve() {
  bool started = session_ != nullptr;
  if (!started) started = co_await start_up();
  size_t unwanted = 0;  // bytes of a refused message that are still to come
  while (started && !ending_) {
    if (move_due_ && unwanted == 0 && depart()) break;
    if (slices_.is_due()) (void)co_await slices_.rest();
    Result<std::optional<Frame>> next = next_frame(pending(), limits::kClientMessageBytesMax);
    if (next.ok() && !next->has_value()) {
      Result<bool> more = co_await more_input();
      if (more.ok() && *more) {
        in_at_ = std::min(unwanted, in_.size());
        unwanted -= in_at_;
        continue;
      }
      if (more.ok()) break;
      if (const size_t bytes = refusable_bytes(pending());
          bytes > 0 && more.status().sqlstate() == sqlstate::kOutOfMemory) {
        // It fails unread, and its rest is dropped as it comes.
        const char type = pending()[0];
        unwanted = bytes - pending().size();
        Bytes().swap(in_);
        ++messages_;
        if (skipping_ || type == 'd') continue;  // its COPY has failed already
        put_error(out_, 'E', "ERROR", more.status());
        co_await session_->fail();
        skipping_ = type != 'Q';
        flush_wanted_ = true;
        if (!skipping_) ready();
        continue;
      }
      next = more.status();
    }
    if (!next.ok()) {
      if (shutdown_.ok()) fatal(next.status());
      break;
    }
    const Frame frame = **next;
    if (frame.type == 'X') break;
    if (options_.sampler != nullptr && options_.sampler->wanted()) begin_sample();
    ++messages_;
    frame_bytes_ = frame.bytes;
    if (sample_ != nullptr || !slices_.in_place([&] { return dispatch_now(frame); })) {
      Task<bool> dispatching =
          slices_.run(sample_ == nullptr ? dispatch(frame) : dispatch_sampled(frame));
      bool go_on = co_await dispatching;
      if (!go_on) break;
    }
    in_at_ += frame_bytes_;
    if (!held_.empty()) Bytes().swap(held_);
  }
}

void Connection::tick() {
  if (session_ != nullptr && !ending_) session_->end_if_database_dropped();
  const bool same_message = session_ != nullptr && session_->is_running() &&
                            messages_ == messages_at_tick_ && !copying_ && !giving_up_;
  messages_at_tick_ = messages_;
  ticks_in_message_ = same_message ? ticks_in_message_ + 1 : 0;
  const bool checks = watch_.check > runtime::Duration::zero() && ticks_in_message_ > 0 &&
                      ticks_in_message_ * kTick >= watch_.check;
  if (checks && !reading_ahead_ && ahead_.size() < kAheadBytesMax && ahead_error_.ok()) {
    reading_ahead_ = true;
    scope_.spawn(read_ahead());
  }
  if (++ticks_ % kTicksToSilence == 0 && keeps_alive_ != nullptr &&
      watch_.keep_alive.unacknowledged_ms == 0 && keeps_alive_->silent_for() > kSilenceMax) {
    MARK("pgwire: a client acknowledges nothing any more");
    stream_->close();
  }
  if (terminated_ && writes_since_ && ticks_ - *writes_since_ >= kTicksToLastWrite)
    stream_->close();
}

void Connection::shut_down() {
  ending_ = true;
  shutdown_ = Status(StatusCode::kUnavailable, sqlstate::kAdminShutdown,
                     "terminating connection due to administrator command");
  terminated_ |= streaming_;
  if (waiting_ || streaming_ || session_ == nullptr) leave_.cancel(shutdown_);
}

void Connection::terminate() {
  shut_down();
  terminated_ = true;
  leave_.cancel(shutdown_);
}

void Connection::drain() {
  draining_ = true;
  if (session_ == nullptr || streaming_ ||
      (messages_ == messages_at_ready_ && session_->transaction_status() == 'I'))
    shut_down();
}

// --- input ---

Task<void> Connection::read_ahead() {
  Status s = co_await stream_->read(ahead_, kReadBytes, CancelToken());
  reading_ahead_ = false;
  if (!s.ok()) {
    MARK("pgwire: a client goes while its statement runs");
    ahead_error_ = client_gone();
    if (session_ != nullptr) session_->cancel(ahead_error_);
  }
  ahead_done_.wake_all();
}

Task<Status> Connection::fill(CancelToken token) {
  while (reading_ahead_ && ahead_.empty()) CO_RETURN_IF_ERROR(co_await ahead_done_.wait(token));
  // A long message gets its room here, where that may wait or fail.
  const size_t step = std::max(ahead_.size(), kReadBytes);
  if (in_.size() >= kReadBytes && in_.size() + step > in_.capacity()) {
    const size_t whole = session_ != nullptr ? in_at_ + refusable_bytes(pending()) : 0;
    CO_RETURN_IF_ERROR(co_await reserve_input(std::max(whole, in_.size()) + step, token));
  }
  if (!ahead_.empty()) {
    in_.append(ahead_);
    ahead_.clear();
    co_return Status();
  }
  if (!ahead_error_.ok()) co_return ahead_error_;
  Status s = co_await stream_->read(in_, kReadBytes, token);
  co_return outcome_of_read(std::move(s), token);
}

// Until something has come, once what the client waits for has left. False: the client is gone. One
// that may not be idle for ever is told so (FATAL). Each round trip passes here, so it awaits the
// stream itself where it can: a coroutine in between costs a point read about 1 %.
Task<Result<bool>> Connection::more_input() {
  if (flush_wanted_) {
    const Status s = co_await begin_write();
    if (!end_write(s).ok()) co_return false;
  }
  if (ending_) co_return false;
  in_.erase(0, in_at_);
  in_at_ = 0;
  if (in_.empty() && !is_worth_keeping(in_, memory_.get())) in_.shrink_to_fit();
  if (env_.faults != nullptr && messages_ == messages_at_ready_) simulate_pressure();

  runtime::TimerId timer = 0;
  if (runtime::Duration limit = session_->idle_limit(); limit.count() > 0) {
    timer = env_.executor->schedule_after(limit, [this] { leave_.cancel(session_->idle_error()); });
  }
  waiting_ = true;
  const CancelToken token = leave_.token();
  const bool listens = session_->is_listening();
  const bool direct =
      !listens && !reading_ahead_ && ahead_.empty() && ahead_error_.ok() && in_.size() < kReadBytes;
  Task<Status> input = direct    ? stream_->read(in_, kReadBytes, token)
                       : listens ? fill_listening(token)
                                 : fill(token);
  Status s = co_await input;
  if (direct) s = outcome_of_read(std::move(s), token);
  waiting_ = false;
  if (timer != 0) env_.executor->cancel_timer(timer);
  if (giving_up_ && !s.ok()) session_->cancel(s);
  while (giving_up_) (void)co_await gave_up_.wait();
  if (in_.size() < kPipelineBytes) slices_.rested();
  if (!s.ok() && is_gone(s)) co_return false;
  if (!s.ok()) co_return s;
  co_return true;
}

// False: there were none.
bool Connection::put_notifications() {
  const size_t before = out_.size();
  while (out_.size() - before < kOutBytesMax) {
    const sql::notify::NotificationPtr n = session_->next_notification();
    if (n == nullptr) break;
    if (Status put = put_client_notification(encoding(), n->pid, n->channel, n->payload, out_);
        !put.ok()) {
      // No statement could fail in its place, and the client must learn that it has missed one.
      ending_ = true;
      shutdown_ = std::move(put);
      break;
    }
  }
  return out_.size() > before;
}

// fill(), while notifications leave as they arrive.
Task<Status> Connection::fill_listening(CancelToken token) {
  while (ahead_.empty() && ahead_error_.ok()) {
    CO_RETURN_IF_ERROR(token.status());
    if (!std::exchange(reading_ahead_, true)) scope_.spawn(read_ahead());
    if (put_notifications()) {
      CO_RETURN_IF_ERROR(co_await write_out());
    } else {
      CO_RETURN_IF_ERROR(shutdown_);
      CO_RETURN_IF_ERROR(co_await ahead_done_.wait(token));
    }
  }
  co_return co_await fill(token);
}

Task<Status> Connection::write_out() {
  const Status s = co_await begin_write();
  co_return end_write(s);
}

Task<Status> Connection::begin_write() {
  flush_wanted_ = false;
  writes_since_ = ticks_;
  if (sending_notices_) return write_after_notices();
  settle_notices();
  return stream_->write(out_, CancelToken());
}

void Connection::schedule_notices() {
  if (notice_timer_ != 0 || sending_notices_) return;
  notice_timer_ = env_.executor->schedule_after(kNoticeDelay, [this] {
    notice_timer_ = 0;
    if (writes_since_ || notices_to_ <= left_bytes_ + sent_early_) return;
    sending_notices_ = true;
    scope_.spawn_now(send_notices());
  });
}

// If the client is gone, the next ordinary write finds that out.
Task<void> Connection::send_notices() {
  const size_t end = notices_to_ - left_bytes_;
  const Bytes part = out_.substr(sent_early_, end - sent_early_);
  sent_early_ = end;
  (void)co_await stream_->write(part, CancelToken());
  sending_notices_ = false;
  notices_sent_.wake_all();
  if (notices_to_ > left_bytes_ + sent_early_) schedule_notices();
}

Task<Status> Connection::write_after_notices() {
  while (sending_notices_) (void)co_await notices_sent_.wait();
  settle_notices();
  co_return co_await stream_->write(out_, CancelToken());
}

void Connection::settle_notices() {
  if (notice_timer_ != 0) env_.executor->cancel_timer(std::exchange(notice_timer_, 0));
  if (sent_early_ == 0) return;
  out_.erase(0, sent_early_);
  left_bytes_ += std::exchange(sent_early_, 0);
}

Status Connection::end_write(const Status& outcome) {
  writes_since_.reset();
  left_bytes_ += out_.size();
  out_.clear();
  // A statement that is still sending rows would only grow it again.
  const bool is_needed = out_.capacity() <= kKeptBytesMax && messages_ != messages_at_ready_;
  if (!is_needed && !is_worth_keeping(out_, memory_.get())) out_.shrink_to_fit();
  if (outcome.ok()) return Status();
  ending_ = true;
  return client_gone();
}

// --- messages ---

// The messages of an ordinary statement, where they need no wait: no coroutine. False: nothing has
// been done, dispatch() it.
bool Connection::dispatch_now(const Frame& frame) {
  // A long pipeline's output leaves by the ordinary way.
  if (skipping_ || should_flush() || frame.bytes > kReadBytes) return false;
  switch (frame.type) {
    case 'B':
      return bind(frame.body, true).ok();
    case 'D': {
      Result<TargetMessage> m = decode_target(frame.body, 'D');
      sql::Session::Description d;
      if (!m.ok() || m->kind != 'P' || needs_conversion(m->name) ||
          !session_->describe_portal_now(m->name, &d))
        return false;
      tell(d);
      return true;
    }
    case 'E': {
      Result<ExecuteMessage> m = decode_execute(frame.body);
      return m.ok() && !needs_conversion(m->portal) &&
             session_->execute_now(m->portal, static_cast<uint64_t>(m->rows_max), sync_follows(),
                                   this);
    }
    case 'S':
      if (!session_->sync_now(this)) return false;
      ready();
      return true;
    default:
      return false;
  }
}

Task<bool> Connection::dispatch(Frame frame) {
  switch (frame.type) {
    case 'Q':
      if (skipping_) co_return true;
      co_await query(frame.body);
      co_return true;
    case 'S':
      co_await sync();
      co_return true;
    case 'P':
    case 'B':
    case 'D':
    case 'E':
    case 'C':
    case 'H': {
      if (skipping_) co_return true;
      Status s = co_await extended(frame);
      if (!s.ok()) {
        if (is_gone(s)) co_return false;
        // PostgreSQL finds this at Bind, and Postgres.js prepares again only if Bind has failed.
        constexpr std::string_view kBindComplete("2\0\0\0\4", 5);
        if (sql::is_changed_result(s) && s.fields().where.empty() && out_.ends_with(kBindComplete))
          out_.resize(out_.size() - kBindComplete.size());
        if (!tell_error(s)) co_return false;
        skipping_ = true;
        flush_wanted_ = true;
      }
      co_return true;
    }
    case 'd':
    case 'c':
    case 'f':
      // What is left of a COPY that failed.
      co_return true;
    case 'F': {
      if (skipping_) co_return true;
      const Status s = co_await call_function(frame.body);
      if (!s.ok() && (is_gone(s) || !tell_error(s))) co_return false;
      ready();
      co_return true;
    }
    default:
      fatal(violation("invalid frontend message type " +
                      std::to_string(static_cast<unsigned char>(frame.type))));
      co_return false;
  }
}

Task<void> Connection::query(BytesView body) {
  Result<std::string_view> text = decode_query(body);
  Bytes converted;
  if (const Status read =
          text.ok() ? convert_from_client(encoding(), {&*text}, &converted) : text.status();
      !read.ok()) {
    put_error(out_, 'E', "ERROR", read);
    co_await session_->fail();
    ready();
    co_return;
  }
  Status s = co_await session_->run_query(*text, this);
  if (!s.ok()) {
    if (is_gone(s)) {
      ending_ = true;
      co_return;
    }
    if (!tell_error(s)) co_return;
  }
  ready();
}

Task<Status> Connection::extended(Frame frame) {
  Status s;
  switch (frame.type) {
    case 'P':
      s = co_await parse(frame.body);
      break;
    case 'B':
      s = bind(frame.body, false);
      break;
    case 'D':
      s = co_await describe(frame.body);
      break;
    case 'E':
      s = co_await execute(frame.body);
      co_return s;  // the session has failed by itself
    case 'C':
      s = close(frame.body);
      break;
    case 'H':
      flush_wanted_ = true;
      break;
  }
  if (!s.ok()) co_await session_->fail();
  co_return s;
}

Task<Status> Connection::parse(BytesView body) {
  Result<ParseMessage> m = decode_parse(body);
  if (!m.ok()) co_return m.status();
  Bytes converted;
  CO_RETURN_IF_ERROR(convert_from_client(encoding(), {&m->statement, &m->text}, &converted));
  CO_RETURN_IF_ERROR(co_await session_->parse(m->statement, m->text, m->types, this));
  put_empty(out_, '1');
  co_return Status();
}

Status Connection::bind(BytesView body, bool in_place) {
  RETURN_IF_ERROR(decode_bind(body, &bind_));
  Bytes converted;
  if (const sql::ClientEncoding* const from = encoding()) [[unlikely]]
    RETURN_IF_ERROR(convert_from_client(from, {&bind_.portal, &bind_.statement}, &converted));
  bind_parameters(bind_, &bound_);
  const auto call = in_place ? &sql::Session::bind_now : &sql::Session::bind;
  RETURN_IF_ERROR((*session_.*call)(bind_.portal, bind_.statement, bound_, bind_.result_formats));
  put_empty(out_, '2');
  return Status();
}

Task<Status> Connection::describe(BytesView body) {
  Result<TargetMessage> m = decode_target(body, 'D');
  if (!m.ok()) co_return m.status();
  Bytes converted;
  CO_RETURN_IF_ERROR(convert_from_client(encoding(), {&m->name}, &converted));
  Result<sql::Session::Description> d(Status(internal_error("not described")));
  if (m->kind == 'S')
    d = co_await session_->describe_statement(m->name);
  else
    d = co_await session_->describe_portal(m->name);
  if (!d.ok()) co_return d.status();
  if (m->kind == 'S') put_parameter_description(out_, d->params);
  tell(*d);
  co_return Status();
}

void Connection::tell(const sql::Session::Description& d) {
  if (d.has_rows)
    put_shape(out_, d.shape, encoding());
  else
    put_empty(out_, 'n');
}

Task<Status> Connection::execute(BytesView body) {
  Result<ExecuteMessage> m = decode_execute(body);
  Bytes converted;
  if (const Status read =
          m.ok() ? convert_from_client(encoding(), {&m->portal}, &converted) : m.status();
      !read.ok()) {
    co_await session_->fail();
    co_return read;
  }
  co_return co_await session_->execute(m->portal, static_cast<uint64_t>(m->rows_max),
                                       sync_follows(), this);
}

Status Connection::close(BytesView body) {
  Result<TargetMessage> m = decode_target(body, 'C');
  if (!m.ok()) return m.status();
  Bytes converted;
  RETURN_IF_ERROR(convert_from_client(encoding(), {&m->name}, &converted));
  if (m->kind == 'S')
    session_->close_statement(m->name);
  else
    session_->close_portal(m->name);
  put_empty(out_, '3');
  return Status();
}

Task<void> Connection::sync() {
  skipping_ = false;
  Status s = co_await session_->sync(this);
  if (!s.ok() && !is_gone(s) && !tell_error(s)) co_return;
  ready();
}

void Connection::ready() {
  put_notifications();
  memory_->end_statement(session_->transaction_status() == 'I');
  put_ready_for_query(out_, session_->transaction_status());
  move_due_ = options_.seating != nullptr && options_.seating->is_due(&ticket_);
  flush_wanted_ = true;
  messages_at_ready_ = messages_;
  if (draining_) drain();
}

// Whether the message after the one being worked on (the first of pending()) is a Sync.
bool Connection::sync_follows() const {
  BytesView rest = pending();
  Result<std::optional<Frame>> now = next_frame(rest, limits::kClientMessageBytesMax);
  if (!now.ok() || !now->has_value()) return false;
  rest.remove_prefix((*now)->bytes);
  return !rest.empty() && rest[0] == 'S';
}

bool Connection::tell_error(const Status& error) {
  if (!shutdown_.ok() && error.sqlstate() == sqlstate::kAdminShutdown) {
    shutdown_ = error;  // run() sends it as FATAL
    return false;
  }
  put_client_error(encoding(), "ERROR", session_->first_cause(error), out_);
  if (lost_sync_) {
    fatal(violation("terminating connection because protocol synchronization was lost"));
    ending_ = true;
  }
  return !lost_sync_ && !terminated_;
}

void Connection::fatal(const Status& error) {
  put_client_error(encoding(), "FATAL", error, out_);
  flush_wanted_ = true;
}

// --- results ---

void Connection::describe(const sql::ResultShape& shape) { put_shape(out_, shape, encoding()); }

Status Connection::add_rows(const sql::ResultShape& shape, const sql::RowBatch& rows, size_t begin,
                            size_t end, const sql::IoContext& io) {
  return put_rows(out_, shape, rows, begin, end, io);
}

void Connection::complete(std::string_view tag) {
  put_command_complete(out_, tag);
  // Only this thread writes it.
  if (options_.finished != nullptr && session_->transaction_status() == 'I' && tag != "ROLLBACK")
    options_.finished->set(options_.finished->value() + 1);
}
void Connection::suspended() { put_empty(out_, 's'); }
void Connection::empty_query() { put_empty(out_, 'I'); }

void Connection::notice(std::string_view severity, const Status& notice) {
  if (notices_to_ != mark()) notices_from_ = mark();
  const size_t start = out_.size();
  put_error(out_, 'N', severity, notice);
  convert_for_client(encoding(), start, out_);
  notices_to_ = mark();
  schedule_notices();
}

void Connection::parameter_status(std::string_view name, std::string_view value) {
  const size_t start = out_.size();
  put_parameter_status(out_, name, value);
  convert_for_client(encoding(), start, out_);
}

bool Connection::should_flush() const { return out_.size() >= kOutBytesMax; }
Task<Status> Connection::flush() { return write_out(); }

bool Connection::rewind(uint64_t mark) {
  const uint64_t sent = left_bytes_ + sent_early_;
  if (mark < sent && (mark < notices_from_ || sent > notices_to_)) {
    MARK("pgwire: a result has left and can't be taken back");
    return false;
  }
  const uint64_t end = std::max(mark, sent);
  out_.resize(end - left_bytes_);
  notices_to_ = std::min(notices_to_, end);
  notices_from_ = std::min(notices_from_, end);
  return true;
}

// --- COPY ---

void Connection::copy_out_begin(bool binary, size_t columns) {
  put_copy_response(out_, 'H', binary, columns);
}
void Connection::copy_out_data(BytesView data) { put_copy_data(out_, data); }
void Connection::copy_out_end() { put_empty(out_, 'c'); }

Task<Status> Connection::copy_in_begin(bool binary, size_t columns) {
  return begin_copy('G', binary, columns);
}

Task<Status> Connection::copy_both_begin() {
  streaming_ = true;
  if (draining_ || ending_) shut_down();
  return begin_copy('W', false, 0);
}

Task<Status> Connection::copy_both_write(Bytes messages) {
  out_ += messages;
  return write_out();
}

Task<Status> Connection::begin_copy(char type, bool binary, size_t columns) {
  put_copy_response(out_, type, binary, columns);
  // What follows the statement's own message is the copy's. Its bytes stay where they are, for the
  // session still looks at its text.
  if (frame_bytes_ > 0) {
    Bytes further(pending().substr(frame_bytes_));
    held_ = std::move(in_);
    in_ = std::move(further);
    in_at_ = 0;
    frame_bytes_ = 0;
  }
  copying_ = true;
  co_return co_await write_out();
}

Task<Result<std::optional<BytesView>>> Connection::copy_in_read() {
  for (;;) {
    Result<std::optional<Frame>> next = next_frame(pending(), limits::kClientMessageBytesMax);
    if (!next.ok()) co_return next.status();
    if (!next->has_value()) {
      in_.erase(0, in_at_);
      in_at_ = 0;
      CO_RETURN_IF_ERROR(co_await fill(leave_.token()));
      continue;
    }
    Frame frame = **next;
    in_at_ += frame.bytes;
    switch (frame.type) {
      case 'd':
        co_return std::optional<BytesView>(frame.body);
      case 'c':
        co_return std::optional<BytesView>();
      case 'f': {
        Result<std::string_view> why = decode_copy_fail(frame.body);
        if (!why.ok()) co_return why.status();
        Bytes converted;
        CO_RETURN_IF_ERROR(convert_from_client(encoding(), {&*why}, &converted));
        if (options_.planted.has<"copy_fail_ends">()) co_return std::optional<BytesView>();
        co_return Status(StatusCode::kCancelled, sqlstate::kQueryCanceled,
                         "COPY from stdin failed: " + std::string(*why));
      }
      case 'H':
      case 'S':
        // Clients of the extended protocol send Sync behind Execute without looking.
        continue;
      case 'X':
        co_return client_gone();
      default: {
        constexpr std::string_view kHex = "0123456789ABCDEF";
        auto type = static_cast<unsigned char>(frame.type);
        lost_sync_ = true;
        co_return violation(std::string("unexpected message type 0x") + kHex[type >> 4] +
                            kHex[type & 15] + " during COPY from stdin");
      }
    }
  }
}

void Connection::copy_in_end() { copying_ = streaming_ = false; }

}  // namespace quorate::pgwire
