#include "sql/exec/straight_run.h"

#include "base/mark.h"
#include "runtime/fault_points.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/index_span.h"
#include "sql/exec/routines.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/row_image.h"
#include "sql/plan/nodes/compute.h"

namespace quorate::sql {
namespace {

// Of the rows and values of one statement. Operators count larger ones against its memory.
constexpr size_t kStraightBytesMax = 256 * 1024;
// What a session keeps between statements: of each key or value, and of each list.
constexpr size_t kKeptStringBytesMax = 1024, kKeptListBytesMax = 16 * 1024;
constexpr size_t kIndexPrefixBytes = 7;  // a key's form, table and index

void trim_kept(Bytes& bytes) {
  if (bytes.capacity() > kKeptStringBytesMax) Bytes().swap(bytes);
}

template <class T>
void trim_kept(std::vector<T>& list) {
  if (list.capacity() * sizeof(T) > kKeptListBytesMax) list = std::vector<T>();
}

// Only operators read and write large values. An update can leave them as they are.
bool needs_large_value(BytesView stored, std::span<const Datum> decoded) {
  return range::has_references(stored) && std::ranges::any_of(decoded, &Datum::deferred);
}

}  // namespace

bool may_run_straight(const ExecContext& context) {
  return !context.instrument && !context.txn->needs_relief() && !record_needs_relief(context) &&
         !runtime::fires(context.client->env().faults, runtime::FaultPoint::kGeneralPath);
}

StraightRun::Step StraightRun::start(const StraightPlan& plan, ExecContext& context,
                                     RowBatch* out) {
  plan_ = &plan;
  write_ = plan.write != nullptr ? plan.write->write.get() : nullptr;
  context_ = &context;
  out_ = out;
  out->reset(plan.root->width);
  frame_.params = context.params;
  frame_.context = context.eval;
  if (plan.scan != nullptr)
    return read_range() && select_rows(*plan.scan) ? Step::kReady : Step::kDeclined;
  if (plan.lookup != nullptr) return ask_for_rows() ? read() : Step::kDeclined;
  const Step step = make_rows();
  return step == Step::kRead ? read() : step;
}

StraightRun::Step StraightRun::resume(range::RowSet rows) {
  found_ = std::move(rows);
  const Step step = take_found();
  return step == Step::kRead ? read() : step;
}

StraightRun::Step StraightRun::read() {
  for (;;) {
    found_.clear();
    txn::Transaction* const txn = context_->txn;
    const bool is_known =
        key_count_ == 0 ||
        (txn == nullptr ? context_->client->try_get(keys(), options_.columns, &found_)
                        : txn->try_get(keys(), options_, &found_) || infer_free_keys());
    if (!is_known) return Step::kRead;
    if (const Step step = take_found(); step != Step::kRead) return step;
  }
}

StraightRun::Step StraightRun::take_found() {
  if (write_ == nullptr) return select_rows(*plan_->lookup) ? Step::kReady : Step::kDeclined;
  bytes_ += found_.bytes();
  if (plan_->lookup == nullptr) return go_on_inserting();
  return bytes_ <= kStraightBytesMax && take_rows() ? Step::kReady : Step::kDeclined;
}

Status StraightRun::apply() {
  ExecContext& context = *context_;
  if (plan_->only_fetches) {
    const auto& node = plan_->root->as<ScanNode>();
    if (context.txn == nullptr)
      context.usage->count_lone_read(*node.table, index_read_by(node), rows_);
    else
      count_read(context, *node.table, index_read_by(node), 1, rows_);
  } else if (plan_->lookup != nullptr) {
    count_scanned(context, key_count_);
    count_lookups(context, *plan_->lookup->table, 0, found_);
  }
  if (write_ == nullptr) return Status();
  MARK("sql: rows are written without operators");
  for (size_t i = 0; i < parents_asked_.size(); ++i) {
    const TableDescriptor& parent = *write_->parents[i].parent;
    if (const size_t keys = parents_asked_[i]; keys > 0)
      count_read(context, parent, parent.indexes[0].oid, keys, keys);
  }
  const NodeKind kind = plan_->root->kind;
  const Use use = kind == NodeKind::kInsert   ? Use::kInserted
                  : kind == NodeKind::kUpdate ? Use::kUpdated
                                              : Use::kDeleted;
  if (rows_ > 0) RETURN_IF_ERROR(record_changes());
  for (uint64_t row = 0; row < rows_; ++row) count_write(context, *write_->table, use);
  context.attempt.rows_written += rows_;
  if (context.routines != nullptr && context.routines->depth > 0)
    ++context.routines->writers[write_->table->oid];
  for (const Write& w : std::span(writes_).first(write_count_)) {
    RETURN_IF_ERROR(w.removes ? context.txn->remove(w.key, w.base)
                              : context.txn->put(w.key, w.value, w.changed, w.base));
    if (range::has_references(w.value)) context.txn->replaced.take(w.key);  // they all stay
  }
  return Status();
}

// Each row's primary entry is written before its other ones, and no key of it changes.
Status StraightRun::record_changes() const {
  const ChangeSink::Recording recording = recording_of(*context_, *write_);
  if (recording == ChangeSink::Recording::kNone) return Status();
  const BytesView primary_index = BytesView(writes_[0].key).substr(0, kIndexPrefixBytes);
  size_t old = 0;
  for (const Write& w : std::span(writes_).first(write_count_)) {
    if (!w.key.starts_with(primary_index)) continue;
    RowChange change;
    if (!w.removes) change = {{}, {}, w.key, w.value};
    if (plan_->lookup != nullptr) {
      while (!found_.present(old)) ++old;
      change.old_key = w.key;
      if (recording == ChangeSink::Recording::kOldRows) change.old_value = found_.value(old);
      ++old;
    }
    RETURN_IF_ERROR(context_->changes->add(change));
  }
  return Status();
}

void StraightRun::end() {
  if (bytes_ + found_.bytes() > kKeptStringBytesMax) {
    for (Bytes& key : keys_) trim_kept(key);
    for (Write& w : writes_) {
      trim_kept(w.key);
      trim_kept(w.value);
    }
    if (std::max(bytes_, found_.bytes()) > kKeptListBytesMax) (void)std::exchange(found_, {});
  }
  values_.clear();
  key_values_.clear();
  drawn_.clear();
  parents_asked_.clear();
  trim_kept(values_);
  trim_kept(writes_);
  trim_kept(keys_);
  frame_.error = Status();
  rows_ = bytes_ = key_count_ = write_count_ = 0;
}

bool StraightRun::evaluate(const CompiledExpr& e, std::span<const Datum> row, Datum* out) {
  frame_.row = row;
  if (!e.eval(frame_, out)) return false;
  if (out->holds_bytes()) bytes_ += out->as_bytes().size();
  return bytes_ <= kStraightBytesMax;
}

bool StraightRun::give(const std::vector<CompiledExpr>& exprs, std::span<const Datum> row) {
  const std::span<Datum> result = out_->add();
  for (size_t i = 0; i < exprs.size(); ++i)
    if (!evaluate(exprs[i], row, &result[i])) return false;
  return true;
}

bool StraightRun::satisfies_checks(std::span<const Datum> row) {
  for (uint32_t column : plan_->not_null)
    if (row[column].is_null()) return false;
  for (const CheckStep& check : write_->checks) {
    Datum holds;
    if (!evaluate(check.condition, row, &holds)) return false;
    if (holds.is_null() ? check.of_view : !holds.as_bool()) return false;
  }
  return true;
}

Bytes& StraightRun::add_key() {
  if (key_count_ == keys_.size()) keys_.emplace_back();
  return keys_[key_count_++];
}

// Each stays once.
void StraightRun::sort_keys() {
  const std::span<Bytes> keys(keys_.data(), key_count_);
  if (!std::ranges::is_sorted(keys)) std::ranges::sort(keys);
  key_count_ -= std::ranges::unique(keys).size();
}

StraightRun::Write& StraightRun::add_write() {
  if (write_count_ == writes_.size()) writes_.emplace_back();
  Write& w = writes_[write_count_++];
  w.changed = range::kAllColumns;
  w.base.reset();
  w.removes = w.probed = false;
  return w;
}

// Adds nothing for a row that a partial index leaves out.
bool StraightRun::add_entry(uint32_t index, std::span<const Datum> row, bool removes) {
  Write& w = add_write();
  const Result<TableExpressions::Entry> entry =
      write_->expressions.encode(*write_->codec, index, row, context_->eval, &w.key, &w.value);
  bytes_ += w.key.size() + w.value.size();
  if (!entry.ok()) return false;
  w.removes = removes;
  w.probed = *entry == TableExpressions::Entry::kUnique;
  if (*entry == TableExpressions::Entry::kNone) --write_count_;
  return bytes_ <= kStraightBytesMax;
}

// --- SELECT, UPDATE and DELETE ---

bool StraightRun::ask_for_rows() {
  const PointGetNode& lookup = *plan_->lookup;
  for (const std::vector<CompiledExpr>& key : lookup.keys) {
    key_values_.resize(key.size());
    for (size_t i = 0; i < key.size(); ++i)
      if (!evaluate(key[i], {}, &key_values_[i])) return false;
    if (std::ranges::any_of(key_values_, &Datum::is_null)) continue;
    if (!lookup.codec->encode_prefix(0, key_values_, &add_key()).ok()) return false;
  }
  sort_keys();
  options_ = row_lock_options(*context_, lookup.lock, lookup.wait);
  options_.promised = lookup.lock != range::LockMode::kNone && !lookup.with_version;
  options_.follows = context_->follows && key_count_ == 1;
  options_.columns = lookup.used;
  options_.stored = lookup.codec->stored_columns();
  return true;
}

// A row of values_ is one of the table, then one of the lookup.
bool StraightRun::take_rows() {
  const PointGetNode& lookup = *plan_->lookup;
  stride_ = lookup.columns.size() + lookup.width;
  values_.resize(found_.size() * stride_);
  for (size_t i = 0; i < found_.size(); ++i) {
    if (!found_.present(i)) continue;
    if (!change_row(i)) return false;
    ++rows_;
  }
  return true;
}

// Only what fits into one chunk.
bool StraightRun::read_range() {
  const TableScanNode& node = *plan_->scan;
  found_.clear();
  auto span = index_span(node.range, *node.codec, frame_);
  if (!span.ok() || !span->has_value()) return span.ok();
  scan_.span = std::move(**span);
  scan_.reverse = node.reverse;
  scan_.columns = node.used;
  scan_.stored = node.range.index == 0 ? node.codec->stored_columns() : 0;
  scan_.rows_max = limits::kScanYieldRows;
  txn::Transaction* const txn = context_->txn;
  const bool is_known = txn == nullptr ? context_->client->try_scan(scan_, &scan_.span, &found_)
                                       : txn->try_scan(scan_, &scan_.span, &found_);
  return is_known && scan_.span.empty();
}

// values_ has one row of the table, then one of the node.
bool StraightRun::select_rows(const ScanNode& node) {
  const bool projects = plan_->root != &node;
  const size_t index = node.range.index;
  values_.resize(node.codec->read_width() + node.width);
  for (size_t i = 0; i < found_.size(); ++i) {
    if (!found_.present(i)) continue;
    const BytesView key = found_.key(i), value = found_.value(i);
    const Status decoded = index == 0
                               ? node.codec->decode_primary(key, value, node.columns, values_)
                               : node.codec->decode_index(index, key, value, node.columns, values_);
    if (!decoded.ok() || needs_large_value(value, values_)) return false;
    const std::span<Datum> row = projects ? std::span(values_).last(node.width) : out_->add();
    for (size_t c = 0; c < node.columns.size(); ++c) row[c] = std::move(values_[node.columns[c]]);
    if (projects && !give(plan_->root->as<ProjectNode>().exprs, row)) return false;
    ++rows_;
  }
  return true;
}

// Columns that nothing reads stay null in both rows.
bool StraightRun::change_row(size_t i) {
  const auto& root = plan_->root->as<ChangeNode>();
  const size_t columns = root.target_slots.size();
  const std::span<Datum> both = values_of(i);
  const std::span<Datum> row = both.first(columns), old = both.subspan(columns, columns);
  if (!write_->codec->decode_primary(found_.key(i), found_.value(i), plan_->decoded, old).ok())
    return false;
  if (needs_large_value(found_.value(i), old)) return false;
  if (range::has_references(found_.value(i)) &&
      (root.kind != NodeKind::kUpdate ||
       recording_of(*context_, *write_) == ChangeSink::Recording::kOldRows))
    return false;
  for (uint32_t column : plan_->decoded) row[column] = old[column];
  if (root.kind == NodeKind::kUpdate) {
    if (!update_row(i, old, row)) return false;
  } else {
    Write& w = add_write();
    w.key = found_.key(i);
    w.base = found_.ts(i);
    w.removes = true;
    for (uint32_t index : plan_->indexes)
      if (!add_entry(index, old, true)) return false;
  }
  return !root.returning || give(root.returning_exprs, both);
}

bool StraightRun::update_row(size_t i, std::span<const Datum> old, std::span<Datum> row) {
  range::ColumnSet changed = 0;
  for (const auto& [column, value] : plan_->root->as<UpdateNode>().assignments) {
    if (!evaluate(value, old, &row[column])) return false;
    if (!stored_alike(write_->table->columns[column].type, old[column], row[column]))
      changed |= range::column_bit(column);
  }
  if (!satisfies_checks(row)) return false;
  const PlantedBugs& planted = context_->client->planted;
  if (changed == 0) changed = range::column_bit(row.size());  // as in TableWriter
  Write& w = add_write();
  w.key = found_.key(i);
  w.changed = changed;
  if (!planted.has<"half_row">()) w.base = found_.ts(i);
  add_directories(*context_, *write_, row);
  if (!write_->codec->splice(found_.value(i), plan_->assigned, row, &w.value) ||
      LargeValueWriter::has_large_slot(w.value))
    return false;
  sign_row(*context_, *write_, &w.value);
  return std::ranges::all_of(
      plan_->indexes, [&](uint32_t index) { return update_entry(index, old, row, changed); });
}

bool StraightRun::update_entry(uint32_t index, std::span<const Datum> old,
                               std::span<const Datum> row, range::ColumnSet changed) {
  const auto changes = [changed](uint32_t c) { return (changed & range::column_bit(c)) != 0; };
  if (std::ranges::none_of(write_->expressions.columns_read(index), changes)) return true;
  const size_t first = write_count_;
  if (!add_entry(index, row, false)) return false;
  if (context_->client->planted.has<"straight_entry_left">()) return true;
  if (!add_entry(index, old, true)) return false;
  if (write_count_ < first + 2 || writes_[first].key != writes_[first + 1].key) return true;
  // The entry stays where it is.
  writes_[first].changed = changed;
  write_count_ = writes_[first].value == writes_[first + 1].value ? first : first + 1;
  return true;
}

}  // namespace quorate::sql
