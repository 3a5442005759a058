// What all transactions of a reactor share. Owned by NodeClient; outlives them and their background
// work.
#pragma once

#include <map>

#include "base/limits.h"
#include "base/planted.h"
#include "base/version.h"
#include "txn/admission.h"
#include "txn/commit/resolve_queue.h"
#include "txn/range_sender.h"
#include "txn/read/attached_rows.h"

namespace quorate::txn {

struct NodeOptions {
  NodeId node;
  uint64_t incarnation = 0;  // locks of an earlier one are dropped (orphan-locks)
  size_t buffer_bytes_max = limits::kTxnBufferBytesMax;
  size_t spill_bytes = limits::kTxnSpillBytes;
  size_t commit_rows_max = limits::kTxnCommitRowsMax;
  size_t run_bytes = limits::kRunBytes;
  size_t load_bytes_max = limits::kTxnLoadBytesMax;
  bool colocated_commits = true;  // else commits over several ranges are always staged
  const VersionGate* gate = nullptr;
  PlantedBugs bugs;
};

struct NodeCounters {
  explicit NodeCounters(Metrics& m)
      : begun(m.counter("quorate_txn_begun_total", "Transactions begun")),
        committed(m.counter("quorate_txn_committed_total", "Transactions committed with writes")),
        one_phase(m.counter("quorate_txn_one_phase_total", "Commits within one range")),
        parallel(m.counter("quorate_txn_parallel_total", "Commits over several ranges")),
        colocated(m.counter("quorate_txn_colocated_total",
                            "Commits over several ranges that one node made in one round")),
        aborted(m.counter("quorate_txn_aborted_total", "Failures with 40001 or 40P01")),
        ambiguous(m.counter("quorate_txn_ambiguous_total", "Commits with unknown outcome")),
        restarts(m.counter("quorate_txn_restarts_total", "Automatic transaction retries")),
        refreshes(m.counter("quorate_txn_refreshes_total", "Read refreshes")),
        refresh_failed(
            m.counter("quorate_txn_refresh_failed_total", "Read refreshes that found a conflict")),
        requests(m.counter("quorate_txn_requests_total", "Batches sent to ranges")),
        in_place(m.counter("quorate_txn_in_place_total", "Non-transactional reads served locally")),
        guesses(m.counter("quorate_txn_guesses_total",
                          "Writes made from a follower's copy of their row")),
        follows(m.counter("quorate_txn_follows_total",
                          "Writes made from a version of their row that was not durable yet")),
        commit_lost(m.counter("quorate_txn_commit_lost_total",
                              "Acknowledged commits later found aborted; must be 0")) {}
  Counter &begun, &committed, &one_phase, &parallel, &colocated, &aborted, &ambiguous, &restarts,
      &refreshes, &refresh_failed, &requests, &in_place, &guesses, &follows, &commit_lost;
};

struct NodeParts {
  NodeParts(range::Router& router, runtime::Hlc& clock, runtime::Env& env, NodeOptions o,
            Admission* shared = nullptr)
      : sender(router, clock, env, o.node, o.bugs),
        options(o),
        counters(*env.metrics),
        random(env.random->fork("txn")),
        own_admission(*env.executor),
        admission(shared != nullptr ? *shared : own_admission),
        resolutions(sender, background),
        background(*env.executor) {}
  RangeSender sender;
  const NodeOptions options;
  NodeCounters counters;
  runtime::Random random;
  Admission own_admission;
  Admission& admission;  // the node's: that of the store reactor
  // Attempts whose locks still mean something: what a delayed request locks for any other goes.
  // Their headers live in their transactions.
  std::map<TxnId, const range::TxnHeader*> open;
  AttachedRows* attached = nullptr;
  ResolveQueue resolutions;
  // Ends of transactions that run behind the answer. Last: its tasks use the rest.
  runtime::TaskScope background;
};

}  // namespace quorate::txn
