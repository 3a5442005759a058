#include "range/cluster/store_history.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/archive.h"
#include "base/mark.h"

namespace quorate::range {
namespace {

// Records of the store's log. Frozen: on disk.
constexpr BytesView kTimelinesKey = "timelines";
constexpr BytesView kSeenKey = "seen";
// The node that knew better may be down at the next start, so the verdict is kept.
constexpr BytesView kOutdatedKey = "outdated";

constexpr std::string_view kOldCopyMessage = "the data directory is an old copy";

Status old_copy_error(std::string_view who) {
  return failed_precondition(
             fmt::format("{}: {} has seen writes of this node that the directory lacks",
                         kOldCopyMessage, who))
      .with_hint(
          "Move the directory away and start the node with an empty one. The cluster will rebuild "
          "its replicas. If the other nodes are lost or were restored too, or if this copy has "
          "already served clients, read \"Restore from copies of data directories\" in "
          "docs/recovery.md first.");
}

raft::LogPosition position_for_peer(const std::map<StoreId, raft::LogPosition>& positions,
                                    StoreId peer) {
  const auto found = positions.find(peer);
  return found == positions.end() ? raft::LogPosition() : found->second;
}

}  // namespace

bool is_old_copy(const Status& status) { return status.message().starts_with(kOldCopyMessage); }

StoreHistory::StoreHistory(runtime::Env& env, storage::LogStore& log, PlantedBugs planted)
    : env_(env), log_(log), planted_(planted), scope_(*env.executor) {}

runtime::Task<Status> StoreHistory::start(bool for_recovery) {
  awaits_recovery_ = for_recovery;
  if (for_recovery) {
    log_.put_local(kOutdatedKey, "");
    log_.put_local(kSeenKey, "");
  }
  if (!log_.local(kOutdatedKey).empty()) {
    standing_ = old_copy_error("another node");
    co_return standing_;
  }
  if (const Bytes kept = log_.local(kTimelinesKey); !kept.empty())
    CO_RETURN_IF_ERROR(decode(kept, timelines_));
  if (const Bytes kept = log_.local(kSeenKey); !kept.empty() && !planted_.has<"seen_forgotten">())
    CO_RETURN_IF_ERROR(decode(kept, seen_));
  durably_seen_ = staged_seen_ = seen_;

  Timeline next{0, log_.batches().recovered + 1};
  while (next.id == 0) env_.entropy(reinterpret_cast<char*>(&next.id), sizeof next.id);
  if (timelines_.size() >= kTimelinesMax) timelines_.erase(timelines_.begin());
  timelines_.push_back(next);
  log_.put_local(kTimelinesKey, encode(timelines_));
  CO_RETURN_IF_ERROR(co_await log_.sync());
  timeline_ = next.id;
  co_return Status();
}

bool StoreHistory::contains(const raft::LogPosition& position) const {
  // A machine that is resumed with its memory stays on its timeline.
  if (position.batch > log_.batches().durable) return false;
  const auto after =
      std::ranges::upper_bound(timelines_, position.batch, {}, &Timeline::first_batch);
  if (after == timelines_.begin()) return timelines_.size() >= kTimelinesMax;
  return std::prev(after)->id == position.timeline;
}

raft::HistoryStamp StoreHistory::stamp(StoreId to) const {
  raft::HistoryStamp out{{}, position_for_peer(seen_, to), position_for_peer(confirmed_, to)};
  if (timeline_ != 0) out.own = {timeline_, log_.batches().durable};
  return out;
}

// safety: old-copy
bool StoreHistory::admit(StoreId from, const raft::HistoryStamp& stamp) {
  if (stamp.seen && !contains(stamp.seen) && !planted_.has<"old_copy_accepted">()) give_up(from);
  if (!standing_.ok()) return false;
  if (stamp.seen.timeline == timeline_)
    confirmed_.erase(from);
  else if (stamp.seen)
    confirmed_[from] = stamp.seen;
  if (!stamp.own) return true;

  raft::LogPosition& seen = seen_[from];
  if (seen.timeline == stamp.own.timeline) {
    seen.batch = std::max(seen.batch, stamp.own.batch);
    return true;
  }
  if (seen && seen != stamp.confirmed) {
    MARK("range: a frame of another timeline comes before its sender has confirmed the last one");
    if (on_unconfirmed) on_unconfirmed(from);
    return false;
  }
  seen = stamp.own;
  save_seen();
  return true;
}

void StoreHistory::save_seen() {
  if (seen_ != staged_seen_) scope_.spawn_now(write_seen());
}

runtime::Task<void> StoreHistory::write_seen() {
  Positions staged = staged_seen_ = seen_;
  log_.put_local(kSeenKey, encode(staged));
  const Status synced = co_await log_.sync();
  if (synced.ok()) durably_seen_ = std::move(staged);
}

raft::LogPosition StoreHistory::durably_seen(StoreId peer) const {
  return position_for_peer(durably_seen_, peer);
}

void StoreHistory::give_up(StoreId peer) {
  if (!standing_.ok()) return;
  MARK("range: a store is an old copy");
  standing_ = old_copy_error(fmt::format("node {}", peer.value));
  log_.put_local(kOutdatedKey, "1");
  scope_.spawn(record_old_copy());
}

runtime::Task<void> StoreHistory::record_old_copy() {
  (void)co_await log_.sync();
  if (on_old_copy) on_old_copy(standing_);
}

}  // namespace quorate::range
