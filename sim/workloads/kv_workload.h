// Workloads whose clients run inside the simulated nodes and use transactions without SQL.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "check/workload.h"
#include "node/kv_node.h"

namespace quorate::sim {

using check::Trail;
using check::Workload;
using check::WorkloadKind;

class KvWorkload : public Workload {
 public:
  using Workload::Workload;
  virtual runtime::Task<Status> setup(node::KvNode* node) = 0;
  // One client until stop(). One inside of a node is destroyed at any wait when its node dies.
  runtime::Task<void> session(node::KvNode* node, uint64_t seed);
  // Violations; empty: all is well. The cluster is healed and no session runs any more.
  virtual runtime::Task<Result<std::string>> check(node::KvNode* node) = 0;
  // Reads of the past go back to here and no further.
  void begin_history(Timestamp from) { past_from_ = from; }

 protected:
  // One operation: a transaction with its retries, and its entry in the history.
  virtual runtime::Task<void> operate(node::KvNode* node, runtime::Random* random) = 0;
  using Rows = std::map<Bytes, Bytes>;
  // A transaction of reads alone.
  struct Look {
    std::string_view what;  // in the trace, should it fail
    std::string_view step;  // in the timeline
    txn::TxnOptions options;
    // Once an attempt, in a statement of its own.
    std::function<runtime::Task<Result<Rows>>(txn::Transaction*)> read;
    std::function<std::string(const Rows&)> judge;  // of a committed one's rows; empty: all is well
    std::function<std::string(const Rows&)> tell;   // in the timeline
  };
  // `wanted`, tried again until it commits; counted, and judged: see violation().
  runtime::Task<void> look(node::KvNode* node, Trail trail, Look wanted);
  // Now and then options of a transaction that reads as of some seconds ago, when the rows of the
  // set-up were there.
  txn::TxnOptions perhaps_past(node::KvNode* node, runtime::Random* random) const;
  Timestamp past_from() const { return past_from_; }

 private:
  Timestamp past_from_;
};

// Row `n` of the simulator's table `table`. No row's key extends another's.
Bytes sim_row(uint64_t table, uint64_t n);
KeySpan sim_table(uint64_t table);

// Every row of `span` in one transaction, tried again until it commits.
runtime::Task<Result<std::map<Bytes, Bytes>>> read_all(node::KvNode* node, KeySpan span,
                                                       std::set<Timestamp>* versions = nullptr);
// Inserts rows that are absent, in one transaction each.
runtime::Task<Status> insert_rows(node::KvNode* node, std::map<Bytes, Bytes> rows);
// As sessions read: in place where that goes, else with a wait.
runtime::Task<Result<range::RowSet>> read_rows(txn::Transaction* txn, std::vector<Bytes> keys,
                                               txn::ReadOptions options);
// The scan of a whole span within `txn`. `versions`, if given, gets the timestamps of the rows.
runtime::Task<Result<std::map<Bytes, Bytes>>> scan_rows(txn::Transaction* txn, KeySpan span,
                                                        std::set<Timestamp>* versions = nullptr);
// After a failed attempt: whether to run the body again, from a fresh start.
runtime::Task<bool> try_again(txn::Transaction* txn, Status failure);

std::span<const WorkloadKind> kv_workload_kinds();
// Those, then the SQL workloads of check/.
std::span<const WorkloadKind> all_workload_kinds();

}  // namespace quorate::sim
