#include "range/serve/colocated_commit.h"

#include <algorithm>
#include <deque>

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/commit_checks.h"
#include "range/serve/admission.h"
#include "range/serve/commit_parts.h"
#include "range/tracing/batch_trace.h"
#include "runtime/store_lock.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

using runtime::CancelToken;
using runtime::Task;

class ColocatedCommit {
 public:
  ColocatedCommit(const BatchRequest& batch, Leaseholder& anchor)
      : batch_(batch),
        request_(*colocated_commit_of(batch)),
        admission_(batch, join(anchor, request_)),
        store_(context().store()),
        clock_(context().clock()) {}
  void add(Leaseholder& holder, const CommitRows& rows) { admission_.add(join(holder, rows)); }
  Task<BatchResponse> run(CancelToken token);
  BatchResponse decline();

 private:
  struct Part {
    Part(CommitParts& r, const CommitRows& w, const TxnHeader& txn)
        : range(r), rows(w), eval(r.evaluation(txn)), claim(r.lease(), &w) {}
    CommitParts& range;
    const CommitRows& rows;
    Evaluation eval;
    Claim claim;
    std::optional<PartRecord> record;  // where other ranges are written too
  };

  Claim& join(Leaseholder& holder, const CommitRows& rows) {
    return parts_.emplace_back(holder.join_commit(batch_.gateway), rows, batch_.txn).claim;
  }
  // After a wait, only for a part that is still open: a removed replica does not outlive all waits.
  ReplicaContext& context() { return parts_[0].eval.context; }
  BatchResponse answer(Outcome outcome);
  BatchResponse fail(Status error);
  BatchResponse refuse(Part& part, Verdict verdict);
  BatchResponse succeed(Timestamp commit_ts);
  bool all_open() const;
  std::optional<BatchResponse> evaluate();
  std::vector<Command> commands();
  Task<BatchResponse> propose();

  const BatchRequest& batch_;
  const CommitRequest& request_;
  std::deque<Part> parts_;      // the anchor's first
  std::vector<Part*> written_;  // those that have an entry
  Admission admission_;
  Timestamp ts_;
  const StoreId store_;
  runtime::Hlc& clock_;
};

BatchResponse ColocatedCommit::answer(Outcome outcome) {
  BatchResponse out;
  out.outcome = outcome;
  out.store = store_;
  out.now = clock_.peek();
  return out;
}

BatchResponse ColocatedCommit::decline() {
  MARK("range: a colocated commit is declined");
  return answer(Outcome::kRangeMismatch);
}

BatchResponse ColocatedCommit::fail(Status error) {
  BatchResponse out = answer(Outcome::kError);
  out.error = std::move(error);
  return out;
}

// A staged commit knows how to wait, and whose replica is damaged.
BatchResponse ColocatedCommit::refuse(Part& part, Verdict verdict) {
  if (verdict != Verdict::kFailed || part.eval.error.code() == StatusCode::kCorruption)
    return decline();
  BatchResponse out = fail(std::move(part.eval.error));
  if (!part.eval.conflict.empty()) report_conflict(batch_, part.eval, out);
  return out;
}

BatchResponse ColocatedCommit::succeed(Timestamp commit_ts) {
  for (Part& part : parts_) part.eval.state.unlock(batch_.txn.id);
  BatchResponse out = answer(Outcome::kOk);
  out.responses.emplace_back(CommitResponse{commit_ts});
  out.proposals = static_cast<uint32_t>(written_.size());
  return out;
}

bool ColocatedCommit::all_open() const {
  return std::ranges::all_of(parts_, [](const Part& part) { return part.range.open(); });
}

Task<BatchResponse> ColocatedCommit::run(CancelToken token) {
  Admitted admitted = admission_.arrive();
  if (admitted != Admitted::kYes || !all_open()) co_return decline();
  admitted = admission_.try_enter();
  if (admitted == Admitted::kMustWait) admitted = co_await admission_.enter(token, nullptr);
  if (!all_open()) co_return decline();
  if (admitted == Admitted::kFailed && admission_.check() == Admitted::kYes)
    co_return fail(admission_.take_error());
  if (admitted != Admitted::kYes) co_return decline();
  if (std::optional<BatchResponse> ended = evaluate()) co_return std::move(*ended);
  co_return co_await propose();
}

// nullopt: the commit may be written at ts_.
std::optional<BatchResponse> ColocatedCommit::evaluate() {
  const std::unique_ptr<storage::ReadView> view = context().engine().view();
  for (Part& part : parts_) {
    CHECK_RULE("all-parts", part.eval.planted, part.range.open() && part.claim.guard.granted());
    part.eval.view = view.get();
  }
  CommitResponse earlier;
  bool answered = false;
  if (Verdict v = consult_record(parts_[0].eval, request_, earlier, &answered); v != Verdict::kDone)
    return refuse(parts_[0], v);
  if (answered) return succeed(earlier.commit_ts);
  ts_ = batch_.txn.read_ts;
  for (Part& part : parts_) {
    if (Verdict v = check_rows(part.eval, part.rows, &ts_); v != Verdict::kDone)
      return refuse(part, v);
  }
  if (Verdict v = check_bounds(parts_[0].eval, request_, ts_); v != Verdict::kDone)
    return refuse(parts_[0], v);
  admission_.commit_evaluated(parts_[0].eval.need);
  if (parts_[0].eval.need) {
    BatchResponse out = answer(Outcome::kNeedTimestamp);
    out.need = parts_[0].eval.need;
    return out;
  }
  for (Part& part : parts_) {
    if (part.eval.planted.has<"parts_unproved">() && &part != &parts_[0]) continue;
    if (Verdict v = prove_reads(part.eval, part.rows, ts_); v != Verdict::kDone)
      return refuse(part, v);
  }
  return std::nullopt;
}

// One for each of written_.
std::vector<Command> ColocatedCommit::commands() {
  context().clock().forward(ts_);
  for (Part& part : parts_) {
    write_rows(part.eval, part.rows, ts_);
    if (!part.rows.writes.empty()) written_.push_back(&part);
  }
  write_commit_record(parts_[0].eval, request_, ts_);
  const Timestamp stamp = context().clock().now();
  std::vector<Command> out;
  for (Part* part : written_) {
    if (written_.size() > 1) {
      PartRecord& record = part->record.emplace();
      record.txn = batch_.txn.id;
      record.commit_ts = ts_;
      record.stamp = stamp;
      if (part == &parts_[0]) record.anchor = batch_.txn.anchor;
      for (const RowWrite& w : part->rows.writes) record.keys.push_back(w.key);
      for (Part* other : written_) {
        if (other != part)
          record.others.push_back(
              {other->eval.context.descriptor().span.start, other->claim.view.term});
      }
      write_part_record(part->eval, record, part->claim.view.term);
    }
    remove_spent_records(part->eval);
    out.push_back(Proposer::command_of(part->eval, part->claim.view.term));
  }
  return out;
}

Task<BatchResponse> ColocatedCommit::propose() {
  std::vector<Command> entries = commands();
  // All or none: a range tells whether it has a part by the newest stamp it has applied.
  for (size_t i = 0; i < written_.size(); ++i) {
    if (!written_[i]->claim.lease.proposer.accepts(entries[i])) co_return decline();
  }
  std::vector<Task<Status>> proposals;
  for (size_t i = 0; i < written_.size(); ++i) {
    Part& part = *written_[i];
    proposals.push_back(part.claim.lease.proposer.propose(std::move(entries[i]), part.claim.guard,
                                                          ts_, Proposer::Entry::kAtOnce));
  }
  // The timestamp cache holds what these have proved.
  for (Part& part : parts_) {
    if (part.rows.writes.empty()) part.claim.guard.release();
  }
  if (parts_[0].eval.planted.has<"answer_after_one_part">()) proposals.resize(1);
  for (Part& part : parts_) part.eval.state.ending.push_back(batch_.txn.id);
  const std::vector<Status> applied =
      co_await runtime::when_all(*context().env().executor, std::move(proposals));
  for (Part& part : parts_) part.eval.state.remove_ending(batch_.txn.id);
  if (std::ranges::all_of(applied, &Status::ok)) {
    MARK_IF(written_.size() > 1, "range: a colocated commit writes several ranges");
    for (Part* part : written_) {
      part->claim.guard.release();
      if (part->record) part->range.committed(*part->record);
    }
    if (Bytes& spent = parts_[0].eval.effects.spent_record; !spent.empty())
      parts_[0].eval.state.spent_records.push_back(std::move(spent));
    co_return succeed(ts_);
  }
  MARK("range: a colocated commit of unknown fate");
  // A range whose own entry is not confirmed has lost its lease. Its latches stay.
  for (size_t i = 0; i < applied.size(); ++i) {
    Part& part = *written_[i];
    if (!applied[i].ok()) continue;
    CHECK_RULE("all-parts", part.eval.planted, part.record.has_value());
    part.range.decide(std::move(*part.record), std::move(part.claim.guard));
  }
  const Status& failure = *std::ranges::find_if_not(applied, &Status::ok);
  co_return fail(ambiguous("a commit may have happened: " + failure.message()));
}

}  // namespace

const CommitRequest* colocated_commit_of(const BatchRequest& batch) {
  if (batch.requests.size() != 1) return nullptr;
  const auto* commit = std::get_if<CommitRequest>(&batch.requests[0]);
  return commit != nullptr && !commit->others.empty() ? commit : nullptr;
}

Task<BatchResponse> commit_colocated(std::vector<std::shared_ptr<Leaseholder>> holders,
                                     std::shared_ptr<const BatchRequest> batch, CancelToken token) {
  CHECK(runtime::on_store_core());
  const std::vector<CommitPart>& others = colocated_commit_of(*batch)->others;
  CHECK(holders.size() == others.size() + 1 && holders[0] != nullptr);
  ColocatedCommit commit(*batch, *holders[0]);
  for (size_t i = 0; i < others.size(); ++i) {
    // A sender that has learned of a merge halfway may name a range twice.
    if (holders[i + 1] == nullptr || std::ranges::count(holders, holders[i + 1]) > 1)
      co_return commit.decline();
    commit.add(*holders[i + 1], others[i]);
  }
  co_return co_await commit.run(std::move(token));
}

}  // namespace quorate::range
