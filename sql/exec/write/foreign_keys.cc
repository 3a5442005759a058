#include "sql/exec/write/foreign_keys.h"

#include "base/work_meter.h"
#include "sql/catalog/privileges.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/moved_rows.h"
#include "values/types/compare.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

std::string foreign_key_text(const TableDescriptor& table, const std::vector<uint32_t>& columns,
                             std::span<const Datum> values, const IoContext& io) {
  std::string names, texts;
  for (size_t i = 0; i < columns.size(); ++i) {
    const ColumnDescriptor& c = table.columns[columns[i]];
    if (!may_show(io, table, c.id)) return "Key";
    names += (i > 0 ? ", " : "") + c.name;
    texts += (i > 0 ? ", " : "") + to_text(c.type, values[i], io);
  }
  return "Key (" + names + ")=(" + texts + ")";
}

// `keys`: primary ones.
runtime::Task<Result<range::RowSet>> lock_parents(ExecContext* context, const ParentStep* step,
                                                  std::vector<Bytes> keys) {
  const txn::ReadOptions options = parent_read_options(*step, *context);
  CO_ASSIGN_OR_RETURN(range::RowSet rows, co_await get_or_wait(context, std::move(keys), options));
  if (step->parent->partition_key || step->parent->partition_of != 0)
    CO_RETURN_IF_ERROR(co_await check_not_in_other_partition(context, &rows));
  co_return std::move(rows);
}

// Who deletes a row locks the row, but its index entries only at commit. So the row is waited for
// first, while no entry is held.
runtime::Task<Status> lock_rows_of_entries(ExecContext* context, const ParentStep* step,
                                           std::vector<Bytes> keys) {
  txn::ReadOptions look;
  look.wait = txn::WaitPolicy::kSkipLocked;  // nothing rests on what it finds
  CO_ASSIGN_OR_RETURN(const range::RowSet entries,
                      co_await context->txn->get(std::move(keys), look));
  std::vector<Bytes> rows;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!entries.present(i)) continue;
    CO_RETURN_IF_ERROR(step->codec->primary_key_of(step->index, entries.key(i), entries.value(i),
                                                   &rows.emplace_back()));
  }
  const Result<range::RowSet> locked = co_await lock_parents(context, step, std::move(rows));
  co_return locked.status();
}

runtime::Task<Result<range::RowSet>> read_parents(ExecContext* context, const ParentStep* step,
                                                  std::vector<Bytes> keys) {
  count_read(*context, *step->parent, step->parent->indexes[step->index].oid, keys.size(),
             keys.size());
  if (step->reads_rows) co_return co_await lock_parents(context, step, std::move(keys));
  const txn::ReadOptions options = parent_read_options(*step, *context);
  // Without free slots, the lock on a row that was merely updated would fail.
  if (context->txn->isolation() == txn::Isolation::kReadCommitted || options.free_slots != 0) {
    std::vector<Bytes> entries = keys;
    CO_RETURN_IF_ERROR(co_await lock_rows_of_entries(context, step, std::move(entries)));
  }
  co_return co_await get_or_wait(context, std::move(keys), options);
}

}  // namespace

txn::ReadOptions parent_read_options(const ParentStep& step, const ExecContext& context) {
  const txn::Isolation level = context.txn->isolation();
  // Who changes other columns of the parent is not in the way. The proof at commit is enough where
  // there is one for all reads (safety: locks-save-work): then no lock is kept.
  txn::ReadOptions options = row_lock_options(
      context, txn::LockMode::kKeyShared,
      level == txn::Isolation::kSerializable ? txn::WaitPolicy::kPass : txn::WaitPolicy::kBlock,
      level == txn::Isolation::kRepeatableRead ? range::kAllColumns : 0);
  // As in PostgreSQL 15, a partitioned parent counts even if it is newer than the snapshot.
  if (options.free_slots != 0 && step.parent->partition_key) options.scope = txn::LockScope::kAll;
  options.check = true;
  options.columns = 0;
  options.stored = step.codec->stored_columns();
  for (uint32_t c : step.parent_columns) options.columns |= columns_behind(*step.parent, c);
  // The partitions differ in their slots. But the referenced columns are in the key that is read, so
  // it is enough that it stays: these two make the proof compare no slot.
  if (step.parent->partition_key && options.stored == 0) {
    options.stored = range::column_bit(0);
    options.columns = range::column_bit(62);
  }
  return options;
}

runtime::Task<Result<std::vector<Bytes>>> find_parents(ExecContext* context, const ParentStep* step,
                                                       std::vector<Bytes> keys) {
  if (keys.empty()) co_return std::move(keys);
  std::ranges::sort(keys, CountedLess());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::vector<Bytes> wanted = keys;
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await read_parents(context, step, std::move(wanted)));
  size_t kept = 0;
  for (size_t i = 0; i < keys.size(); ++i)
    if (found.present(i)) keys[kept++].swap(keys[i]);
  keys.resize(kept);
  co_return std::move(keys);
}

bool refers(const ChildStep& step, std::span<const Datum> row, const std::vector<Datum>& values,
            const IoContext& io) {
  for (size_t c = 0; c < step.columns.size(); ++c) {
    const Datum& d = row[step.columns[c]];
    if (d.is_null()) return false;
    if (step.conversions.empty()
            ? !equal(step.child->columns[step.columns[c]].type.oid, d, values[c])
            : !step.conversions[c].matches(d, values[c], io))
      return false;
  }
  return true;
}

Status parent_keys(const ParentStep& step, std::span<const Datum> values, const IoContext& io,
                   ParentKeys* keys) {
  if (step.conversions.empty())
    return step.codec->encode_search(step.index, values, &keys->emplace_back());
  ASSIGN_OR_RETURN(const auto converted, equal_parent_keys(step.conversions, values, io));
  for (const std::vector<Datum>& key : converted)
    RETURN_IF_ERROR(step.codec->encode_search(step.index, key, &keys->emplace_back()));
  return {};
}

Status check_match_full(const TableDescriptor& child, const std::string& schema,
                        const std::string& constraint, const std::vector<uint32_t>& columns,
                        std::span<const Datum> row) {
  const auto null = [&](uint32_t c) { return row[c].is_null(); };
  if (std::ranges::none_of(columns, null) || std::ranges::all_of(columns, null)) return {};
  return invalid_argument("insert or update on table \"" + child.name +
                              "\" violates foreign key constraint \"" + constraint + "\"",
                          sqlstate::kForeignKeyViolation)
      .with_detail("MATCH FULL does not allow mixing of null and nonnull key values.")
      .with_table(schema, child.name)
      .with_constraint(constraint);
}

runtime::Task<Status> wait_for_child(ExecContext* context, const ChildStep* step,
                                     const std::vector<Datum>* values, Bytes key) {
  txn::ReadOptions options;
  options.lock = txn::LockMode::kKeyShared;
  options.wait = txn::WaitPolicy::kPeek;
  if (context->txn->isolation() != txn::Isolation::kReadCommitted)
    options.free_slots = range::kAllColumns;
  std::vector<Bytes> keys(1, std::move(key));
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await get_or_wait(context, std::move(keys), options));
  if (found.ts(0) <= context->txn->read_timestamp() && found.present(0)) co_return Status();
  std::vector<Datum> row(step->codec->row_width());
  if (found.present(0))
    CO_RETURN_IF_ERROR(decode_row(*context, *step->codec, found, 0, step->columns, row));
  co_return refers(*step, row, *values, context->eval->io) ? Status()
                                                           : run_statement_again(*context);
}

Status parent_missing(const TableDescriptor& child, const std::string& schema,
                      const ParentStep& step, std::span<const Datum> values, const IoContext& io) {
  return Status(StatusCode::kInvalidArgument, sqlstate::kForeignKeyViolation,
                "insert or update on table \"" + child.name +
                    "\" violates foreign key constraint \"" + step.name + "\"")
      .with_detail(foreign_key_text(child, step.columns, values, io) +
                   " is not present in table \"" + step.parent->name + "\".")
      .with_table(schema, child.name)
      .with_constraint(step.name);
}

Status still_referenced(const TableDescriptor& parent, const ChildStep& step,
                        std::span<const Datum> values, const IoContext& io) {
  return Status(StatusCode::kInvalidArgument, sqlstate::kForeignKeyViolation,
                "update or delete on table \"" + parent.name +
                    "\" violates foreign key constraint \"" + step.name + "\" on table \"" +
                    step.declared_on->name + "\"")
      .with_detail(foreign_key_text(parent, step.parent_columns, values, io) +
                   " is still referenced from table \"" + step.declared_on->name + "\".")
      .with_table(step.schema, step.declared_on->name)
      .with_constraint(step.name);
}

}  // namespace quorate::sql
