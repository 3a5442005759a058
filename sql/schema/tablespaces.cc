#include "sql/schema/tablespaces.h"

#include "sql/analyze/ddl/parameters.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

Status check_tablespace_name(const CatalogData& data, const std::string& name) {
  if (name.starts_with("pg_"))
    return ddl_error(sqlstate::kReservedName, "unacceptable tablespace name \"" + name + "\"")
        .with_detail("The prefix \"pg_\" is reserved for system tablespaces.");
  if (!tablespace_named(data, name).ok()) return {};
  return ddl_error(sqlstate::kDuplicateObject, "tablespace \"" + name + "\" already exists");
}

bool has_relation_in(const CatalogData& data, Oid database, Oid tablespace) {
  return std::ranges::any_of(data.tables(database), [&](const TablePtr& t) {
    return t->tablespace == tablespace ||
           std::ranges::count(t->indexes, tablespace, &IndexDescriptor::tablespace) > 0;
  });
}

Status put_with_options(CatalogWriter& w, DdlContext& c, TablespaceDescriptor d,
                        const Parameters& changes) {
  if (d.oid == kGlobalTablespace) return unimplemented("an option of pg_global");
  change_parameters(changes, &d.options);
  ASSIGN_OR_RETURN(c.new_policy, d.read_options());
  RETURN_IF_ERROR(w.put(d));
  if (c.new_policy->replicas == 1)
    notice(&c, "tablespace \"" + d.name + "\" has one replica, so losing a node loses data");
  return {};
}

Status create_tablespace(CatalogWriter& w, DdlContext& c, const ChangeTablespace& s) {
  if (!rights_in(w.data(), c).superuser())
    return denied("permission denied to create tablespace \"" + s.name + "\"")
        .with_hint("Must be superuser to create a tablespace.");
  RETURN_IF_ERROR(check_tablespace_name(w.data(), s.name));
  TablespaceDescriptor d;
  d.name = s.name;
  d.ownership.owner = s.owner;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return put_with_options(w, c, std::move(d), s.options);
}

// Whoever is about to use it has it in their footprint, so one waits for the other.
Status drop_tablespace(CatalogWriter& w, const TablespaceDescriptor& d) {
  if (d.oid < kFirstUserOid) return denied("permission denied for tablespace " + d.name);
  for (const DatabaseDescriptor* database : w.data().databases())
    if (database->tablespace == d.oid || has_relation_in(w.data(), database->oid, d.oid))
      return failed_precondition("tablespace \"" + d.name + "\" is not empty");
  return w.remove(d.oid);
}

Status may_create_in(const CatalogData& data, const DdlContext& c, Oid tablespace) {
  if (tablespace == 0 || tablespace == tablespace_of_database(data, c.database)) return {};
  RETURN_IF_ERROR(rights_in(data, c).require(data, tablespace, privilege::kCreate));
  if (tablespace != kGlobalTablespace) return {};
  return invalid_argument("only shared relations can be placed in pg_global tablespace");
}

// What a descriptor holds for the name. With `follows_database`, 0 means the database's there.
Result<Oid> tablespace_to_store(const CatalogData& data, const DdlContext& c,
                                const std::string& name, bool follows_database) {
  if (name.empty()) return Oid{0};
  ASSIGN_OR_RETURN(const TablespacePtr named, tablespace_named(data, name));
  RETURN_IF_ERROR(may_create_in(data, c, named->oid));
  return follows_database && named->oid == tablespace_of_database(data, c.database) ? 0
                                                                                    : named->oid;
}

// As in PostgreSQL, a setting that names none counts as empty.
std::string tablespace_by_setting(const CatalogData& data, const DdlContext& c,
                                  const TableDescriptor& t) {
  const bool counts = !c.default_tablespace.empty() && !is_temporary_schema(data, t.schema) &&
                      tablespace_named(data, c.default_tablespace).ok();
  return counts ? c.default_tablespace : "";
}

}  // namespace

Status change_tablespace(CatalogWriter& w, DdlContext& c, const ChangeTablespace& s) {
  using Kind = ChangeTablespace::Kind;
  if (s.kind == Kind::kCreate) return create_tablespace(w, c, s);
  const Result<TablespacePtr> found = tablespace_named(w.data(), s.name);
  if (!found.ok()) {
    if (!s.if_exists) return found.status();
    notice(&c, found.status().message() + ", skipping");
    return {};
  }
  TablespaceDescriptor d = **found;
  if (Status owned = rights_in(w.data(), c).require_owner(w.data(), d.oid); !owned.ok())
    return s.kind == Kind::kRename ? denied("permission denied for tablespace " + d.name) : owned;
  if (s.kind == Kind::kDrop) return drop_tablespace(w, d);
  if (s.kind == Kind::kOptions) return put_with_options(w, c, std::move(d), s.options);
  if (s.kind == Kind::kComment) {
    d.comment = s.text;
  } else {
    RETURN_IF_ERROR(check_tablespace_name(w.data(), s.text));
    if (d.oid < kFirstUserOid) return unimplemented("renaming a built-in tablespace");
    d.name = s.text;
  }
  return w.put(d);
}

Status choose_tablespace(const CatalogData& data, const DdlContext& c, const CreateTable& s,
                         TableDescriptor* t) {
  if (!s.tablespace || s.composite) return {};
  // Copied indexes keep theirs.
  for (const LikeSource& like : s.likes)
    for (const IndexDescriptor& index : like.table->indexes)
      if (like.indexes) RETURN_IF_ERROR(may_create_in(data, c, index.tablespace));
  std::string name = *s.tablespace;
  const TablePtr parent = s.partition_of ? data.table(s.partition_of->parent) : nullptr;
  if (name.empty() && parent != nullptr && parent->tablespace != 0)
    name = find_tablespace(data, parent->tablespace)->name;
  if (name.empty()) name = tablespace_by_setting(data, c, *t);
  ASSIGN_OR_RETURN(t->tablespace, tablespace_to_store(data, c, name, true));
  return {};
}

Status choose_tablespace(const CatalogData& data, const DdlContext& c, const std::string& name,
                         const TableDescriptor& t, IndexDescriptor* index) {
  const bool holds_rows = index->primary && index->unique;
  const std::string chosen = name.empty() && !holds_rows ? tablespace_by_setting(data, c, t) : name;
  ASSIGN_OR_RETURN(index->tablespace, tablespace_to_store(data, c, chosen, t.tablespace == 0));
  return {};
}

Status set_tablespace(const CatalogData& data, const DdlContext& c, const SetTablespace& s,
                      TableDescriptor* t) {
  if (s.index.empty()) {
    ASSIGN_OR_RETURN(t->tablespace, tablespace_to_store(data, c, s.tablespace, true));
    return {};
  }
  const auto index = std::ranges::find(t->indexes, s.index, &IndexDescriptor::name);
  if (index == t->indexes.end()) return changed_since_analysis();
  return choose_tablespace(data, c, s.tablespace, *t, &*index);
}

Status set_tablespace(const CatalogData& data, const DdlContext& c, const std::string& name,
                      DatabaseDescriptor* d) {
  if (name.empty()) return {};
  ASSIGN_OR_RETURN(const TablespacePtr named, tablespace_named(data, name));
  RETURN_IF_ERROR(rights_in(data, c).require(data, named->oid, privilege::kCreate));
  if (named->oid == kGlobalTablespace)
    return invalid_argument("pg_global cannot be used as default tablespace");
  const Oid stored = named->oid == kDefaultTablespace ? 0 : named->oid;
  if (std::exchange(d->tablespace, stored) == stored || !has_relation_in(data, d->oid, named->oid))
    return {};
  return failed_precondition("some relations of database \"" + d->name +
                             "\" are already in tablespace \"" + name + "\"")
      .with_hint(
          "You must move them back to the database's default tablespace before using this "
          "command.");
}

}  // namespace quorate::sql
