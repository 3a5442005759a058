#include "sql/commands/row_replacement.h"

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "sql/analyze/stored_expr.h"
#include "sql/analyze/text_rules.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/column_sequences.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/publication.h"
#include "sql/exec/spill/row_sorter.h"
#include "sql/exec/write/row_image.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/partition_tree.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// A row in a sorter has these slots, and then the values of the leaf that it belongs to. Only a row
// that was live has a version.
constexpr uint32_t kIdentitySlot = 0, kLeafSlot = 1, kVersionSlot = 2, kValuesSlot = 3;
constexpr size_t kReplacedRowsPerRelief = 256;

uint32_t position_by_name(const TableDescriptor& table, const std::string& name) {
  return static_cast<uint32_t>(table.column(name) - table.columns.data());
}

std::vector<TablePtr> tables_with_rows(const CatalogSnapshot& catalog, const TablePtr& top) {
  std::vector<TablePtr> out = with_attached_partitions(catalog, top);
  std::erase_if(out, [](const TablePtr& table) { return table->partition_key.has_value(); });
  return out;
}

std::vector<uint32_t> all_positions(const RowCodec& codec) {
  std::vector<uint32_t> out;
  while (out.size() < codec.row_width()) out.push_back(static_cast<uint32_t>(out.size()));
  return out;
}

// A live table that holds rows. Its columns are named by their positions.
struct ReplacedLeaf {
  TableWrite write;
  std::vector<uint32_t> restored;  // one for each OldColumn
  // The primary key, if it consists of restored columns. Otherwise all of those identify a row.
  const IndexDescriptor* key = nullptr;
  std::vector<std::pair<uint32_t, CompiledExpr>> defaults;  // of columns that are not restored
  std::set<uint32_t> guarded;                               // by unique and exclusion constraints
  std::vector<std::pair<uint32_t, SequencePtr>> numbered;
};

Result<CompiledExpr> compile_for_leaf(const std::string& sql, const TablePtr& table,
                                      const CatalogPtr& catalog, std::optional<Type> type = {}) {
  ASSIGN_OR_RETURN(const ExprPtr bound, bind_stored(sql, table, catalog, type));
  return compile_over_row(*bound);
}

Status plan_plain_write(const CatalogPtr& catalog, const TablePtr& table, TableWrite* write) {
  RETURN_IF_ERROR(check_own_storage(*catalog, *table));
  RETURN_IF_ERROR(check_table_rules(catalog, table));
  write->table = table;
  write->schema = catalog->schema(table->schema)->name;
  write->codec = RowCodec::create(table);
  ASSIGN_OR_RETURN(write->expressions, TableExpressions::compile(table, catalog));
  for (const CheckDescriptor& check : table->checks) {
    ASSIGN_OR_RETURN(CompiledExpr condition,
                     compile_for_leaf(check.expression_sql, table, catalog));
    write->checks.push_back({check.name, std::move(condition)});
  }
  if (table->partition_of != 0) {
    ASSIGN_OR_RETURN(write->bound, PartitionConstraint::build(catalog, table));
  }
  write->published = is_published(*catalog, table);
  write->may_update = check_identity_for(publishes::kUpdate, *catalog, table);
  write->may_delete = check_identity_for(publishes::kDelete, *catalog, table);
  // No statement of ours takes a key that it has freed, so the writer need not remember those.
  write->events = static_cast<uint8_t>(TriggerEvent::kDelete);
  return {};
}

Status plan_replaced_leaf(const CatalogPtr& catalog, const TableDescriptor& top,
                          const TablePtr& table, const std::vector<OldColumn>& columns,
                          ReplacedLeaf* leaf) {
  RETURN_IF_ERROR(plan_plain_write(catalog, table, &leaf->write));
  for (const OldColumn& column : columns)
    leaf->restored.push_back(position_by_name(*table, column.name));
  const auto is_restored = [&](uint32_t at) { return std::ranges::count(leaf->restored, at) > 0; };
  for (uint32_t at = 0; at < table->columns.size(); ++at) {
    const ColumnDescriptor& column = table->columns[at];
    if (column.dropped || !column.generated_sql.empty()) continue;
    if (is_restored(at)) {
      for (const TablePtr& owner : with_ancestors(*catalog, table))
        for (ColumnSequence& s : sequences_of_column(*catalog, *owner->column(column.name)))
          if (s.is_plain) leaf->numbered.emplace_back(at, std::move(s.sequence));
    } else if (const std::string sql = effective_default(*catalog, *top.column(column.name));
               !sql.empty()) {
      ASSIGN_OR_RETURN(CompiledExpr value, compile_for_leaf(sql, table, catalog, column.type));
      leaf->defaults.emplace_back(at, std::move(value));
    }
  }
  for (size_t i = 0; i < table->indexes.size(); ++i) {
    const IndexDescriptor& index = table->indexes[i];
    if (!index.declared_unique() && !index.excludes()) continue;
    const std::vector<uint32_t>& read = leaf->write.expressions.columns_read(i);
    leaf->guarded.insert(read.begin(), read.end());
    const auto is_restored_key = [&](const IndexColumn& key) {
      return is_restored(position_by_name(*table, table->column(key.column)->name));
    };
    if (index.primary && std::ranges::all_of(index.columns, is_restored_key)) leaf->key = &index;
  }
  return {};
}

// Walks through the rows of a sorter that has finished.
class SortedRowCursor {
 public:
  SortedRowCursor(RowSorter& sorter, uint32_t width) : sorter_(sorter), width_(width) {}
  // Call it before done() and after each step().
  Task<Status> fill() {
    if (at_ < batch_.rows()) co_return Status();
    batch_.reset(width_);
    at_ = 0;
    co_return co_await sorter_.next(&batch_);
  }
  bool done() const { return at_ == batch_.rows(); }
  std::span<const Datum> row() const { return batch_.row(at_); }
  BytesView identity() const { return row()[kIdentitySlot].as_bytes(); }
  void step() { ++at_; }

 private:
  RowSorter& sorter_;
  const uint32_t width_;
  RowBatch batch_;
  size_t at_ = 0;
};

class RowReplacement {
 public:
  RowReplacement(SessionContext& session, OldRows& source, TablePtr old, TablePtr live)
      : session_(session), source_(source), old_(std::move(old)), live_(std::move(live)) {}

  Task<Result<ReplacedRows>> run() {
    CO_RETURN_IF_ERROR(plan());
    session_.runner.fill_exec(&exec_, {});
    RowSorter old_rows(exec_, order_, width_, exec_.sort_share);
    RowSorter live_rows(exec_, order_, width_, exec_.sort_share);
    RowSorter additions(exec_, order_, width_, exec_.sort_share);
    session_.block.begin_statement();
    const std::vector<TablePtr> old_leaves = tables_with_rows(*source_.catalog(), old_);
    for (const TablePtr& table : old_leaves)
      CO_RETURN_IF_ERROR(co_await read_old(table, &old_rows));
    for (size_t leaf = 0; leaf < leaves_.size(); ++leaf)
      CO_RETURN_IF_ERROR(co_await read_live(leaf, &live_rows));
    CO_RETURN_IF_ERROR(co_await merge(&old_rows, &live_rows, &additions));
    // Only now are all keys free that the old rows need.
    session_.block.begin_statement();
    CO_RETURN_IF_ERROR(co_await insert(&additions));
    if (replaced_.inserted + replaced_.updated > 0)
      CO_RETURN_IF_ERROR(co_await note_old_sequence_states());
    co_return std::move(replaced_);
  }

 private:
  Status plan() {
    const CatalogPtr catalog = session_.transaction.catalog;
    ASSIGN_OR_RETURN(columns_, source_.columns_for(*old_, *live_));
    for (const TablePtr& table : tables_with_rows(*catalog, live_)) {
      ReplacedLeaf& leaf = *leaves_.emplace_back(std::make_unique<ReplacedLeaf>());
      RETURN_IF_ERROR(plan_replaced_leaf(catalog, *live_, table, columns_, &leaf));
      width_ = std::max(width_, kValuesSlot + static_cast<uint32_t>(leaf.write.codec->row_width()));
    }
    return {};
  }

  const ReplacedLeaf& leaf_of(std::span<const Datum> row) const {
    return *leaves_[static_cast<size_t>(row[kLeafSlot].as_int())];
  }
  std::span<const Datum> values_of(std::span<const Datum> row) const {
    return row.subspan(kValuesSlot, leaf_of(row).write.codec->row_width());
  }

  // Rows with equal identities are versions of each other. They sort by leaf, and then by key.
  void identify(size_t leaf_number, std::span<Datum> row) const {
    const ReplacedLeaf& leaf = *leaves_[leaf_number];
    const TableDescriptor& table = *leaf.write.table;
    const std::span<const Datum> values = row.subspan(kValuesSlot);
    Bytes identity, value;
    put_ordered_i64(static_cast<int64_t>(leaf_number), identity);
    if (leaf.key != nullptr) {
      for (const IndexColumn& key : leaf.key->columns) {
        const Datum& part =
            values[static_cast<size_t>(table.column(key.column) - table.columns.data())];
        identity.push_back(part.is_null() ? '\1' : '\0');
        if (!part.is_null()) encode_index_key(table, key, part, identity);
      }
    } else {
      for (const uint32_t at : leaf.restored) {
        value.clear();
        if (!values[at].is_null()) encode_value(table.columns[at].type.oid, values[at], value);
        put_varint(values[at].is_null() ? 0 : value.size() + 1, identity);
        identity += value;
      }
    }
    row[kIdentitySlot] = Datum::of_bytes(identity);
    row[kLeafSlot] = Datum::of_int(static_cast<int64_t>(leaf_number));
  }

  // Partitions may have been split or merged since. Most rows go where the previous one went.
  Status place(std::span<const Datum> restored, std::vector<Datum>* row) {
    for (size_t tried = 0; tried < leaves_.size(); ++tried) {
      count_work(kItemWork);
      const ReplacedLeaf& leaf = *leaves_[last_leaf_];
      row->assign(width_, Datum::null());
      for (size_t i = 0; i < restored.size(); ++i)
        (*row)[kValuesSlot + leaf.restored[i]] = restored[i];
      bool fits = true;
      if (leaf.write.bound) {
        const auto values = std::span(*row).subspan(kValuesSlot, leaf.write.codec->row_width());
        ASSIGN_OR_RETURN(fits, leaf.write.bound->holds(values, exec_.eval));
      }
      if (fits) {
        identify(last_leaf_, *row);
        return {};
      }
      last_leaf_ = (last_leaf_ + 1) % leaves_.size();
    }
    return invalid_argument(
               "an old row lies outside the partition bounds of relation \"" + live_->name + "\"",
               sqlstate::kCheckViolation)
        .with_hint("Create or attach its partition again.");
  }

  Task<Status> read_old(TablePtr table, RowSorter* sorter) {
    const std::shared_ptr<const RowCodec> codec = RowCodec::create(table);
    const std::vector<uint32_t> all = all_positions(*codec);
    std::vector<uint32_t> positions;
    for (const OldColumn& column : columns_)
      positions.push_back(position_by_name(*table, column.old_name));
    std::vector<Datum> stored(codec->row_width()), restored(columns_.size()), row;
    for (KeySpan rest = KeySpan::prefix(primary_prefix(*table)); !rest.empty();) {
      CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await source_.scan(&rest));
      for (size_t i = 0; i < found.size(); ++i) {
        CO_RETURN_IF_ERROR(codec->decode_primary(found.key(i), found.value(i), all, stored));
        if (range::has_references(found.value(i)))
          CO_RETURN_IF_ERROR(co_await load_large_values(source_.pieces(), stored));
        CO_RETURN_IF_ERROR(interruptibly([&]() -> Status {
          for (size_t c = 0; c < columns_.size(); ++c) {
            ASSIGN_OR_RETURN(restored[c], source_.convert(columns_[c], stored[positions[c]]));
          }
          return place(restored, &row);
        }));
        CO_RETURN_IF_ERROR(co_await keep(row, sorter));
      }
    }
    co_return Status();
  }

  Task<Status> read_live(size_t leaf, RowSorter* sorter) {
    const TableWrite& write = leaves_[leaf]->write;
    const std::vector<uint32_t> all = all_positions(*write.codec);
    std::vector<Datum> row(width_);
    const std::span<Datum> values = std::span(row).subspan(kValuesSlot);
    for (KeySpan rest = KeySpan::prefix(primary_prefix(*write.table)); !rest.empty();) {
      txn::ScanOptions options;
      options.span = rest;
      CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await exec_.txn->scan(options, &rest));
      exec_.txn->replaced.note(found);  // the lock of the table stands for those of its rows
      for (size_t i = 0; i < found.size(); ++i) {
        CO_RETURN_IF_ERROR(write.codec->decode_primary(found.key(i), found.value(i), all, values));
        if (range::has_references(found.value(i)))
          CO_RETURN_IF_ERROR(co_await load_large_values(exec_.txn, found.ts(i), values));
        identify(leaf, row);
        row[kVersionSlot] = Datum::of_int(static_cast<int64_t>(found.ts(i).packed));
        CO_RETURN_IF_ERROR(co_await keep(row, sorter));
      }
    }
    co_return Status();
  }

  Task<Status> keep(std::span<const Datum> row, RowSorter* sorter) {
    sorter->add(row);
    if (sorter->full()) CO_RETURN_IF_ERROR(co_await sorter->relieve());
    co_return co_await count_row();
  }

  Task<Status> count_row() {
    if (writer_ && writer_->has_many_entries())
      CO_RETURN_IF_ERROR(co_await writer_->relieve_entries());
    const bool due = ++rows_ % kReplacedRowsPerRelief == 0;
    if (writer_ && (due || exec_.txn->needs_relief() || record_needs_relief(exec_)))
      CO_RETURN_IF_ERROR(co_await writer_->relieve());
    if (due) CO_RETURN_IF_ERROR(co_await breathe(exec_));
    co_return Status();
  }

  // Ends the writes to the previous leaf. Null: there is no next one.
  Task<Status> write_to(const ReplacedLeaf* leaf) {
    const ReplacedLeaf* const previous = std::exchange(written_, leaf);
    if (previous == leaf) co_return Status();
    if (previous != nullptr) CO_RETURN_IF_ERROR(co_await writer_->finish());
    writer_.reset();
    if (leaf != nullptr) writer_.emplace(leaf->write, exec_);
    co_return Status();
  }

  Task<Status> merge(RowSorter* old_rows, RowSorter* live_rows, RowSorter* additions) {
    CO_RETURN_IF_ERROR(co_await old_rows->finish());
    CO_RETURN_IF_ERROR(co_await live_rows->finish());
    SortedRowCursor old(*old_rows, width_), live(*live_rows, width_);
    for (;;) {
      CO_RETURN_IF_ERROR(co_await old.fill());
      CO_RETURN_IF_ERROR(co_await live.fill());
      if (old.done() && live.done()) break;
      const int order = old.done() ? 1 : live.done() ? -1 : old.identity().compare(live.identity());
      Task<Status> step = order < 0   ? keep(old.row(), additions)
                          : order > 0 ? drop(live.row())
                                      : revert(old.row(), live.row(), additions);
      CO_RETURN_IF_ERROR(co_await step);
      replaced_.inserted += order < 0;
      replaced_.deleted += order > 0;
      if (order <= 0) old.step();
      if (order >= 0) live.step();
    }
    co_return co_await write_to(nullptr);
  }

  static Timestamp version_of(std::span<const Datum> row) {
    Timestamp version;
    version.packed = static_cast<uint64_t>(row[kVersionSlot].as_int());
    return version;
  }

  // A row that the source lacks (safety: rows-as-they-were).
  Task<Status> drop(std::span<const Datum> live) {
    return session_.node.client.planted.has<"restore_keeps_later_rows">() ? count_row()
                                                                          : remove(live);
  }

  Task<Status> remove(std::span<const Datum> live) {
    CO_RETURN_IF_ERROR(co_await write_to(&leaf_of(live)));
    Task<Status> removing = writer_->target().remove(values_of(live), version_of(live));
    CO_RETURN_IF_ERROR(co_await removing);
    co_return co_await count_row();
  }

  // Columns that were added since keep their values.
  Task<Status> revert(std::span<const Datum> old, std::span<const Datum> live,
                      RowSorter* additions) {
    const ReplacedLeaf& leaf = leaf_of(live);
    const std::vector<ColumnDescriptor>& columns = leaf.write.table->columns;
    const std::span<const Datum> before = values_of(live), wanted = values_of(old);
    const auto is_kept = [&](uint32_t at) {
      return stored_alike(columns[at].type, before[at], wanted[at]);
    };
    if (std::ranges::all_of(leaf.restored, is_kept)) co_return co_await count_row();
    ++replaced_.updated;
    NewRow row;
    row.values.assign(before.begin(), before.end());
    for (const uint32_t at : leaf.restored) row.values[at] = wanted[at];
    CO_RETURN_IF_ERROR(leaf.write.expressions.generate(row.values, exec_.eval));
    bool takes_key = false;
    for (uint32_t at = 0; at < columns.size(); ++at) {
      if (stored_alike(columns[at].type, before[at], row.values[at])) continue;
      replaced_.columns.insert(columns[at].name);
      takes_key |= leaf.guarded.contains(at);
    }
    if (takes_key) {
      // Another row may still hold that key, as when two rows have swapped theirs.
      CO_RETURN_IF_ERROR(co_await remove(live));
      std::vector<Datum> addition(live.begin(), live.end());
      std::ranges::copy(row.values, addition.begin() + kValuesSlot);
      co_return co_await keep(addition, additions);
    }
    note_sequence_values(leaf, row.values);
    CO_RETURN_IF_ERROR(co_await write_to(&leaf));
    Task<Status> updating = writer_->target().update(before, version_of(live), &row);
    CO_RETURN_IF_ERROR(co_await updating);
    co_return co_await count_row();
  }

  Task<Status> insert(RowSorter* additions) {
    CO_RETURN_IF_ERROR(co_await additions->finish());
    NewRow row;
    for (SortedRowCursor added(*additions, width_);; added.step()) {
      CO_RETURN_IF_ERROR(co_await added.fill());
      if (added.done()) break;
      const ReplacedLeaf& leaf = leaf_of(added.row());
      const std::span<const Datum> values = values_of(added.row());
      row.values.assign(values.begin(), values.end());
      if (leaf.write.table->hidden_rowid) row.values.back() = Datum::null();
      for (const auto& column : leaf.defaults) {
        if (!added.row()[kVersionSlot].is_null()) break;
        CO_ASSIGN_OR_RETURN(row.values[column.first], column.second.value_for({}, &session_.eval));
      }
      note_sequence_values(leaf, row.values);
      CO_RETURN_IF_ERROR(co_await write_to(&leaf));
      CO_RETURN_IF_ERROR(writer_->target().prepare(&row));
      CO_RETURN_IF_ERROR(writer_->target().load(row));
      CO_RETURN_IF_ERROR(co_await count_row());
    }
    co_return co_await write_to(nullptr);
  }

  void note_sequence_values(const ReplacedLeaf& leaf, std::span<const Datum> values) {
    for (const auto& [at, sequence] : leaf.numbered)
      if (!values[at].is_null()) note_sequence_value(*sequence, values[at].as_int());
  }

  void note_sequence_value(const SequenceDescriptor& sequence, int64_t value) {
    if (!is_within_sequence(sequence, value)) return;
    int64_t& furthest = replaced_.sequence_values.emplace(sequence.oid, value).first->second;
    furthest = sequence.increment > 0 ? std::max(furthest, value) : std::min(furthest, value);
  }

  // Where a default computes with a sequence's values, the rows do not tell how far it had come. But
  // the source has the state of the sequence that the old column used.
  Task<Status> note_old_sequence_states() {
    const CatalogPtr catalog = session_.transaction.catalog, old_catalog = source_.catalog();
    for (const OldColumn& column : columns_) {
      const std::vector<ColumnSequence> live =
          sequences_of_column(*catalog, *live_->column(column.name));
      const std::vector<ColumnSequence> old =
          sequences_of_column(*old_catalog, *old_->column(column.old_name));
      for (const ColumnSequence& now : live) {
        for (const ColumnSequence& then : old) {
          if (now.is_plain || (old.size() > 1 && then.sequence->name != now.sequence->name))
            continue;
          CO_RETURN_IF_ERROR(co_await note_old_state(then.sequence->oid, now.sequence));
        }
      }
    }
    co_return Status();
  }

  Task<Status> note_old_state(Oid old, SequencePtr live) {
    // Other sessions write the row of a live sequence all the time, and it has passed its own state.
    if (source_.is_live() && old == live->oid) co_return Status();
    for (KeySpan rest = KeySpan::point(catalog_store::sequence_key(old)); !rest.empty();) {
      CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await source_.scan(&rest));
      SequenceState state;
      if (found.size() > 0) CO_RETURN_IF_ERROR(decode(found.value(0), state));
      if (state.is_called) note_sequence_value(*live, state.last_value);
    }
    co_return Status();
  }

  SessionContext& session_;
  OldRows& source_;
  const TablePtr old_, live_;
  const std::vector<SortKey> order_{SortKey{kIdentitySlot, Type{oid::kBytea, -1}}};
  std::vector<OldColumn> columns_;
  std::vector<std::unique_ptr<ReplacedLeaf>> leaves_;
  uint32_t width_ = kValuesSlot;
  size_t last_leaf_ = 0, rows_ = 0;
  ExecContext exec_;
  const ReplacedLeaf* written_ = nullptr;  // by `writer_`
  std::optional<StatementWrites> writer_;
  ReplacedRows replaced_;
};

}  // namespace

// Checks, defaults and index expressions are the owner's code, so they run with the owner's rights.
Task<Result<ReplacedRows>> replace_rows(SessionContext* session, OldRows* source, TablePtr old,
                                        TablePtr live) {
  const SessionRoles::Restriction as_owner(session->roles, live->ownership.owner);
  const size_t mark = session->settings.mark();
  RowReplacement replacement(*session, *source, old, live);
  Result<ReplacedRows> replaced = co_await replacement.run();
  session->settings.rollback_to(mark);
  co_return std::move(replaced);
}

}  // namespace quorate::sql::commands
