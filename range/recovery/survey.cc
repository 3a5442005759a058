#include "range/recovery/survey.h"

#include "range/recovery/plan.h"
#include "range/store/store_internal.h"

namespace quorate::range::recovery {
namespace {

// Of applied entries, for the time of the last one. Those that open a term have none.
constexpr uint64_t kEntriesLookedBack = 8;

ReplicaSurvey survey_of(Store& store, const Replica& replica) {
  ReplicaSurvey out{store.cluster().self(), replica.id(), replica.descriptor()};
  const storage::LogStore& log = store.engine().log();
  const LogIndex truncated = log.first_index(replica.range()).prev();
  if (replica.started()) out.conf = replica.conf();
  out.applied = replica.applied();
  out.has_rows = out.applied && !store.cluster().is_witness();
  out.serves = replica.leaseholder() != nullptr && !replica.merge_state().frozen;
  out.busy = is_busy(replica);
  out.truncated = {log.term(replica.range(), truncated), truncated};
  out.end = log_end(store, replica.range());
  out.written = replica.last_written();
  out.has_damaged_rows = store.kept_damaged().contains(replica.range());
  return out;
}

Status note_entry(Store& store, const LogEntry& entry, ReplicaSurvey& out) {
  raft::ConfChange change;
  const bool is_change = entry.kind == static_cast<uint8_t>(raft::EntryType::kConfChange);
  if (is_change) RETURN_IF_ERROR(decode(*entry.payload, change));
  const Bytes& encoded = is_change ? change.context : *entry.payload;
  if (encoded.empty()) return Status();
  Command command;
  RETURN_IF_ERROR(decode(encoded, command));
  out.written.forward(command.clock);
  const auto* step = std::get_if<MergeTrigger>(&command.trigger);
  if (step == nullptr || entry.index <= out.applied) return Status();
  out.logged_generation = step->descriptor.generation;
  if (const auto& right = step->absorbed; right && !out.merge.index)
    out.merge = {entry.index, right->id, store.holds_frozen(*right) ? right->generation : 0};
  return Status();
}

runtime::Task<Status> read_tail(Store* store, ReplicaSurvey* out) {
  const LogIndex back(out->applied.value - std::min(out->applied.value, kEntriesLookedBack));
  storage::LogStore& log = store->engine().log();
  const RangeId range = out->descriptor.id;
  for (LogIndex done = std::max(out->truncated.index, back); done < out->end.index;) {
    const auto entries =
        co_await log.fetch(range, done.next(), out->end.index.next(), kLogChunkBytes);
    if (!entries.ok() && std::exchange(done, out->applied) < out->applied) continue;
    if (!entries.ok()) co_return unavailable(entries.status().message());
    for (const LogEntry& entry : *entries) CO_RETURN_IF_ERROR(note_entry(*store, entry, *out));
    done = entries->back().index;
  }
  co_return Status();
}

void list_nodes(const Cluster& cluster, const std::vector<NodeId>& lost, NodeSurvey& out) {
  std::set<NodeId> known{cluster.self()};
  for (const Identity::Home& home : cluster.identity().homes) known.insert(home.node);
  for (const auto& [id, node] : cluster.nodes())
    if (node.incarnation != 0 || std::ranges::count(lost, id) > 0) known.insert(id);
  for (const ReplicaSurvey& replica : out.replicas)
    for (const auto& [id, store] : replica.conf.stores) known.emplace(store.value);
  known.erase(kNobody);
  for (const NodeId id : lost)
    if (cluster.version().removed(id)) known.insert(id);
  for (const NodeId id : known) {
    out.known.push_back(id);
    if (cluster.displaced(id)) out.gone.push_back(id);
    if (cluster.is_up(id)) out.heard.push_back(id);
  }
}

}  // namespace

LogEnd log_end(Store& store, RangeId range) {
  const storage::LogStore& log = store.engine().log();
  return {log.term(range, log.last_index(range)), log.last_index(range)};
}

bool is_busy(const Replica& replica) {
  if (!replica.started()) return true;
  const raft::LogView& log = replica.group().core().log();
  return log.pending_snapshot() || replica.applied() < log.committed();
}

runtime::Task<Result<NodeSurvey>> survey(Store* store, std::vector<NodeId> lost) {
  const Cluster& cluster = store->cluster();
  NodeSurvey out{cluster.self(), cluster.is_witness()};
  const auto lives = [&cluster](ReplicaId, StoreId at) { return cluster.is_up(NodeId(at.value)); };
  std::vector<size_t> doubtful;
  for (const auto& [range, replica] : store->replicas()) {
    const ReplicaSurvey& added = out.replicas.emplace_back(survey_of(*store, *replica));
    if (added.applied < added.end.index || !is_quorum(added.conf, lives))
      doubtful.push_back(out.replicas.size() - 1);
  }
  for (const auto& [range, id] : store->damaged_replicas())
    out.replicas.push_back({.node = out.node, .id = id, .descriptor = {range}, .damaged = true});
  if (!out.witness) out.kept = store->kept_rows().awaited();
  const storage::LogStore& log = store->engine().log();
  for (const RangeId range : log.removed_ranges())
    if (log.tombstone(range) >= kNoReplicaEver) out.absorbed.push_back(range);
  list_nodes(cluster, lost, out);
  for (const size_t i : doubtful) CO_RETURN_IF_ERROR(co_await read_tail(store, &out.replicas[i]));
  co_return std::move(out);
}

}  // namespace quorate::range::recovery
