#include "range/recovery/steps.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "range/recovery/survey.h"
#include "range/store/call_node.h"
#include "range/store/store_internal.h"
#include "range/wire/rpc_methods.h"
#include "runtime/shield.h"

namespace quorate::range::recovery {
namespace {

using runtime::Task;

constexpr auto kStepPatience = std::chrono::seconds(30);

Status has_changed(RangeId range) {
  return unavailable(fmt::format("range {} has changed", range.value));
}

Result<Replica*> as_surveyed(Store& store, const RecoveryStep& step) {
  Replica* replica = store.find(step.range);
  if (replica == nullptr || replica->id() != step.replica || is_busy(*replica) ||
      log_end(store, step.range) != step.end)
    return has_changed(step.range);
  return replica;
}

// The entries replace the log from their first index on.
Task<Status> restart_with(Store* store, const Replica* replica, std::vector<LogEntry> entries,
                          LogIndex commit) {
  storage::LogStore& log = store->engine().log();
  raft::HardState hard = replica->group().core().hard_state();
  if (!entries.empty() && entries.back().term > hard.term) {
    hard.term = entries.back().term;
    hard.vote = ReplicaId();
    hard.binding = {};  // a leader that was discarded releases nobody
  }
  hard.commit = commit;
  log.append(replica->range(), replica->id(), entries);
  log.set_hard_state(replica->range(), replica->id(), encode(hard));
  CO_RETURN_IF_ERROR(co_await store->restart_replica(replica->range()));
  co_return co_await log.sync();
}

// safety: recover-fenced
Task<Status> fence(Store* store, RecoveryStep step) {
  NodeVersion& version = store->cluster().version();
  if (!store->options().planted.has<"recover_unfenced">())
    for (const NodeId node : step.lost) version.learn_removed(node);
  CO_RETURN_IF_ERROR(co_await version.save());
  for (const NodeId node : step.lost) {
    if (store->liveness().supports(StoreId(node.value)))
      co_return unavailable(fmt::format("the leases of node {} have not expired", node.value));
  }
  co_return Status();
}

Task<Result<Bytes>> read_log(Store* store, RecoveryStep step) {
  storage::LogStore& log = store->engine().log();
  const LogIndex last = log.last_index(step.range);
  std::vector<raft::Entry> out;
  if (step.index >= last) co_return proto::encode(out);
  CO_ASSIGN_OR_RETURN(
      const std::vector<LogEntry> entries,
      co_await log.fetch(step.range, step.index.next(), last.next(), kLogChunkBytes));
  for (const LogEntry& e : entries)
    out.push_back({e.term, e.index, static_cast<raft::EntryType>(e.kind), e.payload});
  co_return proto::encode(out);
}

Task<Status> extend(Store* store, RecoveryStep step) {
  MARK("range: a recovery takes the entries of a witness");
  const storage::LogStore& log = store->engine().log();
  RecoveryStep read{StepKind::kReadLog, step.witness, step.range};
  for (read.index = step.index;;) {
    CO_ASSIGN_OR_RETURN(const Bytes answer, co_await send_step(store, read));
    std::vector<raft::Entry> given;
    CO_RETURN_IF_ERROR(proto::decode(answer, given));
    if (given.empty()) co_return Status();
    CO_ASSIGN_OR_RETURN(const Replica* replica, as_surveyed(*store, step));
    std::vector<LogEntry> entries;
    for (const raft::Entry& e : given) {
      if (entries.empty() && log.term(step.range, e.index) == e.term) continue;
      if (e.index <= replica->applied()) co_return has_changed(step.range);
      entries.push_back(
          {e.term, e.index, static_cast<uint8_t>(e.type), std::make_shared<const Bytes>(e.data())});
      step.end = {e.term, e.index};
    }
    read.index = given.back().index;
    CO_RETURN_IF_ERROR(co_await restart_with(store, replica, entries, replica->applied()));
  }
}

Task<Status> commit_log(Store* store, RecoveryStep step) {
  CO_ASSIGN_OR_RETURN(const Replica* replica, as_surveyed(*store, step));
  if (step.index < replica->applied()) co_return has_changed(step.range);
  MARK("range: a recovery commits the end of a log");
  std::vector<LogEntry> instead;
  if (step.index < step.end.index) {
    step.index = step.index.next();
    instead.push_back({step.end.term, step.index, 0, std::make_shared<const Bytes>()});
  }
  co_return co_await restart_with(store, replica, instead, step.index);
}

Task<Status> discard(Store* store, RecoveryStep step) {
  if (store->replica_id(step.range) != step.replica) co_return has_changed(step.range);
  if (store->find(step.range) != nullptr) CO_RETURN_IF_ERROR(as_surveyed(*store, step).status());
  co_return co_await store->remove_replica(step.range, step.replica.next());
}

Task<Status> revive(Store* store, RecoveryStep step, SkipCounters skip) {
  CO_ASSIGN_OR_RETURN(const Replica* replica, as_surveyed(*store, step));
  if (step.pieces.empty() || replica->applied() != step.end.index)
    co_return has_changed(step.range);
  CO_ASSIGN_OR_RETURN(const std::vector<LogEntry> entries,
                      revival_entries(*store, *replica, step, skip));
  for (const RangeDescriptor& piece : step.pieces) {
    if (!is_given_up(piece))
      store->env().log.warning("r{}: recovered as {}", step.range.value, piece.to_string());
  }
  co_return co_await restart_with(store, replica, entries, entries.back().index);
}

// `step.range` names the kept rows, if there are any.
Task<Status> create(Store* store, RecoveryStep step, SkipCounters skip) {
  if (step.pieces.size() != 1) co_return invalid_argument("a new range needs one descriptor");
  const RangeDescriptor& range = step.pieces[0];
  if (step.range) {
    MARK("range: a recovery takes the kept rows of an absorbed range");
    CO_RETURN_IF_ERROR(co_await store->engine().checkpoint_now());
    if (!store->kept_rows().contains(step.range)) co_return has_changed(step.range);
  } else {
    MARK("range: a recovery makes an empty range");
    CO_RETURN_IF_ERROR(store->kept_rows().check_free(range.id, range.span));
  }
  CO_ASSIGN_OR_RETURN(const std::vector<LogEntry> entries, creation_entries(*store, step, skip));
  CO_RETURN_IF_ERROR(co_await store->create_replica(range, entries));
  store->env().log.warning("recovery has made {}", range.to_string());
  co_return co_await store->engine().log().sync();
}

Task<Status> change_by(Store* store, RecoveryStep step, SkipCounters skip) {
  switch (step.kind) {
    case StepKind::kFence:
      return fence(store, std::move(step));
    case StepKind::kExtend:
      return extend(store, std::move(step));
    case StepKind::kCommit:
      return commit_log(store, std::move(step));
    case StepKind::kDiscard:
      return discard(store, std::move(step));
    case StepKind::kRevive:
      return revive(store, std::move(step), skip);
    default:
      return create(store, std::move(step), skip);
  }
}

Task<Result<Bytes>> on_step(Store* store, Bytes request, SkipCounters skip) {
  RecoveryStep step;
  CO_RETURN_IF_ERROR(proto::decode(request, step));
  if (step.node != store->cluster().self()) co_return unavailable("another node has its address");
  if (!store->clock().trusted()) co_return unavailable("its clock is in doubt");
  if (step.kind == StepKind::kReadLog) co_return co_await read_log(store, step);
  if (step.kind == StepKind::kSurvey) {
    CO_ASSIGN_OR_RETURN(const NodeSurvey found, co_await survey(store, step.lost));
    co_return proto::encode(found);
  }
  runtime::Shield<Status> change(store->scope(), change_by(store, std::move(step), skip));
  CO_RETURN_IF_ERROR(co_await change);
  co_return Bytes();
}

}  // namespace

void serve_steps(Store& store, SkipCounters skip) {
  store.rpc().handle(Method::kRecoveryStep, [&store, skip](runtime::PeerId, Bytes r) {
    return on_step(&store, std::move(r), skip);
  });
}

Task<Result<Bytes>> send_step(Store* store, RecoveryStep step) {
  Task<Result<Bytes>> call =
      call_node(store, step.node, Method::kRecoveryStep, proto::encode(step), kStepPatience);
  Result<Bytes> answer = co_await call;
  if (answer.ok()) co_return std::move(answer);
  co_return unavailable(fmt::format("node {}: {}", step.node.value, answer.status().message()));
}

}  // namespace quorate::range::recovery
