#include "range/store/store.h"

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/cluster/store_history.h"
#include "range/concurrency/written_keys.h"
#include "range/eval/latch_plan.h"
#include "range/keys.h"
#include "range/serve/commit_queue.h"
#include "range/store/full_stores.h"
#include "range/store/store_internal.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"
#include "runtime/shield.h"
#include "storage/lmdb/row_block.h"

namespace quorate::range {
namespace {

constexpr auto kReapPause = std::chrono::milliseconds(20);
constexpr size_t kTransfersBeside = 64;

template <class R>
const R* sole_request(const BatchRequest& batch) {
  return batch.requests.size() == 1 ? std::get_if<R>(&batch.requests.front()) : nullptr;
}

// Who gets the lease of a node that drains; zero: nobody can.
NodeId lease_taker(const Cluster& cluster, const Replica& replica) {
  std::vector<NodeId> takers;
  for (const auto& r : replica.descriptor().replicas) {
    const NodeInfo* node = cluster.find(r.node);
    const bool usable =
        r.node != replica.node() && r.role == ReplicaRole::kVoter && cluster.is_up(r.node);
    if (usable && node != nullptr && node->takes_leases()) takers.push_back(r.node);
  }
  const auto full = [&](NodeId n) { return space_at(cluster, n) != storage::Space::kPlenty; };
  if (!std::all_of(takers.begin(), takers.end(), full)) std::erase_if(takers, full);
  return takers.empty() ? NodeId() : takers[replica.range().value % takers.size()];
}

}  // namespace

Store::Store(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc, Cluster& cluster,
             Options options)
    : env_(env),
      clock_(clock),
      rpc_(rpc),
      cluster_(cluster),
      options_(std::move(options)),
      sender_(env, *this, options_.limits.snapshot_rate),
      incoming_(env, options_.limits.snapshot_rate),
      child_leases_(*env.executor),
      scope_(*env.executor) {
  env_.network->receive(runtime::Channel::kRaft, [this](runtime::PeerId, BytesView frame) {
    if (raft_ != nullptr) raft_->receive(frame);
  });
  env_.network->receive(runtime::Channel::kLiveness, [this](runtime::PeerId, BytesView frame) {
    if (raft_ != nullptr) liveness_->receive(frame);
  });
  rpc_.handle(Method::kSnapshot, [this](runtime::PeerId, Bytes request) {
    return on_snapshot_chunk(std::move(request));
  });
  rpc_.handle(Method::kVoter, [this](runtime::PeerId, Bytes request) {
    return on_voter_query(std::move(request));
  });
  rpc_.handle(Method::kHistory, [this](runtime::PeerId, Bytes request) {
    return on_history_query(std::move(request));
  });
  rpc_.handle(Method::kBatch, [this](runtime::PeerId from, Bytes request) {
    return on_batch(from, std::move(request));
  });
}

runtime::Task<Result<Bytes>> Store::on_batch(runtime::PeerId from, Bytes encoded) {
  auto request = std::make_shared<BatchRequest>();
  CO_RETURN_IF_ERROR(proto::decode(encoded, *request));
  if (raft_ == nullptr) co_return unavailable("the store is not open yet");
  BatchResponse response;
  const std::optional<RefusedCommits::Attempt> commit = RefusedCommits::attempt_of(*request);
  if (const BatchResponse* refusal = commit ? refused_.find(*commit) : nullptr) {
    MARK("range: a copy of a refused commit comes");
    response = *refusal;
  } else if (!serve_in_place(*request, &response)) {
    response = co_await large_reads_.serve(from, std::move(request));
    if (commit) refused_.note(*commit, response);
  }
  co_return proto::encode(response);
}

// One read that nothing stands in the way of (docs/decisions/0012).
bool Store::serve_in_place(const BatchRequest& request, BatchResponse* response) {
  if (request.requests.size() != 1 || !request.txn.read_ts) return false;
  const auto* get = std::get_if<GetRequest>(&request.requests[0]);
  const auto* scan = std::get_if<ScanRequest>(&request.requests[0]);
  if (get == nullptr && (scan == nullptr || scan->bytes_max != 0)) return false;
  Leaseholder* leaseholder = local_leaseholder(request.range);
  if (leaseholder == nullptr || !clock_.update(request.now).ok()) return false;
  const Leaseholder::Reader reader{request.txn, request.gateway};
  Response& answer = response->responses.emplace_back();
  const bool answered =
      get != nullptr ? leaseholder->try_get(reader, get->view(), &answer.emplace<GetResponse>())
                     : leaseholder->try_scan(reader, *scan, &answer.emplace<ScanResponse>());
  if (!answered) {
    response->responses.clear();
    return false;
  }
  response->store = options_.id;
  response->now = clock_.peek();
  return true;
}

Store::~Store() {
  env_.network->receive(runtime::Channel::kRaft, nullptr);
  env_.network->receive(runtime::Channel::kLiveness, nullptr);
  // A leaseholder's own task may hold on to it, by a batch that it sent to its own range.
  std::vector<std::shared_ptr<Leaseholder>> all = std::move(retired_);
  for (auto& [range, replica] : replicas_) {
    if (auto leaseholder = replica->leaseholder()) all.push_back(std::move(leaseholder));
  }
  for (const auto& leaseholder : all) leaseholder->abandon();
  all.clear();
  scope_.cancel_all();
  commit_queue_.reset();
  replicas_.clear();
  raft_.reset();
  liveness_.reset();
  history_.reset();
}

void Store::send_to_store(StoreId to, runtime::Channel channel, Bytes frame) {
  // One store a node: they bear the same number.
  runtime::PeerId peer = cluster_.peer(NodeId(to.value));
  if (peer != 0) env_.network->send(peer, channel, std::move(frame));
}

runtime::Task<Status> Store::open(std::unique_ptr<storage::CheckpointStore> checkpoint,
                                  ConflictResolver& resolver) {
  resolver_ = &resolver;
  storage::EngineOptions engine_options = options_.engine;
  engine_options.log_holds_all = cluster_.is_witness();
  if (cluster_.is_witness()) engine_options.large_memtable_bytes = 0;
  // Checkpoints are written during a migration too, and the earlier release may come back then
  // (safety: version-gate).
  engine_options.may_store_times = [this] {
    return cluster_.version().gate().may_be_active(Version::kThirdRelease);
  };
  engine_options.may_store_blocks = [this] {
    return cluster_.version().gate().active(Version::kFourthRelease);
  };
  CO_ASSIGN_OR_RETURN(engine_,
                      co_await storage::Engine::open(env_, engine_options, std::move(checkpoint)));
  written_keys_ = std::make_unique<WrittenKeys>(*env_.executor, options_.limits.written_key_bytes);
  commit_queue_ =
      std::make_unique<CommitQueue>(env_, options_.id, clock_, *engine_, options_.planted);
  births_ = std::make_unique<Births>(engine_->log());
  CO_RETURN_IF_ERROR(co_await open_history());
  Liveness::Options liveness_options = options_.liveness;
  liveness_options.store = options_.id;
  liveness_options.planted = options_.planted;
  liveness_ = std::make_unique<Liveness>(
      env_, engine_->log(), *history_, clock_, liveness_options, [this](StoreId to, Bytes frame) {
        send_to_store(to, runtime::Channel::kLiveness, std::move(frame));
      });
  // Behind slow links, a transfer of a lease may time out again and again.
  liveness_->wants_support = [this] { return !cluster_.is_behind_slow_links(); };
  liveness_->on_change = [this](StoreId peer) {
    if (raft_ != nullptr) raft_->wake_groups_with(peer);
  };
  CO_ASSIGN_OR_RETURN(const Timestamp stored_time, liveness_->load());
  CO_RETURN_IF_ERROR(co_await settle_clock(stored_time));
  CO_RETURN_IF_ERROR(co_await start_liveness_and_ask_peers());
  raft::MultiRaft::Options raft_options{options_.id, options_.raft_tick, options_.raft_pace};
  raft_ = std::make_unique<raft::MultiRaft>(
      env_, engine_->log(), clock_, liveness_->view(), raft_options,
      [this](raft::RaftFrame& frame) { send_raft_frame(frame); },
      [this](Status s) {
        if (s.code() == StatusCode::kCorruption)
          scope_.spawn(stop_damaged(std::move(s)));
        else if (on_failure)
          on_failure(s);
      });
  raft_->admits = [this](const raft::RaftFrame& frame) {
    return history_->admit(frame.from, frame.history) && !history_->awaits_recovery();
  };
  raft_->crowded = crowded;
  raft_->shuns_leases = [this] { return cluster_.is_behind_slow_links(); };
  raft_->apply_stalled = [this] { return engine_->apply_stalled(); };
  raft_->wait_for_room = [this] { return engine_->wait_for_room({}, runtime::Instant::never()); };
  raft_->unknown = [this](StoreId from, raft::Message m) { on_stray(from, std::move(m)); };
  for (RangeId range : engine_->log().ranges()) CO_RETURN_IF_ERROR(co_await start_replica(range));
  finish_removals();
  raft_->start();
  if (history_->awaits_recovery()) scope_.spawn(await_recovery());
  co_return Status();
}

// Those that a replica can't begin without.
Status Store::check_records(RangeId range) {
  auto view = engine_->view();
  auto it = view->plains(storage::Keyspace::kRange, keys::range_records_span(range));
  while (it->valid()) it->next();
  return it->status();
}

runtime::Task<Status> Store::start_replica(RangeId range) {
  storage::LogStore& log = engine_->log();
  const ReplicaId id = log.replica(range);
  if (!id) co_return Status();  // a tombstone
  CO_ASSIGN_OR_RETURN(const BirthRecord birth, births_->of(range));
  if (Status records = check_records(range); records.code() == StatusCode::kCorruption) {
    env_.log.error("r{}: {}", range.value, records.message());
    log.set_damaged(range);
  }
  for (const auto& damaged : log.damaged()) {
    if (damaged.range != range || options_.planted.has<"damaged_goes_on">()) continue;
    // Its extent may hold acknowledged entries and votes: it must not speak again under this id.
    MARK("range: a start finds a damaged replica");
    env_.log.error("r{}: replica {} is damaged; it stays down until it is replaced", range.value,
                   id.value);
    CO_ASSIGN_OR_RETURN(auto stored, stored_descriptor(range));
    if (stored) {
      damaged_spans_[range] = stored->span;
    } else if (birth.descriptor.id) {
      // Its parent's split has yet to be applied again, and its rows come with it.
      MARK("range: a damaged replica is known by its birth alone");
      damaged_spans_[range] = birth.descriptor.span;
    }
    co_return Status();
  }
  if (birth.parent && engine_->applied_index(birth.parent) < birth.parent_index &&
      !options_.planted.has<"child_before_parent">()) {
    if (birth.parent_index != kNeverBorn && log.replica(birth.parent)) {
      MARK("range: a child waits for its parent after a start");
      unborn_[range] = birth;
    } else
      orphan(range, birth);
    co_return Status();
  }
  RangeDescriptor descriptor = birth.descriptor;
  raft::Start start;
  start.conf = birth.conf;
  {
    auto view = engine_->view();
    CO_ASSIGN_OR_RETURN(auto known,
                        view->plain(storage::Keyspace::kRange,
                                    keys::range_record_key(range, keys::RangeRecord::kDescriptor)));
    if (known) CO_RETURN_IF_ERROR(decode(*known, descriptor));
    CO_ASSIGN_OR_RETURN(auto conf,
                        view->plain(storage::Keyspace::kRange,
                                    keys::range_record_key(range, keys::RangeRecord::kConf)));
    if (conf) {
      CO_RETURN_IF_ERROR(decode(*conf, start.conf));
    } else if (start.conf.stores.empty()) {
      start.conf = conf_of(descriptor);
    }
  }
  // A newcomer that crashed before its first snapshot was installed: the next one finds its hard
  // state.
  if (!descriptor.id) {
    MARK("range: a newcomer without its first snapshot starts again");
    co_return Status();
  }
  if (Bytes kept = log.hard_state(range); !kept.empty())
    CO_RETURN_IF_ERROR(decode(kept, start.hard_state));
  start.applied = engine_->applied_index(range);
  // What a child of ours was born from is committed, whatever this replica still knew of it.
  for (const auto& [other, child] : births_->children_of(range))
    start.hard_state.commit = std::max(start.hard_state.commit, child.parent_index);
  start.hard_state.commit =
      std::max(std::min(start.hard_state.commit, log.last_index(range)), start.applied);
  if (options_.planted.has<"replay_all">()) start.hard_state.commit = log.last_index(range);
  const bool alone =
      start.conf.voters.size() == 1 && start.conf.voters.contains(id) && !start.conf.joint();
  Replica& replica = add_replica(id, std::move(descriptor), start.conf);
  replica.start(start);
  if (alone) replica.group().campaign();  // nobody to wait for
  co_return Status();
}

Replica& Store::add_replica(ReplicaId id, RangeDescriptor descriptor, raft::ConfState conf) {
  const RangeId range = descriptor.id;
  CHECK_RULE("replica-id", options_.planted, id >= engine_->log().tombstone(range));
  strays_.erase(range);
  by_start_[descriptor.span.start] = range;
  auto replica = std::make_unique<Replica>(*this, id, std::move(descriptor), std::move(conf));
  Replica& added = *replica;
  CHECK(replicas_.emplace(range, std::move(replica)).second);
  replica_changed(range);
  return added;
}

runtime::Task<Status> Store::bootstrap() {
  CHECK(replicas_.empty());
  const Bytes directory_start, system_start(1, keys::kSystemPrefix),
      tables_start(1, keys::kTablePrefix);
  const std::pair<Bytes, Bytes> spans[] = {
      {directory_start, system_start}, {system_start, tables_start}, {tables_start, Bytes()}};
  uint64_t next = 1;
  for (const auto& [start, end] : spans) {
    BirthRecord birth;
    RangeDescriptor& d = birth.descriptor;
    d.id = RangeId(next++);
    d.span = {start, end};
    d.generation = 1;
    d.replicas = {{options_.node, options_.id, ReplicaId(1), ReplicaRole::kVoter}};
    d.next_replica = ReplicaId(2);
    birth.conf = conf_of(d);
    birth.index = kBirthIndex;
    birth.term = kBirthTerm;
    engine_->log().reset(d.id, ReplicaId(1), kBirthIndex, kBirthTerm);
    raft::HardState hard;
    hard.term = kBirthTerm;
    hard.commit = kBirthIndex;
    engine_->log().set_hard_state(d.id, ReplicaId(1), encode(hard));
    births_->put(d.id, birth);
  }
  CO_RETURN_IF_ERROR(co_await engine_->log().sync());
  for (uint64_t range = 1; range < next; ++range) {
    CO_RETURN_IF_ERROR(co_await start_replica(RangeId(range)));
    find(RangeId(range))->group().campaign();
  }
  co_return Status();
}

Replica* Store::find(RangeId range) {
  auto it = replicas_.find(range);
  return it == replicas_.end() ? nullptr : it->second.get();
}

Replica* Store::find_by_key(BytesView key) {
  auto it = by_start_.upper_bound(Bytes(key));
  if (it == by_start_.begin()) return nullptr;
  Replica* replica = find(std::prev(it)->second);
  return replica != nullptr && replica->descriptor().span.contains(key) ? replica : nullptr;
}

Replica* Store::first_led(const KeySpan& span) {
  auto it = by_start_.upper_bound(span.start);
  if (it != by_start_.begin()) --it;
  for (; it != by_start_.end() && (span.end.empty() || it->first < span.end); ++it) {
    Replica* replica = find(it->second);
    if (replica != nullptr && replica->leaseholder() != nullptr &&
        replica->descriptor().span.overlaps(span))
      return replica;
  }
  return nullptr;
}

Replica* Store::find_readable(RangeId range) {
  Replica* replica = find(range);
  if (replica == nullptr || !replica->started() || cluster_.is_witness()) return nullptr;
  const auto kept = kept_damaged_.find(range);
  const bool damaged = !engine_->health().ok() || suspects_.contains(range) ||
                       (kept != kept_damaged_.end() && kept->second == replica->id());
  // A snapshot's rows come before the replica knows their span and GC threshold.
  const bool installs =
      incoming_.complete(range) != nullptr || replica->group().core().log().pending_snapshot();
  return damaged || installs ? nullptr : replica;
}

std::map<RangeId, std::shared_ptr<Leaseholder>> Store::contended() {
  std::erase_if(contended_, [this](RangeId range) {
    const Leaseholder* leaseholder = local_leaseholder(range);
    return leaseholder == nullptr || !leaseholder->has_lock_waiters();
  });
  std::map<RangeId, std::shared_ptr<Leaseholder>> out;
  for (RangeId range : contended_) out.emplace(range, find(range)->leaseholder());
  return out;
}

Leaseholder* Store::local_leaseholder(RangeId range) {
  Replica* replica = find(range);
  return replica == nullptr ? nullptr : replica->leaseholder().get();
}

runtime::Task<BatchResponse> Store::serve(std::shared_ptr<const BatchRequest> request,
                                          runtime::CancelToken token) {
  const RangeId range = request->range;
  BatchResponse response;
  Replica* replica = find(range);
  if (replica != nullptr && replica->awaits_first_lease()) {
    // The wait ends with the store, whoever the caller is.
    runtime::Shield<Status> waiting(scope_, wait_for_child_lease(range, token));
    (void)co_await waiting;
    replica = find(range);
  }
  const bool splits = sole_request<SplitRequest>(*request) != nullptr;
  std::shared_ptr<Leaseholder> leaseholder = replica == nullptr ? nullptr : replica->leaseholder();
  if (leaseholder == nullptr) {
    response.outcome = Outcome::kNotLeaseholder;
    response.now = clock_.now();
    if (replica != nullptr) {
      response.leaseholder = replica->leader_node();
      response.descriptors.push_back(replica->descriptor());
    } else if (const auto start = absorbed_starts_.find(range); start != absorbed_starts_.end()) {
      MARK("range: a batch comes for a range that was absorbed");
      if (const Replica* heir = find_by_key(start->second))
        response.descriptors.push_back(heir->descriptor());
    }
    co_return response;
  }
  if (may_write(*request) && one_phase_commit_of(*request) == nullptr) {
    // A write that went with its caller would never release its latches (safety: write-ends).
    runtime::Shield<BatchResponse> write(
        scope_, serve_write(leaseholder, std::move(request), std::move(token)));
    response = co_await write;
  } else {
    response = co_await leaseholder->serve(std::move(request), std::move(token));
  }
  if (response.outcome == Outcome::kError && response.error.code() == StatusCode::kCorruption)
    suspects_.insert(range);
  if (response.outcome == Outcome::kRangeMismatch || (splits && response.outcome == Outcome::kOk)) {
    // Most often the range has split here: tell of the other half too.
    replica = find(range);
    if (replica != nullptr) {
      response.descriptors = {replica->descriptor()};
      Replica* right = replica->descriptor().span.end.empty()
                           ? nullptr
                           : find_by_key(replica->descriptor().span.end);
      if (right != nullptr) response.descriptors.push_back(right->descriptor());
    }
  }
  co_return response;
}

runtime::Task<BatchResponse> Store::serve_write(std::shared_ptr<Leaseholder> leaseholder,
                                                std::shared_ptr<const BatchRequest> request,
                                                runtime::CancelToken token) {
  const auto* clear = sole_request<ClearRequest>(*request);
  if (clear == nullptr) co_return co_await leaseholder->serve(std::move(request), std::move(token));
  if (raise_gc_threshold) co_await raise_gc_threshold(request->range, clear->dropped);
  BatchResponse response = co_await leaseholder->serve(request, token);
  const Replica* replica = find(request->range);
  if (response.outcome != Outcome::kOk || replica == nullptr || !replica->merge_state().pinned ||
      !clear->span.contains(replica->descriptor().span.start))
    co_return response;
  MARK("range: a border goes with its dropped table");
  BatchRequest unpin = *request;
  unpin.requests[0] = MergeRequest{MergeStep::kUnpin, replica->descriptor().span.start};
  BatchResponse unpinned = co_await leaseholder->serve(std::move(unpin), std::move(token));
  if (unpinned.outcome != Outcome::kOk) co_return unpinned;
  co_return response;
}

std::vector<RangeStatus> Store::status() {
  std::vector<RangeStatus> out;
  for (const auto& [range, replica] : replicas_) {
    if (!replica->started()) {
      // Its parent has given up these keys already.
      if (replica->awaits_first_lease())
        out.push_back({.descriptor = replica->descriptor(), .node = options_.node});
      continue;
    }
    const raft::Raft& core = replica->group().core();
    RangeStatus s;
    s.descriptor = replica->descriptor();
    s.leads = replica->leaseholder() != nullptr;
    s.leaseholder = replica->leader_node();
    s.term = core.term();
    s.applied = replica->applied();
    s.commit = core.log().committed();
    s.last = engine_->log().last_index(range);
    storage::SpanStats stats = engine_->span_stats(s.descriptor.span);
    s.bytes = stats.bytes;
    s.rows = stats.rows;
    s.node = options_.node;
    if (cluster_.is_witness()) s.first = engine_->log().first_index(range);
    out.push_back(std::move(s));
  }
  return out;
}

runtime::Task<Status> Store::drain(runtime::Instant deadline) {
  for (;;) {
    std::vector<RangeId> held;
    for (const auto& [range, replica] : replicas_) {
      if (replica->leaseholder() != nullptr) held.push_back(range);
    }
    if (held.empty()) co_return Status();
    bool nobody = true;
    for (auto next = held.begin(); next != held.end();) {
      std::vector<runtime::Task<Status>> transfers;
      for (; next != held.end() && transfers.size() < kTransfersBeside; ++next) {
        Replica* replica = find(*next);
        if (replica == nullptr || replica->leaseholder() == nullptr) continue;
        if (const NodeId to = lease_taker(cluster_, *replica))
          transfers.push_back(replica->transfer_lease(to));
      }
      nobody &= transfers.empty();
      const std::vector<Status> outcomes =
          co_await runtime::when_all(*env_.executor, std::move(transfers));
      for (const Status& moved : outcomes) {
        if (!moved.ok()) env_.log.info("drain: {}", moved.message());
      }
    }
    if (nobody) {
      MARK("range: nobody can take a draining node's leases");
      co_return unavailable("no other node can take the leases");
    }
    if (env_.executor->now() >= deadline)
      co_return deadline_exceeded("drain did not finish in time");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(50)));
  }
}

Status Store::health() const {
  if (engine_ == nullptr) return unavailable("the store is not open");
  return engine_->health();
}

void Store::lease_dropped(std::shared_ptr<Leaseholder> leaseholder) {
  retired_.push_back(std::move(leaseholder));
  if (std::exchange(reaping_, true)) return;
  scope_.spawn(reap_retired());
}

// Destroys leaseholders in a step of its own, when no batch holds on to them. The last batch must
// not do it: its caller may be one of the leaseholder's own tasks (a recovery that ends a
// transaction in its own range), which would go while it waits for that very batch.
runtime::Task<void> Store::reap_retired() {
  while (!retired_.empty()) {
    (void)co_await runtime::sleep_for(*env_.executor, kReapPause);
    std::vector<std::shared_ptr<Leaseholder>> gone;
    for (auto& leaseholder : retired_) {
      if (leaseholder.use_count() == 1) gone.push_back(std::move(leaseholder));
    }
    std::erase(retired_, nullptr);
  }
  reaping_ = false;
}

void Store::replica_changed(RangeId range) {
  std::set<StoreId> named;
  if (const Replica* replica = find(range)) {
    for (const auto& r : replica->descriptor().replicas) named.insert(r.store);
    if (replica->started())
      for (const auto& [id, store] : replica->conf().stores) named.insert(store);
  }
  peers_.set(range, named);
  liveness_->set_peers(peers_.all());
}

}  // namespace quorate::range
