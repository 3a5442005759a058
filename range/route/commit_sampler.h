// A sample of the commits that this node coordinates, for the allocator.
//
// It takes every commit until it is full, then every second, every fourth, and so on. The
// transaction's id decides, so no rhythm of the clients can bias it. Thread-safe.
#pragma once

#include <atomic>

#include "base/shared.h"
#include "range/key_lead.h"
#include "range/wire/commit_sample.h"

namespace quorate::range {

// What a commit writes or locks, or else has read.
struct TouchedKey {
  Bytes key;
  RangeId written_range;  // none for a read
};

class CommitSampler {
 public:
  static constexpr size_t kCommitsMax = 128;
  // A commit that writes more ranges is passed over. Longer tenants are not told apart.
  static constexpr size_t kRangesMax = 32, kKeysMax = 96, kKeyBytesMax = 128;

  bool wants(TxnId txn) const;
  void note(TxnId txn, std::vector<TouchedKey> keys);
  // Those since the last call. Without `plain`, only interleaved keys have a tenant.
  CommitSample take(const LeadOfKey& plain);

 private:
  Mutex mutex_;
  std::atomic<int> halvings_{0};
  // With the halvings that each outlasts.
  std::vector<std::pair<int, std::vector<TouchedKey>>> commits_;
};

}  // namespace quorate::range
