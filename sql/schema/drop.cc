// DROP, TRUNCATE, RENAME.
#include "sql/analyze/analyze.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/database.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/extension.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/subscriptions.h"
#include "sql/schema/temporary.h"
#include "sql/schema/text_rules.h"
#include "sql/schema/types.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

const char* kind_name(DropKind k) {
  switch (k) {
    case DropKind::kTable:
      return "table";
    case DropKind::kIndex:
      return "index";
    case DropKind::kSequence:
      return "sequence";
    case DropKind::kSchema:
      return "schema";
    case DropKind::kView:
      return "view";
    case DropKind::kMaterializedView:
      return "materialized view";
  }
  return "object";
}

const char* drop_hint(const char* kind) {
  if (std::string_view(kind) == "type") return "Use DROP TYPE to remove a type.";
  if (std::string_view(kind) == "view") return "Use DROP VIEW to remove a view.";
  if (std::string_view(kind) == "materialized view")
    return "Use DROP MATERIALIZED VIEW to remove a materialized view.";
  return std::string_view(kind) == "table"      ? "Use DROP TABLE to remove a table."
         : std::string_view(kind) == "sequence" ? "Use DROP SEQUENCE to remove a sequence."
                                                : "Use DROP INDEX to remove an index.";
}

Status dependents(const std::string& object, const std::string& detail) {
  return ddl_error(sqlstate::kDependentObjectsStillExist,
                   "cannot drop " + object + " because other objects depend on it")
      .with_detail(detail)
      .with_hint("Use DROP ... CASCADE to drop the dependent objects too.");
}

Status drop_index(CatalogWriter& w, TablePtr t, size_t position) {
  const IndexDescriptor& index = t->indexes[position];
  if (index.constraint)
    return ddl_error(sqlstate::kDependentObjectsStillExist,
                     "cannot drop index " + index.name + " because constraint " + index.name +
                         " on table " + t->name + " requires it")
        .with_hint("You can drop constraint " + index.name + " on table " + t->name + " instead.");
  for (Oid child : t->referenced_by)
    if (TablePtr other = w.data().table(child))
      for (const auto& f : other->foreign_keys)
        if (f.referenced_table == t->oid && f.referenced_index == index.id)
          return dependents("index " + index.name, "constraint " + f.name + " on table " +
                                                       other->name + " depends on index " +
                                                       index.name);
  for (Oid oid : t->partitions) {
    const TablePtr part = w.data().table(oid);
    for (size_t i = 0; i < part->indexes.size(); ++i)
      if (part->indexes[i].parent == index.oid) RETURN_IF_ERROR(drop_index(w, part, i));
  }
  TableDescriptor changed = *t;
  changed.indexes.erase(changed.indexes.begin() + static_cast<ptrdiff_t>(position));
  // Its entries stay with the table's storage, under an index id that is never used again, and go
  // with it.
  return w.put(std::move(changed));
}

Status find_schema_to_drop(CatalogWriter& w, DdlContext& c, const ObjectName& name, bool if_exists,
                           std::vector<Oid>* going) {
  const SchemaDescriptor* found = w.data().schema(c.database, name.name);
  if (found == nullptr) {
    if (!if_exists)
      return ddl_error(sqlstate::kInvalidSchemaName, "schema \"" + name.name + "\" does not exist");
    notice(&c, "schema \"" + name.name + "\" does not exist, skipping");
    return {};
  }
  if (is_temporary_schema(name.name)) return unimplemented("DROP SCHEMA of a temporary schema");
  going->push_back(found->oid);
  return {};
}

}  // namespace

std::vector<Oid> relations_in(const CatalogSnapshot& catalog, const SchemaDescriptor& schema) {
  std::vector<Oid> out;
  for (const Oid oid : catalog.referrers(schema.oid)) {
    const SequencePtr s = catalog.sequence(oid);
    const TablePtr owner = s != nullptr ? catalog.table(s->owner_table) : nullptr;
    const TablePtr t = catalog.table(oid);
    const ObjectPtr object = catalog.object(oid);
    const Oid parent = t ? t->schema : s ? s->schema : object ? object->parent : 0;
    if (parent == schema.oid && (!owner || owner->schema != schema.oid)) out.push_back(oid);
  }
  return out;
}

Status drop_quietly(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& relations) {
  const size_t notices = c.notices.size();
  Status dropped = drop_with_dependents(w, c, relations, true);
  c.notices.resize(notices);
  return dropped;
}

Status drop_objects(CatalogWriter& w, DdlContext& c, const DropObjects& s) {
  std::vector<Oid> going = s.objects;
  for (const auto& name : s.names) {
    if (s.kind == DropKind::kSchema) {
      RETURN_IF_ERROR(find_schema_to_drop(w, c, name, s.if_exists, &going));
      continue;
    }
    if (!name.schema.empty() &&
        w.data().schema(c.database, resolve_schema_name(c.search_path, name.schema)) == nullptr &&
        !is_system_schema(name.schema)) {
      std::string message = "schema \"" + name.schema + "\" does not exist";
      if (!s.if_exists) return ddl_error(sqlstate::kInvalidSchemaName, message);
      notice(&c, message + ", skipping");
      continue;
    }
    size_t position = 0;
    TablePtr table = lookup_table(w.data(), c, name);
    SequencePtr sequence = lookup_sequence(w.data(), c, name);
    TablePtr of_index = lookup_index(w.data(), c, name, &position);
    const char* found = table ? "table" : sequence ? "sequence" : of_index ? "index" : nullptr;
    if (table) found = table->noun();
    if (table && table->composite) found = "type";
    if (found == nullptr) {
      std::string message =
          std::string(kind_name(s.kind)) + " \"" + display_name(name) + "\" does not exist";
      bool index = s.kind == DropKind::kIndex;
      if (!s.if_exists)
        return ddl_error(index ? sqlstate::kUndefinedObject : sqlstate::kUndefinedTable, message);
      notice(&c, message + ", skipping");
      continue;
    }
    std::string_view wanted = kind_name(s.kind);
    if (wanted != found)
      return ddl_error(sqlstate::kWrongObjectType, "\"" + name.name + "\" is not " +
                                                       (wanted == "index" ? "an " : "a ") +
                                                       std::string(wanted))
          .with_hint(drop_hint(found));
    if (table) {
      going.push_back(table->oid);
    } else if (of_index) {
      RETURN_IF_ERROR(may_drop_index(w.data(), *of_index, position, s.concurrently));
      RETURN_IF_ERROR(drop_index(w, of_index, position));
    } else {
      going.push_back(sequence->oid);
    }
  }
  return drop_with_dependents(w, c, going, s.cascade);
}

Status drop_database(CatalogWriter& w, DdlContext& c, const DropDatabase& s) {
  const DatabaseDescriptor* d = w.data().database(s.name);
  if (d == nullptr) {
    std::string message = "database \"" + s.name + "\" does not exist";
    if (!s.if_exists) return ddl_error(sqlstate::kInvalidCatalogName, message);
    notice(&c, message + ", skipping");
    return {};
  }
  RETURN_IF_ERROR(check_database_droppable(w.data(), c, *d));
  Oid oid = d->oid;
  for (const auto& t : w.data().tables(oid)) {
    w.discard_storage(*t);
    RETURN_IF_ERROR(w.remove(t->oid));
  }
  for (const auto& q : w.data().sequences(oid)) RETURN_IF_ERROR(w.remove(q->oid));
  std::vector<Oid> schemas;
  for (const auto* n : w.data().schemas(oid)) schemas.push_back(n->oid);
  for (const Oid schema : schemas)
    for (const Oid id : w.data().referrers(schema))
      if (const ObjectPtr o = w.data().object(id); o && o->parent == schema)
        RETURN_IF_ERROR(w.remove(id));
  for (const Oid id : w.data().referrers(oid))
    if (const ObjectPtr o = w.data().object(id); o && o->parent == oid)
      RETURN_IF_ERROR(w.remove(id));
  for (Oid n : schemas) RETURN_IF_ERROR(w.remove(n));
  return w.remove(oid);
}

Status truncate_tables(CatalogWriter& w, DdlContext& c, const Truncate& s) {
  std::vector<Oid> list;
  for (size_t i = 0; i < s.names.size(); ++i) {
    ASSIGN_OR_RETURN(TablePtr t, require_table(w.data(), c, s.names[i]));
    for (const TablePtr& part : truncated_with(w.data(), s, i, t))
      if (std::ranges::count(list, part->oid) == 0) list.push_back(part->oid);
  }
  for (size_t i = 0; i < list.size(); ++i) {
    TablePtr t = w.data().table(list[i]);
    for (Oid child : referencing_tables(w.data(), t)) {
      if (std::find(list.begin(), list.end(), child) != list.end()) continue;
      TablePtr other = w.data().table(child);
      if (!other) continue;
      if (!s.cascade)
        return ddl_error(sqlstate::kFeatureNotSupported,
                         "cannot truncate a table referenced in a foreign key constraint")
            .with_detail("Table \"" + other->name + "\" references \"" + t->name + "\".")
            .with_hint("Truncate table \"" + other->name +
                       "\" at the same time, or use TRUNCATE ... CASCADE.");
      notice(&c, "truncate cascades to table \"" + other->name + "\"");
      list.push_back(child);
    }
  }
  for (Oid oid : list) {
    TableDescriptor t = *w.data().table(oid);
    w.discard_storage(t);
    ASSIGN_OR_RETURN(t.storage, w.allocate_storage());
    RETURN_IF_ERROR(record_text_rules(w, &t));
    t.truncations = {t.truncations.count + 1, s.cascade, s.restart_identity};
    RETURN_IF_ERROR(w.put(std::move(t)));
    if (!s.restart_identity) continue;
    for (const auto& q : w.data().owned_sequences(oid)) RETURN_IF_ERROR(w.restart(*q, q->start));
  }
  return {};
}

namespace {

Status rename_part(CatalogWriter& w, DdlContext& c, const Rename& s, const TablePtr& found) {
  TableDescriptor t = *found;
  if (s.kind == Rename::Kind::kColumn) {
    if (t.column(std::string_view(s.old_part)) == nullptr)
      return ddl_error(sqlstate::kUndefinedColumn, "column \"" + s.old_part + "\" does not exist");
    if (t.column(std::string_view(s.new_name)) != nullptr)
      return ddl_error(sqlstate::kDuplicateColumn, "column \"" + s.new_name + "\" of relation \"" +
                                                       t.name + "\" already exists");
    // The columns of an index keep their names, and copies of it are named after them.
    const ColumnId renamed = t.column(std::string_view(s.old_part))->id;
    for (IndexDescriptor& index : t.indexes)
      for (IndexColumn& key : index.columns)
        if (key.column == renamed && key.name.empty()) key.name = s.old_part;
    for (auto& column : t.columns)
      if (!column.dropped && column.name == s.old_part) column.name = s.new_name;
    RETURN_IF_ERROR(check_row_type_change(w.data(), c.database, t));
    RETURN_IF_ERROR(restate_expressions(w, found, &t));
    return w.put(std::move(t));
  }
  if (constraint_exists(t, s.old_part) && constraint_exists(t, s.new_name))
    return ddl_error(
        sqlstate::kDuplicateObject,
        "constraint \"" + s.new_name + "\" for relation \"" + t.name + "\" already exists");
  for (auto& i : t.indexes)
    if (i.constraint && i.name == s.old_part) {
      i.name = s.new_name;
      return w.put(std::move(t));
    }
  for (auto& check : t.checks)
    if (check.name == s.old_part) {
      check.name = s.new_name;
      return w.put(std::move(t));
    }
  for (auto& f : t.foreign_keys)
    if (f.name == s.old_part) {
      f.name = s.new_name;
      return w.put(std::move(t));
    }
  return ddl_error(sqlstate::kUndefinedObject,
                   "constraint \"" + s.old_part + "\" for table \"" + t.name + "\" does not exist");
}

}  // namespace

Status rename_object(CatalogWriter& w, DdlContext& c, const Rename& s) {
  using Kind = Rename::Kind;
  if (s.kind == Kind::kColumn || s.kind == Kind::kConstraint) {
    const TablePtr found = lookup_table(w.data(), c, s.name);
    if (!found) return no_relation(&c, s.name, s.if_exists);
    ASSIGN_OR_RETURN(const std::vector<TablePtr> tables, tables_to_rename_in(w.data(), s, found));
    const Rights rights = rights_in(w.data(), c);
    for (const TablePtr& t : tables) {
      RETURN_IF_ERROR(rights.require_owner(w.data(), t->oid));
      RETURN_IF_ERROR(rename_part(w, c, s, t));
    }
    return {};
  }
  if (s.kind == Kind::kSchema) {
    const SchemaDescriptor* d = w.data().schema(c.database, s.name.name);
    if (d == nullptr)
      return ddl_error(sqlstate::kInvalidSchemaName,
                       "schema \"" + s.name.name + "\" does not exist");
    if (w.data().schema(c.database, s.new_name) != nullptr)
      return ddl_error(sqlstate::kDuplicateSchema, "schema \"" + s.new_name + "\" already exists");
    if (is_temporary_schema(d->name)) return unimplemented("renaming a temporary schema");
    if (s.new_name.starts_with("pg_"))
      return ddl_error(sqlstate::kReservedName, "unacceptable schema name \"" + s.new_name + "\"")
          .with_detail("The prefix \"pg_\" is reserved for system schemas.");
    SchemaDescriptor changed = *d;
    changed.name = s.new_name;
    return w.put(std::move(changed));
  }
  if (s.kind == Kind::kDatabase) {
    const DatabaseDescriptor* d = w.data().database(s.name.name);
    if (d == nullptr)
      return ddl_error(sqlstate::kInvalidCatalogName,
                       "database \"" + s.name.name + "\" does not exist");
    RETURN_IF_ERROR(check_database_renamable(w.data(), c, *d, s.new_name));
    DatabaseDescriptor changed = *d;
    changed.name = s.new_name;
    return w.put(std::move(changed));
  }
  size_t position = 0;
  TablePtr table = lookup_table(w.data(), c, s.name);
  SequencePtr sequence = lookup_sequence(w.data(), c, s.name);
  TablePtr of_index = table || sequence ? nullptr : lookup_index(w.data(), c, s.name, &position);
  if (!table && !sequence && !of_index) return no_relation(&c, s.name, s.if_exists);
  if (table && table->composite)
    return ddl_error(sqlstate::kWrongObjectType, "\"" + s.name.name + "\" is a composite type")
        .with_hint("Use ALTER TYPE instead.");
  if (s.kind == Kind::kView && !(table && table->view))
    return ddl_error(sqlstate::kWrongObjectType, "\"" + s.name.name + "\" is not a view");
  if (s.kind == Kind::kMaterializedView && !(table && table->materialized))
    return ddl_error(sqlstate::kWrongObjectType,
                     "\"" + s.name.name + "\" is not a materialized view");
  if (s.kind == Kind::kSequence && !sequence)
    return ddl_error(sqlstate::kWrongObjectType, "\"" + s.name.name + "\" is not a sequence");
  if (s.moves && of_index)
    return ddl_error(sqlstate::kWrongObjectType,
                     "cannot change schema of index \"" + s.name.name + "\"")
        .with_hint("Change the schema of the table instead.");
  if (s.moves) return set_schema(w, c, table ? table->oid : sequence->oid, s.new_name);
  Oid schema = table ? table->schema : sequence ? sequence->schema : of_index->schema;
  if (w.data().relation_exists(schema, s.new_name))
    return ddl_error(sqlstate::kDuplicateTable, "relation \"" + s.new_name + "\" already exists");
  if (table) RETURN_IF_ERROR(check_type_name_free(w.data(), schema, s.new_name));
  if (sequence) {
    SequenceDescriptor d = *sequence;
    d.name = s.new_name;
    return w.put(std::move(d));
  }
  TableDescriptor d = table ? *table : *of_index;
  (table ? d.name : d.indexes[position].name) = s.new_name;
  return w.put(std::move(d));
}

}  // namespace quorate::sql
