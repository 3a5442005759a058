// A stable sort that lets other work of its executor run.
#pragma once

#include <algorithm>
#include <vector>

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

}  // namespace quorate::runtime
