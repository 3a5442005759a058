#include "sql/schema/names.h"

#include "sql/catalog/relation_path.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {

Status ddl_error(SqlState state, std::string message, int32_t position) {
  Status s(StatusCode::kFailedPrecondition, state, std::move(message));
  return position > 0 ? std::move(s).with_position(position) : s;
}

Status changed_since_analysis() {
  return ddl_error(sqlstate::kSerializationFailure,
                   "could not serialize access due to a concurrent schema change");
}

void notice(DdlContext* context, std::string message, SqlState state) {
  context->notices.emplace_back(StatusCode::kFailedPrecondition, state, std::move(message));
}

void add_distinct_name(const std::string& name, std::vector<std::string>* names) {
  std::string chosen = name;
  for (int n = 1; std::ranges::count(*names, chosen) > 0; ++n) chosen = name + std::to_string(n);
  names->push_back(std::move(chosen));
}

std::string display_name(const ObjectName& name) {
  return name.schema.empty() ? name.name : name.schema + "." + name.name;
}

// PostgreSQL shows the schema in the error alone, and no position.
Status no_relation(DdlContext* context, const ObjectName& name, bool if_exists) {
  if (!if_exists)
    return ddl_error(sqlstate::kUndefinedTable,
                     "relation \"" + display_name(name) + "\" does not exist");
  notice(context, "relation \"" + name.name + "\" does not exist, skipping");
  return {};
}

namespace {

constexpr size_t kNameBytesMax = 63;

// Cuts at a character's boundary.
std::string_view clip(std::string_view s, size_t bytes) {
  if (s.size() <= bytes) return s;
  while (bytes > 0 && (static_cast<unsigned char>(s[bytes]) & 0xc0) == 0x80) --bytes;
  return s.substr(0, bytes);
}

template <class Taken>
std::string choose(std::string_view table, std::string_view columns, std::string_view label,
                   const Taken& taken) {
  std::string tail(label);
  for (int pass = 1;; ++pass) {
    std::string name = make_object_name(table, columns, tail);
    if (!taken(name)) return name;
    tail = std::string(label) + std::to_string(pass);
  }
}

bool descends_from(const CatalogData& data, Oid table, Oid ancestor) {
  if (table == ancestor) return true;
  const TablePtr t = data.table(table);
  const auto leads_there = [&](Oid parent) { return descends_from(data, parent, ancestor); };
  return t != nullptr &&
         (leads_there(t->partition_of) || std::ranges::any_of(t->parents, leads_there));
}

bool has_constraint_or_its_trigger(const TableDescriptor& t, const std::string& name) {
  return constraint_exists(t, name) ||
         std::ranges::any_of(t.triggers, [&](const TriggerDescriptor& trigger) {
           return trigger.constraint && trigger.name == name;
         });
}

// Whether `owner` has the named index or foreign key as a partition's copy of one that the statement
// has dropped. The statement reaches the partitions last, and has altered `t` beyond the catalog.
template <class Part>
bool is_copy_of_dropped(const CatalogData& data, const TableDescriptor& t,
                        const TableDescriptor* owner, std::vector<Part> TableDescriptor::* parts,
                        const std::string& name) {
  if (owner == nullptr) return false;
  auto part = std::ranges::find(owner->*parts, name, &Part::name);
  if (part == (owner->*parts).end()) return false;
  while (part != (owner->*parts).end()) {
    if (part->parent == 0) return false;
    owner = owner->partition_of == t.oid ? &t : data.table(owner->partition_of).get();
    if (owner == nullptr) return false;
    part = std::ranges::find(owner->*parts, part->parent, &Part::oid);
  }
  return true;
}

// The catalog does not show yet what the statement has done to `t`. A constraint that it has dropped
// is about to leave the tables below `t` too.
bool constraint_name_taken(const CatalogData& data, const TableDescriptor& t,
                           const std::string& name) {
  if (has_constraint_or_its_trigger(t, name)) return true;
  std::vector<Oid> owners = data.constraint_owners(t.schema, name);
  if (std::ranges::count(owners, t.oid) > 0)
    std::erase_if(owners, [&](Oid owner) { return descends_from(data, owner, t.oid); });
  return !std::ranges::all_of(owners, [&](Oid oid) {
    const TablePtr owner = data.table(oid);
    return is_copy_of_dropped(data, t, owner.get(), &TableDescriptor::indexes, name) ||
           is_copy_of_dropped(data, t, owner.get(), &TableDescriptor::foreign_keys, name);
  });
}

}  // namespace

std::string make_object_name(std::string_view name1, std::string_view name2,
                             std::string_view label) {
  size_t overhead = (name2.empty() ? 0 : 1) + (label.empty() ? 0 : label.size() + 1);
  size_t room = kNameBytesMax - overhead, a = name1.size(), b = name2.size();
  // The longer one gives way first, as in PostgreSQL.
  while (a + b > room) (a > b ? a : b)--;
  std::string out(clip(name1, a));
  if (!name2.empty()) out.append("_").append(clip(name2, b));
  if (!label.empty()) out.append("_").append(label);
  return out;
}

std::string choose_relation_name(const CatalogData& data, Oid schema, std::string_view table,
                                 std::string_view columns, std::string_view label) {
  return choose(table, columns, label,
                [&](const std::string& name) { return data.relation_exists(schema, name); });
}

bool index_name_taken(const CatalogData& data, const TableDescriptor& t, const std::string& name) {
  if (std::ranges::count(t.indexes, name, &IndexDescriptor::name) > 0) return true;
  size_t position = 0;
  const TablePtr owner = data.table_of_index(t.schema, name, &position);
  if (!owner) return data.relation_exists(t.schema, name);
  return owner->oid != t.oid &&
         !is_copy_of_dropped(data, t, owner.get(), &TableDescriptor::indexes, name);
}

bool constraint_exists(const TableDescriptor& table, std::string_view name) {
  for (const auto& i : table.indexes)
    if ((i.constraint || i.primary) && i.name == name) return true;
  for (const auto& c : table.checks)
    if (c.name == name) return true;
  for (const auto& f : table.foreign_keys)
    if (f.name == name) return true;
  return false;
}

std::string choose_constraint_name(const TableDescriptor& table, const CatalogData& data,
                                   std::string_view columns, std::string_view label) {
  return choose(table.name, columns, label,
                [&](const std::string& name) { return constraint_name_taken(data, table, name); });
}

std::string choose_index_name(const TableDescriptor& table, const CatalogData& data,
                              std::string_view columns, std::string_view label, bool constraint) {
  return choose(table.name, columns, label, [&](const std::string& name) {
    return index_name_taken(data, table, name) ||
           (constraint && constraint_name_taken(data, table, name));
  });
}

std::string choose_check_name(const TypeDescriptor& domain, const CatalogData& data) {
  return choose(domain.name, "", "check", [&](const std::string& name) {
    return std::ranges::count(domain.checks, name, &CheckDescriptor::name) > 0 ||
           !data.constraint_owners(domain.parent, name).empty();
  });
}

Result<const SchemaDescriptor*> creation_schema(const CatalogData& data, const DdlContext& context,
                                                const ObjectName& name) {
  if (!name.database.empty() && name.database != context.database_name)
    return ddl_error(sqlstate::kFeatureNotSupported,
                     "cross-database references are not implemented: \"" + name.database + "." +
                         name.schema + "." + name.name + "\"");
  if (!name.schema.empty()) {
    if (is_system_schema(name.schema))
      return ddl_error(sqlstate::kInsufficientPrivilege,
                       "permission denied for schema " + name.schema);
    const SchemaDescriptor* s =
        data.schema(context.database, resolve_schema_name(context.search_path, name.schema));
    if (s == nullptr)
      return ddl_error(sqlstate::kInvalidSchemaName,
                       "schema \"" + name.schema + "\" does not exist", name.position);
    return s;
  }
  for (const auto& path : context.search_path)
    if (const SchemaDescriptor* s = data.schema(context.database, path);
        s != nullptr && !is_temporary_schema(path))
      return s;
  return ddl_error(sqlstate::kInvalidSchemaName, "no schema has been selected to create in",
                   name.position);
}

namespace {

template <class Find>
auto lookup(const CatalogData& data, const DdlContext& context, const ObjectName& name,
            const Find& find) -> decltype(find(Oid{})) {
  if (!name.schema.empty()) {
    const SchemaDescriptor* s =
        data.schema(context.database, resolve_schema_name(context.search_path, name.schema));
    return s != nullptr ? find(s->oid) : nullptr;
  }
  for (const auto& path : relation_path(context.search_path, context.system_tables, name.name)) {
    const SchemaDescriptor* s = data.schema(context.database, path);
    if (s == nullptr) continue;
    if (auto found = find(s->oid)) return found;
  }
  return nullptr;
}

}  // namespace

TablePtr lookup_table(const CatalogData& data, const DdlContext& context, const ObjectName& name) {
  return lookup(data, context, name, [&](Oid schema) { return data.table(schema, name.name); });
}

SequencePtr lookup_sequence(const CatalogData& data, const DdlContext& context,
                            const ObjectName& name) {
  return lookup(data, context, name, [&](Oid schema) { return data.sequence(schema, name.name); });
}

TablePtr lookup_index(const CatalogData& data, const DdlContext& context, const ObjectName& name,
                      size_t* position) {
  return lookup(data, context, name,
                [&](Oid schema) { return data.table_of_index(schema, name.name, position); });
}

Result<TablePtr> require_table(const CatalogData& data, const DdlContext& context,
                               const ObjectName& name) {
  TablePtr t = lookup_table(data, context, name);
  if (t && (t->query() || t->composite))
    return ddl_error(sqlstate::kWrongObjectType, "\"" + t->name + "\" is not a table");
  if (t) return t;
  // PostgreSQL gives no position in schema changes.
  return ddl_error(sqlstate::kUndefinedTable,
                   "relation \"" + display_name(name) + "\" does not exist");
}

}  // namespace quorate::sql
