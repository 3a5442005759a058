#include "sql/exec/spill/sort_ranks.h"

#include <bit>
#include <cmath>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

constexpr uint64_t kRankSign = uint64_t{1} << 63;
// Strings that agree in so many bytes are compared.
constexpr uint32_t kRankedBytesMax = 32;

bool is_ranked_by_bytes(Oid type) {
  return type == oid::kText || type == oid::kVarchar || type == oid::kBpchar ||
         type == oid::kBytea || type == oid::kUuid;
}

// A value may have it too.
uint64_t null_rank(const SortKey& key) { return key.nulls_first ? 0 : UINT64_MAX; }

uint64_t float_rank(double v) {
  if (std::isnan(v)) return UINT64_MAX - 1;
  const auto bits = std::bit_cast<uint64_t>(v == 0 ? 0.0 : v);
  return (bits & kRankSign) != 0 ? ~bits : bits | kRankSign;
}

// Of the stored form (values/types/numbers/numeric.h). Different numbers of up to 15 digits have different
// nearest doubles, and the quotient of two exact doubles is the nearest one.
std::optional<uint64_t> numeric_rank(BytesView stored) {
  constexpr uint64_t kCoefficientEnd = 1'000'000'000'000'000;
  constexpr uint64_t kExactScaleMax = 22;
  const auto byte = [stored](size_t i) -> uint64_t { return static_cast<uint8_t>(stored[i]); };
  if (stored.size() < 2 || stored.size() > 10 || byte(0) > 1 || byte(1) > kExactScaleMax)
    return std::nullopt;
  uint64_t coefficient = 0;
  for (size_t i = 2; i < stored.size(); ++i) coefficient |= byte(i) << (8 * (i - 2));
  if (coefficient >= kCoefficientEnd) return std::nullopt;
  double divisor = byte(0) == 0 ? 1 : -1;
  for (uint64_t scale = byte(1); scale > 0; --scale) divisor *= 10;
  return float_rank(static_cast<double>(coefficient) / divisor);
}

std::optional<uint64_t> ascending_rank(Oid type, const Datum& v, size_t offset) {
  switch (type) {
    case oid::kBool:
      return v.as_bool() ? 2 : 1;
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kDate:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return static_cast<uint64_t>(v.as_int()) ^ kRankSign;
    case oid::kFloat4:
    case oid::kFloat8:
      return float_rank(v.as_double());
    case oid::kNumeric:
      return numeric_rank(v.as_bytes());
    case oid::kBpchar:
      count_work(v.as_bytes().size());
      return runtime::rank_of_bytes(without_trailing_blanks(v.as_bytes()), offset);
    default:
      if (!is_ranked_by_bytes(type)) return std::nullopt;
      return runtime::rank_of_bytes(v.as_bytes(), offset);
  }
}

}  // namespace

std::optional<uint64_t> rank_of(const SortKey& key, const Datum& v, size_t offset) {
  if (v.is_null()) return null_rank(key);
  if (key.order != nullptr) return std::nullopt;  // not by bytes
  const std::optional<uint64_t> rank = ascending_rank(key.type.oid, v, offset);
  return rank && key.descending ? ~*rank : rank;
}

runtime::Tie RowRanks::break_tie(uint64_t rank, Level* level) const {
  const SortKey& key = keys_[level->key];
  const bool planted =
      context_.client != nullptr && context_.client->planted.has<"equal_ranks_trusted">();
  if (rank == null_rank(key)) return runtime::Tie::kCompare;
  if (is_ranked_by_bytes(key.type.oid) && !planted) {
    // Text holds no zero byte, so one says that it has ended.
    const bool is_text = key.type.oid != oid::kBytea && key.type.oid != oid::kUuid;
    if (!is_text || ((key.descending ? ~rank : rank) & 0xff) != 0) {
      level->offset += sizeof rank;
      return level->offset < kRankedBytesMax ? runtime::Tie::kRankAgain : runtime::Tie::kCompare;
    }
  }
  *level = {level->key + 1, 0};
  return level->key < keys_.size() ? runtime::Tie::kRankAgain : runtime::Tie::kEqual;
}

void sort_batch(const std::vector<SortKey>& keys, const RowBatch& rows,
                std::vector<runtime::Ranked>* order) {
  bool ranked = true;
  order->resize(rows.rows());
  count_work(kByteWork * rows.rows());
  for (uint32_t i = 0; i < rows.rows(); ++i) {
    const std::optional<uint64_t> rank = rank_of(keys[0], rows.row(i)[keys[0].slot]);
    ranked = ranked && rank;
    (*order)[i] = {rank.value_or(0), i};
  }
  std::stable_sort(order->begin(), order->end(), [&](runtime::Ranked a, runtime::Ranked b) {
    if (ranked && a.rank != b.rank) return a.rank < b.rank;
    return compare_rows(keys, rows.row(a.item), rows.row(b.item)) < 0;
  });
}

}  // namespace quorate::sql
