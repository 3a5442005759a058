#include "sql/commands/lock_ahead.h"

#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/analyze/analyze.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/lock_plan.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr size_t kStatementsAheadMax = 2000;

bool switches_triggers(const Ddl* ddl) {
  const auto* alter = std::get_if<AlterTable>(ddl);
  return alter != nullptr && only_switches_triggers(*alter);
}

// A statement that fails here ends the list, and reports its error when its turn comes.
std::vector<Ddl> following_switches(const CommandContext& call) {
  std::vector<Ddl> out;
  for (const ParsedStatement& parsed : call.following) {
    if (out.size() == kStatementsAheadMax || parsed.tag() != "ALTER TABLE") break;
    AnalyzeContext context = call.session.preparer.analyze_context();
    Result<Statement> bound = interruptibly([&] { return analyze_statement(parsed, context); });
    Ddl* const ddl = bound.ok() ? std::get_if<Ddl>(&bound->body) : nullptr;
    if (!switches_triggers(ddl)) break;
    out.push_back(std::move(*ddl));
  }
  return out;
}

Task<Result<bool>> lock_with_following(SessionContext* session, const DdlContext* c,
                                       std::vector<Ddl> following, TableUses own) {
  CatalogWriter& writer = *session->transaction.writer;
  TableUses all = own;
  for (const Ddl& ddl : following) {
    // Who may not change a table may not close it either.
    if (!authorize_ddl(writer, *c, ddl).ok()) break;
    std::ranges::copy(LockPlan(writer, *c, ddl).tables(), std::back_inserter(all));
  }
  const Result<bool> lacked = co_await session->tables.lock(all, true);
  if (lacked.status().sqlstate() == sqlstate::kLockNotAvailable ||
      lacked.status().sqlstate() == sqlstate::kOutOfMemory) {
    MARK("sql: the tables of later statements cannot be locked ahead");
    co_return co_await session->tables.lock(std::move(own));
  }
  if (!lacked.ok()) co_return lacked.status();
  CO_RETURN_IF_ERROR(co_await writer.lock_descriptors(std::move(all)));
  CO_RETURN_IF_ERROR(co_await session->node.catalog.catch_up(session->cancel));
  co_return true;
}

}  // namespace

void plan_locks_ahead(const CommandContext& call, const Ddl& ddl, DdlContext* c) {
  size_t& planned = call.session.transaction.statements_locked_ahead;
  if (planned > 0) {
    --planned;
    return;
  }
  if (!switches_triggers(&ddl)) return;
  std::vector<Ddl> following = following_switches(call);
  planned = following.size();
  if (following.empty()) return;
  c->lock_tables = [session = &call.session, c,
                    rest = std::move(following)](TableUses own) mutable {
    if (rest.empty()) return session->tables.lock(std::move(own));
    return lock_with_following(session, c, std::exchange(rest, {}), std::move(own));
  };
}

}  // namespace quorate::sql::commands
