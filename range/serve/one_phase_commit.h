// A one-phase commit in one range, or in several ranges of one store, from its evaluation to its
// outcome. Nothing here waits.
//
//     its caller's reactor    takes the latches, checks all parts, chooses the timestamp, proves the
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

namespace quorate::range {

// The batch's only request, if that is a one-phase commit.
const CommitRequest* one_phase_commit_of(const BatchRequest& batch);

enum class Evaluated : uint8_t {
  kWrites,           // it holds its latches, and must be given to the CommitQueue
  kRefused,          // response() has the error
  kNeedsTimestamp,   // response() has the timestamp
  kCommittedBefore,  // by another copy; response() has the commit's timestamp
  kDeclined,         // somebody is in the way, or a range has changed or is damaged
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
    Bytes record = {};    // its encoded PartRecord, if other ranges are written too
    Status applied = {};  // as of ReplicaContext::propose()

    Lease& lease() const { return range->lease(); }
    bool is_written() const { return !rows->writes.empty(); }
  };

  // one_phase_commit_of() must accept the batch.
  explicit OnePhaseCommit(std::shared_ptr<const BatchRequest> batch);
  OnePhaseCommit(const OnePhaseCommit&) = delete;

  // Adds the leaseholder of the batch's range, and then one for each of the request's `others`.
  // False if it is null, cannot take a part now, or was added before.
  bool add(std::shared_ptr<Leaseholder> holder);

  // Whether the leases of all parts still last. If not, their replicas may be gone.
  bool is_open() const;

  // The straight path, for any reactor that may read the store. It declines whatever would have to
  // wait, and returns kWrites, kRefused or kDeclined.
  Evaluated try_evaluate();
  // For the store reactor, which has set each part's term and guard.
  Evaluated evaluate();

  // The following are for the store reactor, after kWrites.
  // Gives the PartRecords their stamp, and adds them to the parts' writes.
  void stamp_parts();
  // In the step in which all parts were proposed.
  void proposed();
  // When each written part has its `applied`. A commit that was never proposed has none. False if
  // nothing was written or ever will be. Else response() has the outcome. Afterwards any thread may
  // destroy the commit.
  bool finish();
  // Releases the transaction's row locks.
  void unlock();

  const BatchRequest& batch() const { return *batch_; }
  std::span<Part> parts() { return {parts_.data(), parts_.size()}; }  // the anchor's first
  size_t written() const { return written_; }
  BatchResponse& response() { return response_; }

 private:
  using Evaluations = absl::InlinedVector<Evaluation, 1>;  // one for each part

  bool may_go_straight();
  Evaluations begin(storage::ReadView& view);
  Evaluated latch_and_check(Evaluations& evals);
  Evaluated check(Evaluations& evals);
  Evaluated refuse(Evaluation& e, Verdict verdict);
  void encode(Evaluations& evals);
  void finish_applied();
  bool finish_failed();

  const std::shared_ptr<const BatchRequest> batch_;
  const CommitRequest& request_;
  absl::InlinedVector<Part, 1> parts_;
  size_t written_ = 0;
  Timestamp ts_, stamp_;
  Bytes spent_record_;
  bool proposed_ = false, released_early_ = false;
  BatchResponse response_;
};

}  // namespace quorate::range
