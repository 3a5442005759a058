// A session changes reactors between two transactions (safety: session-move).
//
// The session object does not travel. A new one is made on the other reactor from MovedSession, so
// nothing that points into the old reactor can come along.
#include "sql/session/session_running.h"

namespace quorate::sql {

namespace {

// What Bind and the next planning need to know of a statement: its parameters and its result.
StatementRef outline_of(const StatementRef& statement) {
  if (statement == nullptr || statement->utility != nullptr) return statement;
  auto outline = std::make_shared<CachedStatement>();
  outline->params = statement->params;
  outline->cacheable = false;
  if (statement->plan != nullptr) {
    auto plan = std::make_shared<Plan>();
    plan->columns = statement->plan->columns;
    outline->plan = std::move(plan);
  }
  return outline;
}

}  // namespace

bool SessionImpl::can_move() const {
  const TransactionState& t = s_.transaction;
  return !running_ && t.block == Block::kNone && t.txn == nullptr && !t.has_modes() &&
         t.writer == nullptr && t.locks.empty() && !t.participants.have_work() &&
         s_.portals.open.empty() && services_.can_move();
}

std::shared_ptr<MovedSession> SessionImpl::depart() {
  CHECK(can_move());
  for (auto& [name, prepared] : s_.state.prepared)
    prepared->current = outline_of(prepared->current);
  auto moved = std::make_shared<MovedSession>(
      MovedSession{std::move(s_.state), services_.depart(), client_watch_});
  s_.state.temporary_schema.clear();  // else the destructor would give it up
  return moved;
}

std::unique_ptr<Session> Session::arrive(NodeServices* node, SessionOptions options,
                                         MovedSession& moved) {
  return std::make_unique<SessionImpl>(node, std::move(options), std::move(moved));
}

}  // namespace quorate::sql
