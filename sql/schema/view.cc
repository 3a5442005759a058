// CREATE [OR REPLACE] VIEW, and the schema changes of materialized views.
#include "sql/catalog/collation.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/schema/text_rules.h"

namespace quorate::sql {
namespace {

Status check_replacement(const CatalogData& data, const TableDescriptor& old,
                         const std::vector<ColumnDefinition>& columns) {
  const auto refuse = [](std::string message) {
    return ddl_error(sqlstate::kInvalidTableDefinition, std::move(message));
  };
  const auto collation = [&data](const auto& column) {
    return collation_name(&data, Collations(&data, 0).of_column(column.type.oid, column.collation));
  };
  if (!old.view) return ddl_error(sqlstate::kWrongObjectType, "\"" + old.name + "\" is not a view");
  if (columns.size() < old.columns.size()) return refuse("cannot drop columns from view");
  for (size_t i = 0; i < old.columns.size(); ++i) {
    const ColumnDescriptor& a = old.columns[i];
    const ColumnDefinition& b = columns[i];
    if (a.name != b.name)
      return refuse("cannot change name of view column \"" + a.name + "\" to \"" + b.name + "\"")
          .with_hint("Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.");
    if (!(a.type == b.type))
      return refuse("cannot change data type of view column \"" + a.name + "\" from " +
                    format_type(a.type) + " to " + format_type(b.type));
    if (a.collation != b.collation)
      return refuse("cannot change collation of view column \"" + a.name + "\" from \"" +
                    collation(a) + "\" to \"" + collation(b) + "\"");
  }
  return {};
}

}  // namespace

bool source_is_unchanged(const CatalogData& data, const TableDescriptor& seen) {
  const TablePtr now = data.table(seen.oid);
  if (!now) return false;
  for (const ColumnDescriptor& c : seen.columns) {
    const ColumnDescriptor* d = now->column(c.id);
    if (d == nullptr || d->dropped != c.dropped || !(d->type == c.type)) return false;
  }
  return true;
}

Status create_view(CatalogWriter& w, DdlContext& c, const CreateView& s) {
  for (const TablePtr& source : s.sources)
    if (!source_is_unchanged(w.data(), *source)) return changed_since_analysis();
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.name));
  if (s.if_not_exists && w.data().relation_exists(schema->oid, s.name.name)) {
    notice(&c, "relation \"" + s.name.name + "\" already exists, skipping",
           sqlstate::kDuplicateTable);
    return {};
  }
  if (const TablePtr old = w.data().table(schema->oid, s.name.name); old && s.replace) {
    RETURN_IF_ERROR(check_replacement(w.data(), *old, s.columns));
  } else {
    CreateTable empty;
    empty.name = s.name;
    if (s.materialized) empty.tablespace = s.tablespace;
    RETURN_IF_ERROR(create_table(w, c, empty));
  }
  TableDescriptor t = *w.data().table(schema->oid, s.name.name);
  for (size_t i = t.columns.size(); i < s.columns.size(); ++i)
    RETURN_IF_ERROR(add_column(w, &t, s.columns[i]));
  std::optional<ViewDefinition>& query = s.materialized ? t.materialized : t.view;
  query = s.definition;
  t.populated = !s.materialized || s.with_data;
  t.hints.parameters = s.parameters;
  ASSIGN_OR_RETURN(query->rule, w.allocate_oid());
  return w.put(std::move(t));
}

Status empty_materialized_view(CatalogWriter& w, DdlContext& c, const RefreshView& s) {
  const TablePtr old = lookup_table(w.data(), c, s.name);
  if (!old || !old->materialized) return no_relation(&c, s.name, false);
  TableDescriptor t = *old;
  w.discard_storage(t);
  ASSIGN_OR_RETURN(t.storage, w.allocate_storage());
  RETURN_IF_ERROR(record_text_rules(w, &t));
  t.populated = s.with_data;
  return w.put(std::move(t));
}

}  // namespace quorate::sql
