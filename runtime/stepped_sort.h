// Stable sorts that let other work of their executor run.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/task.h"

namespace quorate::runtime {

// Items that are sorted or merged in one step.
inline constexpr size_t kSortStepItems = 8192;

// `pause` gives a Task<Status> and is awaited between steps. Its error ends the sort.
template <class T, class Before, class Pause>
Task<Status> stepped_sort(std::vector<T>* items, Before before, Pause pause) {
  const size_t count = items->size();
  for (size_t from = 0; from < count; from += kSortStepItems) {
    if (from > 0) CO_RETURN_IF_ERROR(co_await pause());
    T* const in = items->data();
    std::stable_sort(in + from, in + std::min(count, from + kSortStepItems), before);
  }
  if (count <= kSortStepItems) co_return Status();
  std::vector<T> merged(count);
  for (size_t half = kSortStepItems; half < count; half *= 2) {
    const T* const in = items->data();
    for (size_t from = 0; from < count; from += 2 * half) {
      const size_t middle = std::min(count, from + half), to = std::min(count, middle + half);
      for (size_t a = from, b = middle, at = from; at < to;) {
        for (const size_t stop = std::min(to, at + kSortStepItems); at < stop; ++at) {
          const bool second = a == middle || (b < to && before(in[b], in[a]));
          merged[at] = in[second ? b++ : a++];
        }
        CO_RETURN_IF_ERROR(co_await pause());
      }
    }
    items->swap(merged);
  }
  co_return Status();
}

// Items with different ranks are in the order of those.
struct Ranked {
  uint64_t rank = 0;
  uint32_t item = 0;
};

// Eight bytes from `offset` on; zeros beyond the end.
uint64_t rank_of_bytes(BytesView bytes, size_t offset);

// Sorts ascending items by rank, eight bits at a time. `differing`: the bits in which ranks differ.
class RadixSort {
 public:
  RadixSort(std::span<Ranked> items, std::span<Ranked> spare, uint64_t differing)
      : items_(items), from_(items), to_(spare.first(items.size())), differing_(differing) {}
  bool step();  // false: done

 private:
  std::span<Ranked> items_, from_, to_;
  uint64_t differing_;
  std::array<uint32_t, 256> places_{};
  size_t at_ = 0;
  bool counting_ = true;
};

// What tells items of one rank apart.
enum class Tie : uint8_t { kEqual, kRankAgain, kCompare };

// Sorts by ranks, then equal ones by those of a further level, and compares only where ranks end.
//
//   std::optional<uint64_t> Order::rank(uint32_t item, Order::Level)    nothing: compare
//   Tie Order::break_tie(uint64_t rank, Order::Level*)                  sets the next level
//   bool Order::before(uint32_t, uint32_t)
template <class Order, class Pause>
class RankedSort {
 public:
  RankedSort(Order order, Pause pause) : order_(order), pause_(pause) {}

  Task<Status> run(std::span<Ranked> items) {
    CO_RETURN_IF_ERROR(co_await rank(items, typename Order::Level()));
    while (!open_.empty()) {
      typename Order::Level level = open_.back().level;
      const std::span<Ranked> tied = next_tied();
      const Tie tie = tied.size() < 2 ? Tie::kEqual : order_.break_tie(tied[0].rank, &level);
      if (tie == Tie::kRankAgain) CO_RETURN_IF_ERROR(co_await rank(tied, level));
      if (tie == Tie::kCompare) CO_RETURN_IF_ERROR(co_await compare(tied));
      if (tired()) CO_RETURN_IF_ERROR(co_await pause_());
    }
    co_return Status();
  }

 private:
  // Sorted by rank, but for its ties.
  struct Open {
    std::span<Ranked> items;
    typename Order::Level level;
  };

  bool tired() {
    if (++work_ < 2 * kSortStepItems) return false;
    work_ = 0;
    return true;
  }
  std::span<Ranked> next_tied() {
    const std::span<Ranked> items = open_.back().items;
    size_t count = 1;
    while (count < items.size() && items[count].rank == items[0].rank) ++count;
    open_.back().items = items.subspan(count);
    if (count == items.size()) open_.pop_back();
    return items.first(count);
  }

  Task<Status> rank(std::span<Ranked> items, typename Order::Level level) {
    if (items.size() < 2) co_return Status();
    uint64_t differing = 0;
    bool sorted = true;
    for (size_t i = 0; i < items.size(); ++i) {
      const std::optional<uint64_t> found = order_.rank(items[i].item, level);
      if (!found) co_return co_await compare(items);
      items[i].rank = *found;
      differing |= *found ^ items[0].rank;
      sorted = sorted && (i == 0 || items[i - 1].rank <= *found);
      if (tired()) CO_RETURN_IF_ERROR(co_await pause_());
    }
    open_.push_back({items, level});
    if (sorted) co_return Status();
    if (spare_.size() < items.size()) spare_.resize(items.size());
    RadixSort radix(items, spare_, differing);
    while (radix.step()) CO_RETURN_IF_ERROR(co_await pause_());
    co_return Status();
  }

  Task<Status> compare(std::span<Ranked> items) {
    size_t sorted = 1;
    for (; sorted < items.size() && !order_.before(items[sorted].item, items[sorted - 1].item);
         ++sorted)
      if (tired()) CO_RETURN_IF_ERROR(co_await pause_());
    if (sorted == items.size()) co_return Status();
    std::vector<uint32_t> order(items.size());
    std::ranges::transform(items, order.begin(), &Ranked::item);
    const auto before = [this](uint32_t a, uint32_t b) { return order_.before(a, b); };
    Task<Status> sorting = stepped_sort(&order, before, pause_);
    CO_RETURN_IF_ERROR(co_await sorting);
    for (size_t i = 0; i < items.size(); ++i) items[i].item = order[i];
    work_ += 2 * items.size();
    co_return Status();
  }

  const Order order_;
  Pause pause_;
  std::vector<Open> open_;  // one a level
  std::vector<Ranked> spare_;
  size_t work_ = 0;
};

// The items must ascend at first. `pause` is as for stepped_sort().
template <class Order, class Pause>
Task<Status> ranked_sort(std::vector<Ranked>* items, Order order, Pause pause) {
  RankedSort<Order, Pause> sort(order, pause);
  Task<Status> sorting = sort.run(*items);
  co_return co_await sorting;
}

}  // namespace quorate::runtime
