#include "sql/context/prepared_moment.h"

#include "sql/context/context.h"
#include "sql/context/past.h"
#include "sql/context/staleness.h"

namespace quorate::sql {

using runtime::Task;

namespace {

MomentParameters bound_to(const PreparedStatement& prepared, std::span<const Datum> params) {
  if (prepared.current == nullptr) return {};
  return {prepared.current->params, params};
}

Task<Result<StatementRef>> current_at_moment(SessionContext* session, PreparedStatement* prepared,
                                             std::span<const Datum> params) {
  CO_RETURN_IF_ERROR(look_back(*session, prepared->parsed, bound_to(*prepared, params)));
  Result<StatementRef> made = co_await session->preparer.current(prepared);
  if (confirm_stale(*session, made.ok() ? made->get() : nullptr)) co_return made;
  co_return co_await session->preparer.current(prepared);
}

}  // namespace

Task<Result<StatementRef>> current_to_run(SessionContext* session, PreparedStatement* prepared,
                                          std::span<const Datum> params, bool alone) {
  if (alone || session->transaction.in_block()) propose_stale(*session);
  if (!session->transaction.modes.stale && prepared->parsed.as_of().empty())
    return session->preparer.current(prepared);
  return current_at_moment(session, prepared, params);
}

TrialMoment::TrialMoment(SessionContext& session) : s_(session) {
  withdraw_stale(s_);
  before_ = s_.transaction.modes;
  propose_stale(s_);
}

void TrialMoment::undo() {
  TransactionState& t = s_.transaction;
  if (t.txn != nullptr || t.modes.as_of == before_.as_of) return;
  t.modes = before_;
  s_.versions.drop_catalog();
}

Task<Result<StatementRef>> TrialMoment::current(PreparedStatement* prepared,
                                                std::span<const Datum> params) {
  if (!s_.transaction.modes.stale && prepared->parsed.as_of().empty())
    return s_.preparer.current(prepared);
  return current_in_past(prepared, params);
}

Task<Result<StatementRef>> TrialMoment::current_in_past(PreparedStatement* prepared,
                                                        std::span<const Datum> params) {
  CO_RETURN_IF_ERROR(check_as_of(prepared->parsed));
  // What is wrong with the moment is told at the execution.
  (void)look_back(s_, prepared->parsed, bound_to(*prepared, params));
  Result<StatementRef> made = co_await s_.preparer.current(prepared);
  if (made.ok()) co_return made;
  undo();
  confirm_stale(s_, nullptr);
  co_return co_await s_.preparer.current(prepared);
}

}  // namespace quorate::sql
