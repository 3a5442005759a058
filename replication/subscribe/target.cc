#include "replication/subscribe/target.h"

#include <fmt/ranges.h>

#include "replication/subscribe/publisher.h"
#include "sql/catalog/subscription.h"
#include "sql/context/partition_locks.h"
#include "sql/plan/nodes/write.h"
#include "values/functions/text/quote.h"

namespace quorate::replication {

using runtime::Task;

Result<sql::TablePtr> Target::find_table(const sql::SessionContext& session) const {
  auto table = sql::subscribed_table(*session.transaction.catalog, session.state.database,
                                     remote.schema, remote.name);
  if (table.status().code() != StatusCode::kNotFound) return table;
  return unavailable("logical replication target relation \"" + name() + "\" does not exist",
                     sqlstate::kObjectNotInPrerequisiteState);
}

Status Target::match_columns(sql::TablePtr table) {
  table_ = nullptr;
  statements_.clear();
  positions_.clear();
  identity_.clear();
  for (const pgwire::pgoutput::Column& theirs : remote.columns) {
    const sql::ColumnDescriptor* const own = table->column(theirs.name);
    if (own == nullptr || !own->generated_sql.empty())
      return unavailable("logical replication target relation \"" + name() +
                             "\" is missing replicated column: \"" + theirs.name + "\"",
                         sqlstate::kObjectNotInPrerequisiteState);
    positions_.push_back(static_cast<uint32_t>(own - table->columns.data()));
    if (theirs.is_key) identity_.push_back(positions_.back());
  }
  table_ = std::move(table);
  return Status();
}

std::string Target::statement_text(ChangeKind kind) const {
  const std::string table = qualified_name({remote.schema, remote.name});
  // The publisher sends the changes of each child by itself.
  const std::string only = table_->children.empty() ? "" : "ONLY ";
  if (kind == ChangeKind::kDelete) return "DELETE FROM " + only + table;
  std::vector<std::string> names, values;
  for (const uint32_t at : positions_) {
    const sql::ColumnDescriptor& column = table_->columns[at];
    names.push_back(sql::quoted_identifier(column.name));
    if (kind == ChangeKind::kInsert)
      values.push_back(fmt::format("${}", names.size()));
    else
      values.push_back(names.back() + " = " +
                       (column.identity == sql::Identity::kAlways ? "DEFAULT" : names.back()));
  }
  if (kind == ChangeKind::kUpdate)
    return fmt::format("UPDATE {} SET {}", only + table, fmt::join(values, ","));
  if (names.empty()) return "INSERT INTO " + table + " DEFAULT VALUES";
  return fmt::format("INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE VALUES ({})", table,
                     fmt::join(names, ","), fmt::join(values, ","));
}

Task<Status> Target::make_plan(sql::SessionContext* session, ChangeKind kind) {
  if (kind != ChangeKind::kInsert && identity_.empty() && remote.identity != 'f')
    co_return failed_precondition("the publisher sent no replica identity for \"" + name() + "\"");
  sql::PreparedStatement& statement = statements_[kind];
  if (statement.current == nullptr) {
    CO_ASSIGN_OR_RETURN(statement.parsed, sql::parse_one(statement_text(kind), nullptr));
  }
  // The changes cannot start over, so all partitions are locked before the first is applied.
  CO_ASSIGN_OR_RETURN(sql::StatementRef made, co_await session->preparer.current(&statement));
  CO_RETURN_IF_ERROR(co_await sql::lock_partitions(session, &made, {}));
  statement.current = made;
  CHECK(sql::written_by(*made->plan->root) != nullptr);
  calls_routines_ |= made->plan->calls_routines;
  co_return Status();
}

Task<Status> Target::prepare(sql::SessionContext* session, sql::Oid table,
                             std::set<ChangeKind> kinds) {
  kinds.insert(ChangeKind::kInsert);
  // The table may change while its lock is waited for.
  std::optional<Status> planned;
  for (;;) {
    CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
    CO_ASSIGN_OR_RETURN(const sql::TablePtr now, find_table(*session));
    if (now->oid != table) co_return aborted("table \"" + name() + "\" has been replaced");
    const bool same = table_ != nullptr && (now == table_ || encode(*now) == encode(*table_));
    if (same) table_ = now;
    if (same && planned) break;
    if (!same) CO_RETURN_IF_ERROR(match_columns(now));
    calls_routines_ = false;
    planned = Status();
    for (const ChangeKind kind : kinds)
      if (planned->ok()) planned = co_await make_plan(session, kind);
  }
  CO_RETURN_IF_ERROR(*planned);
  const sql::PlanRef& insert = statements_.at(ChangeKind::kInsert).current->plan;
  if (insert != plain_)
    finder_ = std::make_unique<RowFinder>(*sql::written_by(*insert->root), identity_);
  plain_ = insert;
  co_return Status();
}

const sql::Plan& Target::plan(ChangeKind kind) const {
  return calls_routines_ ? *statements_.at(kind).current->plan : *plain_;
}

}  // namespace quorate::replication
