#include "replication/send/positions.h"

#include "range/keys.h"
#include "range/route/receipts.h"
#include "replication/lsn.h"
#include "runtime/until_cancelled.h"
#include "sql/catalog/catalog_store.h"
#include "txn/history/change_reader.h"

namespace quorate::replication {

using runtime::CancelToken;

namespace {

constexpr runtime::Duration kPositionPoll = std::chrono::milliseconds(5);

runtime::Executor& executor_of(range::RangeRouter* router) {
  return *router->store().env().executor;
}

}  // namespace

Position above_all_commits(range::RangeRouter* router, CancelToken) {
  runtime::Hlc& clock = router->store().clock();
  const bool alone = router->store().cluster().nodes().size() == 1;
  co_return Timestamp(end_lsn(clock.now().add_micros(alone ? 0 : clock.max_offset_micros())));
}

Position reach_present(range::RangeRouter* router, CancelToken token) {
  runtime::Hlc& clock = router->store().clock();
  CO_RETURN_IF_ERROR(clock.standing());
  CO_ASSIGN_OR_RETURN(const Timestamp position, co_await above_all_commits(router, token));
  while (clock.now() <= position)
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_of(router), kPositionPoll, token));
  co_return position;
}

Position closable_position(range::RangeRouter* router, CancelToken token) {
  return runtime::until_cancelled(executor_of(router), txn::ChangeReader::choose_upto(router),
                                  std::move(token));
}

runtime::Task<Status> close_tables(range::RangeRouter* router, Timestamp position,
                                   CancelToken token) {
  std::vector<KeySpan> all(
      1, KeySpan{sql::catalog_store::head_key(), Bytes(1, range::keys::kIndexFormPrefix)});
  txn::ChangeReader closer(*router, std::move(all), position, position);
  for (;;) {
    const Result<range::RowSet> closed = co_await closer.next(token);
    if (closed.status().code() != StatusCode::kUnavailable) co_return closed.status();
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor_of(router), 20 * kPositionPoll, token));
  }
}

Position recovery_mark(range::RangeRouter* router, CancelToken token) {
  return runtime::until_cancelled(executor_of(router), range::last_recovery(&router->system()),
                                  std::move(token));
}

}  // namespace quorate::replication
