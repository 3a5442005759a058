// An operator who watches the metrics sees every fault that lasts, within a stated time, and sees
// nothing once all is repaired (safety: faults-show; docs/dev/signals.md has the table).
//
// The faults are read from the simulated world, not from the nemesis, so they count whichever act has
// caused them. Only whole nodes report metrics, so this is for the SQL workloads.
#pragma once

#include <map>
#include <string>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class SignalWatch {
 public:
  explicit SignalWatch(SimCluster& cluster) : cluster_(cluster) {}

  // Call it every few milliseconds. Empty, or the fault that no metric has shown in time.
  std::string look();
  // How often each kind of fault has been seen to show.
  const std::map<std::string_view, uint64_t>& shown() const { return shown_; }

 private:
  struct Symptom;
  // One fault, as one life of one node should report it. The last part is the other node, if any.
  using Key = std::tuple<const Symptom*, size_t, uint64_t, NodeId>;
  struct Episode {
    runtime::Instant unseen_since;
    uint64_t count = 0;  // of the symptom's counter at that time
    uint64_t look = 0;   // the last one that has found the fault
  };
  struct Pause {
    uint64_t incarnation = 0;
    runtime::Instant began;
    uint64_t count = 0;
    bool lasts = false, owed = false;
  };

  void look_at_pause(size_t host);
  void look_at_links(size_t host);
  void look_at_quorums(size_t host);
  void look_at_disk(size_t host);
  void look_at_clock(size_t host);
  void expect(const Symptom& symptom, size_t host, NodeId other = {});
  bool runs(size_t host);
  // Where `observer` believes that node to be.
  std::optional<size_t> host_of(size_t observer, NodeId node);

  SimCluster& cluster_;
  std::map<Key, Episode> episodes_;
  std::map<size_t, Pause> pauses_;
  std::map<std::string_view, uint64_t> shown_;
  uint64_t looks_ = 0;
  std::string violation_;
};

// Of a cluster without faults: a gauge that still reports one, or nothing.
std::string raised_signal(SimCluster& cluster);
// The sum of all counters of faults. It stands still while there are none.
uint64_t counted_faults(SimCluster& cluster);

}  // namespace quorate::sim
