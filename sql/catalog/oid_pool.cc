#include "sql/catalog/oid_pool.h"

#include "base/sqlstate.h"
#include "runtime/sync.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/next_oid.h"
#include "txn/retry.h"
#include "values/types/user_oid.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr Oid kOidStepMax = 256;
constexpr size_t kUnpublishedOidsMax = 4096;
constexpr uint64_t kReserveAttempts = 30;

}  // namespace

Task<Status> OidPool::reserve_once(txn::Client* client, Oid count, runtime::CancelToken cancel) {
  auto txn = client->begin({});
  txn->begin_statement();
  txn->set_cancel(cancel);
  std::vector<Bytes> keys{catalog_store::head_key(), catalog_store::next_oid_key()};
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(std::move(keys), plain));
  CO_ASSIGN_OR_RETURN(const catalog_store::HeadRow head, catalog_store::head_in(rows));
  NextOid stored{.oid = head.head.next_oid};
  if (rows.present(1)) CO_RETURN_IF_ERROR(decode(rows.value(1), stored));
  Oid step = count;
  {
    const auto s = state_.lock();
    if (s->end >= stored.oid && s->end - s->next >= count) co_return Status();
    if (s->end == stored.oid) step = std::max(count, std::min(2 * s->step, kOidStepMax));
  }
  if (stored.oid + count > kObjectOidMax + 1)
    co_return resource_exhausted("out of object identifiers", sqlstate::kProgramLimitExceeded);
  const NextOid after{.oid = std::min(stored.oid + step, kObjectOidMax + 1)};
  CO_RETURN_IF_ERROR(
      txn->put(catalog_store::next_oid_key(), encode(after), range::kAllColumns, rows.ts(1)));
  CO_RETURN_IF_ERROR(co_await client->commit_until_cancelled(std::move(txn), cancel));
  const auto s = state_.lock();
  if (after.oid < s->end) co_return Status();
  if (s->end != stored.oid) s->next = stored.oid;
  s->end = after.oid;
  s->step = step;
  co_return Status();
}

Task<Status> OidPool::reserve(txn::Client* client, Oid count, bool temporary,
                              runtime::CancelToken cancel) {
  if (const auto s = state_.lock(); temporary && s->unpublished.size() + s->end - s->next >= count)
    co_return Status();
  for (uint64_t attempt = 1;; ++attempt) {
    const Status s = co_await reserve_once(client, count, cancel);
    if (s.code() != StatusCode::kAborted && s.code() != StatusCode::kAmbiguous) co_return s;
    if (attempt == kReserveAttempts)
      co_return unavailable("could not reserve object identifiers: " + s.message());
    const runtime::Duration pause = txn::backoff(attempt, *client->env().random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*client->env().executor, pause, cancel));
  }
}

Oid OidPool::take(bool temporary, Oid floor) {
  const auto s = state_.lock();
  s->unpublished.erase(s->unpublished.begin(), s->unpublished.lower_bound(floor));
  s->next = std::clamp(floor, s->next, s->end);
  if (temporary && !s->unpublished.empty())
    return s->unpublished.extract(s->unpublished.begin()).value();
  return s->next < s->end ? s->next++ : 0;
}

void OidPool::give_back(std::span<const Oid> unpublished) {
  const auto s = state_.lock();
  for (const Oid oid : unpublished)
    if (s->unpublished.size() < kUnpublishedOidsMax) s->unpublished.insert(oid);
}

}  // namespace quorate::sql
