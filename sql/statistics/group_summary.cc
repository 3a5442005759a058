#include "sql/statistics/group_summary.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>

namespace quorate::sql {
namespace {

constexpr size_t kCombinationsMax = 100, kCombinationBytesMax = 16u << 10;
constexpr double kDependencyDegreeMin = 0.05;  // weaker ones are not stored

}  // namespace

double estimate_distinct(const SampledValues& s) {
  return std::round(s.rows * s.values / (s.rows - s.seen_once + s.seen_once * s.share_of_table));
}

double least_common(double rows, double distinct) {
  const double average = rows / distinct;
  return average + 4 * std::sqrt(average) + 2;
}

GroupSummary::GroupSummary(std::vector<Key> keys, std::string kinds, double share_of_table)
    : keys_(std::move(keys)), kinds_(std::move(kinds)), share_of_table_(share_of_table) {
  for (const Key& key : keys_) {
    out_.keys.push_back(key.id);
    absl::flat_hash_map<BytesView, uint32_t> first_rows;
    std::vector<uint32_t>& numbers = numbers_.emplace_back();
    for (uint32_t row = 0; row < key.values.size(); ++row)
      numbers.push_back(
          key.values[row] ? first_rows.try_emplace(*key.values[row], row).first->second : row);
  }
}

bool GroupSummary::step() {
  const uint32_t all = (1u << keys_.size()) - 1;
  if (subset_ == all) return false;
  const Numbering combinations = number_rows(++subset_);
  const auto wants = [this](char kind) { return kinds_.find(kind) != std::string::npos; };
  if (wants('d') && std::popcount(subset_) > 1)
    out_.distinct.emplace_back(subset_, distinct_of(combinations));
  for (size_t to = 0; wants('f') && to < keys_.size(); ++to)
    if ((subset_ >> to & 1) == 0) add_dependency(subset_, combinations, to);
  if (wants('m') && subset_ == all) add_common(combinations);
  return true;
}

GroupSummary::Numbering GroupSummary::number_rows(uint32_t subset) const {
  Numbering out;
  out.of_row.resize(numbers_[0].size());
  for (size_t key = 0; key < keys_.size(); ++key) {
    if ((subset >> key & 1) == 0) continue;
    absl::flat_hash_map<std::pair<uint32_t, uint32_t>, uint32_t> known;
    for (size_t row = 0; row < out.of_row.size(); ++row) {
      const auto next = static_cast<uint32_t>(known.size());
      out.of_row[row] =
          known.try_emplace({out.of_row[row], numbers_[key][row]}, next).first->second;
    }
    out.rows_with.resize(known.size());
  }
  for (const uint32_t number : out.of_row) ++out.rows_with[number];
  return out;
}

double GroupSummary::distinct_of(const Numbering& combinations) const {
  return estimate_distinct(
      {.rows = static_cast<double>(combinations.of_row.size()),
       .values = static_cast<double>(combinations.rows_with.size()),
       .seen_once = static_cast<double>(std::ranges::count(combinations.rows_with, 1u)),
       .share_of_table = share_of_table_});
}

// A combination supports the dependency if all its rows have one value of the key `to`.
void GroupSummary::add_dependency(uint32_t from, const Numbering& combinations, size_t to) {
  constexpr uint32_t kUnseen = ~0u, kSeveral = kUnseen - 1;
  std::vector<uint32_t> value(combinations.rows_with.size(), kUnseen);
  for (size_t row = 0; row < combinations.of_row.size(); ++row) {
    uint32_t& known = value[combinations.of_row[row]];
    known = known == kUnseen || known == numbers_[to][row] ? numbers_[to][row] : kSeveral;
  }
  double supporting = 0;
  for (size_t i = 0; i < value.size(); ++i)
    if (value[i] != kSeveral) supporting += combinations.rows_with[i];
  const double degree = supporting / static_cast<double>(combinations.of_row.size());
  if (degree >= kDependencyDegreeMin) out_.dependencies.push_back({from, 1u << to, degree});
}

void GroupSummary::add_common(const Numbering& combinations) {
  const auto rows = static_cast<double>(combinations.of_row.size());
  std::vector<uint32_t> order(combinations.rows_with.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater(),
                           [&](uint32_t number) { return combinations.rows_with[number]; });
  const double least =
      order.size() <= kCombinationsMax ? 2 : least_common(rows, distinct_of(combinations));
  size_t bytes = 0;
  for (const uint32_t number : order) {
    const double count = combinations.rows_with[number];
    if (count < least || out_.common.size() == kCombinationsMax || bytes > kCombinationBytesMax)
      break;
    const auto row = static_cast<size_t>(std::ranges::find(combinations.of_row, number) -
                                         combinations.of_row.begin());
    std::vector<Bytes> values;
    for (const Key& key : keys_) bytes += values.emplace_back(*key.values[row]).size();
    out_.common.emplace_back(std::move(values), count / rows);
  }
}

}  // namespace quorate::sql
