// The node's network, with detours: frames for a peer whose link is broken travel through other
// nodes (docs/decisions/0124-relays.md). Everything above it, Raft and all calls included, goes on
// as if the link worked. Gossip always takes the direct link, because it is what tests that link.
//
// LinkWatch decides the detours. A frame carries its whole path, so the nodes on the way need not
// agree on anything, and it cannot go round in a circle.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/ids.h"
#include "runtime/forwarding_network.h"

namespace quorate::range {

class Relay final : public runtime::ForwardingNetwork {
 public:
  // The nodes that a frame passes, from its sender to its receiver.
  using Path = std::vector<NodeId>;
  // What came from a peer on its direct link.
  enum class Sign : uint8_t { kNothing, kFrame, kRefusal };

  explicit Relay(runtime::Env& env);
  ~Relay() override;

  // Nothing is relayed before this call. `member` gives zero for a node that is unknown, removed or
  // displaced; its frames are dropped (safety: recover-fenced). Null ends the relaying.
  void serve(NodeId self, std::function<runtime::PeerId(NodeId)> member);
  // All other peers are reached directly. Returns the peers whose way this changes.
  std::set<runtime::PeerId> set_detours(const std::map<runtime::PeerId, Path>& paths);
  // The latest sign since the previous call.
  Sign take_sign(runtime::PeerId peer);
  // Whether the peer's frames have begun to come by a new detour since the previous call.
  bool take_new_way_back(runtime::PeerId peer);
  // How much has come from the peer, or left for it, on the direct link so far.
  uint64_t bytes_moved(runtime::PeerId peer) const;
  // Ends the calls that wait for this peer, as a broken connection would.
  void report_loss(runtime::PeerId peer);

  void send(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  void send_large(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  size_t queued_bytes(runtime::PeerId to) const override;
  size_t queued_large_bytes(runtime::PeerId to) const override;
  void receive(runtime::Channel channel, runtime::MessageHandler handler) override;
  void on_loss(runtime::LossHandler handler) override { loss_handler_ = std::move(handler); }

 private:
  struct Detour {
    Path path;
    runtime::PeerId first_hop = 0;
    bool operator==(const Detour&) const = default;
  };
  const Detour* detour_for(runtime::PeerId to, runtime::Channel channel) const;
  runtime::PeerId first_hop(runtime::PeerId to) const;
  struct Link {
    Sign sign = Sign::kNothing;
    uint64_t bytes = 0;              // received, and given to the network
    std::vector<uint64_t> way_back;  // the path of the peer's latest frame; empty: the direct link
    bool is_way_back_new = false;
  };
  Link& link(runtime::PeerId peer);
  void note_frame(runtime::PeerId from, BytesView frame);
  void pass_on(runtime::PeerId to, Bytes envelope);
  void on_envelope(runtime::PeerId from, BytesView frame);
  void lost(runtime::PeerId peer, bool refused);

  NodeId self_;
  std::function<runtime::PeerId(NodeId)> member_;
  std::map<runtime::PeerId, Detour> detours_;
  std::vector<Link> links_;  // by PeerId
  runtime::MessageHandler handlers_[runtime::kChannels];
  runtime::LossHandler loss_handler_;
  Counter& passed_on_;
};

}  // namespace quorate::range
