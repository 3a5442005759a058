#include "runtime/rpc.h"

#include <algorithm>

#include "base/limits.h"
#include "base/proto.h"
#include "runtime/rpc_frames.h"

namespace quorate::runtime {
namespace {

constexpr size_t kRpcHeaderBytesMax = 1024;

bool goes_in_pieces(const Bytes& body) { return body.size() > limits::kLargeMessageBytes; }

Status check_size(const Bytes& body) {
  const size_t most = limits::kLargeMessageBytesMax - kRpcHeaderBytesMax;
  if (body.size() <= most) return Status();
  return resource_exhausted("a message between nodes exceeds " + std::to_string(most) + " bytes");
}

// A full queue drops frames, also those of Raft and liveness. So large bodies use only a part of it.
bool has_room(const Network& network, PeerId to, size_t bytes, bool in_pieces) {
  if (bytes <= 16'384) return true;
  if (in_pieces) return network.queued_large_bytes(to) <= limits::kPeerLargeBytesMax / 8;
  const size_t queued = network.queued_bytes(to);
  return queued <= limits::kPeerQueueBytesMax / 8 &&
         queued + bytes + kRpcHeaderBytesMax <= limits::kPeerQueueBytesMax;
}

Task<Status> wait_for_room(Env* env, PeerId to, size_t bytes, bool in_pieces, Instant deadline,
                           CancelToken token) {
  while (!has_room(*env->network, to, bytes, in_pieces)) {
    if (env->executor->now() >= deadline)
      co_return unavailable("the connection to " + env->network->address(to) + " is congested");
    CO_RETURN_IF_ERROR(co_await sleep_for(*env->executor, std::chrono::milliseconds(2), token));
  }
  co_return Status();
}

void send_frame(Network& network, PeerId to, Channel channel, Bytes frame, bool in_pieces) {
  if (in_pieces) return network.send_large(to, channel, std::move(frame));
  network.send(to, channel, std::move(frame));
}

constexpr Duration kReplyWaitMax = std::chrono::seconds(10);

}  // namespace

struct Rpc::Pending {
  Pending(Executor& e, PeerId to) : to(to), answer(e) {}
  const PeerId to;
  OneShot<Result<Bytes>> answer;
};

Rpc::Rpc(Env& env, size_t inflight_max)
    : env_(env), inflight_max_(inflight_max), serving_(*env.executor) {
  // Ids of an earlier life of this process must not meet ours: a late reply would answer another
  // call.
  env_.entropy(reinterpret_cast<char*>(&next_id_), sizeof next_id_);
  env_.network->receive(Channel::kRpcRequest,
                        [this](PeerId from, BytesView f) { on_request(from, f); });
  env_.network->receive(Channel::kRpcReply,
                        [this](PeerId from, BytesView f) { on_reply(from, f); });
  env_.network->on_loss([this](PeerId peer, bool refused) { lost(peer, refused); });
}

Rpc::~Rpc() {
  env_.network->receive(Channel::kRpcRequest, nullptr);
  env_.network->receive(Channel::kRpcReply, nullptr);
  env_.network->on_loss(nullptr);
}

void Rpc::stop() {
  env_.network->receive(Channel::kRpcRequest, nullptr);
  serving_.cancel_all();
}

void Rpc::handle(RpcMethod method, RpcHandler handler) {
  CHECK(handlers_.emplace(method, std::move(handler)).second);
}

Task<Result<Bytes>> Rpc::call(PeerId to, RpcMethod method, Bytes request, Instant deadline,
                              CancelToken token) {
  if (to == 0) co_return unavailable("the node's address is not known");
  CO_RETURN_IF_ERROR(check_size(request));
  const bool in_pieces = goes_in_pieces(request);
  if (!has_room(*env_.network, to, request.size(), in_pieces))
    CO_RETURN_IF_ERROR(
        co_await wait_for_room(&env_, to, request.size(), in_pieces, deadline, token));
  uint64_t id = next_id_++;
  Pending pending(*env_.executor, to);
  // Unhooks on every way out, destruction of this frame included.
  struct Registration {
    absl::flat_hash_map<uint64_t, Pending*>& map;
    uint64_t id;
    ~Registration() { map.erase(id); }
  } registration{pending_, id};
  pending_[id] = &pending;
  send_frame(
      *env_.network, to, Channel::kRpcRequest,
      proto::encode(RpcRequestFrame{id, method, std::move(request), version_number(announced)}),
      in_pieces);
  Status waited = co_await pending.answer.wait(token, deadline);
  if (!waited.ok()) co_return waited;
  co_return pending.answer.take();
}

void Rpc::on_request(PeerId from, BytesView frame) {
  RpcRequestFrame header;
  if (Status read = proto::decode(frame, header, newest); !read.ok()) {
    ++unreadable_;
    env_.log.warning("request from {} refused: {}", env_.network->address(from), read.message());
    return;
  }
  serving_.spawn_now(serve(from, std::move(header)));
}

Task<void> Rpc::serve(PeerId from, RpcRequestFrame request) {
  const RpcMethod method = request.method;
  RpcReplyFrame reply{request.id, {}, {}};
  auto found = handlers_.find(method);
  if (found == handlers_.end()) {
    reply.status = unavailable("unknown request type " + std::to_string(method));
  } else if (serving_.size() > inflight_max_) {
    reply.status = unavailable("too many requests in progress", sqlstate::kTooManyConnections);
  } else {
    Result<Bytes> result = co_await found->second(from, std::move(request.body));
    if (result.ok()) {
      reply.status = check_size(*result);
      if (reply.status.ok()) reply.body = std::move(result).value();
    } else {
      reply.status = result.status();
      if (reply.status.code() == StatusCode::kCorruption) {
        env_.log.warning("request {} from {} (cluster version {}): {}", method,
                         env_.network->address(from), request.cluster_version,
                         reply.status.message());
      }
    }
  }
  const bool in_pieces = goes_in_pieces(reply.body);
  if (!has_room(*env_.network, from, reply.body.size(), in_pieces)) {
    const Instant deadline = env_.executor->now() + kReplyWaitMax;
    const Status room =
        co_await wait_for_room(&env_, from, reply.body.size(), in_pieces, deadline, {});
    if (!room.ok()) co_return;  // as if it were lost
  }
  send_frame(*env_.network, from, Channel::kRpcReply, proto::encode(reply), in_pieces);
}

void Rpc::on_reply(PeerId from, BytesView frame) {
  RpcReplyFrame reply;
  if (!proto::decode(frame, reply).ok()) {
    env_.log.warning("malformed reply from {}", env_.network->address(from));
    return;
  }
  auto found = pending_.find(reply.id);
  if (found == pending_.end()) return;  // its caller gave up, or a duplicate
  if (reply.status.ok()) {
    found->second->answer.set(std::move(reply.body));
  } else {
    found->second->answer.set(reply.status);
  }
}

void Rpc::lost(PeerId peer, bool refused) {
  std::vector<uint64_t> ids;  // sorted: the table's own order differs from process to process
  for (const auto& [id, pending] : pending_) {
    if (pending->to == peer) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  const Status why =
      unavailable(refused ? "connection refused by " + env_.network->address(peer)
                          : "the connection to " + env_.network->address(peer) + " broke");
  for (uint64_t id : ids) pending_.at(id)->answer.set(why);
  if (on_loss) on_loss(peer, refused);
}

}  // namespace quorate::runtime
