// Makes a transaction's reads wait where they must: before a request is sent again, and after they
// have read much without waiting.
#pragma once

#include "base/charged_blocks.h"
#include "base/memory.h"
#include "txn/read/snapshot.h"

namespace quorate::txn {

class ReadPacer {
 public:
  ReadPacer(TxnState& state, TxnChannel& channel, Snapshot& snapshot)
      : state_(state), channel_(channel), snapshot_(snapshot) {}

  // For an answer that can't be used as it is, after `n` earlier ones. Ok: send the request again.
  runtime::Task<Status> prepare_resend(range::BatchResponse response, int n);

  // Call it for each answer. Another thread or task may have allocated the rows, so this charges
  // them to the session.
  void count(const range::RowSet& rows) {
    bytes_since_yield_ += rows.bytes();
    if (rows.bytes() >= kLargeBlockBytes / 2)
      ChargedBlocks::adopt(rows.key(0).data(), channel_.memory());
  }
  // Reads of local ranges never wait, so after some megabytes the next one lets others run first.
  bool must_yield() const { return bytes_since_yield_ >= kYieldBytes; }
  runtime::Task<Status> let_others_run();

 private:
  static constexpr size_t kYieldBytes = 4u << 20;

  TxnState& state_;
  TxnChannel& channel_;
  Snapshot& snapshot_;
  size_t bytes_since_yield_ = 0;
};

}  // namespace quorate::txn
