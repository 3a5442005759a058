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
  void add(const TxnHeader& txn, BytesView least, BytesView greatest, bool writes);

  // A transaction that only reads may have no id.
  Guarded<std::map<std::pair<TxnId, Timestamp>, KeyExtent>> extents_;
};

// The key above `start` with the best balance and the fewest transactions across it, never inside
// an interleaved prefix. An error tells users why no split helps.
Result<Bytes> choose_split(const std::vector<KeyExtent>& sample, BytesView start);
// Whether a later sample still lies on both sides of the key.
Status confirm_split(const std::vector<KeyExtent>& later, BytesView key);
// The boundary at the first stored row of `span`. A sampled key may be the bound of a scan that lies
// between a row and its history, where no range may begin (safety: row-boundary).
Result<Bytes> boundary_at_first_row(storage::ReadView& view, KeySpan span);

}  // namespace quorate::range
