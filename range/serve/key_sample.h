// The keys that some transactions touch in one range, and the key that divides them best.
#pragma once

#include <map>
#include <vector>

#include "base/shared.h"
#include "range/api.h"
#include "storage/engine.h"

namespace quorate::range {

// The least and the greatest key of a transaction. Of one that writes, only those that it writes:
// these decide what its commit costs.
struct KeyExtent {
  Bytes least, greatest;
  bool writes = false;
  bool begins_at_row = true;  // false: `least` is the bound of a scan
};

// Takes the first transactions that it meets. For any reactor.
class KeySample {
 public:
  static constexpr size_t kTransactions = 256;

  void add(const BatchRequest& batch);
  void add(const TxnHeader& txn, const GetView& get);
  void add(const TxnHeader& txn, const ScanRequest& scan);
  bool full() const { return extents_.lock()->size() == kTransactions; }
  std::vector<KeyExtent> extents() const;

 private:
  enum class Access { kScan, kGet, kWrite };
  void add(const TxnHeader& txn, BytesView least, BytesView greatest, Access access);

  // A transaction that only reads may have no id.
  Guarded<std::map<std::pair<TxnId, Timestamp>, KeyExtent>> extents_;
};

// The key above `start` with the best balance and the fewest transactions across it, never inside
// an interleaved prefix. An error tells users why no split helps.
Result<Bytes> choose_split(const std::vector<KeyExtent>& sample, BytesView start);
// Whether a later sample still lies on both sides of the key.
Status confirm_split(const std::vector<KeyExtent>& later, BytesView key);
// Gives a key at which a range may begin: the start of `rest` if it was sampled as a row's key, and
// otherwise the first stored row of `rest`. The bound of a scan cannot be used, because it may lie
// between a row and that row's old versions (safety: row-boundary).
Result<Bytes> boundary_at_row(const std::vector<KeyExtent>& sample, storage::ReadView& view,
                              KeySpan rest);

}  // namespace quorate::range
