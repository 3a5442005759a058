#include "range/upkeep/log_keeper.h"

#include "base/mark.h"

namespace quorate::range {
namespace {

constexpr uint64_t kTruncatedAtOnce = 200'000;  // entries

// The last entry that the peer is known to have, or will have by a snapshot; zero: unknown.
LogIndex position_of(const raft::Progress& peer, LogIndex truncated) {
  if (peer.state == raft::Progress::State::kSnapshot) return peer.pending_snapshot;
  return peer.match && peer.match < truncated ? peer.next.prev() : peer.match;
}

}  // namespace

void LogKeeper::truncate(const Replica& replica) {
  if (!replica.started()) return;
  // Its log is all that it can give, so only the store's limits cut it.
  if (store_.cluster().is_witness()) return copies_.update(replica);
  storage::LogStore& log = store_.engine().log();
  const RangeId range = replica.range();
  LogIndex upto = std::min(kept_after(replica), store_.options().planted.has<"truncate_applied">()
                                                    ? replica.applied()
                                                    : store_.engine().checkpointed_index(range));
  if (store_.options().engine.log_held_bytes > 0) {
    const std::optional<LogIndex> lacked = lacked_after(replica);
    log.hold(range, lacked);
    MARK_IF(lacked && *lacked < upto, "range: entries are held for a peer");
    upto = std::min(upto, lacked.value_or(upto));
  }
  // Like a witness it can send no snapshot, and only a peer that has caught up can repair it.
  if (store_.kept_damaged().contains(range) && replica.descriptor().replicas.size() > 1) return;
  upto = std::min(upto, LogIndex(log.first_index(range).value + kTruncatedAtOnce));
  if (upto < log.first_index(range)) return;
  if (const Term term = log.term(range, upto)) log.truncate_prefix(range, upto, term);
}

// What stays for peers that are not far behind. A follower may have to lead and serve them.
LogIndex LogKeeper::kept_after(const Replica& replica) const {
  const LogIndex last = store_.engine().log().last_index(replica.range());
  const raft::Raft& core = replica.group().core();
  if (!core.leads()) return LogIndex(last.value - std::min(last.value, entries_kept_));
  LogIndex after = last;
  for (const auto& [id, peer] : core.progress()) {
    if (peer.match.value + entries_kept_ > last.value) after = std::min(after, peer.match);
  }
  return after;
}

// Nullopt if no peer lacks entries, or the log has lost some of them already. A follower knows no
// positions, and so holds entries only while a peer's node is away.
std::optional<LogIndex> LogKeeper::lacked_after(const Replica& replica) {
  const RangeId range = replica.range();
  const LogIndex truncated = store_.engine().log().first_index(range).prev();
  std::optional<LogIndex> least;
  const auto note = [&](LogIndex position) {
    if (position >= truncated) least = std::min(position, least.value_or(position));
  };
  bool unknown = false;
  if (const raft::Raft& core = replica.group().core(); core.leads()) {
    for (const auto& [id, peer] : core.progress()) {
      if (id == replica.id()) continue;
      if (const LogIndex position = position_of(peer, truncated)) note(position);
      // It may be a split's child that is yet to be born there, and then needs the whole log.
      unknown |= !peer.match;
    }
  } else {
    unknown = std::ranges::any_of(replica.descriptor().replicas, [&](const ReplicaDescriptor& r) {
      return r.node != replica.node() && !store_.cluster().alive(r.node);
    });
  }
  if (unknown)
    note(unknown_since_.try_emplace(range, truncated).first->second);
  else
    unknown_since_.erase(range);
  return least;
}

void LogKeeper::forget_removed() {
  copies_.forget_removed();
  std::erase_if(unknown_since_,
                [this](const auto& entry) { return store_.find(entry.first) == nullptr; });
}

}  // namespace quorate::range
