// What a node tells about its Raft groups and links when it is asked (node/consensus.proto).
#pragma once

#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/timestamp.h"

namespace quorate::range {

// --- traced proposals ---

struct ReplicaAck {
  NodeId node;
  bool votes = false;
  bool durable = false;
  bool in_quorum = false;
  int64_t after_ns = 0;  // from the proposal until the leader knew it to be durable there
  template <class A>
  void serialize(A& a) {
    a(node, votes, durable, in_quorum, after_ns);
  }
};

// As a question it has only `range` and `id`.
struct ProposalReport {
  RangeId range;
  uint64_t id = 0;
  Term term;
  LogIndex index;
  bool committed = false;
  std::vector<ReplicaAck> replicas;  // in the order of their answers; silent ones last
  template <class A>
  void serialize(A& a) {
    a(range, id, term, index, committed, replicas);
  }
};

struct LinkTime {
  NodeId from, to;
  int64_t round_trip_ns = 0;
  template <class A>
  void serialize(A& a) {
    a(from, to, round_trip_ns);
  }
};

struct ReplicationReport {
  std::vector<ProposalReport> proposals;
  std::vector<LinkTime> links;
  template <class A>
  void serialize(A& a) {
    a(proposals, links);
  }
};

// --- the log ---

// kUpsert: the row's previous version is no longer known.
enum class RowChangeKind : uint8_t { kUpsert, kInsert, kUpdate, kDelete, kLock };
constexpr RowChangeKind last_value(RowChangeKind) { return RowChangeKind::kLock; }

struct RowChange {
  RowChangeKind kind = RowChangeKind::kUpsert;
  Bytes key;
  std::vector<uint64_t> slots;  // of the row's value (range/row_view.h) that an update changed
  template <class A>
  void serialize(A& a) {
    a(kind, key, slots);
  }
};

struct EntrySummary {
  Term term;
  LogIndex index;
  Timestamp proposed;
  std::string kind;  // the words of docs/explain.md
  std::string note;  // what it does besides changing rows
  Bytes split_key;
  TxnId txn;
  std::vector<RowChange> changes;  // the first few
  uint64_t more_changes = 0, bytes = 0;
  template <class A>
  void serialize(A& a) {
    a(term, index, proposed, kind, note, split_key, txn, changes, more_changes, bytes);
  }
};

struct ReplicaLog {
  NodeId node;
  LogIndex durable, committed;
  std::vector<EntrySummary> entries;  // the newest ones, by index
  template <class A>
  void serialize(A& a) {
    a(node, durable, committed, entries);
  }
};

}  // namespace quorate::range
