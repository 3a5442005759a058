// A one-phase commit in one range, or in several ranges of one store, from its evaluation to its
// outcome. Nothing here waits; range/serve/commit_service.h does.
//
//     any reactor             checks all parts under their latches, chooses the timestamp, proves the
//                             reads, and encodes the writes
//     the store reactor       proposes all parts or none (range/serve/commit_queue.h), and releases
//                             latches and locks when they are applied
//
// Where several ranges are written, each part carries a PartRecord. The transaction is committed if
// and only if every part's entry is (safety: all-parts). If that is not known, each range decides by
// itself (range/serve/commit_parts.h). The anchor's part holds the commit record.
#pragma once

#include <absl/container/inlined_vector.h>

#include <memory>
#include <optional>
#include <span>

#include "range/serve/commit_parts.h"
#include "range/tracing/batch_trace.h"

namespace quorate::range {

// The batch's only request, if that is a one-phase commit.
const CommitRequest* one_phase_commit_of(const BatchRequest& batch);

enum class Evaluated : uint8_t {
  kWrites,    // it holds its latches, and must be given to the CommitQueue
  kAnswered,  // response() has the outcome
  kBlocked,   // something is in its way; it holds no latch
};

class OnePhaseCommit {
 public:
  struct Part {
    std::shared_ptr<Leaseholder> holder;
    CommitParts* range = nullptr;
    const CommitRows* rows = nullptr;
    Term term = {};  // of the lease under which it was evaluated
    Latches::Guard guard = {};
    storage::WriteBatch writes = {};
    Bytes record = {};  // its encoded PartRecord, if other ranges are written too
    Bytes record_key = {};
    uint64_t traced = 0;  // as of BatchTrace::proposes()
    Status applied = {};  // as of ReplicaContext::propose()

    Lease& lease() const { return range->lease(); }
    bool is_written() const { return !rows->writes.empty(); }
  };

  // one_phase_commit_of() must accept the batch. `executor` is the store reactor's.
  OnePhaseCommit(std::shared_ptr<const BatchRequest> batch, runtime::Executor& executor);
  OnePhaseCommit(const OnePhaseCommit&) = delete;

  // Finds the leaseholder of each part in the store of `anchor`. False if one is missing.
  bool find_parts(ReplicaContext& anchor);
  // Whether all parts may still be written. If not, their replicas may be gone.
  bool is_open() const;

  // For the store reactor, which has set each part's term and guard. After kBlocked, blocked() names
  // the lock or the intent.
  Evaluated evaluate(Timestamp read_ts);
  // The same for a session reactor under the store lock. It takes the latches itself, and gives
  // kBlocked for whatever only the store reactor can wait for or answer.
  Evaluated try_evaluate();

  // Each answers a commit that has written nothing. One over several ranges is never redirected.
  void fail(Status error);
  void redirect(NodeId leaseholder);
  void decline();

  // The following are for the store reactor, after kWrites.
  // Before its parts join their entries: gives the PartRecords their stamp, and adds them to the writes.
  void stamp_parts();
  // In the step in which all parts were proposed. Only a commit in one range may enter the log later.
  enum class Logged : uint8_t { kNow, kSoon, kAfterAWait };
  void proposed(Logged logged);
  // When each written part has its `applied`, or if the commit was never proposed. Then response() has
  // the outcome, and any thread may destroy the commit.
  void finish();

  const BatchRequest& batch() const { return *batch_; }
  std::span<Part> parts() { return {parts_.data(), parts_.size()}; }  // the anchor's first
  const Blocked& blocked() const { return *blocked_; }
  BatchResponse& response() { return response_; }
  BatchTrace& trace() { return trace_; }

 private:
  using Evaluations = absl::InlinedVector<Evaluation, 1>;  // one for each part

  bool is_colocated() const { return !request_.others.empty(); }
  bool needs_no_admission();
  Evaluations begin(storage::ReadView& view, Timestamp read_ts);
  Evaluated consult_and_check(Evaluations& evals);
  Evaluated latch_and_check(Evaluations& evals);
  Evaluated check(Evaluations& evals);
  Evaluated refuse(Evaluation& e, Verdict verdict);
  Evaluated encode(Evaluations& evals);
  void unlock();
  void spend_records();
  void finish_applied();
  void finish_failed();
  void finish_unwritten(Status reason);

  const std::shared_ptr<const BatchRequest> batch_;
  const CommitRequest& request_;
  absl::InlinedVector<Part, 1> parts_;
  size_t written_ = 0;
  Timestamp ts_;
  Bytes spent_record_;
  std::unique_ptr<Blocked> blocked_;
  bool proposed_ = false, ends_locks_ = false, released_early_ = false;
  BatchResponse response_;
  BatchTrace trace_;
};

}  // namespace quorate::range
