// A node without a quorum loses its schema lease, just when an operator most wants to see who waits
// for what, and a demo's user wants to heal it. Queries of the monitoring views and a demo's controls then run on the last known catalog.
#include <algorithm>

#include "sql/context/context.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kMonitoringNames[] = {
    "pg_stat_activity",        "pg_stat_statements",   "pg_stat_ssl",          "pg_locks",
    "pg_blocking_pids",        "pg_cancel_backend",    "pg_terminate_backend", "quorate.statements",
    "quorate.slow_statements", "quorate.transactions", "quorate.contention",   "quorate.nodes",
    "quorate.events",          "quorate.ranges",       "quorate.locks",        "quorate.raft_log",
    "quorate.range_of"};

constexpr size_t kUnleasedBytesMax = 64 << 10;

bool names_monitoring(std::string_view text, bool demo) {
  if (text.size() > kUnleasedBytesMax) return false;
  std::string lower(text);
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  const auto named = [&](std::string_view name) { return lower.find(name) != lower.npos; };
  return (demo && named("quorate.")) || std::ranges::any_of(kMonitoringNames, named);
}

}  // namespace

// The names only select candidates. What makes this safe is that the plan uses no table and no
// routine, that its transaction is read-only, and that no other statement inherits its catalog.
void Preparer::choose_catalog(std::string_view text, const std::vector<Type>& params) {
  if (s_.transaction.catalog_unleased) s_.versions.drop_catalog();
  if (s_.transaction.catalog != nullptr || s_.transaction.in_block() ||
      s_.transaction.writer != nullptr || s_.transaction.modes.as_of)
    return;
  s_.transaction.catalog = s_.node.catalog.snapshot();
  if (s_.transaction.catalog != nullptr ||
      (s_.transaction.txn != nullptr && !s_.transaction.is_read_only()) ||
      !names_monitoring(text, s_.node.server->demo() != nullptr))
    return;
  const Result<std::vector<ParsedStatement>> list = sql::parse(text);
  if (!list.ok() || list->size() != 1) return;
  const ParsedStatement& parsed = list->front();
  if (!parsed.is_query() || parsed.is_call() || !parsed.as_of().empty()) return;
  s_.transaction.visible = s_.transaction.catalog = s_.node.catalog.last_known();
  TableUses tables;
  const Result<StatementRef> made = make_now(parsed, params, true, &tables);
  s_.transaction.catalog_unleased = made.ok() && tables.empty() && !(*made)->plan->calls_routines;
  if (!s_.transaction.catalog_unleased) s_.versions.drop_catalog();
}

}  // namespace quorate::sql
