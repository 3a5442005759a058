#include "range/cluster/liveness.h"

#include "base/archive.h"
#include "base/mark.h"
#include "range/check_rule.h"
#include "range/cluster/store_history.h"
#include "range/wire/messages.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// A support epoch has the store's restart count in the high bits, withdrawals in the low ones.
constexpr int kIncarnationShift = 24;
// More restarts than a store is assumed to have made after a copy of it was taken.
constexpr uint64_t kIncarnationsSkipped = 1 << 20;
// With more peers than this, the renewals of one step share a sync.
constexpr size_t kPeersSyncedSingly = 7;

int64_t micros(runtime::Duration d) {
  return std::chrono::duration_cast<std::chrono::microseconds>(d).count();
}
Bytes promise_key(StoreId peer) { return "support/" + peer.to_string(); }
constexpr BytesView kEpochKey = "epoch";
constexpr BytesView kClockKey = "clock";
constexpr BytesView kPeersKey =
    "supported";  // the stores with a promise_key, since local keys can't be listed

}  // namespace

Liveness::Liveness(runtime::Env& env, storage::LogStore& log, StoreHistory& history,
                   runtime::Hlc& clock, Options options, Send send)
    : env_(env),
      log_(log),
      history_(history),
      clock_(clock),
      options_(options),
      send_(std::move(send)),
      scope_(*env.executor) {}

bool Liveness::has_restarted() const { return epoch_.value >> kIncarnationShift > 1; }

runtime::Duration Liveness::longest_promise() const {
  return options_.support + std::chrono::microseconds(clock_.max_offset_micros());
}

Result<Timestamp> Liveness::load() {
  if (Bytes kept = log_.local(kClockKey); !kept.empty())
    RETURN_IF_ERROR(decode(kept, clock_bound_));
  Timestamp reached = clock_bound_;
  std::set<StoreId> supported;
  if (Bytes kept = log_.local(kPeersKey); !kept.empty()) RETURN_IF_ERROR(decode(kept, supported));
  for (StoreId peer : supported) {
    Bytes kept = log_.local(promise_key(peer));
    if (kept.empty()) continue;
    Promise promise;
    RETURN_IF_ERROR(decode(kept, promise));
    promises_[peer] = promise;
    // The clock may have leapt since the bound was last raised.
    reached.forward(runtime::earlier_by(promise.until, longest_promise()));
    view_.set_supports(peer, promise.withdrawn ? std::nullopt : std::optional(promise.epoch));
  }
  return reached;
}

runtime::Task<Status> Liveness::start() {
  uint64_t incarnation = 0;
  if (Bytes kept = log_.local(kEpochKey); !kept.empty())
    CO_RETURN_IF_ERROR(decode(kept, incarnation));
  incarnation += history_.awaits_recovery() ? kIncarnationsSkipped : 1;
  epoch_ = StoreEpoch(incarnation << kIncarnationShift);
  log_.put_local(kEpochKey, encode(incarnation));
  // Start above the bound, and wait for the physical clock to be there: a logical clock that runs
  // ahead of every physical one, further with each quick restart, would break the order of real
  // time that clocks within their bound are promised (docs/dev/safety.md, "Clocks").
  if (options_.planted.has<"clock_starts_anew">()) clock_bound_ = Timestamp();
  while (clock_bound_.micros() > clock_.physical_micros()) {
    MARK("range: a start waits for its clock");
    int64_t behind = static_cast<int64_t>(clock_bound_.micros() - clock_.physical_micros());
    // Only without kClockOffsets.
    if (behind > 60'000'000) {
      co_return failed_precondition("this machine's clock is " +
                                    std::to_string(behind / 1'000'000) +
                                    " s behind the last timestamp this store served")
          .with_hint(
              "The clock is wrong now, or was wrong then. Below cluster version 6, a node starts "
              "only when its clock has reached that timestamp.");
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(20)));
  }
  clock_.forward(clock_bound_);
  stage_clock_bound();
  const Timestamp staged = clock_bound_staged_;
  CO_RETURN_IF_ERROR(co_await log_.sync());
  clock_bound_ = staged;
  view_.set_supports(options_.store, epoch_);
  view_.set_support_from(options_.store,
                         {epoch_, clock_.now().add_micros(micros(options_.support))});
  scope_.spawn(loop());
  co_return Status();
}

std::optional<StoreEpoch> Liveness::supported_epoch(StoreId peer) const {
  auto it = promises_.find(peer);
  if (it == promises_.end() || it->second.withdrawn) return std::nullopt;
  return it->second.epoch;
}

bool Liveness::supports(StoreId peer) const {
  auto it = promises_.find(peer);
  return it != promises_.end() && !it->second.withdrawn;
}

Timestamp Liveness::promised_to(StoreId peer) const {
  auto it = promises_.find(peer);
  return it == promises_.end() || it->second.withdrawn ? Timestamp() : it->second.until;
}

void Liveness::set_peers(std::set<StoreId> peers) {
  peers.erase(options_.store);
  if (peers == peers_) return;
  std::set<StoreId> fresh = peers;
  for (StoreId old : peers_) fresh.erase(old);
  peers_ = std::move(peers);
  for (StoreId peer : fresh) ask(peer);
}

void Liveness::stage_clock_bound() {
  clock_bound_staged_ = clock_.peek().add_micros(micros(options_.clock_horizon));
  log_.put_local(kClockKey, encode(clock_bound_staged_));
}

void Liveness::stage_promise(StoreId peer, const Promise& promise) {
  const auto known = promises_.find(peer);
  const bool fresh = known == promises_.end();
  if (!fresh) {
    const Promise& old = known->second;
    CHECK_RULE("support-epoch", options_.planted, promise.epoch >= old.epoch);
    // Within an epoch a promise only grows, and once withdrawn it stays so.
    CHECK_RULE("support-epoch", options_.planted,
               promise.epoch > old.epoch || (!old.withdrawn && promise.until >= old.until));
  }
  CHECK_RULE("support-epoch", options_.planted,
             !promise.withdrawn || promise.until < clock_.peek());
  promises_[peer] = promise;
  log_.put_local(promise_key(peer), encode(promise));
  if (!fresh) return;
  std::set<StoreId> supported;
  for (const auto& [store, p] : promises_) supported.insert(store);
  log_.put_local(kPeersKey, encode(supported));
}

runtime::Task<void> Liveness::loop() {
  runtime::Instant next_renewal = env_.executor->now();
  for (;;) {
    clock_.look();
    if (env_.executor->now() >= next_renewal) {
      next_renewal = env_.executor->now() + options_.renew;
      co_await renew();
    }
    co_await withdraw_expired();
    notice_lapses();
    Status slept = co_await runtime::sleep_for(*env_.executor, options_.step);
    if (!slept.ok()) co_return;
  }
}

// A store that can't finish a small sync in time asks for no support (safety: release): the ask
// follows the sync.
runtime::Task<void> Liveness::renew() {
  stage_clock_bound();
  const Timestamp staged = clock_bound_staged_;
  const runtime::Instant began = env_.executor->now();
  history_.save_seen();  // in the same batch
  Status synced = co_await log_.sync();
  if (!synced.ok()) co_return;  // the store is stopping
  clock_bound_ = staged;
  if (env_.executor->now() - began > options_.support / 2) {
    MARK("range: a slow sync asks for no support");
    env_.log.warning(
        "log sync took {} ms; suspending liveness heartbeats",
        std::chrono::duration_cast<std::chrono::milliseconds>(env_.executor->now() - began)
            .count());
    co_return;
  }
  const Timestamp until = clock_.now().add_micros(micros(options_.support));
  if (!clock_.trusted()) {
    MARK("range: a clock in doubt asks for no support");
    co_return;
  }
  view_.set_support_from(options_.store, {epoch_, until});
  for (StoreId peer : peers_) ask(peer);
}

void Liveness::ask(StoreId peer) {
  if (!wants_support()) return;
  StoreEpoch& epoch = asked_with_[peer];
  if (epoch < epoch_) epoch = epoch_;
  send(SupportKind::kAsk, peer, epoch, clock_.now().add_micros(micros(options_.support)));
}

void Liveness::send(SupportKind kind, StoreId to, StoreEpoch epoch, Timestamp until) {
  if (!history_.standing().ok()) return;
  send_(to, proto::encode(SupportFrame{kind, options_.store, to, epoch, until, clock_.now(),
                                       history_.stamp(to)}));
}

void Liveness::receive(BytesView bytes) {
  SupportFrame frame;
  if (!proto::decode(bytes, frame).ok()) {
    env_.log.warning("malformed liveness frame");
    return;
  }
  if (frame.to != options_.store) {
    MARK("range: a promise for a store that was here before");
    return;  // for one that was at this address before
  }
  if (!history_.admit(frame.from, frame.history)) return;
  if (Status s = clock_.update(frame.clock); !s.ok()) {
    MARK("range: a promise from a clock that is out of bounds");
    env_.log.warning("liveness message from s{} rejected: {}", frame.from.value, s.message());
    return;
  }
  switch (frame.kind) {
    case SupportKind::kAsk:
      scope_.spawn_now(grant(frame.from, frame.epoch, frame.until));
      break;
    case SupportKind::kGranted: {
      if (frame.epoch != asked_with_[frame.from]) {
        MARK("range: a promise of an earlier epoch");
        break;
      }
      bool first = view_.support_from(frame.from).epoch != frame.epoch;
      view_.set_support_from(frame.from, {frame.epoch, frame.until});
      if (lapsed_.erase(frame.from) > 0 || first) on_change(frame.from);
      break;
    }
    case SupportKind::kOutdated:
      // Of an earlier life: late. Of this one: it was lived before, and what was promised then is
      // not on this disk.
      if (frame.epoch.value >> kIncarnationShift != epoch_.value >> kIncarnationShift) {
        MARK("range: word of a later life comes to the later life");
        break;
      }
      history_.give_up(frame.from);
      break;
    case SupportKind::kClosed:
      if (frame.epoch < asked_with_[frame.from]) break;
      MARK("range: support was withdrawn and is asked for anew");
      asked_with_[frame.from] = frame.epoch.next();
      ask(frame.from);
      break;
  }
}

runtime::Task<void> Liveness::grant(StoreId from, StoreEpoch epoch, Timestamp until) {
  Promise promise;
  if (auto known = promises_.find(from); known != promises_.end()) promise = known->second;
  // An epoch follows another only after that was withdrawn, or because the asker restarted (safety:
  // support-epoch). Anything else is a message that was long under way: an answer would make the
  // asker give up an epoch that we still stand by.
  const bool same_incarnation =
      epoch.value >> kIncarnationShift == promise.epoch.value >> kIncarnationShift;
  if (epoch.value >> kIncarnationShift < promise.epoch.value >> kIncarnationShift) {
    // Late, or from a store that has lost a life it had lived: an old copy of its disk. The asker
    // knows which (safety: old-copy).
    MARK("range: support is asked for in an earlier life");
    send(SupportKind::kOutdated, from, epoch, {});
    co_return;
  }
  if (!promise.withdrawn &&
      (epoch < promise.epoch || (same_incarnation && promise.epoch < epoch))) {
    MARK("range: support is asked for in another epoch");
    co_return;
  }
  if (epoch < promise.epoch || (epoch == promise.epoch && promise.withdrawn &&
                                !options_.planted.has<"regrant_closed_epoch">())) {
    send(SupportKind::kClosed, from, promise.epoch, {});
    co_return;
  }
  const bool new_epoch = epoch != promise.epoch || promise.withdrawn;
  // safety: grant-cap
  const Timestamp cap = clock_.now().add_micros(micros(longest_promise()));
  promise = {epoch, std::max(new_epoch ? Timestamp() : promise.until, std::min(until, cap)), false};
  stage_promise(from, promise);
  if (!new_epoch && promises_.size() > kPeersSyncedSingly) {
    const runtime::Duration into_step = env_.executor->now().since_start % options_.step;
    (void)co_await runtime::sleep_for(*env_.executor, options_.step - into_step);
  }
  Status synced;
  if (!options_.planted.has<"grant_unsynced">()) synced = co_await log_.sync();
  if (!synced.ok()) co_return;
  // Withdrawn or outdated while the log synced: what we would tell is no longer true.
  const Promise& now = promises_[from];
  if (now.epoch != epoch || now.withdrawn) {
    MARK("range: a promise is outdated when it is synced");
    co_return;
  }
  if (new_epoch) {
    view_.set_supports(from, epoch);
    on_change(from);
  }
  send(SupportKind::kGranted, from, epoch, promise.until);
}

runtime::Task<void> Liveness::withdraw_expired() {
  // A leader that is cut off has not leapt, and still serves (safety: leap-keeps-promises).
  if (clock_.has_leapt_within(longest_promise()) && !options_.planted.has<"leap_ends_promises">())
    co_return;
  const Timestamp now = clock_.peek();
  std::vector<std::pair<StoreId, StoreEpoch>> expired;
  for (auto& [peer, promise] : promises_) {
    if (peer == options_.store || promise.withdrawn || promise.until >= now || !promise.epoch)
      continue;
    expired.emplace_back(peer, promise.epoch);
  }
  if (expired.empty()) co_return;
  // Votes that this makes free carry a clock past the promise, also when ours is set back meanwhile
  // (safety: support-epoch).
  MARK("range: support is withdrawn");
  clock_.forward(now);
  for (auto& [peer, epoch] : expired) {
    Promise promise = promises_[peer];
    promise.withdrawn = true;
    stage_promise(peer, promise);
  }
  Status synced = co_await log_.sync();
  if (!synced.ok()) co_return;
  for (auto& [peer, epoch] : expired) {
    if (promises_[peer].epoch != epoch) {
      MARK("range: who lost support is back before it is withdrawn");
      continue;  // the asker came back with a new one
    }
    env_.log.info("support for the leases of n{} has expired", peer.value);
    view_.set_supports(peer, std::nullopt);
  }
  for (auto& [peer, epoch] : expired) on_change(peer);
}

void Liveness::notice_lapses() {
  const Timestamp now = clock_.peek();
  for (StoreId peer : peers_) {
    if (view_.support_from(peer).until < now && lapsed_.insert(peer).second) on_change(peer);
  }
}

}  // namespace quorate::range
