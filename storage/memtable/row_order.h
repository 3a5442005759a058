// Rows in key order: a B+tree that only grows, and through its leaves the list of rows.
//
//   node   what its keys have in common    of each key the next 8 bytes, as a number
//          "t..\0\0\1"                      [ 17 ][ 40 ][ 41 ] ...  ->  rows (leaf), or children
//
// A search compares numbers within a node and looks at a key only where two numbers are equal: some
// three cache lines a level, where a skip list touches two a comparison. Rows stay where they are,
// so that a cursor on one lives over insertions. One thread inserts. Others may follow the list
// meanwhile, but must not search during an insertion.
//
// The rows of a load come in order, but seldom behind all others. So the way to the latest row is
// kept, and a row that belongs right behind that one needs no search.
#pragma once

#include <array>
#include <atomic>

#include "storage/memtable/mem_row.h"

namespace quorate::storage {

class RowOrder {
 public:
  explicit RowOrder(Arena& arena) : arena_(arena) {}
  RowOrder(const RowOrder&) = delete;

  // Gives the row its place and sets its `prev` and `next`. Its key must not be here yet.
  void insert(MemRow* row);
  MemRow* first() const { return first_; }
  MemRow* last() const { return last_; }
  MemRow* before(BytesView key) const;  // the last row < key; null: none
  MemRow* seek(BytesView key) const {   // the first row >= key; null: none
    MemRow* b = before(key);
    return b == nullptr ? first_ : b->next;
  }
  size_t size() const { return size_; }
  size_t rank(BytesView key) const;  // how many rows are < key
  MemRow* at(size_t rank) const;     // rank < size()

 private:
  struct Node;
  struct Inner;
  static constexpr int kFanout = 32;
  static constexpr int kDepthMax = 12;  // each level but the root's is at least half full, or last
  static constexpr size_t kPrefixMax = 32;

  // A position in a leaf, and the way to it from the root.
  struct Place {
    struct Step {
      Inner* node;
      int child;
    };
    Step path[kDepthMax];
    int depth = 0;
    Node* leaf = nullptr;
    int at = 0;
  };

  bool follows_latest(BytesView key) const;
  void find_place(MemRow* row, bool at_end);
  static uint64_t number_at(BytesView key, size_t skip);
  static int position(const Node& node, BytesView key);  // how many of its keys are < key
  static int child_for(const Node& node, BytesView key);
  static void renumber(Node& node, size_t common);
  static void fit_prefix(Node& node);
  static void make_room(Node& node, BytesView key);
  static void put_at(Node& node, int at, MemRow* row, Node* child, uint32_t size);
  Node* split(Node& node, bool at_end);
  Node* make_node(bool leaf);
  static uint32_t rows_under(const Node& node);
  void link(MemRow* row, MemRow* before);

  Arena& arena_;
  Node* root_ = nullptr;
  MemRow* first_ = nullptr;
  MemRow* last_ = nullptr;
  size_t size_ = 0;
  const MemRow* latest_ = nullptr;
  Place place_;            // right behind latest_; without a leaf once a split has changed the way
  uint8_t followers_ = 0;  // a bit for each recent row that came right behind the one before it
};

// Rows by key: open addressing over hashes, which are kept, so that growing touches no key. In
// shards, each of which grows by itself, so that no insertion moves millions of rows.
//
// One thread inserts. Others may call find() and prefetch() meanwhile.
class RowHash {
 public:
  MemRow* find(BytesView key) const;
  // Where the row of this key is, or null, which the caller replaces with publish_link().
  // The place is good until the next call.
  MemRow** place(BytesView key);
  // Frees the tables that have grown into larger ones. No other thread may be searching.
  void drop_outgrown() { outgrown_.clear(); }
  void prefetch(BytesView key) const;  // its place, into the processor's cache
  // On the average: the hash differs from run to run, and this must not.
  size_t bytes() const { return size_ * sizeof(Slot) * 5 / 2; }

 private:
  struct Slot {
    uint64_t hash;
    MemRow* row;
  };
  using Table = std::vector<Slot>;  // a power of two of them, at most 5/8 used
  struct Shard {
    std::unique_ptr<Table> table;
    size_t size = 0;
  };
  static constexpr int kShardBits = 5;
  static uint64_t hash_of(BytesView key);
  void grow(size_t shard);

  // What searches read is kept apart from what each insertion writes.
  alignas(64) std::array<const Table*, 1u << kShardBits> published_ = {};
  std::atomic<bool> empty_{true};
  alignas(64) std::array<Shard, 1u << kShardBits> shards_;
  size_t size_ = 0;
  std::vector<std::unique_ptr<Table>> outgrown_;
};

}  // namespace quorate::storage
