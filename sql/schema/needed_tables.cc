#include "sql/schema/needed_tables.h"

#include "sql/analyze/ddl/collation.h"
#include "sql/analyze/ddl/text_search.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/text_search.h"
#include "sql/schema/access/access.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/names.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/routines.h"
#include "sql/schema/types.h"

namespace quorate::sql {
namespace {

bool may_rewrite(const TableDescriptor& t, const AlterAction& action) {
  if (const auto* a = std::get_if<AddColumn>(&action)) return !a->column.generated_sql.empty();
  if (const auto* a = std::get_if<DropConstraint>(&action)) return a->name == t.indexes[0].name;
  if (const auto* a = std::get_if<DropColumn>(&action)) {
    const ColumnDescriptor* column = t.column(std::string_view(a->name));
    return column != nullptr &&
           std::ranges::count(t.indexes[0].columns, column->id, &IndexColumn::column) > 0;
  }
  return std::holds_alternative<SetColumnType>(action) ||
         std::holds_alternative<RebuildTable>(action);
}

std::vector<Oid> objects_named(const CatalogData& data, const DdlContext& c, const DropObjects& s) {
  std::vector<Oid> out = s.objects;
  for (const ObjectName& n : s.names) {
    if (s.kind == DropKind::kSchema) {
      if (const SchemaDescriptor* schema = data.schema(c.database, n.name))
        out.push_back(schema->oid);
    } else if (s.kind == DropKind::kSequence) {
      if (const SequencePtr sequence = lookup_sequence(data, c, n)) out.push_back(sequence->oid);
    } else if (const TablePtr t = lookup_table(data, c, n)) {
      const DropKind kind = t->view           ? DropKind::kView
                            : t->materialized ? DropKind::kMaterializedView
                                              : DropKind::kTable;
      if (kind == s.kind) out.push_back(t->oid);
    }
  }
  return out;
}

// For the kinds of objects that have a DROP statement of their own.
std::vector<Oid> objects_dropped_with_cascade(const CatalogData& data, const DdlContext& c,
                                              const Ddl& ddl) {
  std::vector<Oid> out;
  if (const auto* s = std::get_if<ChangeExtension>(&ddl); s != nullptr && s->cascade)
    for (const std::string& name : s->names)
      if (const ObjectPtr e = installed_extension(data, c.database, name)) out.push_back(e->oid);
  if (const auto* s = std::get_if<SearchChange>(&ddl); s != nullptr && s->statement->cascade) {
    const SearchNames names{data, c.database, c.search_path};
    for (const ObjectName& name : s->statement->names)
      if (const auto d = names.find(s->statement->type, name.schema, name.name); d.ok())
        out.push_back((*d)->oid);
  }
  if (const auto* s = std::get_if<CollationChange>(&ddl); s != nullptr && s->statement->cascade) {
    const CollationNames names{data, c.database, c.search_path};
    for (const ObjectName& name : s->statement->names)
      out.push_back(names.find(name.schema, name.name));
  }
  std::erase_if(out, [&data](Oid oid) { return data.object(oid) == nullptr; });
  return out;
}

}  // namespace

std::vector<TablePtr> truncated_with(const CatalogData& data, const Truncate& s, size_t name,
                                     const TablePtr& table) {
  const bool only = name < s.only.size() && s.only[name];
  return with_attached_partitions(data, only ? table : family_of(data, table));
}

std::vector<Oid> truncated_tables(const CatalogData& data, const DdlContext& c, const Truncate& s) {
  std::vector<Oid> out;
  for (size_t i = 0; i < s.names.size(); ++i)
    for (const TablePtr& t : truncated_with(data, s, i, lookup_table(data, c, s.names[i])))
      out.push_back(t->oid);
  // Tables may refer to themselves and to each other.
  for (size_t i = 0; s.cascade && i < out.size(); ++i)
    for (Oid child : referencing_tables(data, data.table(out[i])))
      if (std::find(out.begin(), out.end(), child) == out.end()) out.push_back(child);
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<Oid> tables_of(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  if (const auto* s = std::get_if<AccessChange>(&ddl)) return tables_cut_by(data, c, *s->statement);
  std::vector<Oid> out;
  if (const auto* s = std::get_if<RoutineChange>(&ddl))
    out = tables_of_routine_change(data, c, *s->statement);
  auto add = [&](const ObjectName& name) {
    if (TablePtr t = lookup_table(data, c, name)) out.push_back(t->oid);
  };
  auto add_parents = [&](const std::vector<ForeignKeyDefinition>& keys) {
    for (const auto& k : keys) add(k.referenced);
  };
  if (const auto* s = std::get_if<CreateTable>(&ddl)) {
    add_parents(s->foreign_keys);
  } else if (const auto* s = std::get_if<ChangePolicy>(&ddl)) {
    if (s->kind != ChangePolicy::Kind::kComment && data.table(s->table)) out.push_back(s->table);
  } else if (const auto* s = std::get_if<RefreshView>(&ddl)) {
    add(s->name);
  } else if (const auto* s = std::get_if<AlterType>(&ddl)) {
    out = tables_to_prove(data, *s);
  } else if (const auto* s = std::get_if<DropObjects>(&ddl)) {
    out = tables_of_drop(data, c, objects_named(data, c, *s), s->cascade);
  } else if (const std::vector<Oid> going = objects_dropped_with_cascade(data, c, ddl);
             !going.empty()) {
    out = tables_of_drop(data, c, going, true);
  } else if (const auto* s = std::get_if<Truncate>(&ddl)) {
    out = truncated_tables(data, c, *s);
  } else if (const auto* s = std::get_if<AlterTable>(&ddl)) {
    add(s->name);
    for (const auto& a : s->actions) {
      // Rows may move or keys change, under those who check a foreign key.
      if (const TablePtr t = lookup_table(data, c, s->name); t && may_rewrite(*t, a)) {
        for (const auto& key : t->foreign_keys) out.push_back(key.referenced_table);
        out.insert(out.end(), t->referenced_by.begin(), t->referenced_by.end());
      }
      if (const auto* x = std::get_if<AddColumn>(&a)) add_parents(x->foreign_keys);
      if (const auto* x = std::get_if<AddConstraint>(&a))
        if (const auto* k = std::get_if<ForeignKeyDefinition>(&x->constraint)) add(k->referenced);
    }
  }
  // Who does not know yet that an index is gone reads it, and who knows writes no more to it.
  if (const auto* s = std::get_if<DropObjects>(&ddl); s != nullptr && s->kind == DropKind::kIndex) {
    size_t position = 0;
    for (const auto& n : s->names)
      if (TablePtr t = lookup_index(data, c, n, &position)) out.push_back(t->oid);
  }
  add_partition_tables(data, c, ddl, &out);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

}  // namespace quorate::sql
