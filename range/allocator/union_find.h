// Sets that grow by joining. Each is named by its least member.
#pragma once

#include <algorithm>
#include <map>

namespace quorate::range {

template <class T>
class UnionFind {
 public:
  void join(const T& a, const T& b) {
    parents_.try_emplace(a, a);
    parents_.try_emplace(b, b);
    const T of_a = *least_with(a), of_b = *least_with(b);
    for (const T& member : {a, b, of_a, of_b}) parents_[member] = std::min(of_a, of_b);
  }
  // Null if it was never joined.
  const T* least_with(const T& member) const {
    auto at = parents_.find(member);
    if (at == parents_.end()) return nullptr;
    while (at->second != at->first) at = parents_.find(at->second);
    return &at->first;
  }

 private:
  std::map<T, T> parents_;  // a lesser member of its set, or itself
};

}  // namespace quorate::range
