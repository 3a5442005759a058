#include "sql/context/table_locks.h"

#include "base/mark.h"
#include "sql/catalog/partition.h"
#include "sql/context/context.h"
#include "sql/plan/partition_tree.h"
#include "sql/system/wait_graph.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kReleaseWait = std::chrono::seconds(1);
// Of one session, on tables that nobody claims.
constexpr size_t kListedLocksMax = 2000;

bool is_newer(const IndexDescriptor& index, const CatalogData& data, Oid table,
              const CatalogData::Dates& dates, Timestamp snapshot) {
  const auto known = dates.indexes.find(index.oid);
  return index.state == SchemaState::kPublic && index.id != IndexId(1) &&
         (known != dates.indexes.end() ? known->second : data.stored_at(table)) > snapshot;
}

// Whether a concurrent detach has begun or ended between the plan's catalog and this one.
bool has_other_detach(const Plan& plan, const CatalogSnapshot& catalog) {
  for (const auto& append : plan.appends) {
    for (const auto& [oid, level] : append->tree->levels()) {
      const TablePtr now = catalog.table(oid);
      if (now != nullptr && now->detaching != level.table().detaching) return true;
    }
  }
  return false;
}

}  // namespace

bool TableLocks::apply() const { return !t_.modes.as_of && !s_.statement.catalog_fixed; }

// --- statements ---

// The lock comes first: a table opens only with the catalog that its last holder has left.
bool TableLocks::try_lock(const TableUsesPtr& tables) {
  const size_t mark = t_.locks.mark();
  // A block may have got its catalog long ago.
  if (mark == 0 && t_.block != Block::kNone && s_.node.catalog.snapshot() == nullptr) return false;
  if (!t_.locks.try_lock(tables)) return false;
  const bool current = s_.versions.is_newest() || s_.node.client.planted.has<"stale_plan_locked">();
  if (current && !t_.locks.are_lost() && fit_before_start(*tables, nullptr) == Fit::kFits)
    return true;
  t_.locks.release_since(mark);
  return false;
}

Task<Result<bool>> TableLocks::use(TableUsesPtr tables) {
  if (tables == nullptr || !apply() || try_lock(tables)) co_return false;
  const size_t mark = t_.locks.mark();
  CO_ASSIGN_OR_RETURN(const bool lacked, co_await lock(*tables));
  if (t_.writer != nullptr && t_.writer->pinned) {
    // A function that a schema change calls. Its catalog must stay as it is.
    const auto& known = static_cast<const CatalogData&>(*t_.catalog);
    for (const TableUse& use : *tables)
      if (s_.node.catalog.newest()->stored_at(use.table) != known.stored_at(use.table))
        co_return concurrent_schema_change();
  } else if (lacked && !s_.versions.is_newest() &&
             !s_.node.client.planted.has<"stale_plan_locked">()) {
    MARK("sql: a statement is planned again after its table locks");
    co_return true;
  }
  std::vector<Oid> indexed;
  const Fit fit = fit_before_start(*tables, &indexed);
  if (fit == Fit::kNewerPart) {
    hide_newer_parts(indexed);
    co_return true;
  }
  if (fit == Fit::kFits) co_return false;
  MARK("sql: a snapshot is older than its table");
  if (t_.txn->isolation() != txn::Isolation::kReadCommitted) {
    const Timestamp to = t_.catalog->published_at();
    CO_RETURN_IF_ERROR(check_move(t_.txn->read_timestamp(), mark));
    CO_RETURN_IF_ERROR(co_await t_.txn->advance(to));
  }
  co_return !std::exchange(s_.statement.hidden_indexes_of, {}).empty();
}

bool TableLocks::try_lock_late(TableUses tables) {
  const bool fits = fit_of(tables, nullptr) == Fit::kFits;
  return fits && !t_.locks.are_lost() &&
         t_.locks.try_lock(std::make_shared<const TableUses>(std::move(tables)));
}

// A transaction that has done nothing under them takes them again.
Status TableLocks::forget_lost() {
  if (!t_.locks.are_lost()) return {};
  MARK("sql: a transaction has lost its table locks");
  if (t_.statements > 0 || t_.writer != nullptr || t_.locked_by_name || !t_.savepoints.empty())
    return locks::locks_lost();
  t_.locks.release_since(0);
  return {};
}

Task<Result<bool>> TableLocks::lock(TableUses tables, bool nowait) {
  CO_RETURN_IF_ERROR(forget_lost());
  normalize(&tables);
  if (t_.locks.missing(tables).empty()) co_return false;
  // A first lock under an expired lease might be lost at once.
  if (t_.locks.empty() && s_.node.catalog.snapshot() == nullptr) {
    const Result<CatalogPtr> live = co_await s_.node.catalog.acquire(s_.cancel);
    if (!live.ok()) co_return live.status();
  }
  const locks::WaitOptions options = wait_options(nowait);
  const WaitScope wait(s_.statement.waiting, wait_event::kTableLock);
  CO_RETURN_IF_ERROR(co_await t_.locks.lock(std::move(tables), &options));
  co_return true;
}

Task<Status> TableLocks::wait_for_holders(TableUses tables) {
  CO_RETURN_IF_ERROR(forget_lost());
  const locks::WaitOptions options = wait_options(false);
  const WaitScope wait(s_.statement.waiting, wait_event::kTableLock);
  co_return co_await t_.locks.wait_for_holders(std::move(tables), &options);
}

// --- sequences ---

bool TableLocks::try_lock_sequence(const TableUsesPtr& sequence) {
  if (s_.node.client.planted.has<"sequence_not_locked">()) return true;
  return s_.node.catalog.snapshot() != nullptr && !t_.locks.are_lost() &&
         (t_.locks.holds(sequence) || t_.locks.try_lock(sequence));
}

Task<Status> TableLocks::lock_sequence(TableUsesPtr sequence) {
  if (try_lock_sequence(sequence)) co_return Status();
  CO_RETURN_IF_ERROR(co_await confirm_lease());
  const locks::WaitOptions options = wait_options(false);
  const WaitScope wait(s_.statement.waiting, wait_event::kTableLock);
  co_return co_await t_.locks.lock(*sequence, &options);
}

Task<Status> TableLocks::confirm_lease() {
  if (s_.node.catalog.snapshot() == nullptr) {
    const Result<CatalogPtr> live = co_await s_.node.catalog.acquire(s_.cancel);
    if (!live.ok()) co_return live.status();
  }
  co_return t_.locks.are_lost() ? locks::locks_lost() : Status();
}

// --- snapshots that are older than a definition ---

TableLocks::Fit TableLocks::fit_of(const TableUses& tables, std::vector<Oid>* indexed) const {
  const Timestamp snapshot = t_.txn->read_timestamp();
  const auto& data = static_cast<const CatalogData&>(*t_.catalog);
  if (snapshot >= data.published_at() || s_.node.client.planted.has<"newer_storage_read">())
    return Fit::kFits;
  const bool serializable = t_.txn->isolation() == txn::Isolation::kSerializable;
  Fit fit = Fit::kFits;
  for (const TableUse& use : tables) {
    const TablePtr table = data.table(use.table);
    if (table == nullptr || data.stored_at(use.table) <= snapshot) continue;
    const CatalogData::Dates dates = data.dates(use.table);
    if (serializable ? dates.shape > snapshot : dates.storage > snapshot && !table->view)
      return Fit::kNewerTable;
    // A write may need the index to check a key.
    const bool only_reads = use.mode == TableMode::kAccessShare;
    if (!only_reads && !table->partition_key &&
        std::ranges::binary_search(s_.statement.hidden_indexes_of, use.table))
      return Fit::kNewerTable;
    if (t_.unseen.had_detaching_partition(*table) &&
        !s_.node.client.planted.has<"detaching_partition_lost">()) {
      // The detach has proved that no row refers to the partition, and that must stay so.
      if (t_.writer != nullptr || (!only_reads && !referencing_tables(data, table).empty()))
        return Fit::kNewerTable;
      fit = Fit::kNewerPart;
      if (indexed != nullptr) indexed->push_back(use.table);
    }
    if (std::ranges::none_of(table->indexes, [&](const IndexDescriptor& index) {
          return is_newer(index, data, use.table, dates, snapshot);
        }))
      continue;
    if (!only_reads || t_.writer != nullptr) return Fit::kNewerTable;
    fit = Fit::kNewerPart;
    if (indexed != nullptr) indexed->push_back(use.table);
  }
  return fit;
}

// At READ COMMITTED only a stable function keeps the snapshot that the transaction has now.
TableLocks::Fit TableLocks::fit_before_start(const TableUses& tables,
                                             std::vector<Oid>* indexed) const {
  if (t_.txn == nullptr) return Fit::kFits;
  const bool renews = t_.txn->isolation() == txn::Isolation::kReadCommitted;
  if (renews && !s_.in_routine()) return Fit::kFits;
  const Fit fit = fit_of(tables, indexed);
  if (fit == Fit::kNewerPart && t_.statements == 0) return Fit::kNewerTable;
  return renews && fit == Fit::kNewerTable && s_.statement.hidden_indexes_of.empty() ? Fit::kFits
                                                                                     : fit;
}

void TableLocks::hide_newer_parts(const std::vector<Oid>& tables) {
  MARK("sql: a snapshot reads without a newer index");
  const auto data = std::make_shared<CatalogData>(static_cast<const CatalogData&>(*t_.catalog));
  std::vector<Oid>& hidden = s_.statement.hidden_indexes_of;
  for (const Oid oid : tables) {
    TableDescriptor table = *data->table(oid);
    const CatalogData::Dates dates = data->dates(oid);
    for (IndexDescriptor& index : table.indexes)
      if (is_newer(index, *data, oid, dates, t_.txn->read_timestamp()))
        index.state = SchemaState::kWriteOnly;
    if (t_.unseen.had_detaching_partition(table)) table.detaching = 0;
    data->put(std::move(table));
    hidden.insert(std::ranges::lower_bound(hidden, oid), oid);
  }
  t_.visible = t_.catalog = data;
}

Status TableLocks::check_start(const Plan& plan, bool on_demand) const {
  if (!apply() || t_.txn == nullptr) return {};
  RETURN_IF_ERROR(check_lease(t_.txn->read_timestamp()));
  if (plan.tables == nullptr) return {};
  // safety: lock-before-use
  const TableUsesPtr& held = on_demand ? first_locks(plan) : plan.tables;
  CHECK(t_.locks.holds(held) || t_.locks.missing(*held).empty());
  if (!t_.savepoints.empty() && t_.txn->isolation() != txn::Isolation::kReadCommitted &&
      !s_.node.client.planted.has<"released_table_unseen">())
    t_.unseen.note_use_in_savepoint(*plan.tables);
  if (plan.partitions > 0 && t_.txn->isolation() != txn::Isolation::kReadCommitted) {
    // The transaction may have got a newer catalog since the plan was made.
    const Timestamp known = s_.node.client.planted.has<"plan_dated_at_start">()
                                ? t_.catalog->published_at()
                                : plan.partitions_as_of;
    if (has_other_detach(plan, *t_.catalog)) return concurrent_schema_change();
    t_.unseen.note_parents(*t_.catalog, *plan.tables, known);
    RETURN_IF_ERROR(t_.unseen.check_parents(s_.node.catalog, t_.txn->read_timestamp()));
  }
  return fit_of(*held, nullptr) == Fit::kFits ? Status() : concurrent_schema_change();
}

Status TableLocks::check_move(Timestamp from, size_t mark) const {
  if (t_.txn == nullptr || t_.txn->isolation() == txn::Isolation::kReadCommitted) return {};
  const bool has_read = t_.statements > 0 || s_.in_routine();
  return t_.unseen.check(s_.node.catalog, t_.locks.holder(), has_read ? mark : 0, from);
}

// --- the lease ---

const LeaseTermPtr& TableLocks::term() const {
  return t_.locks.empty() ? s_.node.catalog.term() : t_.locks.holder().term;
}

Status TableLocks::check_lease(Timestamp time) const {
  if (t_.locks.empty() || time < load_shared(term()->expiry) ||
      s_.node.client.planted.has<"lease_outlived">())
    return {};
  return locks::locks_lost();
}

// --- waiting ---

locks::WaitOptions TableLocks::wait_options(bool nowait) {
  const Settings::Typed& settings = s_.settings.typed();
  s_.statement.table_wait_began = s_.clock_micros();
  return {.nowait = nowait,
          .timeout_ms = settings.lock_timeout_ms,
          .queue_timeout_ms = settings.lock_queue_timeout_ms,
          .deadlock_timeout_ms = settings.deadlock_timeout_ms,
          .cancel = s_.cancel,
          .pid = s_.state.about.pid,
          .find_cycle = [this] { return look_for_cycle(); },
          .table_name =
              [this](Oid oid) {
                const TablePtr table = s_.node.catalog.newest()->table(oid);
                return table != nullptr ? table->name : std::to_string(oid);
              }};
}

Task<ActivityPtr> TableLocks::gather_waits() {
  const ActivityPtr shown = s_.statement.seen_activity;
  const ActivityRequest request{.sessions = true};
  const ActivityPtr found = co_await s_.lists->activity(request);
  s_.statement.seen_activity = shown;
  co_return found;
}

Task<locks::Cycle> TableLocks::look_for_cycle() {
  const int32_t pid = s_.state.about.pid;
  const ActivityPtr before = co_await gather_waits();
  if (s_.node.client.planted.has<"table_waits_unseen">() &&
      std::ranges::count(before->waits, true, &RowLockRow::waiting) > 0)
    co_return locks::Cycle::kNone;
  if (find_cycle(*before, *before, pid) == locks::Cycle::kNone) co_return locks::Cycle::kNone;
  const ActivityPtr after = co_await gather_waits();
  co_return find_cycle(*before, *after, pid);
}

// --- the end ---

Task<void> TableLocks::await_release(std::shared_ptr<runtime::Event> gone) {
  if (gone == nullptr) co_return;
  const runtime::CancelToken never;
  (void)co_await gone->wait(never, s_.node.client.env().executor->now() + kReleaseWait);
}

Task<void> TableLocks::release_since(size_t mark) {
  t_.unseen.note_release(s_.node.catalog, t_.locks.holder(), mark);
  return await_release(t_.locks.release_since(mark));
}

std::vector<TableLockRow> TableLocks::list() const {
  std::vector<TableLockRow> out;
  if (t_.locks.empty() || t_.locks.are_lost()) return out;
  std::set<Oid> claimed;
  for (const locks::Claim& claim : s_.node.catalog.claims()->list)
    for (const TableUse& use : claim.tables) claimed.insert(use.table);
  std::set<TableUse> listed;
  for (const locks::Entry& entry : t_.locks.holder().entries) {
    if (entry.waiting && !entry.queued) continue;
    for (const TableUse& use : *entry.tables) {
      if (listed.size() >= kListedLocksMax && !entry.waiting && !claimed.contains(use.table))
        continue;
      if (!listed.insert(use).second && !entry.waiting) continue;
      out.push_back({.table = use.table,
                     .mode = static_cast<uint32_t>(use.mode),
                     .order = entry.order,
                     .waits_since = entry.waiting ? s_.statement.table_wait_began : 0,
                     .open = !entry.closes});
    }
  }
  return out;
}

}  // namespace quorate::sql
