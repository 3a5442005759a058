// Locks that one request has taken on many rows, kept as a block of sorted keys. They cost a key's
// bytes each. Nobody else holds or waits for such a key: before that, LockTable takes its block out
// and makes ordinary locks of it (safety: packed-locks).
//
// Blocks do not overlap. The keys between those of a block are free.
#pragma once

#include <functional>
#include <map>
#include <span>

#include "range/api.h"

namespace quorate::range {

class PackedLocks {
 public:
  class Block {
   public:
    Block(TxnHeader holder, LockMode held) : txn(std::move(holder)), mode(held) {}
    void add(BytesView key);
    size_t size() const { return ends_.size(); }
    BytesView key(size_t i) const;
    size_t lower_bound(BytesView wanted) const;

    TxnHeader txn;
    LockMode mode;

   private:
    friend class PackedLocks;
    Bytes keys_;
    std::vector<uint32_t> ends_;
  };
  using Blocks = std::map<Bytes, Block, std::less<>>;  // by their last keys; none is empty
  using KeyTest = std::function<bool(BytesView)>;

  bool empty() const { return blocks_.empty(); }
  const Blocks& blocks() const { return blocks_; }
  // `keys` ascend. False where a block lies between the first and the last.
  bool add(std::span<const Bytes> keys, const TxnHeader& txn, LockMode mode);
  // Takes out the block that has the key; or one of the transaction that has a key of the span.
  std::optional<Block> take(BytesView key);
  std::optional<Block> take(const KeySpan& span, const TxnId& txn);

  // As those of LockTable.
  const TxnHeader* header_of(const TxnId& txn) const;
  std::vector<TxnHeader> holders() const;
  void release_all(const TxnId& txn);
  void release_where(BytesView first, BytesView last, const TxnId& txn, const KeyTest& gone);
  std::optional<Bytes> held_by_others(BytesView first, BytesView last, const TxnId& txn,
                                      const KeyTest& wanted) const;
  void split_off(BytesView at, PackedLocks& right);

 private:
  void put(Block block);
  Block take(Blocks::iterator at);

  Blocks blocks_;
  std::map<TxnId, size_t> counts_;  // of blocks
};

}  // namespace quorate::range
