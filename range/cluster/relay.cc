#include "range/cluster/relay.h"

#include <algorithm>

#include "base/limits.h"
#include "base/mark.h"
#include "range/cluster/gossip_codec.h"
#include "range/cluster/relayed_frame.h"

namespace quorate::range {
namespace {

bool may_be_relayed(runtime::Channel channel) {
  using enum runtime::Channel;
  return channel == kRpcRequest || channel == kRpcReply || channel == kRaft || channel == kLiveness;
}

Bytes envelope_of(const Relay::Path& path, runtime::Channel channel, Bytes payload) {
  pb::Relayed envelope;
  for (const NodeId node : path) envelope.add_path(node.value);
  envelope.set_channel(static_cast<uint32_t>(channel));
  envelope.set_payload(std::move(payload));
  return envelope.SerializeAsString();
}

bool has_relayed_channel(const pb::Relayed& envelope) {
  return envelope.channel() < runtime::kChannels &&
         may_be_relayed(static_cast<runtime::Channel>(envelope.channel()));
}

}  // namespace

std::optional<RelayedFrame> relayed_frame_in(BytesView envelope) {
  pb::Relayed read;
  if (!parse(envelope, &read).ok() || !has_relayed_channel(read)) return std::nullopt;
  return RelayedFrame{static_cast<runtime::Channel>(read.channel()), read.payload()};
}

Relay::Relay(runtime::Env& env)
    : ForwardingNetwork(env),
      passed_on_(env.metrics->counter("quorate_network_frames_relayed_total",
                                      "Frames passed on between nodes whose link is broken")) {
  below_.receive(runtime::Channel::kRelay,
                 [this](runtime::PeerId from, BytesView frame) { on_envelope(from, frame); });
  below_.on_loss([this](runtime::PeerId peer, bool refused) { lost(peer, refused); });
}

Relay::~Relay() {
  below_.receive(runtime::Channel::kRelay, nullptr);
  below_.on_loss(nullptr);
}

void Relay::serve(NodeId self, std::function<runtime::PeerId(NodeId)> member) {
  self_ = self;
  member_ = std::move(member);
  detours_.clear();
}

std::set<runtime::PeerId> Relay::set_detours(const std::map<runtime::PeerId, Path>& paths) {
  std::set<runtime::PeerId> changed;
  std::map<runtime::PeerId, Detour> before = std::exchange(detours_, {});
  for (const auto& [to, path] : paths) {
    const Detour& detour = detours_[to] = {path, member_(path.at(1))};
    const auto former = before.extract(to);
    if (former.empty() || former.mapped() != detour) changed.insert(to);
  }
  for (const auto& [to, detour] : before) changed.insert(to);
  return changed;
}

Relay::Link& Relay::link(runtime::PeerId peer) {
  if (peer >= links_.size()) links_.resize(peer + 1);
  return links_[peer];
}

void Relay::note_frame(runtime::PeerId from, BytesView frame) {
  Link& noted = link(from);
  noted.sign = Sign::kFrame;
  noted.bytes += frame.size();
}

Relay::Sign Relay::take_sign(runtime::PeerId peer) {
  return std::exchange(link(peer).sign, Sign::kNothing);
}

bool Relay::take_new_way_back(runtime::PeerId peer) {
  return std::exchange(link(peer).is_way_back_new, false);
}

uint64_t Relay::bytes_moved(runtime::PeerId peer) const {
  const uint64_t all = peer < links_.size() ? links_[peer].bytes : 0;
  return all - std::min<uint64_t>(all, below_.queued_bytes(peer) + below_.queued_large_bytes(peer));
}

// --- sending ---

const Relay::Detour* Relay::detour_for(runtime::PeerId to, runtime::Channel channel) const {
  const auto found = detours_.find(to);
  return found != detours_.end() && may_be_relayed(channel) ? &found->second : nullptr;
}

runtime::PeerId Relay::first_hop(runtime::PeerId to) const {
  const auto found = detours_.find(to);
  return found == detours_.end() ? to : found->second.first_hop;
}

void Relay::send(runtime::PeerId to, runtime::Channel channel, Bytes payload) {
  const Detour* const detour = detour_for(to, channel);
  if (detour != nullptr)
    return pass_on(detour->first_hop, envelope_of(detour->path, channel, std::move(payload)));
  link(to).bytes += payload.size();
  below_.send(to, channel, std::move(payload));
}

void Relay::send_large(runtime::PeerId to, runtime::Channel channel, Bytes payload) {
  if (detour_for(to, channel) != nullptr) return send(to, channel, std::move(payload));
  link(to).bytes += payload.size();
  below_.send_large(to, channel, std::move(payload));
}

void Relay::pass_on(runtime::PeerId to, Bytes envelope) {
  link(to).bytes += envelope.size();
  if (envelope.size() > limits::kLargeMessageBytes)
    return below_.send_large(to, runtime::Channel::kRelay, std::move(envelope));
  below_.send(to, runtime::Channel::kRelay, std::move(envelope));
}

size_t Relay::queued_bytes(runtime::PeerId to) const { return below_.queued_bytes(first_hop(to)); }

size_t Relay::queued_large_bytes(runtime::PeerId to) const {
  return below_.queued_large_bytes(first_hop(to));
}

// --- receiving ---

void Relay::receive(runtime::Channel channel, runtime::MessageHandler handler) {
  runtime::MessageHandler& kept = handlers_[static_cast<size_t>(channel)] = std::move(handler);
  if (!kept) return below_.receive(channel, nullptr);
  below_.receive(channel, [this, &kept, channel](runtime::PeerId from, BytesView payload) {
    note_frame(from, payload);
    if (may_be_relayed(channel)) link(from).way_back.clear();
    kept(from, payload);
  });
}

void Relay::on_envelope(runtime::PeerId from, BytesView frame) {
  note_frame(from, frame);
  pb::Relayed envelope;
  if (!member_ || !parse(frame, &envelope).ok()) return;
  const auto& path = envelope.path();
  const auto here = std::find(path.begin(), path.end(), self_.value);
  // Another node may have been at this address when the path was chosen.
  if (here == path.begin() || here == path.end() || member_(NodeId(here[-1])) != from) return;
  const runtime::PeerId sender = member_(NodeId(path[0]));
  if (sender == 0) return;
  if (here + 1 != path.end()) {
    const runtime::PeerId next = member_(NodeId(here[1]));
    if (next == 0) return;
    MARK_IF(here - 1 != path.begin(), "range: a frame passes several relays");
    passed_on_.add();
    return pass_on(next, Bytes(frame));
  }
  if (!has_relayed_channel(envelope)) return;
  if (Link& back = link(sender); !std::ranges::equal(path, back.way_back)) {
    back.way_back.assign(path.begin(), path.end());
    back.is_way_back_new = true;
  }
  if (const auto& handler = handlers_[envelope.channel()]) handler(sender, envelope.payload());
}

// --- losses ---

void Relay::report_loss(runtime::PeerId peer) {
  if (loss_handler_) loss_handler_(peer, false);
}

void Relay::lost(runtime::PeerId peer, bool refused) {
  if (refused) link(peer).sign = Sign::kRefusal;
  // Only gossip was on a link that has a detour.
  if (!detours_.contains(peer) && loss_handler_) loss_handler_(peer, refused);
  for (const auto& [to, detour] : detours_) {
    if (detour.first_hop == peer) report_loss(to);
  }
}

}  // namespace quorate::range
