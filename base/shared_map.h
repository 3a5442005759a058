// A sorted map that is copied in constant time, for large states of which many versions are kept.
//
// It is a B-tree whose nodes copies share. A change first copies the nodes on its path that another
// map has too. Different copies may be used on different threads. A change invalidates the iterators
// of its own map only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace quorate {

// How many entries and nodes this thread has passed or copied in all such maps. Only tests read it:
// it shows work that grows with a map.
inline constinit thread_local uint64_t shared_map_steps = 0;

template <class Key, class Value, class Less = std::less<>>
class SharedMap {
 public:
  using value_type = std::pair<Key, Value>;
  static constexpr size_t kNodeSizeMax = 32;

 private:
  struct Node;
  struct Child {
    std::shared_ptr<Node> node;
    const Key* last = nullptr;  // in its last leaf
  };
  // A leaf has entries and any other node has children. A node that loses its last one is removed.
  struct Node {
    std::vector<value_type> entries;
    std::vector<Child> children;
    size_t size() const { return entries.size() + children.size(); }
    const Key* last() const {
      return children.empty() ? &entries.back().first : children.back().last;
    }
  };

 public:
  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    Iterator() = default;
    reference operator*() const { return *at_; }
    pointer operator->() const { return at_; }
    Iterator& operator++() {
      ++shared_map_steps;
      if (++at_ == leaf_end_)
        *this =
            search(root_, [passed = at_ - 1](const Key& k) { return !Less()(passed->first, k); });
      return *this;
    }
    Iterator operator++(int) {
      const Iterator before = *this;
      ++*this;
      return before;
    }
    friend bool operator==(const Iterator& a, const Iterator& b) { return a.at_ == b.at_; }

   private:
    friend SharedMap;
    const Node* root_ = nullptr;
    pointer at_ = nullptr, leaf_end_ = nullptr;
  };

  Iterator begin() const {
    return search(root_.get(), [](const Key&) { return false; });
  }
  Iterator end() const { return Iterator(); }
  bool empty() const { return root_ == nullptr; }

  template <class K>
  Iterator lower_bound(const K& key) const {
    return search(root_.get(), [&key](const Key& k) { return Less()(k, key); });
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
    if (empty()) root_ = std::make_shared<Node>();
    Child upper = put_below(unshared(root_), {std::move(key), std::move(value)});
    if (upper.node == nullptr) return;
    auto root = std::make_shared<Node>();
    root->children = {{root_, root_->last()}, std::move(upper)};
    root_ = std::move(root);
  }

  void erase(const Key& key) {
    if (find(key) == nullptr) return;
    erase_below(unshared(root_), key);
    while (root_->children.size() == 1) root_ = std::shared_ptr<Node>(root_->children[0].node);
    if (root_->size() == 0) root_.reset();
  }

  // The sorted keys that only one map has, or whose values differ. It skips the shared nodes.
  std::vector<Key> differences(const SharedMap& other) const {
    std::vector<Key> keys;
    for (Rest a(root_.get()), b(other.root_.get()); !a.empty() || !b.empty();) {
      ++shared_map_steps;
      if (a.height() > 0 && a.node() == b.node()) {
        a.pop();
        b.pop();
      } else if (a.height() > 0 || b.height() > 0) {
        (a.height() >= b.height() ? a : b).open();
      } else if (b.empty() || (!a.empty() && Less()(a.entry().first, b.entry().first))) {
        keys.push_back(a.pop()->first);
      } else if (a.empty() || Less()(b.entry().first, a.entry().first)) {
        keys.push_back(b.pop()->first);
      } else if (const value_type* own = a.pop(); own->second != b.pop()->second) {
        keys.push_back(own->first);
      }
    }
    return keys;
  }

 private:
  // What is left of a walk in order: entries, and nodes that it has not opened.
  class Rest {
   public:
    explicit Rest(const Node* root) {
      size_t height = 1;
      for (const Node* n = root; n != nullptr && !n->children.empty();
           n = n->children[0].node.get())
        ++height;
      if (root != nullptr) items_.push_back({root, nullptr, height});
    }
    bool empty() const { return items_.empty(); }
    // These describe the next item. The height of an entry, or of nothing, is zero.
    size_t height() const { return empty() ? 0 : items_.back().height; }
    const Node* node() const { return empty() ? nullptr : items_.back().node; }
    const value_type& entry() const { return *items_.back().entry; }
    const value_type* pop() {
      const value_type* const entry = items_.back().entry;
      items_.pop_back();
      return entry;
    }
    void open() {
      const Item item = items_.back();
      items_.pop_back();
      for (size_t i = item.node->entries.size(); i-- > 0;)
        items_.push_back({nullptr, &item.node->entries[i], 0});
      for (size_t i = item.node->children.size(); i-- > 0;)
        items_.push_back({item.node->children[i].node.get(), nullptr, item.height - 1});
    }

   private:
    struct Item {
      const Node* node;
      const value_type* entry;
      size_t height;
    };
    std::vector<Item> items_;  // the next one is the last
  };

  template <class Before>
  static auto first_child(auto& children, Before before) {
    return std::partition_point(children.begin(), children.end(),
                                [&](const Child& c) { return before(*c.last); });
  }
  template <class Before>
  static auto first_entry(auto& entries, Before before) {
    return std::partition_point(entries.begin(), entries.end(),
                                [&](const value_type& e) { return before(e.first); });
  }

  // The first entry whose key is not `before`.
  template <class Before>
  static Iterator search(const Node* root, Before before) {
    Iterator out;
    if (root == nullptr || before(*root->last())) return out;
    const Node* node = out.root_ = root;
    while (!node->children.empty()) node = first_child(node->children, before)->node.get();
    out.at_ = &*first_entry(node->entries, before);
    out.leaf_end_ = node->entries.data() + node->entries.size();
    return out;
  }

  // Gives the upper half of the node if it has grown too large.
  static Child put_below(Node& node, value_type entry) {
    const auto before = [&entry](const Key& k) { return Less()(k, entry.first); };
    if (node.children.empty()) {
      const auto at = first_entry(node.entries, before);
      if (at != node.entries.end() && !Less()(entry.first, at->first))
        at->second = std::move(entry.second);
      else
        node.entries.insert(at, std::move(entry));
    } else {
      const auto at = std::min(first_child(node.children, before), node.children.end() - 1);
      Child upper = put_below(unshared(at->node), std::move(entry));
      at->last = at->node->last();
      if (upper.node != nullptr) node.children.insert(at + 1, std::move(upper));
    }
    if (node.size() <= kNodeSizeMax) return {};
    const auto upper =
        std::make_shared<Node>(Node{upper_half(node.entries), upper_half(node.children)});
    return {upper, upper->last()};
  }

  template <class T>
  static std::vector<T> upper_half(std::vector<T>& list) {
    const auto middle = list.begin() + static_cast<ptrdiff_t>(list.size() / 2);
    std::vector<T> upper(std::make_move_iterator(middle), std::make_move_iterator(list.end()));
    list.erase(middle, list.end());
    return upper;
  }

  static void erase_below(Node& node, const Key& key) {
    const auto before = [&key](const Key& k) { return Less()(k, key); };
    if (node.children.empty()) {
      node.entries.erase(first_entry(node.entries, before));
      return;
    }
    const auto at = first_child(node.children, before);
    erase_below(unshared(at->node), key);
    if (at->node->size() == 0)
      node.children.erase(at);
    else
      at->last = at->node->last();
  }

  static Node& unshared(std::shared_ptr<Node>& node) {
    if (node.use_count() > 1) {
      shared_map_steps += node->size();
      node = std::make_shared<Node>(*node);
    }
    // use_count() orders nothing. Dropping a reference does, so the reads of a thread that has just
    // dropped its own come before our writes.
    std::shared_ptr<Node>(node).reset();
    return *node;
  }

  std::shared_ptr<Node> root_;
};

}  // namespace quorate
