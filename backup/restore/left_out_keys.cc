#include "backup/restore/left_out_keys.h"

#include <fmt/format.h>

#include "sql/system/catalog_view.h"
#include "values/functions/text/quote.h"

namespace quorate::backup {
namespace {

constexpr size_t kLeftOutKeysMax = 1000;

std::string name_after_restore(const sql::CatalogData& saved, const RestorePlan& plan,
                               const sql::TableDescriptor& table) {
  const auto moved = plan.selection.schema_names.find(table.schema);
  const bool moves = plan.copied.contains(table.oid) && moved != plan.selection.schema_names.end();
  return sql::quoted_identifier(moves ? moved->second : saved.schema(table.schema)->name) + "." +
         sql::quoted_identifier(table.name);
}

}  // namespace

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
      if (++count > kLeftOutKeysMax) continue;
      const sql::TablePtr target = saved.table(key.referenced_table);
      sql::LeftOutKey left{
          fmt::format("foreign key \"{}\" of table \"{}\"", key.name, table->name),
          fmt::format("ALTER TABLE {} ADD CONSTRAINT {} {}",
                      name_after_restore(saved, plan, *table), sql::quoted_identifier(key.name),
                      sql::system::foreign_key_definition(
                          *table, key, target.get(), name_after_restore(saved, plan, *target)))};
      if (!key.comment.empty())
        left.statement +=
            fmt::format("; COMMENT ON CONSTRAINT {} ON {} IS {}", sql::quoted_identifier(key.name),
                        name_after_restore(saved, plan, *table), sql::quoted_literal(key.comment));
      if (restored && plan.selection.schema_names.empty()) {
        outcome->format = 2;
        outcome->keys.push_back(std::move(left));
      } else {
        outcome->notices.push_back(left.notice());
      }
    }
  }
  if (count > kLeftOutKeysMax)
    outcome->notices.push_back(
        fmt::format("{} more foreign keys are left out", count - kLeftOutKeysMax));
}

}  // namespace quorate::backup
