// What one allocator knows of the ranges: their last reports, their loads, and its orders.
//
// Loads are averaged here and not by the leaseholders, so that they stay with a range that moves.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "range/allocator/affinity.h"
#include "range/allocator/options.h"
#include "range/wire/placement_messages.h"

namespace quorate::range {

// A load under both averages. A young one is the mean of what it has seen.
class LoadAverage {
 public:
  // `sample` has held for `elapsed`.
  void add(double sample, runtime::Duration elapsed);
  const placement::Load& load() const { return load_; }
  // Until then it is the last sample: the rates behind that need a few seconds to show a change.
  bool has_settled() const;

 private:
  placement::Load load_;
  double seconds_ = 0;
};

class RangeTable {
 public:
  using Instant = runtime::Instant;
  using Order = placement::Order;

  RangeTable(const PlacementOptions& options, uint64_t merge_bytes)
      : options_(options), merge_bytes_(merge_bytes) {}

  // Ignores a late one. True if members or leases have changed.
  bool take(NodeReport report, Instant now);
  // Whether the node has told all that it had to tell, at `since` or later.
  bool has_reported(NodeId node, Instant since = {}) const;

  // The cores that the ranges' present requests would take at each node, by their fixed costs.
  std::map<NodeId, double> counted_loads() const;
  void average_loads(double scale, runtime::Duration elapsed);

  // Returns the leaseholder. None: the range has changed since the order was planned.
  NodeId begin_order(const Order& order, Instant now);
  void end_order(const Order& order, const Status& outcome, Instant now);
  // For which a range gets no order after one has failed.
  static runtime::Duration retry_pause(const PlacementOptions& o) { return o.round / 8; }
  void hold(RangeId range, Instant now);

  // Adds the ranges and the running orders.
  void fill(placement::ClusterState& state, Instant now);
  // Call it last, when the state has its nodes.
  void fill_affinity(placement::ClusterState& state);
  std::vector<Bytes> laned_indexes() const { return affinity_.laned_indexes(); }
  // That have a replica on the node, or one coming or going.
  size_t ranges_on(NodeId node) const;
  // The leaseholders, if every key has one.
  std::optional<std::set<NodeId>> leaseholders() const;
  const KeySpan& span_of(RangeId range) const { return ranges_.at(range).report.span; }
  size_t size() const { return ranges_.size(); }

 private:
  struct Sender {
    uint64_t incarnation = 0, sequence = 0;
    std::optional<Instant> complete_at;
  };
  struct Running {
    Order order;
    Term term;                           // of the range when it was given
    Instant expires = Instant::never();  // set by its answer
  };
  struct Entry {
    RangeReport report;
    NodeId leaseholder;
    LoadAverage lease_load, replica_load;
    std::unique_ptr<Running> running;
    Instant waits_until, rests_until, held_until, whole_until;
    Instant quiet_since = Instant::never(), apart_until;
    std::vector<std::pair<NodeId, Instant>> failed_targets;  // until when
  };
  bool take(RangeReport report, NodeId from, Instant now);
  bool make_room(const RangeReport& report);
  RangeId may_absorb(const Entry& left, Instant now) const;
  void pass_over(Entry& entry, NodeId target, Instant now);
  static bool is_over(const Entry& entry, Instant now);
  double lease_cost(const RangeReport& report) const;
  double replica_cost(const RangeReport& report) const;

  const PlacementOptions& options_;
  const uint64_t merge_bytes_;
  std::map<NodeId, Sender> senders_;
  std::map<RangeId, Entry> ranges_;
  std::map<Bytes, RangeId> starts_;
  Affinity affinity_{options_};
};

}  // namespace quorate::range
