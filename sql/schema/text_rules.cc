#include "sql/schema/text_rules.h"

#include "runtime/sync.h"
#include "sql/analyze/text_rules.h"

namespace quorate::sql {
namespace {

Status as_refusal_of_version(Status check) {
  if (check.sqlstate() != sqlstate::kObjectNotInPrerequisiteState) return check;
  return kTextRules.refusal();
}

}  // namespace

Status record_text_rules(CatalogWriter& w, const TableDescriptor& table, IndexDescriptor* index) {
  const TextRules now = current_text_rules(w.data(), table);
  index->built_with = w.active(kTextRules) ? now : TextRules();
  if (index->built_with == now) return {};
  const auto shape = std::make_shared<TableDescriptor>(table);
  shape->indexes.push_back(*index);
  return as_refusal_of_version(check_index_rules(w.snapshot(), shape, shape->indexes.size() - 1));
}

Status record_text_rules(CatalogWriter& w, TableDescriptor* table) {
  const TextRules now = current_text_rules(w.data(), *table);
  for (IndexDescriptor& index : table->indexes)
    index.built_with = w.active(kTextRules) ? now : TextRules();
  if (!has_other_text_rules(w.data(), *table)) return {};
  return as_refusal_of_version(
      check_table_rules(w.snapshot(), std::make_shared<const TableDescriptor>(*table)));
}

runtime::Task<Status> warn_of_changed_text_rules(CatalogManager* manager) {
  const CatalogPtr catalog = manager->last_known();
  runtime::Env& env = manager->client().env();
  for (const DatabaseDescriptor* database : catalog->databases()) {
    for (const TablePtr& table : catalog->tables(database->oid)) {
      if (!has_other_text_rules(*catalog, *table)) continue;
      if (const Status check = check_table_rules(catalog, table); !check.ok())
        env.log.warning("in database {}, {}. {}", database->name, check.message(),
                        check.fields().hint);
      co_await runtime::yield(*env.executor);
    }
  }
  co_return Status();
}

}  // namespace quorate::sql
