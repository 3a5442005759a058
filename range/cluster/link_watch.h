// Finds out which links between nodes work, and how this node reaches each other one
// (docs/decisions/0124-relays.md).
//
// Every node gossips to every other twice a second, so a link that stays silent is broken. Each
// node publishes the peers that it misses. From these lists every node computes its own ways:
//
//   the link is fast in both directions     frames go directly
//   fast links connect the two              frames go through other nodes (relay.h)
//   only slow links do (link_speed.h)       frames take those; outside a fast majority it is down
//   its gossip arrives, but no way exists   it is cut off, and counts as down
//
// So any set of broken links, one-way ones included, looks like a plain partition
// (safety: two-way-links).
#pragma once

#include <map>

#include "range/cluster/cluster.h"
#include "range/cluster/link_speed.h"
#include "range/cluster/paths.h"
#include "range/cluster/relay.h"

namespace quorate::range {

class LinkWatch {
 public:
  // Without `relays`, frames always take the direct link.
  LinkWatch(runtime::Env& env, Cluster& cluster, Relay& relay, bool relays, PlantedBugs planted);
  ~LinkWatch();
  void start();

 private:
  // Times are counted in steps. A pause of this node counts as only a few of them, so the node does
  // not take its own pause for the silence of its peers.
  using Step = uint64_t;
  struct Peer {
    Step heard = 0;    // on the direct link
    Step echoed = 0;   // it has shown that it hears this node
    Step renewed = 0;  // its record, through anyone
    Step lost = 0;     // the last way to it; zero while there is one
    Step settles = 0;  // the way to it has changed, and by then the peer knows that too
    bool refuses = false;
    LinkSpeed speed;
    std::pair<uint64_t, uint64_t> record;  // incarnation and beat
  };

  runtime::Task<void> loop();
  void listen();
  std::map<NodeId, LinkReport> collect_reports() const;
  void choose_ways();
  Way way_to(Peer& peer, size_t nodes_on_path) const;

  runtime::Env& env_;
  Cluster& cluster_;
  Relay& relay_;
  const bool relays_;
  const PlantedBugs planted_;
  Step step_ = 0;
  std::map<NodeId, Peer> peers_;
  std::map<NodeId, LinkReport> reports_;  // of this node, and of those whose records are recent
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
