#include "txn/bulk/row_pile.h"

#include <algorithm>

#include "runtime/stepped_sort.h"
#include "runtime/sync.h"

namespace quorate::txn {

using runtime::Task;
using storage::RunRow;

namespace {

// So many rows ahead are fetched from memory while a sorted pile is read.
constexpr size_t kRowsAhead = 16;

// The order of a pile's rows, by their offsets, for runtime::ranked_sort().
struct PileOrder {
  using Level = size_t;  // bytes of the keys that are equal, beyond `shared`
  BytesView rows;
  size_t shared = 0;  // by all keys

  BytesView key(uint32_t at) const {
    RunRow row;
    size_t end = 0;
    CHECK(storage::parse_run_row(rows, at, row, &end));
    return row.key;
  }
  std::optional<uint64_t> rank(uint32_t at, Level level) const {
    return runtime::rank_of_bytes(key(at), shared + level);
  }
  static runtime::Tie break_tie(uint64_t /*rank*/, Level* level) {
    constexpr size_t kRankedBytesMax = 32;
    *level += sizeof(uint64_t);
    return *level < kRankedBytesMax ? runtime::Tie::kRankAgain : runtime::Tie::kCompare;
  }
  bool before(uint32_t a, uint32_t b) const { return key(a) < key(b); }
};

Task<Status> let_others_run(runtime::Executor* executor) {
  co_await runtime::yield(*executor);
  co_return Status();
}

}  // namespace

void RowPile::add(const RunRow& added) {
  if (came_sorted_ && size() > 0 && row(size() - 1).key >= added.key) came_sorted_ = false;
  offsets_.push_back(static_cast<uint32_t>(rows_.size()));
  storage::append_run_row(added, rows_);
}

void RowPile::clear() {
  rows_.clear();
  offsets_.clear();
  came_sorted_ = true;
}

Task<Status> RowPile::sort(runtime::Executor* executor) {
  if (came_sorted_) co_return Status();
  std::vector<runtime::Ranked> order;
  order.reserve(offsets_.size());
  PileOrder by_key{rows_};
  BytesView shared = by_key.key(0);
  for (uint32_t at : offsets_) {
    order.push_back({0, at});
    for (const BytesView key = by_key.key(at); !key.starts_with(shared);) shared.remove_suffix(1);
    if (order.size() % runtime::kSortStepItems == 0) co_await runtime::yield(*executor);
  }
  by_key.shared = shared.size();
  Task<Status> sorting =
      runtime::ranked_sort(&order, by_key, [executor] { return let_others_run(executor); });
  CO_RETURN_IF_ERROR(co_await sorting);
  std::ranges::transform(order, offsets_.begin(), &runtime::Ranked::item);
  co_return Status();
}

RunRow RowPile::row(size_t i, BytesView* encoded) const {
  if (i + kRowsAhead < size()) __builtin_prefetch(&rows_[offsets_[i + kRowsAhead]]);
  RunRow out;
  size_t end = 0;
  CHECK(storage::parse_run_row(rows_, offsets_[i], out, &end));
  if (encoded != nullptr) *encoded = BytesView(rows_).substr(offsets_[i], end - offsets_[i]);
  return out;
}

}  // namespace quorate::txn
