// A node without a quorum loses its schema lease, just when an operator most wants to see who waits
// for what. Queries of the monitoring views then run on the last known catalog.
#include <algorithm>

#include "sql/session/session_impl.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kMonitoringNames[] = {
    "pg_stat_activity",        "pg_stat_statements",   "pg_stat_ssl",          "pg_locks",
    "pg_blocking_pids",        "pg_cancel_backend",    "pg_terminate_backend", "quorate.statements",
    "quorate.slow_statements", "quorate.transactions", "quorate.contention",   "quorate.nodes",
    "quorate.events",          "quorate.ranges",       "quorate.locks",        "quorate.raft_log",
    "quorate.range_of"};

}  // namespace

// Null where the ordinary way applies. The names only select candidates: what makes this safe is
// that the plan uses no table and no routine, and that its transaction is read-only.
StatementRef SessionImpl::plan_without_lease(std::string_view text) {
  if (block_ != Block::kNone || catalog_ != nullptr || txn_ != nullptr || has_modes())
    return nullptr;
  catalog_ = node_.catalog.snapshot();
  const auto named = [text](std::string_view name) { return text.find(name) != text.npos; };
  if (catalog_ != nullptr || std::ranges::none_of(kMonitoringNames, named)) return nullptr;
  const Result<std::vector<ParsedStatement>> list = sql::parse(text);
  if (!list.ok() || list->size() != 1) return nullptr;
  const ParsedStatement& parsed = list->front();
  if (!parsed.is_query() || parsed.is_call() || !parsed.as_of().empty()) return nullptr;
  world_.catalog = catalog_ = node_.catalog.last_known();
  std::vector<Oid> tables;
  const Result<StatementRef> made = make_now(parsed, {}, false, &tables);
  if (!made.ok() || !tables.empty() || (*made)->plan->calls_routines) {
    drop_catalog();
    return nullptr;
  }
  modes_.read_only = true;
  show_modes();
  return *made;
}

}  // namespace quorate::sql
