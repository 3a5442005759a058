// A sorted map that is copied in constant time, for large states of which many versions are kept.
//
// Copies share their chunks of entries. A change first copies its chunk and the list of chunks, if
// another map has them too. Different copies may be used on different threads. A change invalidates
// the iterators of its own map only.
#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace quorate {

template <class Key, class Value, class Less = std::less<>>
class SharedMap {
 public:
  using value_type = std::pair<Key, Value>;
  static constexpr size_t kChunkEntriesMax = 128;

 private:
  using Chunk = std::vector<value_type>;  // never empty
  using Chunks = std::vector<std::shared_ptr<Chunk>>;

 public:
  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    Iterator() = default;
    reference operator*() const { return (**chunk_)[at_]; }
    pointer operator->() const { return &**this; }
    Iterator& operator++() {
      if (++at_ == (*chunk_)->size()) *this = Iterator(chunk_ + 1, 0);
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, std::next(*this)); }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    friend SharedMap;
    Iterator(const std::shared_ptr<Chunk>* chunk, size_t at) : chunk_(chunk), at_(at) {}
    const std::shared_ptr<Chunk>* chunk_ = nullptr;
    size_t at_ = 0;
  };

  Iterator begin() const { return chunks_ ? Iterator(chunks_->data(), 0) : Iterator(); }
  Iterator end() const {
    return chunks_ ? Iterator(chunks_->data() + chunks_->size(), 0) : Iterator();
  }
  bool empty() const { return begin() == end(); }

  template <class K>
  Iterator lower_bound(const K& key) const {
    if (!chunks_) return end();
    const auto chunk = std::ranges::partition_point(
        *chunks_, [&](const auto& c) { return Less()(c->back().first, key); });
    if (chunk == chunks_->end()) return end();
    const auto entry = std::ranges::partition_point(
        **chunk, [&](const value_type& e) { return Less()(e.first, key); });
    return Iterator(&*chunk, static_cast<size_t>(entry - (*chunk)->begin()));
  }
  // Null: the key is absent. Valid until the next change.
  template <class K>
  const Value* find(const K& key) const {
    const Iterator at = lower_bound(key);
    return at == end() || Less()(key, at->first) ? nullptr : &at->second;
  }
  // Value() if the key is absent.
  template <class K>
  Value get(const K& key) const {
    const Value* const value = find(key);
    return value != nullptr ? *value : Value();
  }

  // Adds or replaces.
  void put(Key key, Value value) {
    if (empty()) chunks_ = std::make_shared<Chunks>(1, std::make_shared<Chunk>());
    Iterator at = chunks_->front()->empty() ? begin() : lower_bound(key);
    if (at == end()) at = Iterator(&chunks_->back(), chunks_->back()->size());
    const ptrdiff_t number = at.chunk_ - chunks_->data();
    Chunk& chunk = unshared(unshared(chunks_).begin()[number]);
    const auto entry = chunk.begin() + static_cast<ptrdiff_t>(at.at_);
    if (entry != chunk.end() && !Less()(key, entry->first)) {
      entry->second = std::move(value);
      return;
    }
    chunk.emplace(entry, std::move(key), std::move(value));
    if (chunk.size() <= kChunkEntriesMax) return;
    const auto middle = chunk.begin() + kChunkEntriesMax / 2;
    auto upper = std::make_shared<Chunk>(std::make_move_iterator(middle),
                                         std::make_move_iterator(chunk.end()));
    chunk.erase(middle, chunk.end());
    chunks_->insert(chunks_->begin() + number + 1, std::move(upper));
  }

  void erase(const Key& key) {
    const Iterator at = lower_bound(key);
    if (at == end() || Less()(key, at->first)) return;
    const ptrdiff_t number = at.chunk_ - chunks_->data();
    Chunk& chunk = unshared(unshared(chunks_).begin()[number]);
    chunk.erase(chunk.begin() + static_cast<ptrdiff_t>(at.at_));
    if (chunk.empty()) chunks_->erase(chunks_->begin() + number);
  }

  // The sorted keys that only one map has, or whose values differ. It skips the shared chunks.
  std::vector<Key> differences(const SharedMap& other) const {
    std::vector<Key> keys;
    for (Iterator a = begin(), b = other.begin(); a != end() || b != other.end();) {
      if (b == other.end() || (a != end() && Less()(a->first, b->first))) {
        keys.push_back((a++)->first);
      } else if (a == end() || Less()(b->first, a->first)) {
        keys.push_back((b++)->first);
      } else if (*a.chunk_ == *b.chunk_) {
        a = Iterator(a.chunk_ + 1, 0);
        b = Iterator(b.chunk_ + 1, 0);
      } else {
        if (a->second != b->second) keys.push_back(a->first);
        ++a;
        ++b;
      }
    }
    return keys;
  }

 private:
  template <class T>
  static T& unshared(std::shared_ptr<T>& part) {
    if (part.use_count() > 1) part = std::make_shared<T>(*part);
    // use_count() orders nothing. Dropping a reference does, so the reads of a thread that has just
    // dropped its own come before our writes.
    std::shared_ptr<T>(part).reset();
    return *part;
  }

  std::shared_ptr<Chunks> chunks_;
};

}  // namespace quorate
