// A connection changes reactors just after a ReadyForQuery, which leaves from the new one.
#include "base/mark.h"
#include "pgwire/connection.h"

namespace quorate::pgwire {

bool Connection::depart() {
  move_due_ = false;
  if (!session_->can_move() || !ahead_error_.ok() || leave_.cancelled() || sending_notices_)
    return false;
  auto* movable = dynamic_cast<runtime::MovableStream*>(stream_.get());
  if (movable == nullptr) return false;
  const std::optional<runtime::CoreId> to =
      options_.seating->deal(&ticket_, movable->incoming_cpu());
  if (!to) return false;
  MARK("pgwire: a connection changes reactors");
  scope_.cancel_all();  // reading ahead
  settle_notices();
  auto moved = std::make_unique<MovedConnection>();
  moved->to = *to;
  moved->ticket = ticket_;
  moved->session = session_->depart();
  moved->memory = memory_;
  end_session();
  moved->in = Bytes(pending()) + ahead_;
  Bytes().swap(in_);
  moved->out = std::move(out_);
  moved->watch = watch_;
  movable->detach();
  moved->stream = std::move(stream_);
  departure_ = std::move(moved);
  return true;
}

void Connection::arrive(sql::NodeServices* node, MovedConnection& moved) {
  dynamic_cast<runtime::MovableStream&>(*stream_).attach(env_);
  ticket_ = moved.ticket;
  in_ = std::move(moved.in);
  out_ = std::move(moved.out);
  flush_wanted_ = true;
  watch_ = moved.watch;
  use_account(std::move(moved.memory));
  sql::SessionOptions options;
  set_callbacks(options);
  session_ = sql::Session::arrive(node, std::move(options), *moved.session);
  options_.seating->arrived();
}

}  // namespace quorate::pgwire
