#include "range/serve/leaseholder.h"

#include <algorithm>

#include "base/limits.h"
#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/commit_checks.h"
#include "range/eval/early_lookups.h"
#include "range/eval/evaluation.h"
#include "range/eval/runs.h"
#include "range/interleaving.h"
#include "range/keys.h"
#include "range/serve/admission.h"
#include "range/serve/cold_rows.h"
#include "range/serve/commit_parts.h"
#include "range/serve/commit_queue.h"
#include "range/serve/commit_service.h"
#include "range/serve/intent_resolver.h"
#include "range/serve/key_sample.h"
#include "range/serve/lease.h"
#include "range/serve/lease_history.h"
#include "range/tracing/batch_trace.h"
#include "range/wire/messages.h"
#include "runtime/store_lock.h"
#include "runtime/sync.h"

namespace quorate::range {

namespace {

using runtime::CancelToken;
using runtime::Task;

// One batch on its way. Lives in serve()'s frame.
struct ServedBatch {
  ServedBatch(Lease& lease, std::shared_ptr<const BatchRequest> r)
      : shared(std::move(r)),
        request(*shared),
        eval{.context = lease.context,
             .state = lease.state,
             .planted = lease.planted,
             .txn = request.txn},
        trace(request, lease.executor, out),
        claim(lease) {
    eval.may_yield = eval.may_detach = !admission.writes();
    eval.refuses_large_rows = request.refuses_large_rows;
  }
  ServedBatch(const ServedBatch&) = delete;

  const std::shared_ptr<const BatchRequest> shared;
  const BatchRequest& request;
  Evaluation eval;
  BatchResponse out;
  BatchTrace trace;
  Claim claim;
  Admission admission{request, claim};
  // The request that is evaluated next, and how far it has come. Batches that may write begin
  // again from the first after every wait; others go on where they were, since what they have read
  // can't change any more.
  size_t next = 0;
  size_t bytes = 0;  // of the responses before it
  Progress progress;
};

bool latches_all_records(const Request& request) {
  const auto* merge = std::get_if<MergeRequest>(&request);
  return std::holds_alternative<SplitRequest>(request) ||
         std::holds_alternative<GcRequest>(request) || (merge != nullptr && merge->latches_range());
}

// After a merge, the keys of one half may have a tighter bound than the whole range.
Timestamp bound_of_reads(const LeaseHistory& history, const BatchRequest& batch,
                         const KeySpan& range) {
  Timestamp bound;
  for (const Request& request : batch.requests) {
    KeySpan span = range;
    if (const auto* scan = std::get_if<ScanRequest>(&request)) span = scan->span;
    if (const auto* get = std::get_if<GetRequest>(&request); get != nullptr && !get->keys.empty())
      span = {std::ranges::min(get->keys), key_successor(std::ranges::max(get->keys))};
    bound.forward(history.bound(span, batch.clocks));
  }
  return bound;
}

// Whether the batch is a coordinator's clean-up, which no client waits for. A reader that has met an
// intent also resolves it, but without `unlock`.
bool only_cleans_up(const BatchRequest& batch) {
  return std::ranges::all_of(batch.requests, [](const Request& request) {
    const auto* resolve = std::get_if<ResolveRequest>(&request);
    return resolve != nullptr && (resolve->unlock || resolve->keys.empty());
  });
}

bool reads_changes(const BatchRequest& batch) {
  return batch.requests.size() == 1 && std::holds_alternative<ChangesRequest>(batch.requests[0]);
}

class LeaseholderImpl final : public Leaseholder {
 public:
  LeaseholderImpl(ReplicaContext& context, ConflictResolver& resolver, Timestamp low_water,
                  PlantedBugs planted)
      : lease_(context, low_water, planted),
        resolver_(resolver),
        history_(context.store(), low_water, planted) {
    if (lease_.planted.has<"forget_reads">()) lease_.state.reads = TimestampCache(Timestamp());
    count_intents();
    lease_.promises.inherit();
  }
  ~LeaseholderImpl() override { intents_.abandon(); }

  using Leaseholder::serve;
  Task<BatchResponse> serve(std::shared_ptr<const BatchRequest> request,
                            CancelToken token) override;
  // Called in place by statements, whose defects are contained: none of these may be one of them.
  bool try_get(const Reader& reader, const GetView& get, GetResponse* out) noexcept override;
  bool try_scan(const Reader& reader, const ScanRequest& scan, ScanResponse* out) noexcept override;
  void close(NodeId successor_hint) override;
  CommitParts& parts() override { return parts_; }
  void count(const BatchRequest& batch) override {
    count_request(batch.gateway);
    if (sample_ != nullptr && one_phase_commit_of(batch)->others.empty()) sample_->add(batch);
  }
  void abandon() override {
    intents_.abandon();
    parts_.abandon();
    lease_.promises.abandon();
  }
  std::unique_ptr<Leaseholder> split_off(ReplicaContext& right, Bytes at) override;
  Bytes export_locks() override;
  Status import_locks(BytesView blob) override;
  bool can_export_locks() const override { return lease_.state.locks.exports_all(); }
  std::vector<LockInfo> locks() const override { return lease_.state.locks.list(); }
  std::vector<LockInfo> contended_locks() const override {
    std::vector<LockInfo> out = lease_.state.locks.list(true);
    intents_.list_waits(out);
    return out;
  }
  bool has_lock_waiters() const override {
    return lease_.state.locks.has_waiters() || intents_.has_waiters();
  }
  std::vector<LockUse> lock_uses(const LockQuery& q) const override {
    return lease_.state.locks.uses(q);
  }
  Kept kept() const override {
    return {lease_.state.recent.size(), lease_.state.reads.spans(), lease_.state.reads.slots(),
            lease_.state.runs.size()};
  }
  bool abort_waits(TxnId victim, Status reason) override {
    const bool for_intent = intents_.abort_waits(victim, reason);
    return lease_.state.locks.abort_waits(victim, reason) || for_intent;
  }
  std::vector<TxnHeader> lock_holders() const override { return lease_.state.locks.holders(); }
  void drop_locks(TxnId txn) override;
  bool collecting() const override { return !lease_.state.collect_from.empty(); }
  bool has_leftovers() const override;
  RangeLoad take_load() override {
    requests_taken_ += load_.requests;
    return std::exchange(load_, RangeLoad());
  }
  void sample_keys(std::shared_ptr<KeySample> sample) override { sample_ = std::move(sample); }
  uint64_t requests() const override { return requests_taken_ + load_.requests; }
  uint64_t run_bytes() const override { return lease_.state.runs.bytes(); }
  void sweep_runs() override { intents_.sweep_runs(); }
  void sweep(Timestamp before) override { intents_.sweep(before); }

 private:
  template <class KeyOrSpan>
  bool free_to_read(const KeyOrSpan& rows, Timestamp at) {
    return lease_.latches.free_to_read(LatchSpace::kRows, rows, at) ||
           lease_.planted.has<"read_past_latches">();
  }
  bool open_in_place(Evaluation& e);
  template <class IsFree, class Read>
  bool read_in_place(Evaluation& e, NodeId gateway, LockMode lock, IsFree is_free, Read read);
  void set_uncertainty(Evaluation& e, const LeaseView& lease);
  Task<BatchResponse> serve_batch(std::shared_ptr<const BatchRequest> request, CancelToken token);
  bool arrive(ServedBatch& batch);
  bool may_serve(ServedBatch& batch, Admitted admitted);
  Verdict evaluate(ServedBatch& batch);
  Verdict evaluate_one(ServedBatch& batch);
  Task<void> propose(ServedBatch& batch);
  void take_effect(ServedBatch& batch);
  void take_runs_effect(ServedBatch& batch);
  Bytes split_point(const Bytes& wanted);
  Task<Status> reshape(Request request);
  Task<void> administer(ServedBatch& batch, CancelToken token);
  void answer_error(ServedBatch& batch, Status error);
  void answer_not_leaseholder(ServedBatch& batch, NodeId hint);

  void count_intents();
  void count_request(NodeId gateway, uint64_t weight = 1);

  Lease lease_;
  ConflictResolver& resolver_;
  LeaseHistory history_;
  CommitParts parts_{lease_, resolver_};
  std::shared_ptr<KeySample> sample_;
  RangeLoad load_;  // under the range's lock
  uint64_t requests_taken_ = 0;
  alignas(64) IntentResolver intents_{lease_, *this, resolver_};
};

Task<BatchResponse> LeaseholderImpl::serve(std::shared_ptr<const BatchRequest> request,
                                           CancelToken token) {
  CHECK(runtime::on_store_core());
  if (one_phase_commit_of(*request) != nullptr)
    return serve_commit({lease_, intents_, history_}, std::move(request), std::move(token));
  return serve_batch(std::move(request), std::move(token));
}

Task<BatchResponse> LeaseholderImpl::serve_batch(std::shared_ptr<const BatchRequest> request,
                                                 CancelToken token) {
  // A change read comes to every range, and is no load: an idle range stays idle.
  const bool changes = reads_changes(*request);
  if (!changes) count_request(request->gateway);
  if (!changes && sample_ != nullptr) sample_->add(*request);
  ServedBatch batch(lease_, std::move(request));
  if (!arrive(batch)) co_return std::move(batch.out);
  if (std::holds_alternative<SplitRequest>(batch.request.requests[0]) ||
      std::holds_alternative<MergeRequest>(batch.request.requests[0]) ||
      std::holds_alternative<TransferLeaseRequest>(batch.request.requests[0])) {
    co_await administer(batch, token);
    co_return std::move(batch.out);
  }
  for (;;) {
    const bool has_closed = changes && batch.progress.begun;
    Admitted admitted = has_closed ? batch.admission.check() : batch.admission.try_enter();
    if (admitted == Admitted::kMustWait)
      admitted = co_await batch.admission.enter(token, &batch.trace);
    batch.trace.resumed();
    if (!may_serve(batch, admitted)) break;
    const Verdict verdict = evaluate(batch);
    if (verdict == Verdict::kDone) {
      if (std::holds_alternative<CommitRequest>(batch.request.requests[0]))
        batch.admission.commit_evaluated(batch.eval.need);
      if (!batch.eval.need) co_await propose(batch);
      break;
    }
    batch.claim.guard.release();
    if (verdict == Verdict::kFailed) {
      answer_error(batch, std::move(batch.eval.error));
      break;
    }
    if (verdict == Verdict::kYield) {
      MARK("range: a long read lets others run");
      if (!changes) ++load_.yields;
      Task<Status> pause = await_next_step(&lease_.context, &batch.progress, token);
      Status paused = co_await pause;
      if (paused.ok()) continue;
      answer_error(batch, std::move(paused));
      break;
    }
    batch.trace.blocked(batch.eval);
    Task<Status> waiting =
        intents_.wait_out(batch.request, batch.eval.blocked, token, batch.admission.deadline());
    Status waited = co_await waiting;
    if (!waited.ok()) {
      batch.eval.conflict = batch.eval.blocked.key;
      answer_error(batch, std::move(waited));
      break;
    }
  }
  batch.claim.guard.release();
  if (batch.out.outcome == Outcome::kOk && batch.eval.need) {
    MARK("range: a batch needs a later timestamp");
    batch.out.outcome = Outcome::kNeedTimestamp;
    batch.out.need = batch.eval.need;
    batch.out.lease_moved =
        history_.has_moved_during(batch.request.txn.uncertainty, lease_.context.clock());
    batch.out.responses.clear();
  }
  if (batch.out.outcome != Outcome::kOk) batch.out.responses.clear();
  batch.trace.served();
  if (!batch.eval.conflict.empty()) report_conflict(batch.request, batch.eval, batch.out);
  batch.out.now = lease_.context.clock().peek();
  co_return std::move(batch.out);
}

// What does not change while the batch is served.
bool LeaseholderImpl::arrive(ServedBatch& batch) {
  const BatchRequest& request = batch.request;
  batch.out.store = lease_.context.store();
  batch.out.now = lease_.context.clock().peek();
  if (request.requests.empty()) {
    answer_error(batch, internal_error("an empty batch"));
    return false;
  }
  const Admitted admitted = batch.admission.arrive();
  Evaluation& e = batch.eval;
  e.read_ts = batch.admission.read_ts();
  if (!may_serve(batch, admitted)) return false;
  batch.out.responses.reserve(request.requests.size());
  // It would wait for the part's latches, and all commits behind it.
  if (parts_.in_doubt() && (latches_all_records(request.requests[0]) || reads_changes(request) ||
                            std::holds_alternative<CloseRequest>(request.requests[0]))) {
    answer_error(batch, unavailable("range " + lease_.context.descriptor().id.to_string() +
                                    " is waiting for the outcome of a commit"));
    return false;
  }
  set_uncertainty(e, batch.claim.view);
  if (!request.clocks.empty()) {
    const Timestamp bound = bound_of_reads(history_, request, lease_.context.descriptor().span);
    e.uncertainty = std::clamp(bound, e.read_ts, e.uncertainty);
  }
  return true;
}

// Safety, observed: only what was taken under this lease bounds the uncertainty.
void LeaseholderImpl::set_uncertainty(Evaluation& e, const LeaseView& lease) {
  e.uncertainty = std::max(e.read_ts, e.txn.uncertainty);
  if (lease_.planted.has<"ignore_uncertainty">()) e.uncertainty = e.read_ts;
  if (e.txn.observed &&
      (e.txn.observed >= lease.start || lease_.planted.has<"observed_before_lease">()))
    e.uncertainty = std::max(e.read_ts, std::min(e.uncertainty, e.txn.observed));
}

// Session reactors count a sample of their plain reads, so that they seldom write shared memory.
constexpr uint64_t kReadsPerSample = 16;
bool is_load_sample(Timestamp read_ts) {
  return (read_ts.packed * 0x9e3779b97f4a7c15) <= UINT64_MAX / kReadsPerSample;
}

// What admission and may_serve() look at, for a read that does not wait.
bool LeaseholderImpl::open_in_place(Evaluation& e) {
  CHECK(runtime::may_read_store());
  e.read_ts = e.txn.read_ts;
  if (lease_.closed || lease_.runs_uncertain || !e.read_ts || !parts_.health().ok()) return false;
  if (!lease_.reservations.empty()) return false;
  if (!lease_.context.clock().update(e.read_ts).ok()) return false;
  const LeaseView lease = lease_.context.lease(e.read_ts);
  if (!lease.held) return false;
  if (e.below_gc_threshold(e.read_ts)) return false;
  set_uncertainty(e, lease);
  e.view = &lease_.context.engine().view_now();
  return true;
}

// Under the store lock the view and the lease stand still, and no latch is released. But other
// session reactors evaluate commits, which take latches. A locking read keeps them out with the
// range's lock. A plain one takes that lock only to note what it has read, and looks at the latches
// afterwards. So a commit either finds the read in the timestamp cache, or the read finds the
// commit's latches (safety: note-then-look).
template <class IsFree, class Read>
bool LeaseholderImpl::read_in_place(Evaluation& e, NodeId gateway, LockMode lock, IsFree is_free,
                                    Read read) {
  if (lock != LockMode::kNone || runtime::on_store_core()) {
    const runtime::RangeHold hold(&lease_.mutex);
    count_request(gateway);
    return is_free() && read() == Verdict::kDone && !e.need;
  }
  e.reads_mutex = &lease_.mutex;
  if (is_load_sample(e.read_ts)) {
    const runtime::RangeHold hold(&lease_.mutex);
    count_request(gateway, kReadsPerSample);
  }
  const auto is_free_now = [&] {
    if (lease_.latches.empty()) return true;
    const runtime::RangeHold hold(&lease_.mutex);
    return is_free();
  };
  // Under a latch, intents and runs may disagree with what the range remembers of them.
  if ((e.look_for_intents() || !lease_.state.runs.empty()) && !is_free_now()) return false;
  if (read() != Verdict::kDone || e.need) return false;
  return is_free_now() || lease_.planted.has<"noted_read_unchecked">();
}

bool LeaseholderImpl::try_get(const Reader& reader, const GetView& get, GetResponse* out) noexcept {
  Evaluation e{.context = lease_.context,
               .state = lease_.state,
               .planted = lease_.planted,
               .txn = reader.txn};
  e.refuses_large_rows = e.is_remote();
  if (lease_.closed || has_cold_rows(lease_.context.engine(), get) || !open_in_place(e))
    return false;
  const KeySpan& span = lease_.context.descriptor().span;
  if (!std::ranges::all_of(get.keys, [&](const Bytes& key) { return span.contains(key); }))
    return false;
  std::optional<EarlyLookups> rows;
  if (get.lock != LockMode::kNone && !runtime::on_store_core() && get.scope != LockScope::kExtent &&
      get.keys.size() < lease_.context.limits().packed_locks_least) {
    e.view = &rows.emplace(*e.view);
    for (const Bytes& key : get.keys) rows->look_up(key);
  }
  const Timestamp at = get.lock == LockMode::kNone ? e.read_ts : Timestamp::max();
  const auto is_free = [&] {
    return std::ranges::all_of(get.keys, [&](BytesView key) {
      return get.follows ? lease_.latches.free_to_follow(key) : free_to_read(key, at);
    });
  };
  if (!read_in_place(e, reader.gateway, get.lock, is_free, [&] { return eval_get(e, get, *out); }))
    return false;
  if (sample_ != nullptr) sample_->add(reader.txn, get);
  return true;
}

bool LeaseholderImpl::try_scan(const Reader& reader, const ScanRequest& scan,
                               ScanResponse* out) noexcept {
  if (scan.rows_max == 0 || scan.rows_max > limits::kScanYieldRows) return false;
  Evaluation e{.context = lease_.context,
               .state = lease_.state,
               .planted = lease_.planted,
               .txn = reader.txn};
  e.refuses_large_rows = e.is_remote();
  if (lease_.closed || has_cold_rows(lease_.context.engine(), scan) || !open_in_place(e) ||
      !lease_.context.descriptor().span.contains(scan.span))
    return false;
  const Timestamp at = scan.lock == LockMode::kNone ? e.read_ts : Timestamp::max();
  e.may_yield = true;
  Progress progress;
  const auto is_free = [&] { return free_to_read(scan.span, at); };
  const auto read = [&] { return eval_scan(e, scan, *out, progress); };
  if (!read_in_place(e, reader.gateway, scan.lock, is_free, read)) return false;
  if (sample_ != nullptr) sample_->add(reader.txn, scan);
  return true;
}

// False: the batch has its answer.
bool LeaseholderImpl::may_serve(ServedBatch& batch, Admitted admitted) {
  switch (admitted) {
    case Admitted::kYes:
      break;
    case Admitted::kNoLease:
      answer_not_leaseholder(batch, batch.admission.hint());
      return false;
    case Admitted::kRangeChanged:
      MARK("range: a batch comes for a range that has changed");
      batch.out.outcome = Outcome::kRangeMismatch;
      batch.out.descriptors = {lease_.context.descriptor()};
      return false;
    case Admitted::kFailed:
      answer_error(batch, batch.admission.take_error());
      return false;
    case Admitted::kMustWait:
      UNREACHABLE("a batch is served before it is admitted");
  }
  const auto reads_no_row = [](const Request& r) {
    return std::holds_alternative<UnlockRequest>(r) || std::holds_alternative<HeartbeatRequest>(r);
  };
  if (!batch.admission.writes() && batch.eval.below_gc_threshold(batch.eval.read_ts) &&
      !reads_changes(batch.request) && !std::ranges::all_of(batch.request.requests, reads_no_row)) {
    MARK("range: a read of versions that are gone");
    answer_error(batch, aborted("could not serialize access: snapshot too old",
                                sqlstate::kSerializationFailure)
                            .with_detail("The required row versions have been garbage collected."));
    return false;
  }
  return true;
}

Verdict LeaseholderImpl::evaluate(ServedBatch& batch) {
  constexpr size_t kRequestsPerStep = 32;  // of a batch of reads, before it lets others run
  CHECK_RULE("hand-over", lease_.planted, !lease_.closed && batch.claim.view.held);
  // No latch only where nothing is in the way, which holds for this step alone.
  CHECK_RULE(
      "scan-yield", lease_.planted,
      batch.claim.guard.granted() || (!batch.admission.writes() && !batch.claim.guard.valid()));
  Evaluation& e = batch.eval;
  std::unique_ptr<storage::ReadView> view = lease_.context.engine().view();
  e.view = view.get();
  if (!parts_.health().ok()) return e.fail(parts_.health());
  if (Status s = lease_.refresh_runs(*view); !s.ok()) return e.fail(std::move(s));
  if (batch.admission.writes()) {
    e.reset();
    batch.out.responses.clear();
    batch.next = 0;
    batch.progress = Progress();
  }
  while (batch.next < batch.request.requests.size()) {
    if (batch.out.responses.size() == batch.next) batch.out.responses.emplace_back();
    if (Verdict v = evaluate_one(batch); v != Verdict::kDone) return v;
    batch.bytes += answer_bytes(batch.out.responses[batch.next++]);
    batch.progress = Progress();
    if (batch.admission.writes()) continue;
    if (batch.request.is_spent(batch.bytes)) break;
    if (batch.next % kRequestsPerStep == 0 && batch.next < batch.request.requests.size())
      return Verdict::kYield;
  }
  return Verdict::kDone;
}

Verdict LeaseholderImpl::evaluate_one(ServedBatch& batch) {
  Evaluation& e = batch.eval;
  const Request& request = batch.request.requests[batch.next];
  Response& out = batch.out.responses[batch.next];
  auto into = [&]<class T>(std::in_place_type_t<T>) -> T& {
    return std::holds_alternative<T>(out) ? std::get<T>(out) : out.emplace<T>();
  };
  if (auto* r = std::get_if<GetRequest>(&request))
    return eval_get(e, r->view(), into(std::in_place_type<GetResponse>));
  if (auto* r = std::get_if<ScanRequest>(&request))
    return eval_scan(e, *r, into(std::in_place_type<ScanResponse>), batch.progress);
  if (auto* r = std::get_if<RefreshRequest>(&request))
    return eval_refresh(e, *r, into(std::in_place_type<RefreshResponse>), batch.progress);
  if (auto* r = std::get_if<CommitRequest>(&request); r && r->kind != CommitKind::kOnePhase)
    return eval_stage(e, *r, into(std::in_place_type<CommitResponse>));
  if (auto* r = std::get_if<EndTxnRequest>(&request))
    return eval_end_txn(e, *r, into(std::in_place_type<EndTxnResponse>));
  if (auto* r = std::get_if<ResolveRequest>(&request)) return eval_resolve(e, *r);
  if (auto* r = std::get_if<PushRequest>(&request))
    return eval_push(e, *r, into(std::in_place_type<PushResponse>));
  if (auto* r = std::get_if<QueryIntentRequest>(&request))
    return eval_query_intent(e, *r, into(std::in_place_type<QueryIntentResponse>));
  if (auto* r = std::get_if<QueryPartRequest>(&request))
    return eval_query_part(e, *r, into(std::in_place_type<QueryIntentResponse>));
  if (auto* r = std::get_if<LayRunRequest>(&request))
    return eval_lay_run(e, *r, into(std::in_place_type<LayRunResponse>));
  if (auto* r = std::get_if<ResolveRunsRequest>(&request))
    return eval_resolve_runs(e, *r, into(std::in_place_type<ResolveRunsResponse>));
  if (auto* r = std::get_if<KeepPendingRequest>(&request)) return eval_keep_pending(e, *r);
  if (auto* r = std::get_if<UnlockRequest>(&request)) return eval_unlock(e, *r);
  if (auto* r = std::get_if<HeartbeatRequest>(&request)) return eval_heartbeat(e, *r);
  if (auto* r = std::get_if<GcRequest>(&request)) return eval_gc(e, *r);
  if (auto* r = std::get_if<CloseRequest>(&request))
    return eval_close(e, *r, into(std::in_place_type<CloseResponse>));
  if (auto* r = std::get_if<ChangesRequest>(&request); r != nullptr && reads_changes(batch.request))
    return eval_changes(e, *r, into(std::in_place_type<ChangesResponse>), batch.progress);
  if (auto* r = std::get_if<ClearRequest>(&request))
    return eval_clear(e, *r, into(std::in_place_type<ClearResponse>));
  return e.fail(internal_error("this request must be the only one in its batch"));
}

Task<void> LeaseholderImpl::propose(ServedBatch& batch) {
  const bool changes = !batch.eval.writes.empty() || batch.eval.trigger.index() != 0;
  if (!changes) {
    take_effect(batch);
    co_return;
  }
  // The store keeps a batch alive without its caller only if may_write() says so.
  CHECK_RULE("write-ends", lease_.planted, batch.admission.writes());
  CHECK_RULE("shared-entry", lease_.planted, batch.claim.guard.granted());
  Evaluation& e = batch.eval;
  if (Status size = check_command_size(e.writes); !size.ok()) {
    answer_error(batch, std::move(size));
    co_return;
  }
  Command command;
  command.id_low = batch.trace.proposes(lease_.context);
  command.lease_term = batch.claim.view.term;
  command.trigger = std::move(e.trigger);
  command.operations = e.writes.take_bytes();
  batch.out.proposals = 1;
  if (e.write_ts) {
    lease_.context.clock().forward(e.write_ts);
    lease_.latches.raise(batch.claim.guard, e.write_ts);
  }
  batch.claim.guard.keep_if_dropped();  // safety: write-ends
  for (const TxnId& id : e.effects.unlocked) lease_.state.ending.push_back(id);
  const bool lingers =
      only_cleans_up(batch.request) && !batch.claim.guard.is_awaited() && !has_lock_waiters();
  // The locks of intents stay. NOWAIT does not meet them, because it waits for the latches first.
  if (lingers) {
    for (const TxnId& id : e.effects.unlocked) lease_.state.unlock(id);
  }
  Task<Status> proposing = lingers ? lease_.queue.propose_later(lease_, std::move(command))
                                   : lease_.queue.propose(lease_, std::move(command));
  Status applied = co_await proposing;
  for (const TxnId& id : e.effects.unlocked) lease_.state.remove_ending(id);
  if (applied.ok()) {
    take_effect(batch);
    co_return;
  }
  if (applied.code() != StatusCode::kUnavailable) {
    MARK("range: a write of unknown fate");
    // It may still be applied: nobody reads around it under this lease.
    lease_.state.intents_uncertain = true;
    lease_.runs_uncertain = true;
    {
      Latches::Guard kept = std::move(batch.claim.guard);
    }
    if (applied.code() != StatusCode::kAmbiguous)
      applied = ambiguous("a write may have happened: " + applied.to_string());
    answer_error(batch, std::move(applied));
    co_return;
  }
  const LeaseView lease = lease_.context.lease(batch.eval.read_ts);
  if (lease_.closed || !lease.held) {
    MARK("range: a write is lost with its lease");
    answer_not_leaseholder(batch, lease_.closed ? lease_.successor : lease.leaseholder_hint);
  } else
    answer_error(batch, std::move(applied));
}

void LeaseholderImpl::take_effect(ServedBatch& batch) {
  Effects& effects = batch.eval.effects;
  const TxnHeader& txn = batch.request.txn;
  CHECK(effects.intents >= 0 || lease_.state.intents_uncertain ||
        lease_.state.intents >= static_cast<uint64_t>(-effects.intents));
  if (!lease_.state.intents_uncertain)
    lease_.state.intents += static_cast<uint64_t>(effects.intents);
  for (const Bytes& key : effects.staged) lease_.state.locks.add_staged(key, txn);
  for (const TxnId& id : effects.unlocked) lease_.state.unlock(id);
  take_runs_effect(batch);
  for (const auto& [id, key] : effects.resolved) lease_.state.locks.release(key, id);
  for (const auto& [id, key] : effects.resolved) intents_.intent_resolved(id, key);
}

void LeaseholderImpl::take_runs_effect(ServedBatch& batch) {
  Effects& effects = batch.eval.effects;
  for (auto& [key, record] : effects.runs) lease_.state.runs.put(key, std::move(record));
  for (const Bytes& key : effects.runs_gone) lease_.state.runs.remove(key);
  // A run that lies is the lock of its rows.
  for (const Request& r : batch.request.requests) {
    const auto* lay = std::get_if<LayRunRequest>(&r);
    if (lay == nullptr) continue;
    auto body = storage::RunReader::open(lay->body);
    if (!body.ok()) continue;
    size_t next = 0;  // the locks are mostly those of its rows, in their order
    const auto has_row = [&](BytesView key) {
      if (next == body->rows() || body->key(next) != key) next = body->lower_bound(key);
      const bool found = next < body->rows() && body->key(next) == key;
      if (found) ++next;
      return found;
    };
    lease_.state.locks.release_where(lay->first, lay->last, batch.request.txn, has_row);
  }
  if (!effects.runs_ended) return;
  lease_.state.locks.release_all(effects.runs_ended, true);
  intents_.runs_resolved(effects.runs_ended);
}

// Where runs lie, a range is cut between them. Empty: nowhere.
Bytes LeaseholderImpl::split_point(const Bytes& wanted) {
  const KeySpan& span = lease_.context.descriptor().span;
  if (lease_.state.runs.empty()) return wanted;
  Bytes at = wanted.empty() ? lease_.context.engine().middle_key(span) : wanted;
  const bool mostly_runs =
      lease_.context.engine().span_stats(span).bytes < lease_.state.runs.bytes();
  if (wanted.empty() && (at.empty() || mostly_runs || lease_.state.runs.crossed_by(at)))
    at = lease_.state.runs.middle(span);
  if (const BytesView prefix = keys::through_prefix(at);
      wanted.empty() && prefix > span.start && !lease_.state.runs.crossed_by(prefix))
    at.resize(prefix.size());
  // The replica would shorten it too, and perhaps into a run.
  at = keys::split_point(std::move(at));
  return lease_.state.runs.crossed_by(at) ? Bytes() : at;
}

// A split, or a step of a merge, under a latch on everything.
Task<Status> LeaseholderImpl::reshape(Request request) {
  const std::string name = "range " + lease_.context.descriptor().id.to_string();
  if (auto* merge = std::get_if<MergeRequest>(&request)) {
    CO_RETURN_IF_ERROR(parts_.health());
    if (!lease_.state.runs.empty())
      co_return unavailable(name + " cannot merge during a bulk load");
    co_return co_await lease_.context.admin_merge(std::move(*merge));
  }
  SplitRequest split = std::get<SplitRequest>(std::move(request));
  if (!lease_.state.runs.empty()) {
    MARK("range: a range is split where runs lie");
    split.at = split_point(split.at);
    if (split.at.empty()) {
      MARK("range: runs leave no place for a split");
      co_return unavailable(name + " cannot be split at this key during a bulk load");
    }
  }
  co_return co_await lease_.context.admin_split(std::move(split));
}

// Whether an earlier copy may have made the child, and a merge ended it (safety: split-once).
static bool is_outdated_split(const BatchRequest& batch, const RangeDescriptor& now) {
  constexpr uint64_t kStepsToUndo = 3;  // split, freeze, absorb
  return std::holds_alternative<SplitRequest>(batch.requests[0]) &&
         now.generation >= batch.generation + kStepsToUndo;
}

// The replica's own work. A split or a merge waits until nothing is in flight.
Task<void> LeaseholderImpl::administer(ServedBatch& batch, CancelToken token) {
  if (batch.request.requests.size() != 1) {
    answer_error(batch,
                 internal_error("a split or lease transfer must be the only request in its batch"));
    co_return;
  }
  Status done;
  const Request& request = batch.request.requests[0];
  if (auto* transfer = std::get_if<TransferLeaseRequest>(&request)) {
    done = co_await lease_.context.transfer_lease(transfer->to);
  } else if (!latches_all_records(request)) {
    done = co_await lease_.context.admin_merge(std::get<MergeRequest>(request));
  } else {
    Admitted admitted = batch.admission.try_enter();
    if (admitted == Admitted::kMustWait) admitted = co_await batch.admission.enter(token, nullptr);
    if (admitted == Admitted::kYes && !lease_.planted.has<"split_again">() &&
        is_outdated_split(batch.request, lease_.context.descriptor())) {
      MARK("range: a split is outdated");
      batch.claim.guard.release();
      admitted = Admitted::kRangeChanged;
    }
    if (!may_serve(batch, admitted)) co_return;
    CHECK_RULE("child-lease", lease_.planted, batch.claim.guard.granted());
    CHECK_RULE("all-parts", lease_.planted, !parts_.in_doubt());
    batch.claim.guard.keep_if_dropped();
    done = co_await reshape(request);
    if (done.code() == StatusCode::kAmbiguous) {
      Latches::Guard kept = std::move(batch.claim.guard);
    } else {
      batch.claim.guard.release();
    }
  }
  if (!done.ok())
    answer_error(batch, std::move(done));
  else
    batch.out.responses.emplace_back(EmptyResponse());
}

void LeaseholderImpl::answer_error(ServedBatch& batch, Status error) {
  if (lease_.closed && error.code() != StatusCode::kAmbiguous) {
    MARK("range: an error of who has lost its lease");
    answer_not_leaseholder(batch, lease_.successor);
    return;
  }
  batch.out.outcome = Outcome::kError;
  batch.out.error = std::move(error);
}

void LeaseholderImpl::answer_not_leaseholder(ServedBatch& batch, NodeId hint) {
  batch.out.outcome = Outcome::kNotLeaseholder;
  batch.out.leaseholder = hint;
}

void LeaseholderImpl::close(NodeId successor_hint) {
  lease_.closed = true;
  parts_.close();
  lease_.successor = successor_hint;
  lease_.latches.close(unavailable("lease was lost"));
  lease_.reservations.close();
  lease_.state.locks.wake_all();
  intents_.close();
  lease_.promises.wake();
}

void LeaseholderImpl::count_intents() {
  lease_.state.intents = 0;
  std::unique_ptr<storage::ReadView> view = lease_.context.engine().view();
  auto it = view->plains(storage::Keyspace::kIntent, lease_.context.descriptor().span);
  for (; it->valid(); it->next()) ++lease_.state.intents;
  // Unreadable: every command looks for itself, and tells.
  if (!it->status().ok()) lease_.state.intents_uncertain = true;
  if (!lease_.state.runs.load(*view, lease_.context.descriptor().span).ok())
    lease_.runs_uncertain = true;
}

bool LeaseholderImpl::has_leftovers() const {
  const RangeState& state = lease_.state;
  if (state.intents > 0 || state.intents_uncertain || !state.runs.empty() || lease_.runs_uncertain)
    return true;
  const auto records = lease_.context.engine().view_now().plains(storage::Keyspace::kTxnRecord,
                                                                 lease_.context.descriptor().span);
  return records->valid() || !records->status().ok();
}

std::unique_ptr<Leaseholder> LeaseholderImpl::split_off(ReplicaContext& right, Bytes at) {
  CHECK_RULE("child-lease", lease_.planted,
             lease_.context.descriptor().span.end == at && right.descriptor().span.start == at);
  auto child = std::make_unique<LeaseholderImpl>(right, resolver_, lease_.state.reads.low_water(),
                                                 lease_.planted);
  if (!lease_.planted.has<"child_forgets_reads">())
    child->lease_.state.reads = lease_.state.reads.part(right.descriptor().span);
  child->lease_.state.recent = lease_.state.recent.split_off(at);
  child->lease_.state.listed_above = lease_.state.listed_above;
  child->lease_.state.intents_uncertain |= lease_.state.intents_uncertain;
  child->lease_.runs_uncertain |= lease_.runs_uncertain;
  child->history_ = history_.part(right.descriptor().span);
  lease_.state.runs.cut(at);
  lease_.state.locks.split_off(at, child->lease_.state.locks);
  if (!lease_.state.intents_uncertain) {
    CHECK(child->lease_.state.intents_uncertain ||
          child->lease_.state.intents <= lease_.state.intents);
    lease_.state.intents -= child->lease_.state.intents;
  }
  // Readers that wait for the right half's intents find out that they are at the wrong range.
  intents_.wake_all();
  return child;
}

void LeaseholderImpl::drop_locks(TxnId txn) {
  LockTable& locks = lease_.state.locks;
  locks.release_all(txn, false);
  if (lease_.closed) return;
  for (const Bytes& key : locks.staged_keys(txn)) {
    for (const TxnHeader& holder : locks.staged_holders(key, TxnId()))
      if (holder.id == txn) intents_.meet(txn, holder.anchor, key);
  }
}

Bytes LeaseholderImpl::export_locks() {
  HandOver blob;
  blob.clock = lease_.context.clock().now();
  blob.locks = lease_.state.locks.export_held();
  const std::set<TxnId> ending(lease_.state.ending.begin(), lease_.state.ending.end());
  const size_t left_out = std::erase_if(
      blob.locks, [&](const LockTable::Exported& lock) { return ending.contains(lock.txn.id); });
  MARK_IF(left_out > 0, "range: a lease is handed over while a lock's holder commits");
  if (lease_.context.is_active(kLeaseHistory))
    blob.moves = history_.hand_over(lease_.context.descriptor().span, blob.clock);
  return proto::encode(blob);
}

Status LeaseholderImpl::import_locks(BytesView bytes) {
  HandOver blob;
  RETURN_IF_ERROR(proto::decode(bytes, blob));
  // At or above every read that was served there.
  lease_.context.clock().forward(blob.clock);
  if (!lease_.planted.has<"forget_reads">()) lease_.state.reads.raise_low_water(blob.clock);
  MARK_IF(!blob.locks.empty(), "range: locks come with a lease");
  lease_.state.locks.import_held(blob.locks);
  history_.take_over(std::move(blob.moves), lease_.context.clock().now());
  return Status();
}

void LeaseholderImpl::count_request(NodeId gateway, uint64_t weight) {
  load_.requests += weight;
  if (!gateway) return;
  auto& gateways = load_.by_gateway;
  auto it = std::lower_bound(gateways.begin(), gateways.end(), gateway,
                             [](const auto& entry, NodeId node) { return entry.first < node; });
  if (it == gateways.end() || it->first != gateway) it = gateways.insert(it, {gateway, 0});
  it->second += weight;
}

}  // namespace

std::unique_ptr<Leaseholder> Leaseholder::create(ReplicaContext& context,
                                                 ConflictResolver& resolver, Timestamp low_water,
                                                 PlantedBugs planted) {
  return std::make_unique<LeaseholderImpl>(context, resolver, low_water, planted);
}

}  // namespace quorate::range
