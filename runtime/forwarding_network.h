// A network that takes the place of an environment's own for as long as it lives, and passes every
// call on to that one. A subclass overrides the calls that concern it.
#pragma once

#include "runtime/env.h"

namespace quorate::runtime {

class ForwardingNetwork : public Network {
 public:
  explicit ForwardingNetwork(Env& env) : env_(env), below_(*env.network) { env_.network = this; }
  ~ForwardingNetwork() override {
    below_.greeter = nullptr;
    env_.network = &below_;
  }
  ForwardingNetwork(const ForwardingNetwork&) = delete;

  Status listen(const std::string& address, const std::string& advertised) override {
    below_.greeter = greeter;
    return below_.listen(address, advertised);
  }
  PeerId peer(const std::string& address) override { return below_.peer(address); }
  std::string address(PeerId peer) const override { return below_.address(peer); }
  std::string source_address(PeerId peer) const override { return below_.source_address(peer); }
  void send(PeerId to, Channel channel, Bytes payload) override {
    below_.send(to, channel, std::move(payload));
  }
  size_t queued_bytes(PeerId to) const override { return below_.queued_bytes(to); }
  void send_large(PeerId to, Channel channel, Bytes payload) override {
    below_.send_large(to, channel, std::move(payload));
  }
  size_t queued_large_bytes(PeerId to) const override { return below_.queued_large_bytes(to); }
  void receive(Channel channel, MessageHandler handler) override {
    below_.receive(channel, std::move(handler));
  }
  void on_loss(LossHandler handler) override { below_.on_loss(std::move(handler)); }
  Result<std::unique_ptr<Listener>> listen_stream(const std::string& address) override {
    return below_.listen_stream(address);
  }
  Task<Result<std::unique_ptr<Stream>>> connect_stream(std::string address,
                                                       CancelToken token) override {
    return below_.connect_stream(std::move(address), std::move(token));
  }
  std::unique_ptr<Network> make_branch(Env& env) override { return below_.make_branch(env); }
  void set_branches(std::vector<Network*> all, size_t serving) override {
    below_.set_branches(std::move(all), serving);
  }

 protected:
  Env& env_;
  Network& below_;
};

}  // namespace quorate::runtime
