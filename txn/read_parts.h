// The parts of a transaction that every read works with. TransactionImpl owns them.
#pragma once

#include "txn/bulk_writer.h"
#include "txn/read_pacer.h"

namespace quorate::txn {

struct ReadParts {
  TxnState& state;
  TxnChannel& channel;
  const WriteBuffer& buffer;
  ReadTracker& tracker;
  Snapshot& snapshot;
  HeldLocks& locks;
  BulkWriter& bulk;
  ReadPacer& pacer;

  Timestamp read_ts() const { return channel.header.read_ts; }
  RangeSender& sender() const { return channel.node().sender; }
  // Sends a batch of one request, under the statement's token.
  runtime::Task<range::BatchResponse> send(RangeId range, uint64_t generation,
                                           range::Request request) const {
    std::vector<range::Request> requests;
    requests.push_back(std::move(request));
    return channel.send(range, generation, std::move(requests), channel.token);
  }
};

}  // namespace quorate::txn
