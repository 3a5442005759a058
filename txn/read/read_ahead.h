// Lets many reads of a statement share one round trip (docs/decisions/0085-rehearsals.md).
//
// A read that needs another node can be postponed (ReadOptions::postpone): its request is noted here,
// and the read fails with postponed(). fetch() sends all noted requests, one batch for each range and
// all ranges at once, and keeps the answers. When the read is repeated, it gets its answer from here.
//
// An answer is given only for exactly the request that it was fetched for, and only at the read
// timestamp at which it was fetched. From there on it is treated like one that has just arrived: the
// reader notes it as read, and lays the transaction's own writes over it. An answer that nobody asks
// for is no read of the transaction, and causes no conflict (safety: read-ahead).
//
// A get that locks may be postponed only if its caller is certain to repeat it. Its answer is given
// once, and only within the statement.
//
// Memory: a fetch brings about its budget, and two generations of answers are kept.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "txn/bulk/bulk_writer.h"
#include "txn/read/read_pacer.h"

namespace quorate::txn {

class ReadAhead {
 public:
  ReadAhead(TxnChannel& channel, const BulkWriter& bulk, ReadPacer& pacer)
      : channel_(channel), bulk_(bulk), pacer_(pacer) {}
  ReadAhead(const ReadAhead&) = delete;

  // Whether the reader must fail with postponed() in place of sending `*request`, which stays as it is.
  bool postpones(const ReadOptions& options, RangeId range, uint64_t generation,
                 range::Request* request) {
    return options.postpone != Postpone::kNever && postpone(options, range, generation, request);
  }
  // Sends a batch of one request, unless its answer is here already.
  runtime::Task<range::BatchResponse> send(const ReadOptions& options, RangeId range,
                                           uint64_t generation, range::Request request);

  // See Transaction::fetch_postponed() and the members after it.
  runtime::Task<Status> fetch(size_t bytes_max);
  bool has_room() const {
    return postponed_ < requests_max_ && postponed_bytes_ < kRequestBytesMax;
  }
  void forget();
  void forget_locked() {
    if (!locked_.empty()) locked_.clear();
  }
  // Whether another node is likely to serve the key. False if its range is not known.
  bool is_remote(BytesView key) const;

 private:
  // Of one fetch.
  static constexpr size_t kRequestsMax = 1024, kRequestBytesMax = 1u << 20;

  // The postponed requests for one range. `keys` are their encodings.
  struct Batch {
    RangeId range;
    uint64_t generation = 0;
    std::vector<range::Request> requests;
    std::vector<Bytes> keys;
    bool locks = false;
    bool needed = false;  // by a real read, not only by rehearsals
  };
  struct Answers {
    absl::flat_hash_map<Bytes, range::Response> by_request;
    size_t bytes = 0;
  };

  bool postpone(const ReadOptions& options, RangeId range, uint64_t generation,
                range::Request* request);
  bool is_remote(RangeId range) const;
  const range::Response* find(const Bytes& key);
  void keep(Bytes key, range::Response response);
  void drop_if_outdated();
  runtime::Task<range::BatchResponse> send_and_keep(RangeId range, uint64_t generation,
                                                    range::Request request, Bytes key);
  // Sends the batches once, and leaves those that must be sent again.
  runtime::Task<Status> send_round(std::vector<Batch>* batches, size_t* answered, int n);

  TxnChannel& channel_;
  const BulkWriter& bulk_;
  ReadPacer& pacer_;

  std::vector<Batch> batches_;
  absl::flat_hash_set<Bytes> postponed_keys_;
  size_t postponed_ = 0, postponed_bytes_ = 0;
  size_t requests_max_ = kRequestsMax;  // fewer after a fetch whose answers did not fit
  size_t bytes_max_ = limits::kScanBytesMax;
  bool given_up_ = false;  // after an error, until forget()

  Timestamp fetched_at_;
  Answers newer_, older_;
  absl::flat_hash_map<Bytes, range::Response> locked_;  // the answers to gets that lock
};

}  // namespace quorate::txn
