// CatalogWriter's changes on top of a catalog that others change too (safety: side-by-side).
#include "base/archive.h"
#include "base/mark.h"
#include "range/keys.h"
#include "sql/catalog/catalog_writer.h"
#include "sql/catalog/role.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr Oid kOidsForStatement = 8;
// A table with more entries that is dropped by the transaction that made it becomes garbage.
constexpr size_t kErasedEntriesMax = 2000;

// The lock that keeps nextval() out during a change (safety: sequence-locked). A sequence that is
// dropped with its table needs none, because the table is locked.
TableMode mode_of_sequence_change(SequenceDescriptor before, const CatalogData& data,
                                  bool restarts) {
  const SequencePtr after = data.sequence(before.oid);
  if (after == nullptr) {
    const bool with_table = before.owner_table != 0 && data.table(before.owner_table) == nullptr;
    return with_table ? TableMode::kNone : TableMode::kAccessExclusive;
  }
  before.format = after->format;
  before.comment = after->comment;
  before.ownership.acl = after->ownership.acl;
  return restarts || encode(before) != encode(*after) ? TableMode::kShareRowExclusive
                                                      : TableMode::kNone;
}

// Whether only the session that has it can change it, or it is a role.
bool needs_no_lock_from_temporary(const CatalogData& data, Oid oid) {
  if (data.schema(oid) != nullptr) return is_temporary_schema(data, oid);
  if (const TablePtr t = data.table(oid)) return is_temporary_schema(data, t->schema);
  if (const SequencePtr s = data.sequence(oid)) return is_temporary_schema(data, s->schema);
  return find_role(data, oid) != nullptr;
}

}  // namespace

// --- following others ---

Status CatalogWriter::move_onto(std::shared_ptr<const CatalogData> newer) {
  // safety: oid-floor
  if (newer->oid_floor() != base_->oid_floor() && !client_.planted.has<"oid_floor_ignored">()) {
    if (!changes_.empty() || !own_oids_.empty()) return concurrent_schema_change();
    spare_oids_.clear();
  }
  if (!changes_.empty() && !client_.planted.has<"changes_overlap">()) {
    const Footprint theirs(*base_, *newer);
    for (const Change& c : changes_) {
      if (!c.footprint.conflicts_with(theirs)) continue;
      MARK("sql: a schema change conflicts with one that was published meanwhile");
      return concurrent_schema_change();
    }
  }
  MARK_IF(!changes_.empty(), "sql: a block's schema changes go on from a newer catalog");
  base_ = std::move(newer);
  head_.version = base_->version();
  return replay();
}

Status CatalogWriter::follow_node() {
  auto newest = std::static_pointer_cast<const CatalogData>(manager_.last_known());
  if (pinned || newest->version() <= base_->version()) return {};
  return move_onto(std::move(newest));
}

// --- ids ---

Task<Status> CatalogWriter::reserve_oids(bool temporary, runtime::CancelToken cancel) {
  temporary_oids_ = temporary;
  const auto spare = static_cast<Oid>(spare_oids_.size());
  if (!std::exchange(ran_out_, false) && spare > 0) co_return Status();
  co_return co_await manager_.oids().reserve(&client_, kOidsForStatement + spare, temporary,
                                             cancel);
}

Status CatalogWriter::retry_from(size_t mark, size_t oids_mark) {
  for (; own_oids_.size() > oids_mark; own_oids_.pop_back())
    spare_oids_.push_back(own_oids_.back());
  return rollback_to(mark);
}

void CatalogWriter::give_back_oids() { manager_.oids().give_back(own_oids_); }

// --- locks ---

void CatalogWriter::foresee(const TableDescriptor& d) {
  const Outline after(*data_, std::make_shared<const TableDescriptor>(d));
  changes_.push_back({.oid = 0,
                      .footprint = Footprint(d.oid, Outline(*data_, d.oid), after),
                      .temporary = after.temporary});
}

TableUses CatalogWriter::tables_changed(size_t mark) const {
  TableUses out;
  for (const Change& c : std::span(changes_).subspan(mark)) {
    out.insert(out.end(), c.footprint.tables.begin(), c.footprint.tables.end());
    if (const SequencePtr before = base_->sequence(c.oid))
      if (const TableMode mode = mode_of_sequence_change(*before, *data_, c.restart.has_value());
          mode != TableMode::kNone)
        out.push_back({c.oid, mode});
  }
  return out;
}

Task<Result<bool>> CatalogWriter::lock_changed(size_t mark) {
  if (client_.planted.has<"changes_overlap">()) co_return false;
  Footprint wanted;
  for (const Change& c : std::span(changes_).subspan(mark)) {
    if (!c.temporary) wanted.names.insert(c.footprint.names.begin(), c.footprint.names.end());
    for (const auto& [oid, mode] : c.footprint.objects) {
      const bool refers = mode == txn::LockMode::kKeyShared;
      if (refers && !base(oid)) continue;  // it is built in, or the transaction's own
      if (c.temporary && (!refers || needs_no_lock_from_temporary(*data_, oid))) continue;
      wanted.add(oid, mode);
    }
  }
  for (const Oid oid : own_oids_) wanted.objects.erase(oid);
  co_return co_await lock_footprint(txn_, std::move(wanted), &footprint_locked_);
}

Task<Status> CatalogWriter::lock_descriptors(TableUses tables) {
  if (client_.planted.has<"changes_overlap">()) co_return Status();
  Footprint wanted;
  for (const TableUse& use : tables) wanted.add(use.table, txn::LockMode::kNoKeyExclusive);
  const Result<bool> lacked = co_await lock_footprint(txn_, std::move(wanted), &footprint_locked_);
  co_return lacked.status();
}

bool CatalogWriter::changes_only_temporary() const {
  return std::ranges::all_of(changes_, [](const Change& c) { return c.temporary || c.garbage; });
}

// --- the commit ---

// False: there are too many. Rows that never left the transaction leave no trace.
Task<Result<bool>> CatalogWriter::erase_own_rows() {
  size_t erased = 0;
  txn_->begin_statement();
  for (const Change& c : changes_) {
    if (!c.garbage) continue;
    if (c.garbage->group != 0) co_return false;
    txn::ScanOptions options;
    options.span = KeySpan::prefix(range::keys::table_prefix(c.garbage->storage));
    while (!options.span.empty()) {
      KeySpan rest;
      CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn_->scan(options, &rest));
      erased += rows.size();
      if (erased > kErasedEntriesMax) co_return false;
      for (size_t i = 0; i < rows.size(); ++i)
        CO_RETURN_IF_ERROR(txn_->remove(rows.key(i), rows.ts(i)));
      options.span = rest;
    }
  }
  co_return true;
}

Task<Status> CatalogWriter::find_reused_garbage(txn::Transaction* reader) {
  const std::vector<TablePtr> tables = tables_with_new_storage();
  std::vector<Bytes> keys;
  for (const TablePtr& t : tables) keys.push_back(catalog_store::garbage_key(t->storage));
  CO_ASSIGN_OR_RETURN(const std::vector<range::RowSet> found,
                      co_await catalog_store::get_rows(reader, std::move(keys)));
  auto table = tables.begin();
  for (const range::RowSet& rows : found)
    for (size_t i = 0; i < rows.size(); ++i, ++table)
      if (rows.present(i)) reused_garbage_.insert((*table)->storage);
  co_return Status();
}

Task<Status> CatalogWriter::prepare_commit() {
  const bool leaves_nothing = std::ranges::none_of(changes_, [this](const Change& c) {
    return c.writes() && (base(c.oid) || Outline(*data_, c.oid).exists);
  });
  if (leaves_nothing) {
    CO_ASSIGN_OR_RETURN(void_, co_await erase_own_rows());
    if (void_) co_return Status();
  }
  txn_->set_lock_timeout_ms(0);  // the turn is held only during commits
  CO_RETURN_IF_ERROR(co_await catalog_store::lock_changes(txn_));
  txn::TxnOptions options;
  options.read_only = true;
  const auto reader = client_.begin(options);
  reader->begin_statement();
  CO_ASSIGN_OR_RETURN(const catalog_store::HeadRow row,
                      co_await catalog_store::read_head(reader.get(), txn::LockMode::kNone));
  if (row.head.version != base_->version()) {
    // The lists of changes may no longer reach back to the version of a long transaction.
    auto known = std::static_pointer_cast<const CatalogData>(manager_.last_known());
    if (known->version() < base_->version() || known->version() > row.head.version) known = base_;
    CO_ASSIGN_OR_RETURN(CatalogData newest,
                        co_await catalog_store::load_after(reader.get(), row, known.get()));
    CO_RETURN_IF_ERROR(move_onto(std::make_shared<const CatalogData>(std::move(newest))));
  }
  CO_RETURN_IF_ERROR(co_await find_reused_garbage(reader.get()));
  head_ = row.head;
  head_base_ = row.base.value_or(Timestamp());
  co_return co_await reader->commit();
}

}  // namespace quorate::sql
