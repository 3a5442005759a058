// What the schema `quorate` tells of the cluster. Implemented by the server; the system tables and
// the functions of that schema ask through SystemTableContext::cluster, which points to one of these
// (or is null where there is no server, as in tests of a session alone).
//
// Answers are snapshots: each row was true at some moment of the call. One executor, the session's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/proto.h"
#include "base/span.h"
#include "base/status.h"
#include "runtime/cancel.h"
#include "runtime/task.h"
#include "runtime/tls_details.h"

namespace quorate::sql {

struct RangeRow {
  uint64_t id = 0;
  KeySpan span;
  std::vector<uint64_t> replicas;  // the voters' node ids, sorted
  uint64_t leaseholder = 0;        // node id; 0: none is known
  uint64_t term = 0, applied_index = 0, size_bytes = 0, rows = 0;
  std::vector<uint64_t> witnesses = {};  // among `replicas`
  std::vector<uint64_t> read_replicas = {};
  std::vector<uint64_t> stranded = {};  // among `replicas`: no witness could bring them up to date
};

struct NodeRow {
  uint64_t id = 0;
  std::string address, sql_address, version;
  bool alive = false, draining = false;
  int64_t started_at = 0;  // microseconds since 2000-01-01 UTC
  uint64_t ranges = 0, leases = 0;
  std::string disk_space;  // "ok", "low" or "full"
  std::string locality;
  bool leaving = false, allocator = false;
  std::optional<double> busy;  // the share of its capacity that the store's thread uses
  bool witness = false;
};

struct MoveRow {
  uint64_t range_id = 0;
  std::string kind;
  uint64_t from_node = 0, to_node = 0;  // 0: none
  std::string state;
  uint64_t size_bytes = 0, copied_bytes = 0;
  std::string reason, detail;
  int64_t started_at = 0, finished_at = 0;  // microseconds since 2000-01-01 UTC; 0: not yet
  template <class A>
  void serialize(A& a) {
    a(range_id, kind, from_node, to_node, state, size_bytes, copied_bytes, reason, detail,
      started_at, finished_at);
  }
};

struct EventRow {
  int64_t time = 0;  // microseconds since 2000-01-01 UTC
  uint64_t node_id = 0, range_id = 0;
  std::string kind, detail;
  template <class A>
  void serialize(A& a) {
    a(time, node_id, range_id, kind, detail);
  }
};

struct VersionRow {
  uint64_t node_id = 0;
  std::string address, release;
  uint32_t oldest = 0, newest = 0, promised = 0, active = 0;  // 0: unknown
  bool alive = false, held = false;
};

struct LockRow {
  uint64_t range_id = 0;
  Bytes key;
  std::string transaction;  // short id
  std::string mode;         // "shared" or "exclusive"
  bool granted = true;      // false: it waits in the queue
  int64_t since = 0;        // microseconds since 2000-01-01 UTC
  template <class A>
  void serialize(A& a) {
    a(range_id, key, transaction, mode, granted, since);
  }
};

struct ChecksumRow {
  uint64_t range_id = 0, node_id = 0, replica_id = 0;
  uint64_t applied_index = 0, rows = 0;
  std::string
      checksum;  // hex; empty: entries kept being applied, or the node did not answer in time
};

inline constexpr int32_t kPidsPerNode = 1'000'000;

// Of a call of quorate.verify().
struct VerifyProgress {
  std::string table, phase;
  uint64_t tables_done = 0, tables_total = 0;
  uint64_t rows_done = 0, rows_estimated = 0;  // of the phase, and of the table
  uint64_t findings = 0;
  template <class A>
  void serialize(A& a) {
    a(table, phase, tables_done, tables_total, rows_done, rows_estimated, findings);
  }
};

// A table lock that a session holds or waits for.
struct TableLockRow {
  uint32_t table = 0, mode = 0;  // a TableMode
  uint64_t order = 0;            // its place in the cluster's queue
  int64_t waits_since = 0;       // 0: it is granted
  bool open = false;             // it waits for earlier holders only, and nobody waits for it
  template <class A>
  void serialize(A& a) {
    a(table, mode, order, waits_since, open);
  }
};

struct SessionRow {
  int32_t pid = 0;
  uint32_t role = 0;  // that logged in
  std::string user, database, application_name, client_addr;
  int32_t client_port = 0;
  std::string state, query;  // pg_stat_activity's words
  int64_t backend_start = 0, xact_start = 0, query_start = 0, state_change = 0;  // 0: null
  uint64_t node_id = 0, query_id = 0;
  std::string wait_event_type, wait_event, isolation;
  TxnId txn;
  bool has_writes = false;
  runtime::TlsDetails tls;
  std::optional<VerifyProgress> verifying;
  std::vector<TableLockRow> table_locks;
  // Not sent: the reader works them out. The second are those of the first that only wait before it.
  std::vector<int32_t> blocked_by, queued_behind;
  template <class A>
  void serialize(A& a) {
    a(pid, role, user, database, application_name, client_addr, client_port, state, query,
      backend_start, xact_start, query_start, state_change, node_id, query_id, wait_event_type,
      wait_event, isolation, txn, has_writes, tls, verifying, table_locks);
  }
};

// A cancelled token ends each call at once, with its reason.
class ClusterInfo {
 public:
  template <class Row>
  using Rows = runtime::Task<Result<std::vector<Row>>>;
  using Token = runtime::CancelToken;

  virtual ~ClusterInfo() = default;
  virtual Rows<RangeRow> ranges(Token) = 0;
  virtual Rows<NodeRow> nodes(Token) = 0;
  // Of all nodes that answer, oldest first.
  virtual Rows<EventRow> events(Token) = 0;
  virtual Rows<MoveRow> moves(Token) = 0;
  // Every node whose promise a new cluster version needs.
  virtual Rows<VersionRow> versions(Token) = 0;
  // Of all nodes that answer, by range and key; who holds before who waits.
  virtual Rows<LockRow> locks(Token) = 0;
  // Of every replica on nodes that live, by range and node. Reads everything: slow.
  virtual Rows<ChecksumRow> replica_checksums(Token) = 0;
  // quorate.transfer_lease(): returns when the lease has moved, or 55000 with the reason.
  // After a cancel it may still move.
  virtual runtime::Task<Status> transfer_lease(uint64_t range, uint64_t node, Token) = 0;
  // quorate.move_replica(): the same for a replica.
  virtual runtime::Task<Status> move_replica(uint64_t range, uint64_t from, uint64_t to, Token) = 0;
};

}  // namespace quorate::sql
