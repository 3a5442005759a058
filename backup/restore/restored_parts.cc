#include "backup/restore/restored_parts.h"

#include "backup/restore/counterparts.h"
#include "backup/restore/renumbered_rows.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/types.h"
#include "sql/schema/changes.h"

namespace quorate::backup {

using sql::Oid;

namespace {

void make_bare(sql::TableDescriptor* table) {
  // The backup has no rows of it, but a column has its type.
  if (table->view || !table->populated || sql::is_attached(*table)) {
    *table = {.oid = table->oid,
              .schema = table->schema,
              .name = table->name,
              .columns = table->columns,
              .indexes = {sql::rowid_index()},
              .next_column = table->next_column,
              .next_index = IndexId(2),
              .hidden_rowid = true,
              .composite = true};
  }
  for (sql::ColumnDescriptor& column : table->columns) {
    column.default_sql = column.generated_sql = "";
    column.identity = sql::Identity::kNone;
  }
  std::erase_if(table->indexes,
                [](const auto& i) { return i.has_expressions() || !sql::is_btree(i); });
  table->checks.clear();
  table->foreign_keys.clear();
  table->referenced_by.clear();
  table->triggers.clear();
  // Without its policies it shows no rows, except to its owner.
  table->row_security = {.enabled = table->row_security.enabled};
  table->materialized.reset();
  table->of_type = 0;
  table->populated = true;
}

void make_independent(sql::TableDescriptor* partition) {
  partition->partition_of = 0;
  partition->bound = {};
  for (sql::IndexDescriptor& index : partition->indexes) index.parent = 0;
  for (sql::ForeignKeyDescriptor& key : partition->foreign_keys) key.parent = 0;
  for (sql::TriggerDescriptor& trigger : partition->triggers) trigger.parent = 0;
}

// A trigger's function finds tables by their names, which beside a copy are those of live tables. A
// view cannot keep a trigger disabled. Gives the notices.
std::vector<std::string> stop_triggers(sql::TableDescriptor* copy) {
  std::vector<std::string> notices;
  for (sql::TriggerDescriptor& trigger : copy->triggers) {
    if (!sql::builtin_trigger_name(trigger.function).empty() ||
        std::exchange(trigger.mode, sql::TriggerMode::kDisabled) == sql::TriggerMode::kDisabled ||
        trigger.parent != 0)
      continue;
    notices.push_back(
        fmt::format(R"(trigger "{}" of {} "{}" is {}, because it may write to live tables)",
                    trigger.name, copy->noun(), copy->name, copy->view ? "left out" : "disabled"));
  }
  if (copy->view) copy->triggers.clear();
  return notices;
}

}  // namespace

sql::TableDescriptor restored_part(const sql::CatalogData& saved, const RestorePlan& plan,
                                   sql::TableDescriptor table, std::vector<std::string>* notices) {
  const auto is_left_out = [&](Oid object) { return object != 0 && !plan.copied.contains(object); };
  const auto tell = [&](std::string text) {
    if (notices != nullptr) notices->push_back(std::move(text));
  };
  if (plan.selection.bare) make_bare(&table);
  if (is_left_out(table.partition_of)) {
    make_independent(&table);
    tell("partition \"" + table.name + "\" is restored as a table of its own");
  }
  // See left_out_keys.h.
  std::erase_if(table.foreign_keys, [&](const auto& k) { return is_left_out(k.referenced_table); });
  // The table behind FROM means nothing to what a constraint trigger enforces.
  for (sql::TriggerDescriptor& trigger : table.triggers)
    if (plan.selection.schema_names.empty() && is_left_out(trigger.referenced_table))
      trigger.referenced_table = 0;
  std::erase_if(table.triggers, [&](const sql::TriggerDescriptor& trigger) {
    if (!is_left_out(trigger.referenced_table)) return false;
    if (trigger.parent == 0)
      tell(fmt::format("trigger \"{}\" of table \"{}\" is left out, because {} is not restored",
                       trigger.name, table.name,
                       heading_of(saved, trigger.referenced_table).text()));
    return true;
  });
  if (!plan.selection.schema_names.empty())
    for (std::string& notice : stop_triggers(&table)) tell(std::move(notice));
  std::erase_if(table.publications, [&](const auto& e) { return is_left_out(e.publication); });
  std::erase_if(table.referenced_by, is_left_out);
  std::erase_if(table.partitions, is_left_out);
  if (std::ranges::count(table.partitions, table.detaching) == 0) table.detaching = 0;
  std::erase_if(table.children, is_left_out);
  if (std::erase_if(table.parents, is_left_out) > 0) {
    tell("table \"" + table.name + "\" no longer inherits from tables that are not restored");
    for (sql::ColumnDescriptor& column : table.columns)
      column.local |= sql::parents_with_column(saved, table, column.name) == 0;
    for (sql::CheckDescriptor& check : table.checks)
      check.local |= sql::parents_with_check(saved, table, check.name) == 0;
  }
  for (sql::ColumnDescriptor& column : table.columns)
    if (is_left_out(column.owned_sequence)) column.owned_sequence = 0;
  std::erase_if(table.indexes, [&](const sql::IndexDescriptor& index) {
    if (!needs_new_build(saved, table, index)) return false;
    if (index.parent == 0)
      tell("index \"" + index.name + "\" is left out, because it depends on OIDs; create it again");
    return true;
  });
  return table;
}

sql::SequenceDescriptor restored_part(const RestorePlan& plan, sql::SequenceDescriptor sequence) {
  if (!plan.copied.contains(sequence.owner_table)) sequence.owner_table = sequence.owner_column = 0;
  return sequence;
}

std::unique_ptr<sql::ObjectDescriptor> restored_part(const RestorePlan& plan,
                                                     const sql::ObjectDescriptor& object) {
  std::unique_ptr<sql::ObjectDescriptor> out = object.clone();
  if (plan.selection.bare && out->kind() == sql::ObjectKind::kType) {
    auto& type = static_cast<sql::TypeDescriptor&>(*out);
    type.default_sql.clear();
    type.checks.clear();
    std::erase(type.depends_on, std::exchange(type.difference, 0));
  }
  return out;
}

}  // namespace quorate::backup
