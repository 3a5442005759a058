#include "sql/catalog/selected_fields.h"

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/types.h"
#include "values/functions/text/quote.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kFieldSelection = ").";

RowFieldSet fields_in_texts(const CatalogSnapshot& catalog, std::string_view texts,
                            const std::vector<Dependency>& dependencies) {
  RowFieldSet out;
  std::set<Oid> seen;
  std::vector<Oid> open;
  for (const Dependency& d : dependencies) open.push_back(d.on);
  while (!open.empty()) {
    const Oid next = open.back();
    open.pop_back();
    if (!seen.insert(next).second) continue;
    if (const ObjectPtr object = catalog.object(defining_object(next)))
      open.insert(open.end(), object->depends_on.begin(), object->depends_on.end());
    const TablePtr row = is_user_type(next) ? catalog.table(defining_object(next)) : nullptr;
    if (row == nullptr) continue;
    for (const ColumnDescriptor& c : row->columns) {
      if (c.dropped) continue;
      if (is_user_type(c.type.oid)) open.push_back(c.type.oid);
      if (texts.find(std::string(kFieldSelection) + quoted_identifier(c.name)) != texts.npos)
        out.emplace(row->oid, c.id);
    }
  }
  return out;
}

void add_if_selecting(const std::string& sql, std::string* texts) {
  if (sql.find(kFieldSelection) != sql.npos) texts->append(sql).append(" ");
}

}  // namespace

RowFieldSet selected_fields(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  std::string texts;
  for (const CheckDescriptor& c : table.checks) add_if_selecting(c.expression_sql, &texts);
  for (const TriggerDescriptor& t : table.triggers) add_if_selecting(t.when_sql, &texts);
  for (const ColumnDescriptor& c : table.columns) {
    add_if_selecting(c.generated_sql, &texts);
    add_if_selecting(c.default_sql, &texts);
  }
  for (const IndexDescriptor& index : table.indexes) {
    add_if_selecting(index.predicate_sql, &texts);
    for (const IndexColumn& c : index.columns) add_if_selecting(c.expression_sql, &texts);
  }
  if (table.partition_key)
    for (const PartitionColumn& c : table.partition_key->columns)
      add_if_selecting(c.expression_sql, &texts);
  if (texts.empty()) return {};
  return fields_in_texts(catalog, texts, dependencies_of(catalog, table));
}

RowFieldSet selected_fields(const CatalogSnapshot& catalog, const ObjectPtr& object) {
  std::string texts;
  if (const TypePtr domain = object_as<TypeDescriptor>(object)) {
    add_if_selecting(domain->default_sql, &texts);
    for (const CheckDescriptor& c : domain->checks) add_if_selecting(c.expression_sql, &texts);
  }
  if (const RoutinePtr routine = object_as<RoutineDescriptor>(object))
    for (const RoutineParameter& p : routine->parameters) add_if_selecting(p.default_sql, &texts);
  if (texts.empty()) return {};
  return fields_in_texts(catalog, texts, dependencies_of(catalog, object));
}

}  // namespace quorate::sql
