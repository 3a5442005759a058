// How a store keeps an old copy of its data directory from voting and serving
// (range/cluster/store_history.h), and how it takes part in a recovery from such copies.
#include <algorithm>

#include "base/mark.h"
#include "range/cluster/store_history.h"
#include "range/store/store.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// How long a start waits for a peer that neither answers nor refuses the connection. It does not
// wait longer, because a majority must be able to start without the rest.
constexpr auto kHistoryTimeout = std::chrono::milliseconds(500);
constexpr auto kHistoryPoll = std::chrono::milliseconds(20);
constexpr auto kRecoveryPoll = std::chrono::milliseconds(100);

// Questions and answers are frames without messages. They lack the sender's own position, so a copy
// that is refused at its start leaves no trace, and the true directory can still be put back.
Bytes history_frame(const StoreHistory& history, StoreId from, StoreId to) {
  raft::RaftFrame frame{from, to};
  frame.history.seen = history.stamp(to).seen;
  return proto::encode(frame);
}

bool votes_beside_others(const Replica& replica, StoreId self) {
  if (!replica.started()) return true;
  const raft::ConfState& conf = replica.conf();
  return std::ranges::any_of(conf.stores, [&](const auto& member) {
    return conf.votes(replica.id()) && member.second != self && conf.votes(member.first);
  });
}

}  // namespace

runtime::Task<Status> Store::open_history() {
  const Result<Bytes> signal = co_await env_.disk->read_file(StoreHistory::kRecoverFile);
  if (signal.status().code() != StatusCode::kNotFound) CO_RETURN_IF_ERROR(signal.status());
  history_ = std::make_unique<StoreHistory>(env_, engine_->log(), options_.planted);
  history_->on_unconfirmed = [this](StoreId peer) {
    send_to_store(peer, runtime::Channel::kRaft, history_frame(*history_, options_.id, peer));
  };
  history_->on_old_copy = [this](Status why) {
    if (raft_ != nullptr && on_failure) on_failure(std::move(why));  // else open() fails
  };
  co_return co_await history_->start(signal.ok());
}

// The stamps of frames protect each pair of stores. Asking all peers first also keeps a copy from
// forming a quorum with one that knows nothing, while one that knows better is merely slower.
runtime::Task<Status> Store::start_liveness_and_ask_peers() {
  std::vector<runtime::Task<Status>> steps;
  steps.push_back(liveness_->start());
  for (const Identity::Home& peer : cluster_.identity().homes) {
    if (!cluster_.displaced(peer.node)) steps.push_back(compare_histories(peer));
  }
  const std::vector<Status> outcomes = co_await runtime::when_all(*env_.executor, std::move(steps));
  if (history_->standing().ok()) co_return outcomes.front();
  (void)co_await engine_->log().sync();  // of the verdict
  co_return history_->standing();
}

runtime::Task<Status> Store::compare_histories(Identity::Home peer) {
  const StoreId store(peer.node.value);
  runtime::Task<Result<Bytes>> call = rpc_.call(env_.network->peer(peer.address), Method::kHistory,
                                                history_frame(*history_, options_.id, store),
                                                env_.executor->now() + kHistoryTimeout);
  CO_ASSIGN_OR_RETURN(const Bytes answer, co_await call);
  raft::RaftFrame frame;
  CO_RETURN_IF_ERROR(proto::decode(answer, frame));
  (void)history_->admit(store, frame.history);
  co_return Status();
}

runtime::Task<Result<Bytes>> Store::on_history_query(Bytes request) {
  raft::RaftFrame frame;
  CO_RETURN_IF_ERROR(proto::decode(request, frame));
  if (frame.to != options_.id) co_return unavailable("another node has this address");
  // Nodes often start together.
  for (const runtime::Instant end = env_.executor->now() + kHistoryTimeout; history_ == nullptr;) {
    if (env_.executor->now() >= end) co_return unavailable("the store is not open yet");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kHistoryPoll));
  }
  (void)history_->admit(frame.from, frame.history);
  co_return history_frame(*history_, options_.id, frame.from);
}

void Store::send_raft_frame(raft::RaftFrame& frame) {
  if (!history_->standing().ok() || history_->awaits_recovery()) return;
  frame.history = history_->stamp(frame.to);
  send_to_store(frame.to, runtime::Channel::kRaft, proto::encode(frame));
}

// Copies of different moments must not elect leaders: a majority of them may lack entries that
// another has applied. A recovery keeps the best replica of each range as its only voter and discards
// the others. After that nothing depends on what this store has forgotten (safety: copies-recovered).
runtime::Task<void> Store::await_recovery() {
  MARK("range: a store waits for a recovery from copies");
  env_.log.warning(
      "found the file {}: this node does not vote until `quorate cluster recover` has run",
      StoreHistory::kRecoverFile);
  const auto is_shared = [this](const auto& entry) {
    return votes_beside_others(*entry.second, options_.id);
  };
  for (;;) {
    if (unborn_.empty() && std::ranges::none_of(replicas_, is_shared)) {
      Status done = co_await engine_->log().sync();  // of the recovery's last step
      if (done.ok()) done = co_await env_.disk->remove(StoreHistory::kRecoverFile);
      if (done.ok() || done.code() == StatusCode::kNotFound) break;
    }
    const Status slept = co_await runtime::sleep_for(*env_.executor, kRecoveryPoll);
    if (!slept.ok()) co_return;
  }
  env_.log.info("the replicas of this node are recovered; removed the file {}",
                StoreHistory::kRecoverFile);
  history_->end_recovery();
}

}  // namespace quorate::range
