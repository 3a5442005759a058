#include "range/upkeep/scrubber.h"

#include "base/archive.h"
#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

constexpr auto kLookEvery = std::chrono::seconds(5);

// A recovery after a restart must still know them.
constexpr char kKeptDamagedKey[] = "kept-damaged";

void save_kept_damaged(Store& store) {
  const auto& kept = store.kept_damaged();
  store.engine().log().put_local(kKeptDamagedKey, kept.empty() ? Bytes() : encode(kept));
}

void load_kept_damaged(Store& store) {
  if (const Bytes saved = store.engine().log().local(kKeptDamagedKey); !saved.empty())
    (void)decode(saved, store.kept_damaged());  // else a round finds them again
}

}  // namespace

// What a checkpoint has told.
void Scrubber::ask_engine() {
  for (const Bytes& stored : store_.engine().take_damaged()) {
    if (const RangeId range = store_.range_of_stored(stored)) store_.suspects().insert(range);
  }
}

// The share of the store that is due since the last step. A long pause is not made up for.
uint64_t Scrubber::bytes_of_step() {
  const runtime::Instant now = env_.executor->now();
  const std::chrono::duration<double> since =
      std::min<runtime::Duration>(now - std::exchange(last_step_, now), kLookEvery);
  const double due = static_cast<double>(stored_bytes_) * (since / options_.round_most);
  return std::max(options_.bytes, static_cast<uint64_t>(due));
}

runtime::Task<void> Scrubber::step() {
  if (store_.kept_damaged().empty()) load_kept_damaged(store_);
  ask_engine();
  if (!store_.suspects().empty()) {
    const RangeId range = *store_.suspects().begin();
    store_.suspects().erase(range);
    Status looked = co_await look_at_suspect(range);
    if (looked.code() == StatusCode::kCorruption) co_await found(range, std::move(looked));
  }
  if (!store_.kept_damaged().empty() && env_.executor->now() >= next_look_) {
    next_look_ = env_.executor->now() + kLookEvery;
    const auto needed = store_.kept_damaged();
    for (auto [range, id] : needed) {
      if (store_.replica_id(range) == id) {
        co_await give_up(range);
      } else {
        store_.kept_damaged().erase(range);
        save_kept_damaged(store_);
      }
    }
  }
  if (env_.executor->now() < next_round_) co_return;
  if (!range_) {
    next_round_ = last_step_ = env_.executor->now();
    stored_bytes_ = store_.engine().span_stats(KeySpan::all()).bytes;
  }
  for (uint64_t bytes = 0, most = bytes_of_step(); bytes < most;) {
    auto it = store_.replicas().lower_bound(range_);
    if (it == store_.replicas().end()) {
      if (clean_) store_.note_scrubbed();
      range_ = RangeId();
      clean_ = true;
      next_round_ = next_round_ + options_.every;
      co_return;
    }
    if (it->first != range_) from_.clear();
    range_ = it->first;
    const RangeId range = range_;
    if (!it->second->started()) {
      range_ = range.next();
      continue;
    }
    const KeySpan span = it->second->descriptor().span;
    auto piece =
        co_await store_.engine().verify(range, span, from_, std::min(options_.bytes, most - bytes));
    if (!piece.ok()) {
      clean_ = false;
      range_ = range.next();
      if (piece.status().code() == StatusCode::kCorruption) co_await found(range, piece.status());
      co_return;
    }
    bytes += piece->bytes;
    from_ = std::move(piece->next);
    if (from_.empty()) range_ = range.next();
  }
}

// All of it, at once: somebody waits for these rows.
runtime::Task<Status> Scrubber::look_at_suspect(RangeId range) {
  MARK("range: rows are looked at since one was damaged");
  Bytes from;
  do {
    Replica* replica = store_.find(range);
    if (replica == nullptr || !replica->started()) co_return Status();
    const KeySpan span = replica->descriptor().span;
    CO_ASSIGN_OR_RETURN(auto piece, co_await store_.engine().verify(range, span, from, 1u << 20));
    from = std::move(piece.next);
  } while (!from.empty());
  co_return Status();
}

runtime::Task<void> Scrubber::found(RangeId range, Status why) {
  MARK("range: a damaged row is found");
  env_.log.error("r{}: {}", range.value, why.message());
  co_await give_up(range);
}

runtime::Task<void> Scrubber::give_up(RangeId range) {
  const ReplicaId id = store_.replica_id(range);
  if (!id) co_return;  // removed meanwhile
  const bool given_up = co_await store_.give_up_replica(range, false);
  if (!given_up) {
    if (!store_.kept_damaged().emplace(range, id).second) co_return;
    save_kept_damaged(store_);
    env_.log.error("r{}: keeping the damaged replica because the others do not form a quorum",
                   range.value);
  } else if (store_.on_failure) {
    store_.on_failure(
        corruption("rows of range " + range.to_string() + " are damaged on this node"));
  }
}

}  // namespace quorate::range
