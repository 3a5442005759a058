#include "range/upkeep/upkeep.h"

#include "base/mark.h"
#include "range/keys.h"
#include "range/store/full_stores.h"
#include "range/upkeep/directory.h"
#include "range/upkeep/splitter.h"

namespace quorate::range {
namespace {

constexpr RangeId kDirectoryRange{1};
constexpr int kFavouredSteps = 4;  // how long one gateway must lead before the lease follows it
constexpr auto kLeaseRest = std::chrono::seconds(10);
// A gateway this close to attracting a lease counts as dominant, or the two rules would take turns.
constexpr double kDominanceMargin = 0.05;
constexpr int kPiecesAStep = 20;  // of the records that are collected
constexpr uint64_t kStridesOfHistory = 8;
constexpr size_t kRestingRangesLeast = 1000, kRestingRangesAStep = 64;

// Whether the store has many ranges, and no sign of work for them. A step that finds some wakes
// their groups. On a witness, a range that waits for its turn would hold the whole log.
bool is_at_rest(Store& store) {
  const Cluster& cluster = store.cluster();
  return store.replicas().size() >= kRestingRangesLeast && !cluster.is_witness() &&
         store.raft().awake().size() < kRestingRangesAStep / 4 &&
         store.engine().space() == storage::Space::kPlenty &&
         std::ranges::all_of(
             cluster.nodes(),
             [&](const auto& node) {
               return cluster.alive(node.first) || cluster.displaced(node.first);
             });
}

}  // namespace

Upkeep::Upkeep(runtime::Env& env, runtime::Hlc& clock, Cluster& cluster, Store& store,
               RangeRouter& router, Options options)
    : env_(env),
      clock_(clock),
      cluster_(cluster),
      store_(store),
      router_(router),
      options_(options),
      retirement_(env, cluster, store, router.system()),
      replicator_(cluster, store, retirement_, changes_,
                  {options.replicas, options.replace_after, options_.placement}),
      scrubber_(env, store, options.scrub),
      logs_(store, options.log_entries_kept),
      allocator_(store, router.system(),
                 {options.replicas, options.replace_after, options.step, options_.placement,
                  options.merge_bytes()}),
      scope_(*env.executor) {
  retirement_.on_damage_reported = [this](RangeId range) {
    replicas_.add(range);
    report(range);
  };
  orders_.on_done = std::bind_front(&Upkeep::report, this);
  store_.raise_gc_threshold = std::bind_front(&Upkeep::collect_for_clear, this);
}

void Upkeep::start() {
  reporter_.describe_node();
  allocator_.start();
  reporter_.start();
  scope_.spawn(loop());
  scope_.spawn(scrub_loop());
}

RangeQueue Upkeep::queue_for(Work work) {
  return RangeQueue(*env_.executor, [this, work](RangeId range) { return run(work, range); });
}

runtime::Task<void> Upkeep::run(Work work, RangeId range) {
  if (led(range) == nullptr) co_return;
  const Status done = co_await (this->*work)(range);
  if (!done.ok()) env_.log.info("r{}: upkeep: {}", range.value, done.to_string());
}

Replica* Upkeep::led(RangeId range) {
  Replica* replica = store_.find(range);
  return replica == nullptr || replica->leaseholder() == nullptr ? nullptr : replica;
}

void Upkeep::range_changed(RangeId range) {
  const Replica* replica = led(range);
  if (replica == nullptr) return;
  directory_.add(range);
  const Term term = replica->group().core().term();
  if (std::exchange(states_[range].lease_term, term) != term) replicas_.add(range);
  splits_.add(range);
  if (replica->merge_state().merging()) merges_.add(range);
  states_[range].bytes = store_.engine().span_stats(replica->descriptor().span).bytes;
  report(range);
  if (range == Allocator::kRange) allocator_.wake();
}

void Upkeep::report(RangeId range) {
  // Raft may be in a successor's term a moment before the lease is dropped.
  if (const Replica* replica = led(range); replica != nullptr && replica->group().core().leads()) {
    const RangeState& state = states_[range];
    reporter_.note(*replica, state.rates, state.bytes);
  } else {
    reporter_.note_released(range);
  }
}

runtime::Task<void> Upkeep::loop() {
  for (;;) {
    step();
    Status slept = co_await runtime::sleep_for(*env_.executor, options_.step);
    if (!slept.ok()) co_return;
  }
}

runtime::Task<void> Upkeep::scrub_loop() {
  for (;;) {
    co_await scrubber_.step();
    Status slept = co_await runtime::sleep_for(*env_.executor, options_.step);
    if (!slept.ok()) co_return;
  }
}

void Upkeep::step() {
  for (RangeQueue* queue : {&directory_, &replicas_, &splits_, &merges_, &leases_, &collections_})
    queue->next_step();
  const bool rests = reporter_.has_allocator() && is_at_rest(store_);
  ReplicaRound::Piece piece =
      round_.next(store_, rests ? kRestingRangesAStep : options_.idle_ranges_a_step);
  MARK_IF(!piece.ends_round, "range: upkeep leaves idle ranges to a later step");
  const std::vector<Replica*> replicas = to_look_at(std::move(piece.ranges));
  busy_.clear();
  for (Replica* replica : replicas) {
    if (replica->leaseholder() == nullptr)
      states_.erase(replica->range());
    else if (look_at(*replica))
      busy_.push_back(replica->range());
    report(replica->range());
  }
  if (piece.ends_round) {
    std::erase_if(states_, [this](const auto& entry) {
      if (led(entry.first) != nullptr) return false;
      reporter_.note_released(entry.first);
      return true;
    });
    retirement_.forget_removed();
    logs_.forget_removed();
  }
  if (const Replica* root = store_.find(kDirectoryRange)) cluster_.learn_root(root->descriptor());
  cluster_.mutable_self().ranges = store_.replicas().size();
  cluster_.mutable_self().leases = states_.size();
  write_room_.step(cluster_);
  reporter_.describe_node();
  balance_leases();
  retirement_.step(replicas);
  for (const Replica* replica : replicas) logs_.truncate(*replica);
}

std::vector<Replica*> Upkeep::to_look_at(std::vector<RangeId> in_turn) {
  std::vector<RangeId> ranges = std::move(in_turn);
  if (store_.options().planted.has<"idle_unvisited">()) ranges.clear();
  ranges.insert(ranges.end(), busy_.begin(), busy_.end());
  for (const auto& [range, group] : store_.raft().awake()) ranges.push_back(range);
  std::ranges::copy(store_.raft().take_quieted(), std::back_inserter(ranges));
  std::ranges::sort(ranges);
  ranges.erase(std::unique(ranges.begin(), ranges.end()), ranges.end());
  std::vector<Replica*> replicas;
  for (RangeId range : ranges) {
    if (Replica* replica = store_.find(range)) replicas.push_back(replica);
  }
  return replicas;
}

// True if the next step must look again.
bool Upkeep::look_at(Replica& replica) {
  const RangeId range = replica.range();
  RangeState& state = states_[range];
  bool busy = replica.leaseholder()->run_bytes() > 0;
  const auto queue_if = [&](bool due, RangeQueue& queue) {
    if (due) queue.add(range);
    busy |= due;
  };
  queue_if(!is_published(replica, state), directory_);
  queue_if(replica.merge_state().merging(), merges_);
  replica.leaseholder()->sweep_runs();
  if (store_.engine().space() != storage::Space::kPlenty) leases_.add(range);
  const bool decides = !reporter_.has_allocator();
  queue_if(replica.group().core().must_hand_over() || (decides && replicator_.has_work(replica)),
           replicas_);
  busy |= replica.conf().joint() || replica.descriptor().has_learner();
  queue_if(has_grown_too_large(replica, state), splits_);
  const RangeLoad load = replica.leaseholder()->take_load();
  measure(replica, state, load);
  if (decides) follow_traffic(replica, state, load);
  const runtime::Instant now = env_.executor->now();
  if (!state.next_collection || now >= *state.next_collection) {
    if (state.next_collection && needs_collection(replica, state)) collections_.add(range);
    state.next_collection = now + options_.collect_every;
  }
  return busy || !state.rates.is_idle();
}

bool Upkeep::is_published(const Replica& replica, const RangeState& state) {
  return state.published >= replica.descriptor().generation &&
         state.published_in == replica.group().core().term();
}

runtime::Task<Status> Upkeep::update_directory(RangeId range) {
  const Replica* replica = led(range);
  // The end of the merge does it.
  if (replica->merge_state().merging()) co_return Status();
  if (is_published(*replica, states_[range])) co_return Status();
  const RangeDescriptor descriptor = replica->descriptor();
  const Term term = replica->group().core().term();
  const Status published = co_await publish(&store_, &router_.system(), descriptor);
  if (published.ok()) {
    states_[range].published = descriptor.generation;
    states_[range].published_in = term;
  } else {
    MARK("range: the directory can't be updated");
    env_.log.info("r{}: directory not updated yet: {}", range.value, published.message());
  }
  co_return Status();
}

BatchRequest Upkeep::request_to(const RangeDescriptor& descriptor, Request request) {
  BatchRequest batch;
  batch.range = descriptor.id;
  batch.generation = descriptor.generation;
  batch.now = clock_.now();
  batch.gateway = cluster_.self();
  batch.requests.push_back(std::move(request));
  return batch;
}

runtime::Task<Status> Upkeep::replicate(RangeId range) {
  // Until another leads, nobody can finish the change that removes this replica.
  if (const raft::Raft& core = led(range)->group().core(); core.must_hand_over()) {
    if (core.transferring_to()) co_return Status();
    MARK("range: a leader that leaves hands over");
    co_return co_await changes_.hand_over(range, false);
  }
  if (reporter_.has_allocator()) co_return Status();
  co_return co_await replicator_.step(range);
}

bool Upkeep::too_large(const Replica& replica) {
  const uint64_t stored = store_.engine().span_stats(replica.descriptor().span).bytes;
  states_[replica.range()].bytes = stored;
  // The directory stays whole: nodes find it as one range.
  if (replica.range() == kDirectoryRange) return false;
  return stored + replica.leaseholder()->run_bytes() >= options_.split_bytes;
}

// The estimate may walk rows. It changes only with an entry, and when a checkpoint takes that.
bool Upkeep::has_grown_too_large(const Replica& replica, RangeState& state) {
  const std::pair now{replica.applied(), store_.engine().checkpointed_index(replica.range())};
  if (now == state.small_at) return false;
  // Measuring takes as long as many writes. So it waits until they pause, or could have mattered.
  constexpr uint64_t kMeasurementsForASplit = 256;
  const uint64_t written = replica.applied_bytes() - state.small_after_bytes;
  if (now.first != state.applied && now.second == state.small_at.second && state.bytes > 0 &&
      written < options_.split_bytes / kMeasurementsForASplit)
    return false;
  if (too_large(replica)) return true;
  state.small_at = now;
  state.small_after_bytes = replica.applied_bytes();
  return false;
}

runtime::Task<Status> Upkeep::split_if_large(RangeId range) {
  Replica* replica = led(range);
  if (!too_large(*replica)) co_return Status();
  const RangeDescriptor descriptor = replica->descriptor();
  const uint64_t loading = replica->leaseholder()->run_bytes();
  if (loading == 0 && store_.engine().middle_key(descriptor.span).empty()) co_return Status();
  const Bytes middle;
  const Result<RangeId> right =
      co_await split_range(&store_, &router_.system(), descriptor, middle);
  // Between runs that all overlap there is no border: when they are published there will be.
  if (!right.ok()) co_return loading > 0 ? Status() : right.status();
  if (*right) {
    MARK("range: a range is split for its size");
    env_.log.info("r{}: split by size; the right half is r{}", range.value, right->value);
  }
  co_return Status();
}

// What is above the limit or younger than `history` is kept for everybody (safety: gc-limit); older
// versions while an open transaction may read them, which its node tells in time, since it tells it
// twice a second.
Timestamp Upkeep::history_threshold(Timestamp limit) const {
  if (!limit) return limit;
  const Timestamp kept = std::min(limit, runtime::earlier_by(clock_.peek(), options_.history));
  const Timestamp least = runtime::earlier_by(kept, options_.history_most - options_.history);
  Timestamp threshold = kept;
  for (const auto& [id, node] : cluster_.nodes()) {
    if (node.oldest_read && cluster_.alive(id))
      threshold = std::min(threshold, std::max(node.oldest_read, least));
  }
  return threshold;
}

// Changes when a node of the range restarts.
uint64_t Upkeep::lives(const Replica& replica) const {
  uint64_t sum = 0;
  for (const ReplicaDescriptor& r : replica.descriptor().replicas) {
    if (const NodeInfo* node = cluster_.find(r.node)) sum += node->incarnation;
  }
  return sum;
}

// A threshold above it leaves no old version.
Timestamp Upkeep::garbage_until(const Replica& replica) const {
  return replica.last_written().add_micros(clock_.max_offset_micros());
}

// Even if the threshold stays. A restarted follower gets one entry: it may have lost its last batch
// unawares, which only an append shows.
bool Upkeep::needs_entry(const Replica& replica, const RangeState& state) const {
  return state.collected_in != lives(replica) || replica.leaseholder()->has_leftovers();
}

// Without a write there is no new garbage, and the range's log stands still.
bool Upkeep::needs_collection(const Replica& replica, const RangeState& state) const {
  const bool needs =
      replica.gc_threshold() <= garbage_until(replica) || needs_entry(replica, state);
  MARK_IF(!needs, "range: an unwritten range is not collected");
  return needs;
}

runtime::Task<void> Upkeep::collect_for_clear(RangeId range, Timestamp dropped) {
  const Replica* replica = led(range);
  if (replica == nullptr || replica->gc_threshold() > dropped ||
      history_threshold(Timestamp::max()) <= dropped)
    co_return;
  const Timestamp limit = co_await gc_limit();
  const Timestamp threshold = history_threshold(limit);
  if (threshold <= dropped) co_return;
  MARK("range: a range is collected for a dropped table");
  const Status done = co_await collect_to(range, threshold);
  if (!done.ok()) env_.log.info("r{}: upkeep: {}", range.value, done.to_string());
}

// Each rise of the threshold costs a log entry and a sweep over all old versions. So the further
// back the limit is, the longer are the strides: one write is followed by a few entries at most.
runtime::Task<Status> Upkeep::collect(RangeId range) {
  const Timestamp limit = co_await gc_limit();
  const Replica* replica = led(range);
  if (replica == nullptr) co_return Status();
  const uint64_t usual = runtime::earlier_by(clock_.peek(), options_.history).micros();
  const uint64_t stride = (usual - std::min(usual, limit.micros())) / kStridesOfHistory;
  Timestamp threshold = history_threshold(limit);
  if (threshold <= garbage_until(*replica) &&
      threshold.micros() <= replica->gc_threshold().micros() + stride) {
    if (!needs_entry(*replica, states_[range])) co_return Status();
    threshold = replica->gc_threshold();
  }
  co_return co_await collect_to(range, threshold);
}

runtime::Task<Status> Upkeep::collect_to(RangeId range, Timestamp threshold) {
  const GcRequest gc{threshold, runtime::earlier_by(clock_.peek(), options_.records)};
  for (int piece = 0; piece < kPiecesAStep; ++piece) {
    Replica* replica = led(range);
    if (replica == nullptr) co_return Status();
    std::shared_ptr<Leaseholder> leaseholder = replica->leaseholder();
    const uint64_t lives_before = lives(*replica);
    BatchRequest batch = request_to(replica->descriptor(), gc);
    BatchResponse response = co_await leaseholder->serve(std::move(batch), {});
    if (response.outcome == Outcome::kError) co_return response.error;
    if (response.outcome != Outcome::kOk) co_return Status();
    states_[range].collected_in = lives_before;
    leaseholder->sweep(gc.records_before);
    if (!leaseholder->collecting()) co_return Status();
    co_await runtime::yield(*env_.executor);
  }
  MARK("range: collection goes on with the next step");
  collections_.add(range);
  co_return Status();
}

runtime::Task<Status> Upkeep::move_lease(RangeId range) {
  const NodeId to = std::exchange(states_[range].move_to, NodeId());
  const MoveReason reason = states_[range].move_reason;
  // Where another can lead it, the range grows on (range/store/full_stores.h).
  if (store_.engine().space() != storage::Space::kPlenty) {
    runtime::Task<Status> left = changes_.hand_over(range, true);
    CO_RETURN_IF_ERROR(co_await std::move(left));
    if (led(range) == nullptr) co_return Status();
  }
  if (!to) co_return Status();
  if (reason == MoveReason::kTraffic) {
    if (!cluster_.alive(to)) co_return Status();
    MARK("range: a lease follows its traffic");
    env_.log.info("r{}: transferring the lease to n{}, which sends most requests", range.value,
                  to.value);
  } else {
    if (!takes_leases(to)) co_return Status();
    MARK("range: a lease moves to a node with less load");
    env_.log.info("r{}: transferring the lease to n{}, which has less load", range.value, to.value);
  }
  co_return co_await led(range)->transfer_lease(to);
}

void Upkeep::queue_move(RangeId range, NodeId to, MoveReason reason) {
  if (const Replica* r = led(range); r != nullptr && replicator_.has_placed_lease(*r)) return;
  RangeState& state = states_[range];
  state.move_to = to;
  state.move_reason = reason;
  leases_.add(range);
}

// The lease moves, with damping, to the node that sends most of the range's requests.
void Upkeep::follow_traffic(const Replica& replica, RangeState& state, const RangeLoad& load) {
  NodeId favourite;
  if (load.requests >= options_.lease_requests_least) {
    for (const auto& [node, requests] : load.by_gateway) {
      if (static_cast<double>(requests) >=
          options_.lease_majority * static_cast<double>(load.requests))
        favourite = node;
    }
  }
  if (!favourite || favourite == cluster_.self() || favourite != state.favourite) {
    state.favourite = favourite;
    state.favoured = 0;
    return;
  }
  const runtime::Instant now = env_.executor->now();
  if (++state.favoured < kFavouredSteps || now - state.lease_moved < kLeaseRest ||
      !cluster_.alive(favourite)) {
    return;
  }
  if (const NodeInfo* node = cluster_.find(favourite); node != nullptr && !node->takes_leases())
    return;
  if (space_at(cluster_, favourite) != storage::Space::kPlenty) return;
  for (const auto& r : replica.descriptor().replicas) {
    if (r.node != favourite || !r.may_hold_lease()) continue;
    state.lease_moved = now;
    queue_move(replica.range(), favourite, MoveReason::kTraffic);
  }
}

void Upkeep::measure(const Replica& replica, RangeState& state, const RangeLoad& load) {
  const runtime::Instant now = env_.executor->now();
  const runtime::Duration elapsed = state.measured ? now - *state.measured : options_.step;
  const double seconds = std::chrono::duration<double>(elapsed).count();
  state.rates.add(load.by_gateway, seconds);
  state.rates.yields.add(static_cast<double>(load.yields), seconds);
  const LogIndex before = std::exchange(state.applied, replica.applied());
  if (state.measured)
    state.rates.entries.add(static_cast<double>(state.applied.value - before.value), seconds);
  if (!state.measured || state.rates.top_share() >= options_.lease_majority - kDominanceMargin)
    state.movable_from = now + options_.balance_after;
  state.measured = now;
}

bool Upkeep::takes_leases(NodeId node) const {
  const NodeInfo* info = cluster_.find(node);
  return node != cluster_.self() && info != nullptr && info->load && info->takes_leases() &&
         !info->leaving && cluster_.is_up(node) &&
         space_at(cluster_, node) == storage::Space::kPlenty;
}

std::vector<NodeId> Upkeep::lease_targets(const Replica& replica) const {
  std::vector<NodeId> targets;
  for (const ReplicaDescriptor& r : replica.descriptor().replicas) {
    if (r.is_learner()) return {};  // its replicas are changing
    if (takes_leases(r.node) && changes_.takes_lease(replica, r)) targets.push_back(r.node);
  }
  return targets;
}

// Also publishes this node's load.
std::vector<LeaseMove> Upkeep::plan_balance() {
  const runtime::Instant now = env_.executor->now();
  double own = 0;
  std::vector<MovableLease> leases;
  for (RangeId range : busy_) {
    const RangeState& state = states_.at(range);
    const double load = state.rates.total();
    own += load;
    if (load > 0 && now >= state.movable_from)
      leases.push_back({range, load, lease_targets(*led(range))});
  }
  cluster_.mutable_self().load = static_cast<uint64_t>(own);
  std::map<NodeId, double> others;
  for (const auto& [id, node] : cluster_.nodes()) {
    if (takes_leases(id)) others[id] = static_cast<double>(*node.load);
  }
  return plan_lease_moves(own, std::move(others), std::move(leases),
                          static_cast<double>(options_.balance_load_least));
}

// The wait begins again after each round of moves, so the next one sees their effect.
void Upkeep::balance_leases() {
  const std::vector<LeaseMove> moves = plan_balance();
  if (moves.empty() || reporter_.has_allocator()) {
    unbalanced_since_.reset();
    return;
  }
  const runtime::Instant now = env_.executor->now();
  if (!unbalanced_since_) unbalanced_since_ = now;
  if (now - *unbalanced_since_ < options_.balance_after) return;
  unbalanced_since_.reset();
  for (const LeaseMove& move : moves) queue_move(move.range, move.to, MoveReason::kLoad);
}

}  // namespace quorate::range
