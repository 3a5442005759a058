// Samples the frames that a node sends and receives. It takes the place of the environment's
// network for as long as it lives. While it is off, a frame costs one more call and a test.
#pragma once

#include <map>

#include "node/page/frame_summary.h"
#include "range/cluster/events.h"
#include "runtime/forwarding_network.h"

namespace quorate::node {

class MessageTap final : public runtime::ForwardingNetwork {
 public:
  struct Sample {
    runtime::Instant at;
    runtime::PeerId peer = 0;
    uint32_t digest = 0;  // equal at sender and receiver
    bool sent = false;
    FrameSummary what;  // of a sent one
  };

  explicit MessageTap(runtime::Env& env);

  // Turns it on, and allows `more` samples.
  void refill(int more, int most);
  void turn_off();
  const range::Ring<Sample>& samples() const { return samples_; }
  // Since the peer's last gossip, or since the tap was turned on.
  runtime::Duration silence(runtime::PeerId peer) const;

  void send(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  void send_large(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  void receive(runtime::Channel channel, runtime::MessageHandler handler) override;

 private:
  void sample(runtime::PeerId peer, runtime::Channel channel, BytesView payload, bool sent);

  bool on_ = false;
  int tickets_ = 0;
  size_t read_ = 0;
  runtime::Instant on_since_;
  std::map<runtime::PeerId, runtime::Instant> heard_;
  FrameReader reader_;
  range::Ring<Sample> samples_;
};

}  // namespace quorate::node
