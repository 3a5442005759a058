#include "sql/schema/needed_tables.h"

#include "sql/catalog/extension.h"
#include "sql/catalog/partition.h"
#include "sql/schema/access/access.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/names.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/routines.h"
#include "sql/schema/text_search.h"
#include "sql/schema/types.h"

namespace quorate::sql {
namespace {

// What is renamed or replaced, and both ends of foreign keys that may go with a drop.
void add_neighbours(const CatalogData& data, const DdlContext& c, const Ddl& ddl,
                    std::vector<Oid>* tables) {
  const auto add = [&](const ObjectName& name) {
    TablePtr t = lookup_table(data, c, name);
    if (t == nullptr) return;
    for (const auto& key : t->foreign_keys) tables->push_back(key.referenced_table);
    tables->insert(tables->end(), t->referenced_by.begin(), t->referenced_by.end());
  };
  if (const auto* s = std::get_if<DropObjects>(&ddl)) {
    for (const auto& n : s->names) add(n);
  } else if (const auto* s = std::get_if<AlterTable>(&ddl)) {
    for (const auto& a : s->actions) {
      if (std::holds_alternative<DropColumn>(a) || std::holds_alternative<DropConstraint>(a))
        return add(s->name);
    }
  } else if (const auto* s = std::get_if<CreateView>(&ddl)) {
    if (TablePtr t = lookup_table(data, c, s->name); t && t->view && s->replace)
      tables->push_back(t->oid);
  } else if (const auto* s = std::get_if<Comment>(&ddl)) {
    size_t position = 0;
    if (s->kind == Comment::Kind::kSchema || s->kind == Comment::Kind::kDatabase) return;
    if (TablePtr t = lookup_table(data, c, s->name)) tables->push_back(t->oid);
    if (TablePtr t = lookup_index(data, c, s->name, &position)) tables->push_back(t->oid);
  } else if (const auto* s = std::get_if<Rename>(&ddl)) {
    size_t position = 0;
    TablePtr t = s->kind == Rename::Kind::kIndex ? lookup_index(data, c, s->name, &position)
                                                 : lookup_table(data, c, s->name);
    const bool of_table = s->kind != Rename::Kind::kSchema && s->kind != Rename::Kind::kDatabase;
    if (of_table && t != nullptr) tables->push_back(t->oid);
  }
}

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

// A node of release 0.2 does not wait for a table that only a foreign key action writes. So the
// tables whose changes can start such an action are taken too.
void add_action_sources(const CatalogData& data, const DdlContext& c, std::vector<Oid>* tables) {
  if (c.manager->client().active(Version::kThirdRelease)) return;
  const auto writes = [](ForeignKeyAction a) {
    return a != ForeignKeyAction::kNoAction && a != ForeignKeyAction::kRestrict;
  };
  for (size_t i = 0; i < tables->size(); ++i) {
    for (const TablePtr& t : with_partitions(data, data.table((*tables)[i]))) {
      for (const ForeignKeyDescriptor& key : t->foreign_keys)
        if ((writes(key.on_delete) || writes(key.on_update)) &&
            std::ranges::count(*tables, key.referenced_table) == 0)
          tables->push_back(key.referenced_table);
    }
  }
}

}  // namespace

std::vector<Oid> truncated_tables(const CatalogData& data, const DdlContext& c, const Truncate& s) {
  std::vector<Oid> out;
  for (const auto& n : s.names)
    for (const TablePtr& t : with_partitions(data, lookup_table(data, c, n))) out.push_back(t->oid);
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
    out = tables_to_prove(data, c, *s);
  } else if (const auto* s = std::get_if<DropObjects>(&ddl)) {
    out = tables_of_drop(data, c, objects_named(data, c, *s), s->cascade);
  } else if (const auto* s = std::get_if<ChangeExtension>(&ddl); s != nullptr && s->cascade) {
    for (const std::string& name : s->names)
      if (const ObjectPtr e = installed_extension(data, c.database, name)) out.push_back(e->oid);
    out = tables_of_drop(data, c, out, true);
  } else if (const auto* s = std::get_if<SearchChange>(&ddl)) {
    out = tables_of_search_change(data, c, *s->statement);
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

std::vector<Oid> tables_alone(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  std::vector<Oid> out = tables_of(data, c, ddl);
  add_action_sources(data, c, &out);
  return out;
}

std::vector<Oid> tables_in_block(const CatalogData& data, const DdlContext& c, const Ddl& ddl) {
  std::vector<Oid> out = tables_of(data, c, ddl);
  if (const auto* s = std::get_if<AccessChange>(&ddl))
    for (Oid oid : tables_of_access(data, c, *s->statement)) out.push_back(oid);
  if (const auto* s = std::get_if<CreateIndex>(&ddl))
    if (const TablePtr t = lookup_table(data, c, s->table)) out.push_back(t->oid);
  add_action_sources(data, c, &out);
  add_neighbours(data, c, ddl, &out);
  return out;
}

}  // namespace quorate::sql
