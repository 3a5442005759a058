// A std::map whose keys are also found by their hash, in constant time.
//
// For tables of ranges, which each message and each log entry looks into. They are walked in the
// order of their keys, because the order of a hash table would differ between runs of the simulator.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <utility>

namespace quorate {

template <class Key, class Value>
class IndexedMap {
 public:
  using Ordered = std::map<Key, Value>;
  using iterator = typename Ordered::iterator;
  using const_iterator = typename Ordered::const_iterator;

  IndexedMap() = default;
  IndexedMap(const IndexedMap&) = delete;
  IndexedMap& operator=(const IndexedMap&) = delete;

  void assign(Ordered entries) {
    index_.clear();
    ordered_ = std::move(entries);
    for (auto it = ordered_.begin(); it != ordered_.end(); ++it) index_.emplace(it->first, it);
  }
  const Ordered& ordered() const { return ordered_; }

  iterator begin() { return ordered_.begin(); }
  iterator end() { return ordered_.end(); }
  const_iterator begin() const { return ordered_.begin(); }
  const_iterator end() const { return ordered_.end(); }
  size_t size() const { return ordered_.size(); }
  bool empty() const { return ordered_.empty(); }

  iterator find(const Key& key) {
    const auto found = index_.find(key);
    return found == index_.end() ? end() : found->second;
  }
  const_iterator find(const Key& key) const {
    const auto found = index_.find(key);
    return found == index_.end() ? end() : const_iterator(found->second);
  }
  bool contains(const Key& key) const { return index_.contains(key); }
  Value& at(const Key& key) { return index_.at(key)->second; }
  const Value& at(const Key& key) const { return index_.at(key)->second; }
  Value& operator[](const Key& key) { return emplace(key).first->second; }

  // Leaves an entry that is there as it is.
  template <class... Arguments>
  std::pair<iterator, bool> emplace(const Key& key, Arguments&&... arguments) {
    if (const iterator found = find(key); found != end()) return {found, false};
    const iterator added = ordered_.try_emplace(key, std::forward<Arguments>(arguments)...).first;
    index_.emplace(key, added);
    return {added, true};
  }
  // A value's destructor no longer finds its entry.
  void erase(iterator entry) {
    index_.erase(entry->first);
    ordered_.erase(entry);
  }
  void erase(const Key& key) {
    if (const iterator found = find(key); found != end()) erase(found);
  }
  void clear() { assign({}); }

 private:
  Ordered ordered_;
  absl::flat_hash_map<Key, iterator> index_;
};

}  // namespace quorate
