#include "sql/statistics/row_sample.h"

#include <algorithm>
#include <cmath>

#include "range/row_view.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

constexpr size_t kSampleRowsMax = 20'000, kSampleBytesMax = 8u << 20;
constexpr double kLightSampleRowsMin = 2000, kLightSampleShare = 0.05;
constexpr size_t kSampledValueBytesMax = 256;   // longer values count as all different
constexpr size_t kListMax = 100;                // common values, and parts of a histogram
constexpr size_t kListedBytesMax = 128u << 10;  // of all lists of a table's columns
constexpr size_t kSampledGroupsMax = 16;        // later statistics objects are left out
// The expressions of a longer row count as null.
constexpr size_t kEvaluatedRowBytesMax = 64u << 10;

struct ValueCount {
  BytesView value;
  size_t count = 0;
};

// The most frequent first.
std::vector<ValueCount> count_values(const std::vector<BytesView>& sorted) {
  std::vector<ValueCount> counts;
  for (BytesView v : sorted) {
    if (counts.empty() || counts.back().value != v) counts.push_back({v, 0});
    ++counts.back().count;
  }
  std::ranges::stable_sort(counts, std::greater(), &ValueCount::count);
  return counts;
}

bool has_listed_values(Oid type) {
  const Oid stored = stored_as(type);
  return can_be_key(type) && !is_row_type(stored) && element_type(stored) == oid::kInvalid;
}

// `rows`: of the sample. `bytes`: the room for both lists.
void add_value_lists(std::vector<BytesView> sorted, const std::vector<ValueCount>& counts,
                     double rows, size_t bytes, ColumnStatistics* out) {
  size_t longest = 1;
  for (const ValueCount& c : counts) longest = std::max(longest, c.value.size());
  const size_t room = std::min(kListMax, bytes / (2 * longest));
  const double least =
      counts.size() <= room ? 2 : least_common(static_cast<double>(sorted.size()), out->distinct);
  std::set<BytesView> common;
  for (const ValueCount& c : counts) {
    if (common.size() == room || static_cast<double>(c.count) < least) break;
    common.insert(c.value);
    out->common.emplace_back(c.value, static_cast<double>(c.count) / rows);
  }
  std::erase_if(sorted, [&](BytesView v) { return common.contains(v); });
  const size_t bounds = std::min(room + 1, counts.size() - common.size());
  for (size_t i = 0; bounds > 1 && i < bounds; ++i)
    out->bounds.emplace_back(sorted[i * (sorted.size() - 1) / (bounds - 1)]);
}

ColumnId id_of_expression(size_t position) {
  return ExpressionStatistics::kFirstId + static_cast<ColumnId>(position);
}

}  // namespace

RowSample::RowSample(const TablePtr& table, std::vector<SampledExpression> expressions,
                     Effort effort)
    : codec_(RowCodec::create(table)),
      expressions_(std::move(expressions)),
      effort_(effort),
      row_(codec_->row_width()) {
  for (uint32_t i = 0; i < table->columns.size(); ++i)
    if (!table->columns[i].dropped) positions_.push_back(i);
}

bool RowSample::is_full() const {
  return rows_.size() > kSampleRowsMax || bytes_ > kSampleBytesMax ||
         (effort_ == Effort::kLight &&
          size() > std::max(kLightSampleRowsMin, seen_ * kLightSampleShare));
}

Status RowSample::add(BytesView key, BytesView value) {
  ++seen_;
  if (!random_.chance(chance_)) return Status();
  RETURN_IF_ERROR(codec_->decode_primary(key, value, positions_, row_));
  const bool is_small = value.size() <= kEvaluatedRowBytesMax && !range::has_references(value);
  std::vector<Cell> cells;
  cells.reserve(positions_.size() + expressions_.size());
  for (uint32_t p : positions_) cells.push_back(cell(table().columns[p].type, row_[p]));
  for (const SampledExpression& e : expressions_)
    cells.push_back(is_small ? cell(e.type, e.value(row_)) : Cell());
  bytes_ += bytes_of(cells);
  rows_.push_back(std::move(cells));
  if (!is_full()) return Status();
  chance_ /= 2;
  std::erase_if(rows_, [this](const auto&) { return random_.chance(0.5); });
  bytes_ = 0;
  for (const auto& kept : rows_) bytes_ += bytes_of(kept);
  return Status();
}

RowSample::Cell RowSample::cell(Type type, const Datum& v) {
  Cell out;
  if (v.is_null()) return out;
  if (v.holds_bytes()) {
    out.width = static_cast<uint32_t>(v.byte_size()) + 1;
  } else {
    const TypeInfo* info =
        is_user_type(stored_as(type.oid)) ? nullptr : find_type(stored_as(type.oid));
    out.width = info != nullptr && info->len > 0 ? info->len : 8;
  }
  if (out.width <= kSampledValueBytesMax && has_listed_values(type.oid))
    encode_key(type, v, false, false, out.key);
  return out;
}

size_t RowSample::bytes_of(const std::vector<Cell>& cells) {
  size_t bytes = 0;
  for (const Cell& c : cells) bytes += sizeof c + c.key.size();
  return bytes;
}

bool RowSample::summarize_next(TableStatistics* out) {
  out->rows = seen_;
  if (rows_.empty()) return false;
  if (const size_t at = out->columns.size(); at < positions_.size()) {
    const ColumnDescriptor& column = table().columns[positions_[at]];
    out->columns.push_back(summarize(at, column.id, column.type.oid));
    return true;
  }
  if (out->format < 2) return false;
  if (const size_t at = out->expressions.size(); at < expressions_.size()) {
    const SampledExpression& e = expressions_[at];
    out->expressions.push_back(
        {e.sql, summarize(positions_.size() + at, id_of_expression(at), e.type.oid)});
    return true;
  }
  if (group_) {
    if (group_->step()) return true;
    out->groups.push_back(group_->take());
  }
  const std::vector<StatisticsHint>& hints = table().hints.statistics;
  if (groups_begun_ == hints.size() || out->groups.size() == kSampledGroupsMax) return false;
  group_ = begin_group(hints[groups_begun_++]);
  return true;
}

ColumnStatistics RowSample::summarize(size_t cell, ColumnId id, Oid type) const {
  ColumnStatistics out;
  out.id = id;
  out.type = type;
  std::vector<BytesView> values;
  double present = 0, bytes = 0;
  for (const auto& cells : rows_) {
    const Cell& c = cells[cell];
    present += c.width > 0;
    bytes += c.width;
    if (!c.key.empty()) values.push_back(c.key);
  }
  out.null_share = 1 - present / size();
  if (present == 0) return out;
  out.width = static_cast<uint32_t>(bytes / present);
  if (!has_listed_values(type)) return out;
  std::ranges::sort(values);
  const std::vector<ValueCount> counts = count_values(values);
  const double wide = present - static_cast<double>(values.size());
  const auto once = std::ranges::count(counts, size_t{1}, &ValueCount::count);
  out.distinct = estimate_distinct({.rows = present,
                                    .values = static_cast<double>(counts.size()) + wide,
                                    .seen_once = static_cast<double>(once) + wide,
                                    .share_of_table = size() / seen_});
  add_value_lists(std::move(values), counts, size(), kListedBytesMax / rows_[0].size(), &out);
  return out;
}

// Of those keys of the object that have been sampled, if they are at least two.
std::optional<GroupSummary> RowSample::begin_group(const StatisticsHint& hint) const {
  std::vector<GroupSummary::Key> keys;
  const auto add_key = [&](ColumnId id, size_t cell) {
    GroupSummary::Key& key = keys.emplace_back();
    key.id = id;
    for (const auto& cells : rows_) {
      const Cell& c = cells[cell];
      key.values.push_back(c.width > 0 && c.key.empty() ? std::nullopt
                                                        : std::optional<BytesView>(c.key));
    }
  };
  for (size_t i = 0; i < positions_.size(); ++i)
    if (const ColumnId id = table().columns[positions_[i]].id; std::ranges::count(hint.columns, id))
      add_key(id, i);
  for (size_t i = 0; i < expressions_.size(); ++i)
    if (std::ranges::count(hint.expressions, expressions_[i].sql) > 0)
      add_key(id_of_expression(i), positions_.size() + i);
  if (keys.size() < 2 || hint.target == 0) return std::nullopt;
  return GroupSummary(std::move(keys), hint.kinds, size() / seen_);
}

}  // namespace quorate::sql
