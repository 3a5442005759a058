#include "sim/checkers/old_versions.h"

#include <fmt/format.h>

namespace quorate::sim {

namespace {

constexpr auto kOldVersionsStep = std::chrono::milliseconds(500);

// A crash in a checkpoint leaves rows of committed entries above the applied index (safety:
// checkpoint-whole). They stand alone until a leader tells how far the log is committed.
bool may_be_ahead(const range::Replica& replica) {
  const raft::Raft& core = replica.group().core();
  return replica.applied() < core.log().last_index() &&
         (!core.leader() || core.log().term(replica.applied()) != core.term());
}

// Reads `doubted` at the timestamp of each version of `sound`. Both have applied the same entries.
std::string first_wrong_version(range::Replica& doubted, range::Replica& sound) {
  const auto theirs = sound.engine().view();
  const auto ours = doubted.engine().view();
  storage::RowIteratorOptions options;
  options.span = sound.descriptor().span;
  options.ts = Timestamp::max();
  for (auto rows = theirs->rows(options); rows->valid(); rows->next()) {
    const Bytes key(rows->key());
    for (Timestamp at = Timestamp::max(); at > sound.gc_threshold();) {
      const auto wanted = theirs->get(key, at);
      if (!wanted.ok() || !*wanted) break;
      const storage::Version version = **wanted;
      const auto found = ours->get(key, at);
      const bool ahead = found.ok() && *found && (*found)->ts > version.ts && may_be_ahead(doubted);
      if (found.ok() && !ahead && !version.deleted && (!*found || (*found)->ts != version.ts))
        return fmt::format("version {} of {}", version.ts.to_string(), escape_bytes(key));
      at = version.ts.prev();
    }
  }
  return {};
}

}  // namespace

std::string OldVersions::look(size_t damaged) {
  node::KvNode* node = cluster_.node(damaged);
  if (node == nullptr || cluster_.is_witness(damaged)) return {};
  const runtime::Instant now = cluster_.world().now();
  for (const auto& [range, replica] : node->store().replicas()) {
    if (!replica->started() || replica->group().core().log().pending_snapshot()) continue;
    for (size_t i = 0; i < cluster_.size() && now >= due_[range]; ++i) {
      node::KvNode* other = i == damaged ? nullptr : cluster_.node(i);
      range::Replica* sound = other == nullptr ? nullptr : other->store().find(range);
      if (sound == nullptr || !sound->started() || sound->group().core().log().pending_snapshot() ||
          !sound->applied() || sound->applied() != replica->applied() || may_be_ahead(*sound))
        continue;
      due_[range] = now + kOldVersionsStep;
      if (const std::string lost = first_wrong_version(*replica, *sound); !lost.empty())
        return fmt::format("r{}: a read on {} misses, without an error, {}", range.value,
                           cluster_.host(damaged), lost);
    }
  }
  return {};
}

}  // namespace quorate::sim
