#include "node/page/message_tap.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"

namespace quorate::node {
namespace {

constexpr size_t kFramesKept = 4096;
constexpr size_t kDigestBytes = 256;
constexpr size_t kDecodedBytesMax = 32 << 10;

}  // namespace

MessageTap::MessageTap(runtime::Env& env) : ForwardingNetwork(env), samples_(kFramesKept) {}

void MessageTap::refill(int more, int most) {
  if (!std::exchange(on_, true)) on_since_ = env_.executor->now();
  tickets_ = std::min(tickets_ + more, most);
}

void MessageTap::turn_off() {
  on_ = false;
  tickets_ = 0;
  heard_.clear();
  reader_ = FrameReader();
}

runtime::Duration MessageTap::silence(runtime::PeerId peer) const {
  const auto heard = heard_.find(peer);
  return env_.executor->now() - (heard == heard_.end() ? on_since_ : heard->second);
}

void MessageTap::send(runtime::PeerId to, runtime::Channel channel, Bytes payload) {
  if (tickets_ > 0) sample(to, channel, payload, true);
  below_.send(to, channel, std::move(payload));
}

void MessageTap::send_large(runtime::PeerId to, runtime::Channel channel, Bytes payload) {
  if (tickets_ > 0) sample(to, channel, payload, true);
  below_.send_large(to, channel, std::move(payload));
}

void MessageTap::receive(runtime::Channel channel, runtime::MessageHandler handler) {
  if (!handler) return below_.receive(channel, nullptr);
  below_.receive(channel, [this, channel, handler](runtime::PeerId from, BytesView payload) {
    if (on_ && channel == runtime::Channel::kGossip) heard_[from] = env_.executor->now();
    if (tickets_ > 0) sample(from, channel, payload, false);
    handler(from, payload);
  });
}

void MessageTap::sample(runtime::PeerId peer, runtime::Channel channel, BytesView payload,
                        bool sent) {
  --tickets_;
  Sample s{env_.executor->now(), peer, crc32c(payload.substr(0, kDigestBytes)), sent, {}};
  if (payload.size() > kDecodedBytesMax) {
    s.what.text = std::to_string(payload.size()) + " bytes";
  } else if (sent || channel == runtime::Channel::kRpcRequest) {
    // The reader remembers requests, to name their replies.
    if (++read_ % kFramesKept == 0) reader_ = FrameReader();
    s.what = reader_.read(channel, payload);
  }
  samples_.add(std::move(s));
}

}  // namespace quorate::node
