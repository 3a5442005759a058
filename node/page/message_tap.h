// Samples the frames that a node sends and receives. It takes the place of the environment's
// network for as long as it lives. While it is off, a frame costs one more call and a test.
#pragma once

#include <map>

#include "node/page/frame_summary.h"
#include "range/cluster/events.h"
#include "runtime/env.h"

namespace quorate::node {

class MessageTap final : public runtime::Network {
 public:
  struct Sample {
    runtime::Instant at;
    runtime::PeerId peer = 0;
    uint32_t digest = 0;  // equal at sender and receiver
    bool sent = false;
    FrameSummary what;  // of a sent one
  };

  explicit MessageTap(runtime::Env& env);
  ~MessageTap() override;
  MessageTap(const MessageTap&) = delete;

  // Turns it on, and allows `more` samples.
  void refill(int more, int most);
  void turn_off();
  const range::Ring<Sample>& samples() const { return samples_; }
  // Since the peer's last gossip, or since the tap was turned on.
  runtime::Duration silence(runtime::PeerId peer) const;

  Status listen(const std::string& address, const std::string& advertised) override;
  void send(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  size_t queued_bytes(runtime::PeerId to) const override { return network_.queued_bytes(to); }
  void send_large(runtime::PeerId to, runtime::Channel channel, Bytes payload) override;
  size_t queued_large_bytes(runtime::PeerId to) const override {
    return network_.queued_large_bytes(to);
  }
  void receive(runtime::Channel channel, runtime::MessageHandler handler) override;
  runtime::PeerId peer(const std::string& address) override { return network_.peer(address); }
  std::string address(runtime::PeerId peer) const override { return network_.address(peer); }
  void on_loss(runtime::LossHandler handler) override { network_.on_loss(std::move(handler)); }
  Result<std::unique_ptr<runtime::Listener>> listen_stream(const std::string& address) override {
    return network_.listen_stream(address);
  }
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect_stream(
      std::string address, runtime::CancelToken token) override {
    return network_.connect_stream(std::move(address), std::move(token));
  }
  std::unique_ptr<Network> make_branch(runtime::Env& env) override {
    return network_.make_branch(env);
  }
  void set_branches(std::vector<Network*> all, size_t serving) override {
    network_.set_branches(std::move(all), serving);
  }

 private:
  void sample(runtime::PeerId peer, runtime::Channel channel, BytesView payload, bool sent);

  runtime::Env& env_;
  runtime::Network& network_;
  bool on_ = false;
  int tickets_ = 0;
  size_t read_ = 0;
  runtime::Instant on_since_;
  std::map<runtime::PeerId, runtime::Instant> heard_;
  FrameReader reader_;
  range::Ring<Sample> samples_;
};

}  // namespace quorate::node
