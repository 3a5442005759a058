// INSERT on the straight path: one read locks the unique keys of all rows, then one for each foreign
// key finds the parents. Those of these reads that need other nodes share a round trip.
#include "sql/exec/row_locks.h"
#include "sql/exec/straight_run.h"
#include "sql/exec/write/foreign_keys.h"
#include "sql/exec/write/row_image.h"

namespace quorate::sql {

// A row of values_ is one of the table, a slot for the row id or xmax, then the given values.
// The order is that of the operators, so no default is drawn that they would not draw.
StraightRun::Step StraightRun::make_rows() {
  const size_t width = write_->table->columns.size() + 1;
  rows_ = plan_->values.size();
  stride_ = width + plan_->values[0].size();
  values_.resize(rows_ * stride_);
  for (size_t r = 0; r < rows_; ++r) {
    Datum* given = values_of(r).data() + width;
    for (const CompiledExpr& value : plan_->values[r])
      if (!evaluate(value, {}, given++)) return Step::kDeclined;
  }
  for (size_t r = 0; r < rows_; ++r) {
    const std::span<Datum> row = values_of(r).first(width);
    if (const Step step = fill_row(row, values_of(r).subspan(width)); step != Step::kReady)
      return step;
    if (!insert_row(write_->table->hidden_rowid ? row : row.first(width - 1)))
      return Step::kDeclined;
    row.back() = Datum::of_int(0);
    if (plan_->write->returning && !give(plan_->write->returning_exprs, row))
      return Step::kDeclined;
  }
  return ask_for_free_keys() ? Step::kRead : Step::kDeclined;
}

StraightRun::Step StraightRun::fill_row(std::span<Datum> row, std::span<Datum> given) {
  const auto& root = plan_->root->as<InsertNode>();
  for (size_t c = 0; c < root.insert_slots.size(); ++c) {
    if (const std::optional<uint32_t>& slot = root.insert_slots[c]) {
      row[c] = std::move(given[*slot]);
    } else if (const CompiledExpr& value = root.column_defaults[c]; value.valid()) {
      const bool fits = evaluate(value, {}, &row[c]);
      if (value.has_effects() && error().ok()) drawn_.push_back(row[c].own());
      if (!fits) return error().ok() || !value.has_effects() ? Step::kDeclined : Step::kFailed;
    }
  }
  return Step::kReady;
}

bool StraightRun::insert_row(std::span<Datum> row) {
  Write& w = add_write();
  w.probed = !write_->table->hidden_rowid;
  if (!w.probed) {
    row.back() = new_row_id(*context_, *write_->table);
    w.base = Timestamp();
  }
  add_directories(*context_, *write_, row);
  if (!satisfies_checks(row) || !write_->codec->encode_primary(row, &w.key, &w.value).ok() ||
      LargeValueWriter::has_large_slot(w.value))
    return false;
  sign_row(*context_, *write_, &w.value);
  return std::ranges::all_of(plan_->indexes,
                             [&](uint32_t index) { return add_entry(index, row, false); });
}

// False if two rows have the same key.
bool StraightRun::ask_for_free_keys() {
  bool ascending = true;
  for (const Write& w : std::span(writes_).first(write_count_)) {
    if (!w.probed) continue;
    ascending = ascending && (key_count_ == 0 || keys().back() < w.key);
    if (!ascending && std::ranges::count(keys(), w.key) > 0) return false;
    add_key() = w.key;
  }
  options_ = free_key_options(*write_->codec);
  return true;
}

bool StraightRun::take_free_keys() {
  size_t i = 0;
  for (Write& w : std::span(writes_).first(write_count_)) {
    if (!w.probed) continue;
    if (found_.present(i)) return false;
    w.base = found_.ts(i++);
  }
  return true;
}

template <class Add>
bool StraightRun::make_parent_keys(const ParentStep& step, Add add) {
  key_values_.resize(step.columns.size());
  for (size_t r = 0; r < rows_; ++r) {
    bool repeated = r > 0;
    for (size_t i = 0; i < step.columns.size(); ++i) {
      const uint32_t column = step.columns[i];
      const Datum& value = values_of(r)[column];
      repeated =
          repeated && stored_alike(write_->table->columns[column].type, key_values_[i], value);
      key_values_[i] = value;
    }
    if (repeated || std::ranges::any_of(key_values_, &Datum::is_null)) continue;
    if (!step.codec->encode_prefix(0, key_values_, &add()).ok()) return false;
  }
  return true;
}

// As ask_for_parents() will ask for them.
std::vector<Bytes> StraightRun::parent_keys_of(const ParentStep& step) {
  std::vector<Bytes> keys;
  if (!make_parent_keys(step, [&keys]() -> Bytes& { return keys.emplace_back(); })) return {};
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

// A row that this transaction has created has no children but those that it writes itself.
bool StraightRun::infer_free_keys() {
  const auto* const insert = plan_->root->get_if<InsertNode>();
  if (insert == nullptr || !parents_asked_.empty()) return false;
  const auto proves_free = [this](uint32_t parent) {
    const std::vector<Bytes> parents = parent_keys_of(write_->parents[parent]);
    return !parents.empty() && context_->txn->infer_free(keys(), parents);
  };
  if (std::ranges::none_of(plan_->key_parents, proves_free) &&
      !(insert->draws_keys && context_->txn->infer_free(keys(), {})))
    return false;
  found_.clear();
  for (const Bytes& key : keys()) found_.add_absent(key, Timestamp());
  return true;
}

std::vector<StraightRun::Read> StraightRun::later_reads() {
  std::vector<Read> reads;
  if (plan_->lookup != nullptr) return reads;
  for (const ParentStep& step : std::span(write_->parents).subspan(parents_asked_.size())) {
    std::vector<Bytes> keys = parent_keys_of(step);
    if (!keys.empty()) reads.push_back({std::move(keys), parent_read_options(step, *context_)});
  }
  return reads;
}

bool StraightRun::ask_for_parents(const ParentStep& step) {
  key_count_ = 0;
  if (!make_parent_keys(step, [this]() -> Bytes& { return add_key(); })) return false;
  sort_keys();
  if (context_->client->planted.has<"straight_parent_unread">()) key_count_ = 0;
  options_ = parent_read_options(step, *context_);
  parents_asked_.push_back(key_count_);
  return true;
}

StraightRun::Step StraightRun::go_on_inserting() {
  const size_t asked = parents_asked_.size();
  if (asked == 0 && !take_free_keys()) return Step::kDeclined;
  for (size_t i = 0; asked > 0 && i < found_.size(); ++i)
    if (!found_.present(i)) return Step::kDeclined;
  if (asked == write_->parents.size()) return Step::kReady;
  return ask_for_parents(write_->parents[asked]) ? Step::kRead : Step::kDeclined;
}

}  // namespace quorate::sql
