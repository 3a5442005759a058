#include "range/upkeep/orders.h"

#include <algorithm>

#include "base/mark.h"
#include "base/proto.h"
#include "range/upkeep/splitter.h"
#include "range/wire/rpc_methods.h"
#include "runtime/fault_points.h"

namespace quorate::range {

using placement::Order;

Orders::Orders(Store& store, SystemKv& system, MemberChanges& changes, Merger& merger,
               const PlacementOptions& options)
    : store_(store),
      system_(system),
      changes_(changes),
      merger_(merger),
      options_(options),
      scope_(*store.env().executor) {
  store.rpc().handle(Method::kOrder,
                     [this](runtime::PeerId, Bytes r) { return on_order(std::move(r)); });
}

runtime::Task<Result<Bytes>> Orders::on_order(Bytes request) {
  Order order;
  CO_RETURN_IF_ERROR(proto::decode(request, order));
  CO_RETURN_IF_ERROR(co_await obey(order));
  if (order.kind == Order::Kind::kAddLearner &&
      runtime::fires(store_.env().faults, runtime::FaultPoint::kStaleOrder))
    scope_.spawn(cancel_late(order));
  co_return Bytes();
}

runtime::Task<void> Orders::cancel_late(Order added) {
  const runtime::Duration late = std::chrono::milliseconds(store_.env().random->below(4'000));
  (void)co_await runtime::sleep_for(*store_.env().executor, late);
  Order cancel{Order::Kind::kRemove, added.range, added.generation + 1, added.to};
  cancel.reason = "a former allocator has canceled the move";
  (void)co_await obey(std::move(cancel));
}

runtime::Task<Status> Orders::obey(Order order) {
  CO_RETURN_IF_ERROR(check(order));
  end_abandoned();
  MoveRecord move = record_of(order);
  const Status outcome = co_await carry_out(order);
  keep(std::move(move), outcome);
  if (on_done) on_done(order.range);
  co_return outcome;
}

Status Orders::check(const Order& order) {
  const Replica* replica = store_.find(order.range);
  if (replica == nullptr || replica->leaseholder() == nullptr)
    return unavailable("not the leaseholder");
  const RangeDescriptor& descriptor = replica->descriptor();
  if (replica->conf().joint() || (descriptor.generation != order.generation &&
                                  !store_.options().planted.has<"order_unchecked">())) {
    MARK("range: an order is for another generation");
    return unavailable("the range has changed");
  }
  const ReplicaDescriptor *from = replica_on(descriptor, order.from),
                          *to = replica_on(descriptor, order.to);
  const auto votes = [](const ReplicaDescriptor* r) { return r != nullptr && r->votes(); };
  const NodeInfo* target = store_.cluster().newest(order.to);
  const bool target_takes =
      target != nullptr && store_.cluster().alive(order.to) && target->takes_leases();
  bool fits = false;
  switch (order.kind) {
    case Order::Kind::kAddLearner:
      fits = target_takes && !votes(to) && !descriptor.has_learner();
      break;
    case Order::Kind::kPromote:
      fits = to != nullptr && to->is_learner() && (!order.from || votes(from)) &&
             changes_.caught_up(*replica, *to) &&
             changes_.may_vote(*replica, order.to, order.from) &&
             changes_.quorum_without(changes_.promoted(descriptor, order.to), order.from);
      break;
    case Order::Kind::kRemove:
      fits = from != nullptr;
      break;
    case Order::Kind::kAddNonVoter:
      fits = target_takes && to == nullptr && !target->witness;
      break;
    case Order::Kind::kMerge:
    case Order::Kind::kSplit:
      fits = true;
      break;
    case Order::Kind::kTransferLease:
      fits = target_takes && votes(to) && changes_.takes_lease(*replica, *to);
      break;
  }
  MARK_IF(!fits, "range: a leaseholder refuses an order");
  return fits ? Status() : unavailable("the order does not fit the replicas as they are now");
}

runtime::Task<Status> Orders::carry_out(Order order) {
  if (order.kind == Order::Kind::kAddLearner)
    co_return co_await changes_.add(order.range, order.to, ReplicaRole::kLearner, order.reason);
  if (order.kind == Order::Kind::kAddNonVoter)
    co_return co_await changes_.add(order.range, order.to, ReplicaRole::kNonVoter, order.reason);
  if (order.kind == Order::Kind::kSplit && !order.key.empty())
    co_return co_await split_at_border(&store_, &system_, order.range, order.key, order.reason);
  if (order.kind == Order::Kind::kSplit)
    co_return co_await split_for_load(&store_, &system_, order.range, 2 * options_.round);
  if (order.kind == Order::Kind::kRemove)
    co_return co_await changes_.remove(order.range, order.from, order.reason);
  if (order.kind == Order::Kind::kMerge) co_return co_await merger_.merge(order.range);
  if (order.kind == Order::Kind::kTransferLease)
    co_return co_await changes_.transfer_lease(order.range, order.to, order.reason);
  CO_RETURN_IF_ERROR(co_await changes_.promote(order.range, order.to, order.from, order.reason));
  // The replica has moved even if the lease stays. The allocator can ask for that again.
  if (order.with_lease && order.from != store_.options().node)
    (void)co_await changes_.transfer_lease(order.range, order.to, order.reason);
  co_return Status();
}

MoveRecord Orders::record_of(const Order& order) {
  const Replica& replica = *store_.find(order.range);
  MoveRecord move{order};
  move.began_micros = store_.env().clock->wall_micros();
  move.term = replica.group().core().term();
  move.bytes = store_.engine().span_stats(replica.descriptor().span).bytes;
  const ReplicaDescriptor* from = replica_on(replica.descriptor(), order.from);
  const bool cancels = order.kind == Order::Kind::kRemove && from->role == ReplicaRole::kLearner;
  if (order.kind != Order::Kind::kPromote && !cancels) return move;
  // It ends a move. That may have begun under another lease.
  if (cancels) {
    move.order = {Order::Kind::kAddLearner, order.range, order.generation, {}, order.from};
    move.state = MoveRecord::State::kCanceled;
    move.detail = order.reason;
  }
  if (const auto begun = running_.extract(order.range)) {
    if (cancels) move.order = begun.mapped().order;
    move.began_micros = begun.mapped().began_micros;
  }
  return move;
}

void Orders::keep(MoveRecord move, const Status& outcome) {
  using State = MoveRecord::State;
  const Order::Kind kind = move.order.kind;
  const bool cancels = move.state == State::kCanceled;
  const bool has_learner = cancels || kind == Order::Kind::kPromote
                               ? !outcome.ok()
                               : kind == Order::Kind::kAddLearner && outcome.ok();
  if (has_learner) {
    move.state = State::kRunning;
    move.detail.clear();
    running_[move.order.range] = std::move(move);
  } else if (cancels) {
    std::string why = move.detail;
    end(std::move(move), State::kCanceled, std::move(why));
  } else {
    end(std::move(move), outcome.ok() ? State::kDone : State::kFailed, outcome.message());
  }
}

void Orders::end(MoveRecord move, MoveRecord::State state, std::string detail) {
  move.state = state;
  move.detail = std::move(detail);
  move.ended_micros = store_.env().clock->wall_micros();
  if (ended_.size() == kEndedKept) ended_.pop_front();
  ended_.push_back(std::move(move));
}

void Orders::end_abandoned() {
  std::erase_if(running_, [this](auto& entry) {
    MoveRecord move = entry.second;
    const Replica* replica = store_.find(entry.first);
    const bool leads = replica != nullptr && replica->leaseholder() != nullptr &&
                       replica->group().core().term() == move.term;
    const ReplicaDescriptor* to =
        leads ? replica_on(replica->descriptor(), move.order.to) : nullptr;
    if (to != nullptr && to->role == ReplicaRole::kLearner) return false;
    if (to != nullptr)
      end(std::move(move), MoveRecord::State::kDone, {});
    else
      end(std::move(move), MoveRecord::State::kCanceled,
          leads ? "the learner was removed" : "the lease has moved; its new holder may go on");
    return true;
  });
}

std::vector<MoveRecord> Orders::moves() {
  end_abandoned();
  std::vector<MoveRecord> moves(ended_.begin(), ended_.end());
  for (const auto& [range, begun] : running_) {
    MoveRecord& move = moves.emplace_back(begun);
    const Replica& replica = *store_.find(range);
    const ReplicaDescriptor& learner = *replica_on(replica.descriptor(), move.order.to);
    const auto& progress = replica.group().core().progress();
    const bool installed = progress.contains(learner.replica) && progress.at(learner.replica).match;
    move.sent_bytes =
        installed ? move.bytes : store_.snapshot_sender().sent_bytes(range, learner.replica);
  }
  return moves;
}

}  // namespace quorate::range
