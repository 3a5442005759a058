// What nodes report of their sessions, statements and row locks (node/activity.proto).
// Times are microseconds since 2000-01-01 UTC.
#pragma once

#include <bit>

#include "runtime/executor.h"
#include "sql/statistics/usage.h"
#include "sql/system/cluster_info.h"

namespace quorate::sql {

struct StatementKey {
  uint64_t query_id = 0;
  uint32_t role = 0, database = 0;
  friend auto operator<=>(const StatementKey&, const StatementKey&) = default;
  template <class A>
  void serialize(A& a) {
    a(query_id, role, database);
  }
};

// Times and rows are those of `calls`, the executions that succeeded.
struct StatementRow {
  StatementKey key;
  std::string query;
  uint64_t calls = 0, errors = 0, rows = 0, retries = 0, round_trips = 0;
  uint64_t total_micros = 0, min_micros = UINT64_MAX, max_micros = 0;
  uint64_t squares_bits = 0;  // of a double: the sum of squared times

  double squares() const { return std::bit_cast<double>(squares_bits); }
  void add_squares(double more) { squares_bits = std::bit_cast<uint64_t>(squares() + more); }
  template <class A>
  void serialize(A& a) {
    a(key, query, calls, errors, rows, retries, round_trips, total_micros, min_micros, max_micros,
      squares_bits);
  }
};

struct SlowStatementRow {
  StatementKey key;
  int64_t began = 0;
  uint64_t node_id = 0;
  int32_t pid = 0;
  uint64_t micros = 0, rows = 0, retries = 0, round_trips = 0;
  std::string query, plan, sqlstate, trace_id;
  template <class A>
  void serialize(A& a) {
    a(key, began, node_id, pid, micros, rows, retries, round_trips, query, plan, sqlstate,
      trace_id);
  }
};

// A row lock that `txn` holds, or that it waits or has waited for behind `blocker`.
struct RowLockRow {
  uint64_t range_id = 0;
  Bytes key;
  uint32_t row_number = 0;  // stands for the key without revealing it
  uint32_t mode = 0;        // a range::LockMode
  TxnId txn, blocker;
  uint64_t node_id = 0, blocker_node_id = 0;  // their coordinators
  int64_t since = 0;
  uint64_t micros = 0;
  bool waiting = false;
  template <class A>
  void serialize(A& a) {
    a(range_id, key, row_number, mode, txn, blocker, node_id, blocker_node_id, since, micros,
      waiting);
  }
};

// A recent statement that wrote or locked rows.
struct WriterRow {
  TxnId txn;
  int32_t pid = 0;
  int64_t began = 0;
  StatementKey key;
  std::string query;
  template <class A>
  void serialize(A& a) {
    a(txn, pid, began, key, query);
  }
};

struct ActivityRequest {
  bool sessions = false;  // with the lock waits in progress
  bool locks = false, past_waits = false, statements = false, slow = false;
  std::vector<TxnId> writers = {};  // sorted
  bool reset = false;
  StatementKey reset_key = {};  // a zero matches all
  Oid usage_of = 0;             // see ReactorUsage::rows()
  std::optional<UsageReset> usage_reset = {};
  // The row of ALTER SYSTEM, and its timestamp (sql/settings/server_defaults.h).
  Bytes settings = {};
  uint64_t settings_at = 0;
  bool waits_for_all = false;  // not sent: see ClusterActivity::gather()
  template <class A>
  void serialize(A& a) {
    a(sessions, locks, past_waits, statements, slow, writers, reset, reset_key, usage_of,
      usage_reset, settings, settings_at);
  }
};

struct Activity {
  std::vector<SessionRow> sessions;
  std::vector<RowLockRow> locks, waits;
  std::vector<StatementRow> statements;  // sorted by key
  std::vector<SlowStatementRow> slow;
  std::vector<WriterRow> writers;
  uint64_t evictions = 0;
  int64_t reset_at = 0;
  std::vector<UsageRow> usage;
  // Not sent:
  std::vector<NodeId> left_out;  // the members that have no part in it
  Status failure;                // with ActivityRequest::waits_for_all: one of them is live

  // Adds that of another reactor or node.
  void merge(Activity other);
  template <class A>
  void serialize(A& a) {
    a(sessions, locks, waits, statements, slow, writers, evictions, reset_at, usage);
  }
};

struct SessionSignal {
  int32_t pid = 0;
  uint32_t role = 0;  // that the sender has checked its rights against
  bool terminates = false;
  friend auto operator<=>(const SessionSignal&, const SessionSignal&) = default;
  template <class A>
  void serialize(A& a) {
    a(pid, role, terminates);
  }
};

// For any reactor.
class ClusterActivity {
 public:
  virtual ~ClusterActivity() = default;
  // Of all nodes that answer within a second, or before the cancel. With `waits_for_all`, a node is
  // waited for as long as it is live (node/live_call.h). `from` is the caller's executor.
  virtual runtime::Task<Activity> gather(runtime::Executor& from, ActivityRequest request,
                                         runtime::CancelToken token) = 0;
  // The other nodes, apart from `except`, that have a session in the database of this name, or that
  // do not answer and may still run.
  virtual runtime::Task<std::vector<NodeId>> possible_users(runtime::Executor& from,
                                                            std::string database,
                                                            std::vector<NodeId> except,
                                                            runtime::CancelToken token) = 0;
  // Sends it once and does not wait.
  virtual void signal(NodeId node, SessionSignal signal) = 0;
};

}  // namespace quorate::sql
