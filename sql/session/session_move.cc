// A session changes reactors between two transactions (safety: session-move).
//
// The session object does not travel. A new one is made on the other reactor and takes over what
// MovedSession::carried() lists, so nothing that points into the old reactor can come along.
// Whatever holds a Datum must not be listed: plans share them, and their counts are not atomic.
//
// Every other data member of SessionImpl, SessionWorld and SessionRoles is named in can_move() or here, which
// tests/house/session_move_test.cc checks:
//
//   made by the constructor: node_ routines_ world_ eval_ terminate_ watch_client_ txn settings_
//     list_prepared list_cursors modes
//   of one transaction: modes_ statements_in_txn_ transaction_time_fixed_ savepoints_ deferred_
//     catalog_ used_ writer_ taken_ catalog writer number_ in_past analyzed catalog_unleased_
//     tracing_ obstacle_
//   of one statement: commit_untold_ temporary_use_ described_ utility_columns_ described_formats_
//     cancel_ query_logged_ notices_ warnings cancel before_lock_wait lock_taken
//     irreversible_calls awaited_ wanted_ lease_move_ number_wanted_ status_wanted_ slept_
//     sleeps_seen_ sleep_wanted_ definer_ restrictions_ applying_stored_
//     measured_ waiting seen_activity activity_wanted_
//   caches and buffers: spare_portal_ prefix_ prefix_fingerprint_ prefix_version_ key_ normalized_
//     params_ batch_ now_key_ now_scan_ now_rows_ now_values_ types prefix_role_ prefix_statistics_
#include <tuple>

#include "sql/session/routine_host.h"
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

template <class... T>
std::tuple<T...> take_all(std::tuple<T&...> members) {
  return std::apply([](T&... member) { return std::tuple<T...>(std::move(member)...); }, members);
}

}  // namespace

struct MovedSession {
  static auto carried(SessionImpl& s) {
    SessionWorld& w = s.world_;
    return std::tie(s.settings_, s.prepared_, s.temporary_schema_published_, s.listing_,
                    s.routines_->unnamed_cursors_, s.about_, s.query_, s.query_start_,
                    s.state_change_, s.client_watch_, w.user, w.database_name, w.database,
                    w.temporary_schema, w.pid, w.client_port, w.seeded_, w.current_, w.last_,
                    w.client_addr, w.roles.login_, w.roles.session_, w.roles.outer_,
                    w.roles.session_names_, w.roles.role_names_);
  }
  absl::AnyInvocable<void(SessionImpl&)> give_to;
};

bool SessionImpl::can_move() const {
  return !running_ && block_ == Block::kNone && txn_ == nullptr && !has_modes() &&
         !changes_schema() && portals_.empty() && world_.locks.fence() == nullptr &&
         !is_listening() && world_.channels.usage() == 0;
}

std::shared_ptr<MovedSession> SessionImpl::depart() {
  CHECK(can_move());
  for (auto& [name, prepared] : prepared_) prepared->current = outline_of(prepared->current);
  auto moved = std::make_shared<MovedSession>();
  moved->give_to = [values = take_all(MovedSession::carried(*this))](SessionImpl& heir) mutable {
    MovedSession::carried(heir) = std::move(values);
    heir.settings_.guard = &heir.world_.roles;
    const Running sets_up_eval(heir);  // Bind reads parameters before any statement runs
  };
  world_.temporary_schema.clear();  // else the destructor would give it up
  return moved;
}

std::unique_ptr<Session> Session::arrive(NodeServices* node, SessionOptions options,
                                         MovedSession& moved) {
  auto session = std::make_unique<SessionImpl>(node, std::move(options));
  moved.give_to(*session);
  return session;
}

}  // namespace quorate::sql
