#include "range/serve/promise_giver.h"

#include "base/mark.h"
#include "range/keys.h"
#include "range/serve/commit_queue.h"
#include "range/serve/lease.h"

namespace quorate::range {
namespace {

// Steady clocks differ a little in their rates.
constexpr runtime::Duration kPromiseSurelyEnded = kPromiseLasts * 5 / 4;
// Without a renewal for so long, the followers have no more readers.
constexpr runtime::Duration kPromisesUnwanted = std::chrono::seconds(10);

Bytes mark_of_promises(const Lease& lease) {
  return keys::range_record_key(lease.context.descriptor().id, keys::RangeRecord::kPromised);
}

}  // namespace

void PromiseGiver::latch() {
  const Latch all = Latch::span(LatchSpace::kRows, LatchMode::kRead,
                                lease_.context.descriptor().span, Timestamp::max());
  guard_ = lease_.latches.enqueue({all});
}

void PromiseGiver::inherit() {
  const auto view = lease_.context.engine().view();
  const auto mark = view->plain(storage::Keyspace::kRange, mark_of_promises(lease_));
  if ((mark.ok() && !*mark) || lease_.planted.has<"lease_forgets_promises">()) return;
  MARK("range: a lease begins while promises may last");
  latch();
  phase_ = Phase::kEnding;
  tasks_.spawn(outlast_earlier_leases());
}

// It begins after a hand-over has set the clock, which is then above that of every earlier promise.
runtime::Task<void> PromiseGiver::outlast_earlier_leases() {
  if (lease_.closed) co_return;
  const Given latest = given_now();
  (void)co_await runtime::sleep_for(lease_.executor, kPromiseSurelyEnded);
  if (lease_.closed) co_return;
  lease_.context.clock().forward(latest.until);
  co_await release();
}

PromiseGiver::Given PromiseGiver::given_now() const {
  return {lease_.executor.now() + kPromiseSurelyEnded,
          lease_.context.clock().now().add_micros(kPromiseLasts.count())};
}

bool PromiseGiver::may_give() {
  const RangeState& state = lease_.state;
  return !lease_.closed && guard_.granted() && !guard_.is_awaited() && state.intents == 0 &&
         !state.intents_uncertain && state.runs.empty() && !lease_.runs_uncertain &&
         lease_.context.lease(lease_.context.clock().now()).held;
}

runtime::Task<Result<ReadPromise>> PromiseGiver::give(NodeId follower, TakeBack take_back) {
  if (phase_ == Phase::kNone && !lease_.closed) {
    latch();
    if (may_give()) {
      take_back_ = std::move(take_back);
      phase_ = Phase::kMarking;
      tasks_.spawn_now(keep());
    } else {
      guard_.release();
    }
  }
  while (phase_ == Phase::kMarking && !lease_.closed) (void)co_await changed_.wait();
  if (phase_ != Phase::kGiving || !may_give()) co_return unavailable("the range is being written");
  ReadPromise promise = promise_;
  promise.until = (given_[follower] = given_now()).until;
  co_return promise;
}

runtime::Task<void> PromiseGiver::keep() {
  ReplicaContext& context = lease_.context;
  const RangeDescriptor& range = context.descriptor();
  promise_ = {range.span, context.engine().applied_index(range.id), context.clock().now(), {}};
  const Status marked = co_await write_mark(true);
  phase_ = marked.ok() ? Phase::kGiving : Phase::kEnding;
  wake();
  runtime::Instant wanted_until = lease_.executor.now() + kPromisesUnwanted;
  while (marked.ok() && !lease_.closed && !guard_.is_awaited() &&
         lease_.executor.now() < wanted_until) {
    (void)co_await changed_.wait({}, wanted_until);
    for (const auto& [follower, given] : given_)
      wanted_until = std::max(wanted_until, given.ended + kPromisesUnwanted);
  }
  phase_ = Phase::kEnding;
  if (lease_.closed) co_return;
  std::vector<runtime::Task<bool>> endings;
  for (const auto& [follower, given] : std::exchange(given_, {}))
    if (!lease_.planted.has<"promise_stays">()) endings.push_back(end_promise(follower, given));
  const std::vector<bool> returned =
      co_await runtime::when_all(lease_.executor, std::move(endings));
  MARK_IF(std::ranges::count(returned, true) > 0, "range: a promise is taken back");
  if (!lease_.closed) co_await release();
}

// Leaves the clock above all reads under the promise. True if the follower has returned it.
runtime::Task<bool> PromiseGiver::end_promise(NodeId follower, Given given) {
  if (lease_.closed) co_return false;
  if (const runtime::Instant now = lease_.executor.now(); now < given.ended) {
    runtime::Task<Result<PromiseReturned>> asking = take_back_(follower, given.ended - now);
    const Result<PromiseReturned> returned = co_await asking;
    if (lease_.closed) co_return false;
    if (returned.ok() && lease_.context.clock().update(returned->clock).ok()) co_return true;
  }
  if (const runtime::Instant now = lease_.executor.now(); now < given.ended) {
    MARK("range: a writer waits until a promise has ended");
    (void)co_await runtime::sleep_for(lease_.executor, given.ended - now);
  }
  if (!lease_.closed) lease_.context.clock().forward(given.until);
  co_return false;
}

// The latch is held until the mark is removed, so that no merge freezes the range before that entry.
// A mark that stays only makes the next lease wait.
runtime::Task<void> PromiseGiver::release() {
  if (!lease_.planted.has<"promised_reads_unnoted">())
    lease_.state.reads.raise_low_water(lease_.context.clock().now());
  (void)co_await write_mark(false);
  guard_.release();
  phase_ = Phase::kNone;
}

runtime::Task<Status> PromiseGiver::write_mark(bool present) {
  storage::WriteBatch batch;
  if (present)
    batch.put(storage::Keyspace::kRange, mark_of_promises(lease_), "1");
  else
    batch.remove(storage::Keyspace::kRange, mark_of_promises(lease_));
  const LeaseView view = lease_.context.lease(lease_.context.clock().now());
  if (!view.held) co_return unavailable("lease was lost");
  Command command;
  command.lease_term = view.term;
  command.operations = batch.take_bytes();
  runtime::Task<Status> proposing = lease_.queue.propose(lease_, std::move(command));
  co_return co_await proposing;
}

}  // namespace quorate::range
