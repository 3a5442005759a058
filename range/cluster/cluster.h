// What a node knows of the cluster's nodes: who they are, where they listen, who was heard of
// lately, and where the directory is. Spread by gossip: each node tells each other what it knows,
// every half second; the record with the higher beat wins. Soft state, but for what the identity
// file keeps for the next start: this node, its peers, and who lived where.
//
// In a large cluster a node sends all others its own record, and only two of them the rest.
// One that misses a peer gets all records from all.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/feature.h"
#include "base/planted.h"
#include "range/cluster/events.h"
#include "range/cluster/node_version.h"
#include "range/descriptor.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/task.h"

namespace quorate::range {

inline constexpr Feature kNodeConditions{Version::kFifthRelease,
                                         "gossip about links, stalls and shutdowns"};

enum class Shutdown : uint32_t {
  kNone = 0,
  kWaiting = 1,  // it was told to stop, and waits until every quorum can spare it
  kGoing = 2,
};

// How this node reaches another (link_watch.h). With the last two, that node counts as down.
enum class Way : uint8_t {
  kDirect,
  kRelayed,
  kSlow,  // only slow links lead there from the majority that this node belongs to
  kNone,
};

struct NodeInfo {
  NodeId id;
  std::string address;  // for messages between nodes
  std::string sql_address, http_address;
  std::string version;       // of the binary
  uint64_t incarnation = 0;  // higher after each restart; zero: let in, and not started yet
  uint64_t beat = 0;         // raised with every gossip of the node itself
  Timestamp started;
  bool draining = false;
  uint64_t ranges = 0, leases = 0;
  Timestamp oldest_read;  // of its open transactions; zero: none. What they read is kept
  uint8_t space = 0;      // of its store's device: storage::Space
  Versions versions;
  bool leaving = false;  // being decommissioned
  // Requests per second under its leases. Absent until the node has measured them.
  std::optional<uint64_t> load;
  std::optional<uint64_t> write_bytes_max;  // under a limit on memory (range/store/write_room.h)
  // For the allocator.
  std::string locality;          // "region=eu,zone=eu-1"
  uint64_t capacity = 0;         // microseconds a second that its store's thread may run
  std::optional<uint64_t> busy;  // and that it does
  uint64_t free_bytes = 0;
  bool restarted = false;  // within the last minute
  Term allocator;          // the term in which it runs the allocator; zero: it does not
  bool witness = false;    // it keeps no rows
  // These five are gossiped once kNodeConditions is active.
  std::vector<NodeId> missed;  // nothing has come from these on the direct link lately; sorted
  std::vector<NodeId> slow;    // round trips on the direct link to these take too long; sorted
  bool stalling = false;       // node/stall_watch.h
  bool catching_up = false;    // its replicas still lack what was committed before its start
  Shutdown shutdown = Shutdown::kNone;
  Bytes unknown;  // fields of a later release, passed on as they came

  bool takes_leases() const { return !draining && !stalling; }
};

// What is kept beside the store. Cluster and node never change once given.
struct Identity {
  static constexpr uint8_t kFormat = 2;  // 1: without homes
  // The same layout. Older releases must refuse it: they would serve empty tables.
  static constexpr uint8_t kWitnessFormat = 3;
  struct Home {
    NodeId node;
    std::string address;
    template <class A>
    void serialize(A& a) {
      a(node, address);
    }
  };
  uint8_t format = kFormat;
  std::string cluster;  // 32 hex digits
  NodeId node;
  std::vector<std::string> peers;  // addresses to try at the next start
  // Where each node was last heard of: who comes to such an address under a later number has taken
  // its place, also when all who knew it have restarted since.
  std::vector<Home> homes;
  bool is_witness() const { return format == kWitnessFormat; }
  template <class A>
  void serialize(A& a) {
    a(format, cluster, node, peers);
    if (format >= 2) a(homes);
  }
};

class Cluster {
 public:
  static constexpr const char* kIdentityFile = "identity";
  static constexpr size_t kAddressesMax = 1000;  // and homes, remembered for the next start

  Cluster(runtime::Env& env, runtime::Hlc& clock, NodeVersion& version, Identity identity,
          NodeInfo self, PlantedBugs planted = {});
  ~Cluster();

  void start();       // begins to gossip
  void gossip_now();  // a round out of turn, for urgent news
  const Identity& identity() const { return identity_; }
  NodeVersion& version() const { return version_; }
  Events& events() { return events_; }
  NodeId self() const { return self_.id; }
  NodeInfo& mutable_self() { return self_; }
  const std::map<NodeId, NodeInfo>& nodes() const { return nodes_; }  // this one included
  const NodeInfo* find(NodeId id) const;
  // The same, but this node's own record as it is now, not as it was last gossiped.
  const NodeInfo* newest(NodeId id) const { return id == self_.id ? &self_ : find(id); }
  // False also for a node that is not known. A live one is.
  bool is_witness(NodeId id) const {
    const NodeInfo* node = newest(id);
    return node != nullptr && node->witness;
  }
  bool is_witness() const { return self_.witness; }
  // Zero while the node's address is unknown.
  runtime::PeerId peer(NodeId id) const;
  // Where any other node may be that this one knows of, from before its start too.
  std::vector<runtime::PeerId> others() const { return others({}); }
  // The same, with these addresses in place of those at which the nodes were before this one's start.
  std::vector<runtime::PeerId> others(const std::map<NodeId, std::string>& moved) const;
  void add(const NodeInfo& node);
  // Has started, was heard of (through anyone) within `kSilence`, and is not cut off from this node.
  bool alive(NodeId id) const;
  // False while its address takes no connections: its process is not there, or a wire is cut. Who
  // can choose asks another.
  bool reachable(NodeId id) const { return !unreachable_.contains(id); }
  bool is_up(NodeId id) const { return alive(id) && reachable(id); }
  // It is up and does not stall. Whoever can do without a node's answer waits only for such a one.
  bool is_prompt(NodeId id) const { return is_up(id) && !newest(id)->stalling; }
  // Some live node has sent nothing here lately: it has just failed, or the link from it is cut.
  bool misses_a_peer() const;
  Way way(NodeId id) const;
  void set_way(NodeId id, Way way);
  // The latest one on the direct link, if gossip has measured any since the previous call.
  std::optional<runtime::Duration> take_round_trip(NodeId id);
  // The last one that was taken; zero: none.
  runtime::Duration direct_round_trip(NodeId id) const;
  // Whether either end of the direct link misses the other.
  bool is_link_broken(NodeId id) const;
  // Whether fast links connect a majority of the nodes, and only slow ones lead from there to here.
  bool is_behind_slow_links() const { return way(self_.id) == Way::kSlow; }
  // It is reachable, whatever its address does.
  void found(NodeId id) { unreachable_.erase(id); }
  // How long nobody has heard of it, or it has been cut off; zero for this node itself.
  runtime::Duration silence(NodeId id) const;
  // Another node listens at its address now: it never comes back under this id, unless elsewhere.
  // So is an id that was given to a node which took another, and one that was removed.
  bool displaced(NodeId id) const { return displaced_.contains(id) || version_.removed(id); }
  // Whether a majority of the range's voters lives, not counting `without`.
  bool has_quorum(const RangeDescriptor& range, NodeId without = {}) const;
  // Rpc::on_loss.
  void lost(runtime::PeerId peer, bool refused);
  // False only when it is known that this life of the coordinator has ended (or has been silent for
  // long, or can't be reached).
  bool coordinator_alive(NodeId id, uint64_t incarnation) const;
  static constexpr runtime::Duration kSilence = std::chrono::seconds(3);

  // The newest descriptor of the directory's range.
  const std::optional<RangeDescriptor>& root() const { return root_; }
  void learn_root(const RangeDescriptor& root);

 private:
  runtime::Task<void> loop();
  void renew_own_record();
  void gossip();
  void send_gossip(runtime::PeerId to, const Bytes& message);
  std::set<runtime::PeerId> draw_live_peers(size_t count) const;
  void on_gossip(runtime::PeerId from, BytesView frame);
  void merge(const NodeInfo& node);
  void settle_address(const NodeInfo& node);
  bool is_shunned(NodeId id) const;
  void record_changes();
  bool remember_peers();
  bool remember_homes();
  runtime::Task<void> keep_identity();

  runtime::Env& env_;
  runtime::Hlc& clock_;
  NodeVersion& version_;
  Identity identity_;
  NodeInfo self_;
  std::map<NodeId, NodeInfo> nodes_;
  std::map<NodeId, runtime::Instant> heard_;
  std::map<NodeId, Way> ways_;  // other than direct ones
  struct Echo {
    runtime::Duration clock_lead{};  // of the peer's monotonic clock, less the delay of its gossip
    runtime::Instant came;
    std::optional<runtime::Duration> round_trip;
    runtime::Duration taken{};
  };
  std::map<runtime::PeerId, Echo> echoes_;
  std::set<runtime::PeerId> wanting_all_;  // until the next round
  std::set<NodeId> unreachable_, displaced_;
  std::optional<RangeDescriptor> root_;
  const runtime::Instant made_;
  const PlantedBugs planted_;
  Events events_{env_};
  std::map<NodeId, std::string_view> recorded_;  // the last event about each node
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
