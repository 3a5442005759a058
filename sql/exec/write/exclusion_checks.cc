#include "sql/exec/write/exclusion_checks.h"

#include <absl/container/flat_hash_map.h>

#include "base/conflicts.h"
#include "base/mark.h"
#include "sql/catalog/index_keys.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/routines.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/deferred_checks.h"

namespace quorate::sql {
namespace {

constexpr size_t kNotedRowsMax = 32768;
// How often the row in the way may go while it is waited for, and another be there.
constexpr int kRivalWaitsMax = 100;
// Behind a group, so that no key of an entry looks like that of a lock.
constexpr char kExtentLockMarker = '\xff';

using Rival = std::optional<Exclusion::Row>;

size_t noted_bytes(const Bytes& key) { return 2 * sizeof(Bytes) + key.size(); }

// While it lives, reads see all that is committed, and all that the transaction has written.
class PresentRows {
 public:
  explicit PresentRows(txn::Transaction* txn) : own_(txn) { txn->renew_snapshot(); }

 private:
  const NewestRows own_;
};

// False: with kNoWait, one of them is held.
runtime::Task<Result<bool>> lock_extents(ExecContext* context, const Exclusion* exclusion,
                                         std::span<const Exclusion::Row> rows,
                                         txn::WaitPolicy wait) {
  std::vector<Bytes> keys;
  for (const Exclusion::Row& row : rows) {
    if (!row.rivals) continue;
    Bytes key, value;
    exclusion->layout().encode(row.values, &key, &value);
    CO_ASSIGN_OR_RETURN(ExtentIndex::Claim claim, exclusion->layout().claim_of(value));
    claim.lock.owner = context->txn->id().high ^ context->txn->id().low;
    keys.push_back(claim.lock.key(claim.group + kExtentLockMarker));
  }
  if (keys.empty()) co_return true;
  const txn::ReadOptions options{.lock = txn::LockMode::kShared,
                                 .wait = wait,

                                 .scope = txn::LockScope::kExtent};
  const Result<range::RowSet> locked = co_await context->txn->get(std::move(keys), options);
  const bool held =
      wait == txn::WaitPolicy::kNoWait && locked.status().sqlstate() == sqlstate::kLockNotAvailable;
  if (!locked.ok() && !held) co_return locked.status();
  co_return !held;
}

runtime::Task<Status> wait_for_rival(ExecContext* context, Bytes key, txn::ReadOptions options) {
  options.lock = txn::LockMode::kShared;
  std::vector<Bytes> keys(1, std::move(key));
  const Result<range::RowSet> read = co_await get_or_wait(context, std::move(keys), options);
  co_return read.status();
}

// A row in the way that is still there once its writer has ended. If there is none and `proves` is
// set, the commit proves that.
runtime::Task<Result<Rival>> lasting_rival(ExecContext* context, const Exclusion* exclusion,
                                           const Exclusion::Row* row,
                                           const Exclusion::Ignored* ignored, bool proves) {
  txn::Transaction* const txn = context->txn;
  const txn::ReadOptions passing{.wait = txn::WaitPolicy::kPass};
  Bytes awaited;
  for (int waits = 0; waits < kRivalWaitsMax; ++waits) {
    const PresentRows present(txn);
    CO_ASSIGN_OR_RETURN(Rival rival, co_await exclusion->find_conflict(txn, row, ignored));
    if (!rival && proves && !context->client->planted.has<"exclusion_unproved">())
      txn->keep_reads_as_checks();
    MARK_IF(!rival && waits > 0, "sql: the rival of a row has gone while it was waited for");
    if (!rival || rival->key == awaited) co_return std::move(rival);
    awaited = rival->key;
    txn->renew_snapshot();  // what was read need not hold
    CO_RETURN_IF_ERROR(co_await wait_for_rival(context, awaited, passing));
  }
  co_return serialization_failure(ConflictKind::kUpdate);
}

// Searches before it waits, and locks only what is free: a row that fails should hold up nobody.
runtime::Task<Result<Rival>> rival_or_lock(ExecContext* context, const Exclusion* exclusion,
                                           const Exclusion::Row* row,
                                           const Exclusion::Ignored* ignored) {
  const std::span<const Exclusion::Row> one(row, 1);
  for (bool locked = false;;) {
    CO_ASSIGN_OR_RETURN(Rival rival,
                        co_await lasting_rival(context, exclusion, row, ignored, locked));
    if (rival || locked) co_return std::move(rival);
    CO_ASSIGN_OR_RETURN(locked,
                        co_await lock_extents(context, exclusion, one, txn::WaitPolicy::kNoWait));
    if (locked) continue;
    CO_RETURN_IF_ERROR(co_await lock_extents(context, exclusion, one, txn::WaitPolicy::kPass));
    CO_RETURN_IF_ERROR(co_await breathe(*context));
  }
}

runtime::Task<Result<bool>> skips_for_rival(ExecContext* context, const Exclusion* exclusion,
                                            const Exclusion::Row* row) {
  CO_ASSIGN_OR_RETURN(Rival rival, co_await rival_or_lock(context, exclusion, row, nullptr));
  if (!rival || context->txn->isolation() == txn::Isolation::kReadCommitted)
    co_return rival.has_value();
  // The rival counts as read, so it must be in the snapshot (safety: taken-key).
  const NewestRows own(context->txn);
  txn::ReadOptions peek = exclusion->read_options();
  peek.wait = txn::WaitPolicy::kPeek;
  peek.check = true;
  CO_RETURN_IF_ERROR(co_await wait_for_rival(context, rival->key, peek));
  CO_ASSIGN_OR_RETURN(rival, co_await exclusion->find_conflict(context->txn, row));
  if (!rival) co_return serialization_failure(ConflictKind::kUpdate);
  co_return true;
}

}  // namespace

runtime::Task<Status> check_exclusion(ExecContext* context, const Exclusion* exclusion,
                                      const std::string* schema, std::vector<Bytes> keys) {
  // A table that was emptied or rewritten since has other keys, and was checked then.
  const Bytes start = primary_prefix(exclusion->table());
  std::erase_if(keys, [&start](const Bytes& key) { return !key.starts_with(start); });
  // Of two rows the later one is at fault. Its own check finds the earlier one.
  absl::flat_hash_map<BytesView, size_t> places;
  for (size_t i = 0; i < std::min(keys.size(), kNotedRowsMax); ++i) places[keys[i]] = i;
  size_t at = 0;
  const Exclusion::Ignored later = [&](const Bytes& key) {
    const auto place = places.find(key);
    return place != places.end() && place->second > at;
  };
  while (at < keys.size()) {
    if (at > 0) CO_RETURN_IF_ERROR(co_await breathe(*context));
    const auto some =
        std::span<const Bytes>(keys).subspan(at, std::min(keys.size() - at, kExclusionRowsInStep));
    const NewestRows own(context->txn);
    CO_ASSIGN_OR_RETURN(const auto rows, co_await exclusion->read(context->txn, some));
    CO_ASSIGN_OR_RETURN(const bool locked,
                        co_await lock_extents(context, exclusion, rows, txn::WaitPolicy::kNoWait));
    for (size_t i = 0; i < rows.size(); ++i, ++at) {
      if (!rows[i].rivals) continue;
      runtime::Task<Result<Rival>> search =
          locked ? lasting_rival(context, exclusion, &rows[i], &later, true)
                 : rival_or_lock(context, exclusion, &rows[i], &later);
      CO_ASSIGN_OR_RETURN(const Rival rival, co_await search);
      if (rival) co_return exclusion->violation(*schema, rows[i], *rival, false);
    }
  }
  co_return Status();
}

std::unique_ptr<ExclusionChecks> ExclusionChecks::of(const TableWrite& write,
                                                     ExecContext& context) {
  if (std::ranges::none_of(write.table->indexes, &IndexDescriptor::excludes)) return nullptr;
  return std::make_unique<ExclusionChecks>(write, context);
}

ExclusionChecks::ExclusionChecks(const TableWrite& write, ExecContext& context)
    : write_(write), context_(context), held_(context.memory) {
  for (uint32_t i = 0; i < write.table->indexes.size(); ++i)
    if (write.table->indexes[i].excludes())
      constraints_.push_back({i, Exclusion(*write.codec, write.expressions, i, context.eval)});
}

Status ExclusionChecks::note(const Bytes& key, const std::vector<bool>* changed) {
  const auto concerns = [&](size_t index) {
    return std::ranges::any_of(write_.expressions.columns_read(index),
                               [changed](uint32_t column) { return (*changed)[column]; });
  };
  for (Constraint& c : constraints_) {
    const bool cleared = std::exchange(c.cleared, {}) == key;
    if (changed == nullptr ? cleared : !concerns(c.index) && !concerns(0)) continue;
    const IndexDescriptor& index = c.exclusion.descriptor();
    const Deferral deferral{index.deferrable, write_.table->oid, index.oid, {}};
    if (index.deferrable != Deferrable::kNo && context_.deferred != nullptr &&
        context_.deferred->is_deferred(deferral)) {
      RETURN_IF_ERROR(context_.deferred->add_key(deferral, DeferredChecks::Side::kUnique,
                                                 write_.table->oid, key));
    } else {
      held_.add(noted_bytes(c.noted.emplace_back(key)));
    }
  }
  return held_.bytes() < limits::kShareLeast ? Status() : context_.memory.check();
}

bool ExclusionChecks::is_full() const {
  return std::ranges::any_of(constraints_, [](const Constraint& c) {
    return c.noted.size() >= kNotedRowsMax &&
           c.exclusion.descriptor().deferrable == Deferrable::kNo;
  });
}

runtime::Task<Status> ExclusionChecks::run(bool at_end) {
  for (Constraint& c : constraints_) {
    if (c.noted.empty() || (!at_end && c.exclusion.descriptor().deferrable != Deferrable::kNo))
      continue;
    std::vector<Bytes> keys = std::exchange(c.noted, {});
    for (const Bytes& key : keys) held_.remove(noted_bytes(key));
    CO_RETURN_IF_ERROR(
        co_await check_exclusion(&context_, &c.exclusion, &write_.schema, std::move(keys)));
  }
  co_return Status();
}

runtime::Task<Result<bool>> ExclusionChecks::excludes(const Bytes* key,
                                                      std::span<const Datum> columns,
                                                      std::span<const uint32_t> arbiters) {
  for (Constraint& c : constraints_) {
    if (c.exclusion.descriptor().deferrable != Deferrable::kNo ||
        (!arbiters.empty() && std::ranges::count(arbiters, c.index) == 0))
      continue;
    // Without its key, since a row that has the same one may be the rival.
    CO_ASSIGN_OR_RETURN(const Exclusion::Row row, c.exclusion.row_of({}, columns));
    if (row.rivals) {
      CO_ASSIGN_OR_RETURN(const bool skips,
                          co_await skips_for_rival(&context_, &c.exclusion, &row));
      if (skips) co_return true;
    }
    c.cleared = *key;
  }
  co_return false;
}

}  // namespace quorate::sql
