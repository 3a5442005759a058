// Follows a transaction through the cluster, for EXPLAIN (CONSENSUS) and quorate.trace_consensus.
#pragma once

#include "sql/context/node_context.h"
#include "sql/context/state.h"
#include "txn/trace.h"

namespace quorate::sql {

class SessionContext;

struct Tracing {
  Tracing(NodeContext& node, bool explains)
      : trace(*node.client.env().executor, node.catalog.node()),
        began_micros(node.client.env().clock->wall_micros()),
        explains(explains) {}
  txn::Trace trace;
  const uint64_t began_micros;
  const bool explains;  // one statement, not a whole transaction
  TxnId transaction;
  std::pair<int64_t, std::string> statement;  // the last one noted, with its start
};

// 0A000 where this server or this cluster can't.
Status check_traceable(const NodeContext& node);

class Tracer {
 public:
  explicit Tracer(SessionContext& session) : s_(session) {}
  Tracer(const Tracer&) = delete;

  // Where the transaction is traced, or is to be: before each step of it.
  void attach_trace();
  void trace_retry(const Status& reason);
  // `committed` is empty while the transaction is open.
  runtime::Task<std::string> tell_trace(std::optional<bool> committed, bool json, bool timing);
  runtime::Task<void> notify_trace(bool committed);

 private:
  SessionContext& s_;
};

}  // namespace quorate::sql
