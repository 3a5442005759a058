// Brings requests of transactions to ranges: finds the ranges of keys and spans, stamps batches
// with the node's clock and carries the answers' clocks over. Stateless; one a node, beneath all
// its transactions.
#pragma once

#include <vector>

#include "base/planted.h"
#include "range/route/router.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/sync.h"

namespace quorate::txn {

// A range as its sender believes in it.
struct Target {
  RangeId id;
  uint64_t generation = 0;
  KeySpan span;
};

// Keys [begin, end) of a sorted list lie in one range.
struct KeyGroup {
  Target target;
  size_t begin = 0, end = 0;
};

// Reads, cut at the borders of the range that they lie in.
struct SpanGroup {
  Target target;
  std::vector<range::ReadSpan> reads;
};

class RangeSender {
 public:
  RangeSender(range::Router& router, runtime::Hlc& clock, runtime::Env& env, NodeId node,
              PlantedBugs bugs = {})
      : router_(router), clock_(clock), env_(env), node_(node), bugs_(bugs) {}

  // Outcome kOk has one response of the right kind a request, up to BatchRequest::bytes_max; everything else is as in
  // range/route/router.h. Reads wait while this node's clock is in doubt, and are refused while it is
  // out; what a clock beyond the bound answers to one is not used (safety: restart-clock).
  runtime::Task<range::BatchResponse> send(range::BatchRequest batch, runtime::CancelToken token);

  runtime::Task<Result<Target>> locate(Bytes key, runtime::CancelToken token);
  // The range of the greatest keys below `end`; empty: the last range.
  runtime::Task<Result<Target>> locate_below(Bytes end, runtime::CancelToken token);
  // The range at which a scan of `span` begins.
  runtime::Task<Result<Target>> locate_near(KeySpan span, bool reverse, runtime::CancelToken token);
  // `sorted` stays until it returns.
  runtime::Task<Result<std::vector<KeyGroup>>> group_keys(const std::vector<BytesView>* sorted,
                                                          runtime::CancelToken token);
  // `reads` sorted by start; groups by start, one a range.
  runtime::Task<Result<std::vector<SpanGroup>>> group_spans(std::vector<range::ReadSpan> reads,
                                                            runtime::CancelToken token);

  const range::RangeDescriptor* cached(BytesView key) { return router_.cached(key); }
  range::Router::Local local(BytesView key) { return router_.local(key); }
  bool guess_row(BytesView key, range::RowSet* out) { return router_.guess_row(key, out); }
  NodeId likely_leaseholder(RangeId range) { return router_.likely_leaseholder(range); }
  std::optional<Timestamp> closed_time(Timestamp oldest) { return router_.closed_time(oldest); }
  range::CommitSampler* sampler() { return router_.sampler(); }
  range::RowLanes* lanes() { return router_.lanes(); }
  bool has_peers() { return router_.has_peers(); }
  runtime::Task<range::Router::ClockReadings> read_clocks(runtime::Duration patience,
                                                          runtime::CancelToken token) {
    return router_.read_clocks(patience, std::move(token));
  }
  // Waits until the clock can be trusted for that. 57P03 if it is out, or stays in doubt.
  enum class ClockUse : uint8_t { kTimestamps, kWallTime };
  runtime::Task<Status> clock_settled(ClockUse use, runtime::CancelToken token);
  runtime::Hlc& clock() { return clock_; }
  const runtime::Hlc& clock() const { return clock_; }
  runtime::Env& env() { return env_; }
  runtime::Executor& executor() { return *env_.executor; }
  NodeId node() const { return node_; }

 private:
  range::Router& router_;
  runtime::Hlc& clock_;
  runtime::Env& env_;
  const NodeId node_;
  const PlantedBugs bugs_;
};

}  // namespace quorate::txn
