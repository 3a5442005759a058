#include "backup/restore/left_out_keys.h"

#include <fmt/format.h>

#include "sql/catalog/partition.h"
#include "sql/jobs/job.h"
#include "sql/system/catalog_view.h"
#include "values/functions/text/quote.h"

namespace quorate::backup {
namespace {

constexpr size_t kLeftOutKeysMax = 1000;  // in notices

std::string name_after_restore(const sql::CatalogData& saved, const RestorePlan& plan,
                               const sql::TableDescriptor& table) {
  const auto moved = plan.selection.schema_names.find(table.schema);
  const bool moves = plan.copied.contains(table.oid) && moved != plan.selection.schema_names.end();
  return sql::quoted_identifier(moves ? moved->second : saved.schema(table.schema)->name) + "." +
         sql::quoted_identifier(table.name);
}

std::set<std::string> names_of_columns(const sql::TableDescriptor& table,
                                       const std::vector<sql::ColumnId>& columns) {
  std::set<std::string> out;
  for (const sql::ColumnId id : columns) out.insert(table.column(id)->name);
  return out;
}

bool has_unique_key(const sql::TableDescriptor& table, const std::set<std::string>& names) {
  return std::ranges::any_of(table.indexes, [&](const sql::IndexDescriptor& index) {
    if (!index.unique || index.oid == 0 || index.has_expressions()) return false;
    std::vector<sql::ColumnId> columns;
    for (const sql::IndexColumn& key : index.columns) columns.push_back(key.column);
    return names_of_columns(table, columns) == names;
  });
}

}  // namespace

Status check_referenced_tables(const sql::CatalogData& saved, const sql::CatalogData& present,
                               const RestorePlan& plan, const sql::TableDescriptor& table) {
  for (const sql::ForeignKeyDescriptor& key : table.foreign_keys) {
    if (plan.copied.contains(key.referenced_table)) continue;
    const sql::TablePtr old = saved.table(key.referenced_table);
    const sql::SchemaDescriptor* schema =
        present.schema(plan.selection.target, saved.schema(old->schema)->name);
    const sql::TablePtr live = schema != nullptr ? present.table(schema->oid, old->name) : nullptr;
    if (live != nullptr && has_unique_key(*live, names_of_columns(*old, key.referenced_columns)))
      continue;
    return invalid_argument(
               fmt::format(R"(foreign key "{}" of table "{}" refers to table "{}", which {})",
                           key.name, table.name, old->name,
                           live ? "lacks the referenced key" : "does not exist"),
               sqlstate::kInvalidForeignKey)
        .with_hint("Restore both tables, or make a copy without the key by INTO SCHEMA.");
  }
  return {};
}

void report_left_out_keys(const sql::CatalogData& saved, const RestorePlan& plan,
                          sql::BackupOutcome* outcome) {
  size_t count = 0;
  for (const sql::TablePtr& table : saved.tables(plan.selection.source)) {
    const bool restored = plan.copied.contains(table->oid);
    for (const sql::ForeignKeyDescriptor& key : table->foreign_keys) {
      // A partition gets its key from its parent, unless it is restored without that.
      const bool inherited =
          key.parent != 0 && (!restored || plan.copied.contains(table->partition_of));
      if (inherited || restored == plan.copied.contains(key.referenced_table)) continue;
      const bool is_added = restored && plan.selection.schema_names.empty();
      if (!is_added && ++count > kLeftOutKeysMax) continue;
      const sql::TablePtr target = saved.table(key.referenced_table);
      const std::string definition = sql::system::foreign_key_definition(
          *table, key, target.get(), name_after_restore(saved, plan, *target));
      const auto statement_for = [&](const sql::TableDescriptor& holder) {
        return fmt::format("ALTER TABLE {} ADD CONSTRAINT {} {}",
                           name_after_restore(saved, plan, holder),
                           sql::quoted_identifier(key.name), definition);
      };
      const sql::LeftOutKey left{
          fmt::format("foreign key \"{}\" of table \"{}\"", key.name, table->name),
          statement_for(*table)};
      const std::string comment =
          fmt::format("COMMENT ON CONSTRAINT {} ON {} IS {}", sql::quoted_identifier(key.name),
                      name_after_restore(saved, plan, *table), sql::quoted_literal(key.comment));
      if (is_added) {
        outcome->format = 2;
        outcome->keys.push_back(left);
        for (const sql::TablePtr& part : sql::with_partitions(saved, table))
          if (part != table && !part->partition_key)
            outcome->keys.push_back({"", statement_for(*part)});
        if (!key.comment.empty())
          outcome->keys.push_back({"the comment on " + left.subject, comment});
      } else {
        outcome->notices.push_back(left.notice() + (key.comment.empty() ? "" : "; " + comment));
      }
    }
  }
  if (count > kLeftOutKeysMax)
    outcome->notices.push_back(
        fmt::format("{} more foreign keys are left out", count - kLeftOutKeysMax));
}

runtime::Task<Status> add_left_out_keys(const Context* context, sql::Oid database,
                                        sql::BackupOutcome* outcome, runtime::CancelToken cancel) {
  const std::vector<sql::LeftOutKey> keys = std::exchange(outcome->keys, {});
  Status failure;
  bool is_whole = true;
  for (const sql::LeftOutKey& key : keys) {
    if (key.subject.empty() && is_whole) continue;
    Status added = co_await context->run_sql(database, key.statement, cancel);
    if (added.sqlstate() == sqlstate::kForeignKeyViolation) {
      const std::string unproved = key.statement + " NOT VALID";
      const Status second = co_await context->run_sql(database, unproved, cancel);
      if (second.ok())
        outcome->notices.push_back(key.subject + " is NOT VALID: " + added.fields().detail);
      if (second.ok() || sql::is_passing(second)) added = second;
    }
    if (sql::is_passing(added)) co_return added;
    if (key.subject.empty()) continue;
    is_whole = added.ok() || added.sqlstate() == sqlstate::kDuplicateObject;
    if (is_whole || !failure.ok()) continue;
    failure =
        failed_precondition(fmt::format("the tables are restored, but {} could not be added: {}",
                                        key.subject, added.message()),
                            added.sqlstate())
            .with_detail(added.fields().detail)
            .with_hint("Remove the cause, and run: " + key.statement);
  }
  co_return failure;
}

}  // namespace quorate::backup
