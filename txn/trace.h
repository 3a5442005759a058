// What a traced transaction did, step by step (docs/explain.md). One trace may follow several
// attempts. Its size is bounded; round trips are counted beyond that bound too.
#pragma once

#include <memory>
#include <set>

#include "range/api.h"
#include "runtime/executor.h"

namespace quorate::txn {

// Along the longest chain of requests that followed each other: parallel ones count once.
struct RoundTrips {
  uint64_t to_leaseholders = 0, to_quorums = 0;
  uint64_t total() const { return to_leaseholders + to_quorums; }
  RoundTrips operator+(const RoundTrips& o) const {
    return {to_leaseholders + o.to_leaseholders, to_quorums + o.to_quorums};
  }
};

struct TraceStep {
  enum class Kind : uint8_t {
    kStatement,
    kAdmission,
    kRetry,
    kGuess,
    kClocks,
    kDelegation,
    kSequence,
    // Requests to a range:
    kRead,
    kScan,
    kRefresh,
    kReadRecord,
    // Those that write:
    kCommit,
    kStage,
    kBulk,
    kRecord,
  };
  Kind kind = Kind::kRecord;
  runtime::Instant start, end;
  std::string text;  // the statement, the reason for a retry, or the error
  RangeId range;
  NodeId leaseholder;     // zero: none answered
  Bytes key;              // the first one
  uint64_t count = 0;     // of keys, rows or reads
  uint64_t requests = 1;  // of the batch
  bool locks = false, has_record = false;
  bool by_follower = false;  // `leaseholder` is this node, which has answered without the lease
  range::Outcome outcome = range::Outcome::kOk;
  RoundTrips round_trips;
  std::vector<range::TraceEvent> events;  // their times count from `start`
  bool is_request() const { return kind >= Kind::kRead; }
};

class Trace {
 public:
  struct Request {
    TraceStep step;
    RoundTrips before;
  };

  Trace(runtime::Executor& executor, NodeId node)
      : node(node), began(executor.now()), executor_(executor) {}

  void note(TraceStep::Kind kind, std::string text);
  void admitted();
  void guessed(BytesView key);
  void read_clocks(runtime::Instant asked, size_t nodes);
  void went_to(TraceStep::Kind kind, NodeId node, runtime::Instant asked);
  void begins_commit() { committing_ = true; }
  std::unique_ptr<Request> sends(range::BatchRequest& batch);
  void answered(Request& request, const range::BatchResponse& response);
  void read_in_place(TraceStep::Kind kind, RangeId range, BytesView key, size_t count,
                     range::LockMode lock);
  void append(const Trace& later);

  // What requests have cost since the last call.
  struct Traffic {
    uint64_t round_trips = 0;
    uint64_t bytes_received = 0;  // of rows, from other nodes
    std::set<NodeId> leaseholders;
  };
  Traffic take_traffic();

  const NodeId node;
  const runtime::Instant began;
  int64_t uncertainty_micros = 0;
  std::optional<int64_t> staleness_micros;  // of a snapshot under quorate.max_staleness
  std::vector<TraceStep> steps;             // in the order in which they ended
  uint64_t omitted = 0, retries = 0, uncertain_reads = 0;
  RoundTrips round_trips;
  uint64_t commit_round_trips = 0;  // of the last attempt

 private:
  void add(TraceStep step);

  runtime::Executor& executor_;
  bool committing_ = false;
  Traffic traffic_;
  uint64_t round_trips_taken_ = 0;
};

}  // namespace quorate::txn
