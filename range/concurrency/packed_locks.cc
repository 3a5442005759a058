#include "range/concurrency/packed_locks.h"

#include <algorithm>

namespace quorate::range {

void PackedLocks::Block::add(BytesView key) {
  ends_.push_back(static_cast<uint32_t>(keys_.append(key).size()));
}

BytesView PackedLocks::Block::key(size_t i) const {
  const uint32_t begin = i == 0 ? 0 : ends_[i - 1];
  return {keys_.data() + begin, ends_[i] - begin};
}

size_t PackedLocks::Block::lower_bound(BytesView wanted) const {
  const auto below = [&](const uint32_t& end) { return key(&end - ends_.data()) < wanted; };
  return std::ranges::partition_point(ends_, below) - ends_.begin();
}

void PackedLocks::put(Block block) {
  if (block.size() == 0) return;
  ++counts_[block.txn.id];
  Bytes last(block.key(block.size() - 1));
  blocks_.emplace(std::move(last), std::move(block));
}

PackedLocks::Block PackedLocks::take(Blocks::iterator at) {
  Block block = std::move(at->second);
  blocks_.erase(at);
  if (--counts_[block.txn.id] == 0) counts_.erase(block.txn.id);
  return block;
}

bool PackedLocks::add(std::span<const Bytes> keys, const TxnHeader& txn, LockMode mode) {
  const auto next = blocks_.lower_bound(keys.front());
  if (next != blocks_.end() && next->second.key(0) <= keys.back()) return false;
  size_t bytes = 0;
  for (const Bytes& key : keys) bytes += key.size();
  Block block(txn, mode);
  block.keys_.reserve(bytes);
  block.ends_.reserve(keys.size());
  for (const Bytes& key : keys) block.add(key);
  put(std::move(block));
  return true;
}

std::optional<PackedLocks::Block> PackedLocks::take(BytesView key) {
  const auto at = blocks_.lower_bound(key);
  if (at == blocks_.end() || at->second.key(at->second.lower_bound(key)) != key)
    return std::nullopt;
  return take(at);
}

std::optional<PackedLocks::Block> PackedLocks::take(const KeySpan& span, const TxnId& txn) {
  if (!counts_.contains(txn)) return std::nullopt;
  for (auto at = blocks_.lower_bound(span.start); at != blocks_.end(); ++at) {
    const Block& block = at->second;
    if (!span.contains(block.key(block.lower_bound(span.start)))) break;
    if (block.txn.id == txn) return take(at);
  }
  return std::nullopt;
}

const TxnHeader* PackedLocks::header_of(const TxnId& txn) const {
  if (!counts_.contains(txn)) return nullptr;
  const auto is_own = [&](const auto& entry) { return entry.second.txn.id == txn; };
  return &std::ranges::find_if(blocks_, is_own)->second.txn;
}

std::vector<TxnHeader> PackedLocks::holders() const {
  std::vector<TxnHeader> out;
  for (const auto& [txn, blocks] : counts_) out.push_back(*header_of(txn));
  return out;
}

void PackedLocks::release_all(const TxnId& txn) {
  if (empty() || counts_.erase(txn) == 0) return;
  std::erase_if(blocks_, [&](const auto& entry) { return entry.second.txn.id == txn; });
}

void PackedLocks::release_where(BytesView first, BytesView last, const TxnId& txn,
                                const KeyTest& gone) {
  for (auto at = blocks_.lower_bound(first); at != blocks_.end() && at->second.key(0) <= last;) {
    const auto here = at++;
    if (here->second.txn.id != txn) continue;
    const Block block = take(here);
    Block kept(block.txn, block.mode);
    for (size_t i = 0; i < block.size(); ++i)
      if (const BytesView key = block.key(i); key < first || key > last || !gone(key))
        kept.add(key);
    put(std::move(kept));
  }
}

std::optional<Bytes> PackedLocks::held_by_others(BytesView first, BytesView last, const TxnId& txn,
                                                 const KeyTest& wanted) const {
  for (auto at = blocks_.lower_bound(first); at != blocks_.end() && at->second.key(0) <= last;
       ++at) {
    const Block& block = at->second;
    if (block.txn.id == txn) continue;
    for (size_t i = block.lower_bound(first); i < block.size() && block.key(i) <= last; ++i)
      if (wanted(block.key(i))) return Bytes(block.key(i));
  }
  return std::nullopt;
}

void PackedLocks::split_off(BytesView at, PackedLocks& right) {
  for (auto next = blocks_.lower_bound(at); next != blocks_.end();) {
    Block block = take(next++);
    if (block.key(0) < at) {
      Block below(block.txn, block.mode), above(block.txn, block.mode);
      for (size_t i = 0; i < block.size(); ++i)
        (block.key(i) < at ? below : above).add(block.key(i));
      put(std::move(below));
      block = std::move(above);
    }
    right.put(std::move(block));
  }
}

}  // namespace quorate::range
