// RESTORE ROWS: puts the rows of live tables back as they were, in the session's transaction
// (docs/decisions/0114-restoring-rows-in-place.md).
#include <fmt/format.h>

#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/commands/handlers.h"
#include "sql/commands/row_replacement.h"
#include "sql/commands/schema_change.h"
#include "sql/schema/backfill.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

struct RestoredTable {
  TablePtr live, old;
  ReplacedRows replaced;
};

// A foreign key of a table that holds rows, seen from a restored table at one of its ends.
struct TouchedKey {
  TablePtr child;
  const ForeignKeyDescriptor* key = nullptr;
  bool from_parent = false;
};

Columns restored_rows_columns() {
  Columns out;
  for (const char* name : {"inserted", "updated", "deleted"})
    out.push_back({.name = name, .type = Type{oid::kInt8, -1}});
  return out;
}

Result<TablePtr> table_to_restore(const AnalyzeContext& context, const QualifiedName& name) {
  if (!name.database.empty() && name.database != context.database_name)
    return unimplemented("restoring the rows of a table in another database");
  const TablePtr table = find_table(context, name.schema, name.name);
  if (table == nullptr)
    return not_found("relation \"" + name.name + "\" does not exist", sqlstate::kUndefinedTable)
        .with_hint("RESTORE TABLE brings back a table that was dropped.");
  if (table->query() || table->composite)
    return invalid_argument("\"" + name.name + "\" is not a table", sqlstate::kWrongObjectType);
  if (is_temporary_schema(*context.catalog, table->schema))
    return unimplemented("restoring the rows of a temporary table");
  if (name.only && table->partition_key)
    return invalid_argument("cannot restore only a partitioned table", sqlstate::kWrongObjectType);
  RETURN_IF_ERROR(check_not_attached(*table));
  return table;
}

// The old rows of a parent include those of its children, so each of these needs a place too.
Status check_children_restored(const OldRows& source, const RestoredTable& parent,
                               const std::set<Oid>& sources) {
  const CatalogPtr old = source.catalog();
  for (const Oid child : parent.old->children)
    if (!sources.contains(child))
      return not_found(fmt::format(R"(table "{}" no longer has its child table "{}")",
                                   parent.live->name, old->table(child)->name),
                       sqlstate::kUndefinedTable)
          .with_hint("Bring the child back first. To leave out child tables, write ONLY.");
  return {};
}

// A table that was attached since had rows of its own, which are not among those of its parent.
Status check_nothing_attached(const CatalogSnapshot& catalog, const OldRows& source,
                              const RestoredTable& parent) {
  std::set<Oid> sources;
  for (const TablePtr& table : with_partitions(*source.catalog(), parent.old))
    sources.insert(table->oid);
  for (const TablePtr& partition : with_partitions(catalog, parent.live)) {
    const Result<TablePtr> old = source.table_for(*partition);
    if (!old.ok() || sources.contains((*old)->oid)) continue;
    return not_found(fmt::format(R"(table "{}" was not a partition of "{}" at that time)",
                                 partition->name, parent.live->name),
                     sqlstate::kUndefinedTable)
        .with_hint("Detach it first, or its rows would be deleted.");
  }
  return {};
}

// Each child by inheritance is a table of its own, but a partition is part of its parent.
Result<std::vector<RestoredTable>> tables_to_restore(const AnalyzeContext& context,
                                                     const BackupStatement& s,
                                                     const OldRows& source) {
  std::map<Oid, TablePtr> named;
  std::set<Oid> with_children;
  for (const QualifiedName& name : s.tables) {
    ASSIGN_OR_RETURN(const TablePtr table, table_to_restore(context, name));
    named.emplace(table->oid, table);
    if (name.only) continue;
    with_children.insert(table->oid);
    if (table->children.empty()) continue;
    for (const TablePtr& child : with_descendants(*context.catalog, table)) {
      named.emplace(child->oid, child);
      with_children.insert(child->oid);
    }
  }
  std::vector<RestoredTable> out;
  std::set<Oid> sources;
  const auto is_named = [&named](const TablePtr& table) { return named.contains(table->oid); };
  for (const auto& [oid, table] : named) {
    if (std::ranges::count_if(with_ancestors(*context.catalog, table), is_named) > 1) continue;
    ASSIGN_OR_RETURN(TablePtr old, source.table_for(*table));
    if (!sources.insert(old->oid).second)
      return invalid_argument("two tables would get the rows of \"" + old->name + "\"",
                              sqlstate::kDuplicateTable);
    out.push_back({table, std::move(old)});
    RETURN_IF_ERROR(check_nothing_attached(*context.catalog, source, out.back()));
  }
  for (const RestoredTable& table : out)
    if (with_children.contains(table.live->oid))
      RETURN_IF_ERROR(check_children_restored(source, table, sources));
  return out;
}

std::vector<TouchedKey> touched_keys(const CatalogSnapshot& catalog, const TablePtr& top) {
  std::vector<TouchedKey> out;
  std::map<Oid, TablePtr> referenced;
  for (const TablePtr& table : with_partitions(catalog, top)) {
    if (table->partition_key) continue;
    for (const ForeignKeyDescriptor& key : table->foreign_keys) out.push_back({table, &key, false});
    for (const TablePtr& above : with_ancestors(catalog, table))
      referenced.emplace(above->oid, above);
  }
  for (const auto& [oid, parent] : referenced) {
    for (const Oid referring : parent->referenced_by) {
      const TablePtr child = catalog.table(referring);
      if (child == nullptr || child->partition_key) continue;
      for (const ForeignKeyDescriptor& key : child->foreign_keys)
        if (key.referenced_table == oid) out.push_back({child, &key, true});
    }
  }
  return out;
}

// Plain reads go on everywhere.
TableUses locks_of_restore(const CatalogSnapshot& catalog, const std::vector<RestoredTable>& tables,
                           const OldRows& source) {
  std::set<TableUse> uses;
  const auto add = [&](const TablePtr& top, TableMode mode) {
    if (!uses.insert({top->oid, mode}).second) return;
    for (const TablePtr& table : with_partitions(catalog, top)) uses.insert({table->oid, mode});
    for (const TablePtr& table : with_ancestors(catalog, top))
      uses.insert({table->oid, TableMode::kAccessShare});
  };
  for (const RestoredTable& table : tables) {
    add(table.live, TableMode::kExclusive);
    if (source.is_live())
      add(table.old, is_attached(*table.old) ? TableMode::kAccessShare : TableMode::kShare);
    for (const TouchedKey& k : touched_keys(catalog, table.live))
      add(k.from_parent ? k.child : catalog.table(k.key->referenced_table), TableMode::kShare);
  }
  TableUses out(uses.begin(), uses.end());
  normalize(&out);
  return out;
}

// Afterwards the transaction sees all that earlier writers of these tables have committed.
Task<Result<std::vector<RestoredTable>>> lock_restored_tables(SessionContext* session,
                                                              const BackupStatement* s,
                                                              const OldRows* source) {
  TransactionState& t = session->transaction;
  const size_t mark = t.locks.mark();
  std::vector<RestoredTable> tables;
  for (bool again = true; again;) {
    CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
    CO_ASSIGN_OR_RETURN(tables,
                        tables_to_restore(session->preparer.analyze_context(), *s, *source));
    const TableUses uses = locks_of_restore(*t.catalog, tables, *source);
    CO_ASSIGN_OR_RETURN(again, co_await session->tables.lock(uses));
  }
  CO_RETURN_IF_ERROR(co_await session->block.need_txn());
  if (!session->portals.open.empty())
    CO_RETURN_IF_ERROR(co_await session->portals.settle_portals(nullptr));
  CO_RETURN_IF_ERROR(session->tables.check_move(t.txn->read_timestamp(), mark));
  t.txn->stop_inferring();
  const Timestamp locked = std::max(t.locks.granted_at(), session->node.client.now());
  CO_RETURN_IF_ERROR(co_await t.txn->advance(locked));
  co_return std::move(tables);
}

bool may_be_broken(const CatalogSnapshot& catalog, const TouchedKey& k, const ReplacedRows& rows) {
  const TablePtr table = k.from_parent ? catalog.table(k.key->referenced_table) : k.child;
  const auto has_changed = [&](ColumnId id) {
    return rows.columns.contains(table->column(id)->name);
  };
  return (k.from_parent ? rows.deleted : rows.inserted) > 0 ||
         std::ranges::any_of(k.from_parent ? k.key->referenced_columns : k.key->columns,
                             has_changed);
}

// Reads each referring table once, as ADD FOREIGN KEY does.
Task<Status> prove_touched_keys(SessionContext* session, const std::vector<RestoredTable>* tables) {
  const CatalogPtr catalog = session->transaction.catalog;
  std::map<Oid, std::shared_ptr<BackfillJob>> jobs;
  std::set<Oid> seen;
  for (const RestoredTable& table : *tables) {
    for (const TouchedKey& k : touched_keys(*catalog, table.live)) {
      if (!may_be_broken(*catalog, k, table.replaced) || !seen.insert(k.key->oid).second) continue;
      std::shared_ptr<BackfillJob>& job = jobs[k.child->oid];
      if (job == nullptr) job = std::make_shared<BackfillJob>();
      job->from = job->to = k.child;
      job->schema = catalog->schema(k.child->schema)->name;
      job->catalog = catalog;
      job->eval = &session->eval;
      job->foreign_keys.emplace_back(*k.key, catalog->table(k.key->referenced_table));
    }
  }
  session->block.begin_statement();
  for (const auto& entry : jobs) {
    auto proving = run_backfill(entry.second, session->transaction.txn.get(), &session->node.client,
                                session->cancel);
    const Result<uint64_t> proved = co_await proving;
    if (proved.status().sqlstate() == sqlstate::kForeignKeyViolation)
      co_return Status(proved.status())
          .with_hint("Restore the rows of both tables in one statement, or change this row first.");
    CO_RETURN_IF_ERROR(proved.status());
  }
  co_return Status();
}

// A sequence that was restarted since would hand out the restored values again. None goes back.
Task<Status> pass_restored_value(SessionContext* session, Oid oid, int64_t value) {
  const CatalogPtr catalog = session->transaction.catalog;
  const SequencePtr sequence = catalog->sequence(oid);
  if (sequence == nullptr) co_return Status();
  const std::string text = fmt::format(
      "SELECT pg_catalog.setval('{0}'::pg_catalog.regclass, '{1}') FROM {2}.{3} "
      "WHERE last_value OPERATOR(pg_catalog.{4}) '{1}'",
      oid, value, quoted_identifier(catalog->schema(sequence->schema)->name),
      quoted_identifier(sequence->name), sequence->increment > 0 ? "<=" : ">=");
  CO_ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(text, nullptr));
  const InsertAnalysis query = [&parsed](AnalyzeContext& context) {
    return analyze(parsed, context);
  };
  const std::span<const Datum> no_params;
  const Result<uint64_t> done = co_await insert_rows(session, query, no_params);
  co_return done.status();
}

}  // namespace

Task<Status> restore_rows(CommandContext call, const BackupStatement* s) {
  SessionContext& session = call.session;
  if (!session.rights().superuser()) co_return denied("must be superuser to run RESTORE ROWS");
  if (session.in_routine())
    co_return failed_precondition("RESTORE ROWS cannot be executed from a function",
                                  sqlstate::kActiveSqlTransaction);
  // Nobody else writes its tables, so there is nothing to prove at the commit.
  if (call.ends_transaction() && session.transaction.txn == nullptr)
    session.transaction.modes.isolation = range::Isolation::kReadCommitted;
  session.block.begin_implicit();
  OldRows source(session, *s);
  CO_RETURN_IF_ERROR(co_await source.open());
  CO_ASSIGN_OR_RETURN(std::vector<RestoredTable> tables,
                      co_await lock_restored_tables(&session, s, &source));
  ReplacedRows all;
  for (RestoredTable& table : tables) {
    CO_ASSIGN_OR_RETURN(table.replaced,
                        co_await replace_rows(&session, &source, table.old, table.live));
    all.inserted += table.replaced.inserted;
    all.updated += table.replaced.updated;
    all.deleted += table.replaced.deleted;
  }
  CO_RETURN_IF_ERROR(co_await prove_touched_keys(&session, &tables));
  session.block.end_statement();
  for (const RestoredTable& table : tables)
    for (const auto& entry : table.replaced.sequence_values)
      CO_RETURN_IF_ERROR(co_await pass_restored_value(&session, entry.first, entry.second));
  session.meter.cost.rows = all.inserted + all.updated + all.deleted;
  std::vector<std::vector<Datum>> counts(1);
  for (const uint64_t count : std::array{all.inserted, all.updated, all.deleted})
    counts[0].push_back(Datum::of_int(static_cast<int64_t>(count)));
  CO_RETURN_IF_ERROR(call.tell_rows(restored_rows_columns(), counts));
  co_return co_await call.finish();
}

Task<Result<Columns>> describe_restore_rows(SessionContext*, const BackupStatement*) {
  co_return restored_rows_columns();
}

}  // namespace quorate::sql::commands
