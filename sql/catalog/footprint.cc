#include "sql/catalog/footprint.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/change_record.h"
#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/reserved_tables.h"
#include "sql/catalog/role.h"
#include "sql/catalog/selected_fields.h"
#include "sql/catalog/temporary_schema.h"
#include "values/types/user_oid.h"

namespace quorate::sql {

using txn::LockMode;

namespace {

// So that ROLLBACK TO releases them.
static_assert(reserved_table::kTableLocks.value == range::keys::kObjectLocksTable.value);
constexpr IndexId kObjectLocksIndex{2}, kNameLocksIndex{3};
constexpr size_t kNameKeyBytesMax = 128, kKeysLockedAtOnce = 1000;

// All kinds of objects share their names here. That only costs a rare wait.
Bytes name_lock_key(Oid parent, std::string_view name) {
  Bytes key = range::keys::index_prefix(reserved_table::kTableLocks, kNameLocksIndex);
  put_ordered_u32(parent, key);
  key += name.substr(0, kNameKeyBytesMax);
  return key;
}

Bytes object_lock_key(Oid oid) {
  Bytes key = range::keys::index_prefix(reserved_table::kTableLocks, kObjectLocksIndex);
  put_ordered_u32(oid, key);
  return key;
}

// Calls `copy` for each part that both lists have. False if `after` lacks one.
template <class Part, class Copy>
bool for_same_parts(std::vector<Part>& before, const std::vector<Part>& after, Copy copy) {
  bool all = true;
  for (Part& part : before) {
    const auto same = std::ranges::find(after, part.oid, &Part::oid);
    all &= same != after.end();
    if (same != after.end()) copy(part, *same);
  }
  return all;
}

template <class Part>
void take_if_grown(std::vector<Part>& before, const std::vector<Part>& after) {
  if (for_same_parts(before, after, [](Part&, const Part&) {})) before = after;
}

// What no running statement depends on.
void take_remarks(TableDescriptor& t, const TableDescriptor& after) {
  t.comment = after.comment;
  t.hints = after.hints;
  t.publications = after.publications;
  t.tablespace = after.tablespace;
  if (std::ranges::includes(after.partitions, t.attached_partitions()))
    t.partitions = after.partitions;
  t.detaching = after.detaching;
  // Before the first child, statements take the table for an ordinary one.
  if (!t.children.empty() && std::ranges::includes(after.children, t.children))
    t.children = after.children;
  for (size_t i = 0; i < t.columns.size(); ++i) {
    t.columns[i].comment = after.columns[i].comment;
    t.columns[i].hints = after.columns[i].hints;
  }
  const auto take_constraint = [](auto& to, const auto& from) {
    to.comment = from.comment;
    to.validated = from.validated;
  };
  for_same_parts(t.checks, after.checks, take_constraint);
  for_same_parts(t.foreign_keys, after.foreign_keys, take_constraint);
  const auto take_comment = [](auto& to, const auto& from) { to.comment = from.comment; };
  for_same_parts(t.triggers, after.triggers, take_comment);
  for_same_parts(t.row_security.policies, after.row_security.policies, take_comment);
  for_same_parts(t.indexes, after.indexes, [](IndexDescriptor& to, const IndexDescriptor& from) {
    to.name = from.name;
    to.comment = from.comment;
    to.constraint_comment = from.constraint_comment;
    to.hints = from.hints;
    to.tablespace = from.tablespace;
    to.state = from.state;
    to.parent = from.parent;
  });
}

// Whether a foreign key that stays must fit its parent anew.
bool is_checked_again(const ForeignKeyDescriptor& key, const TableDescriptor& before,
                      const TableDescriptor& after) {
  const auto retyped = [&](ColumnId id) {
    return before.column(id) == nullptr ||
           before.column(id)->type.oid != after.column(id)->type.oid;
  };
  return (before.hints.unlogged && !after.hints.unlogged) ||
         std::ranges::any_of(key.columns, retyped);
}

}  // namespace

TableMode mode_of_change(const TableDescriptor& before, const TableDescriptor& after) {
  if (before.columns.size() != after.columns.size() ||
      before.hints.unlogged != after.hints.unlogged)
    return TableMode::kAccessExclusive;
  // An older format would hide what the change has removed.
  TableDescriptor t = after;
  t.format = TableDescriptor::kNewestFormat;
  const Bytes wanted = encode(t);
  t = before;
  t.format = TableDescriptor::kNewestFormat;
  t.version = after.version;
  t.ownership.acl = after.ownership.acl;
  for (size_t i = 0; i < t.columns.size(); ++i) t.columns[i].acl = after.columns[i].acl;
  if (encode(t) == wanted) return TableMode::kNone;
  take_remarks(t, after);
  if (encode(t) == wanted) return TableMode::kShareUpdateExclusive;
  // The rest concerns writers only.
  t.next_index = after.next_index;
  for (size_t i = t.indexes.size(); i < after.indexes.size(); ++i)
    t.indexes.push_back(after.indexes[i]);
  if (encode(t) == wanted) return TableMode::kShare;
  take_if_grown(t.foreign_keys, after.foreign_keys);
  take_if_grown(t.triggers, after.triggers);
  if (std::ranges::includes(after.referenced_by, t.referenced_by))
    t.referenced_by = after.referenced_by;
  t.foreign_keys_disabled = after.foreign_keys_disabled;
  return encode(t) == wanted ? TableMode::kShareRowExclusive : TableMode::kAccessExclusive;
}

// --- outlines ---

Outline::Outline(const CatalogData& data, TablePtr t) : table(std::move(t)) { add_table(data); }

Outline::Outline(const CatalogData& data, Oid oid) : table(data.table(oid)) {
  only_named = true;
  if (table != nullptr) {
    add_table(data);
  } else if (const ObjectPtr object = data.object(oid)) {
    add_object(data, object);
  } else if (const SequencePtr s = data.sequence(oid)) {
    add_common(data, s->schema, s->name, s->ownership);
    add_reference(data, s->owner_table, s->owner_column);
  } else if (const SchemaDescriptor* schema = data.schema(oid)) {
    add_common(data, schema->database, schema->name, schema->ownership);
    temporary = is_temporary_schema(schema->name);
  } else if (const DatabaseDescriptor* database = database_by_oid(data, oid)) {
    add_common(data, 0, database->name, database->ownership);
    add_reference(data, database->tablespace, 0);
  }
}

// The values of a type hold those of its parts, so it refers to these too.
void Outline::add_reference(const CatalogData& data, Oid on, ColumnId column) {
  std::vector<Oid> open;
  const auto add = [&](Oid oid, ColumnId part) {
    if (oid != 0 && references.emplace(defining_object(oid), part).second && is_user_type(oid))
      open.push_back(defining_object(oid));
  };
  for (add(on, column); !open.empty();) {
    const TablePtr row = data.table(open.back());
    const ObjectPtr type = data.object(open.back());
    open.pop_back();
    for (size_t i = 0; row != nullptr && i < row->columns.size(); ++i)
      if (is_user_type(row->columns[i].type.oid)) add(row->columns[i].type.oid, 0);
    for (size_t i = 0; type != nullptr && i < type->depends_on.size(); ++i)
      add(type->depends_on[i], 0);
  }
}

void Outline::add_common(const CatalogData& data, Oid parent, std::string_view name,
                         const Ownership& o) {
  exists = true;
  temporary = is_temporary_schema(data, parent);
  names.insert(name_lock_key(parent, name));
  add_reference(data, parent, 0);
  add_reference(data, o.owner, 0);
  if (o.acl)
    for (const Grant& grant : *o.acl) add_reference(data, grant.grantee, 0);
}

void Outline::add_table(const CatalogData& data) {
  only_named = false;
  add_common(data, table->schema, table->name, table->ownership);
  add_reference(data, table->tablespace, 0);
  for (const IndexDescriptor& index : table->indexes) add_reference(data, index.tablespace, 0);
  for (const IndexDescriptor& index : table->indexes)
    if (!index.name.empty()) names.insert(name_lock_key(table->schema, index.name));
  for (const StatisticsHint& s : table->hints.statistics)
    names.insert(name_lock_key(table->schema, s.name));
  for (const ColumnDescriptor& column : table->columns)
    for (const Grant& grant : column.acl) add_reference(data, grant.grantee, 0);
  for (const PolicyDescriptor& policy : table->row_security.policies)
    for (Oid role : policy.roles) add_reference(data, role, 0);
  for (const Dependency& d : dependencies_of(data, *table)) add_reference(data, d.on, d.column);
  references.merge(selected_fields(data, *table));
}

void Outline::add_object(const CatalogData& data, const ObjectPtr& object) {
  add_common(data, object->parent, object->name, object->ownership);
  for (const Dependency& d : dependencies_of(data, object)) add_reference(data, d.on, d.column);
  references.merge(selected_fields(data, object));
  const RolePtr role = object_as<RoleDescriptor>(object);
  is_publication = object->kind() == ObjectKind::kPublication;
  only_named = role != nullptr || object->kind() == ObjectKind::kTablespace;
  if (role == nullptr) return;
  for (const RoleMembership& m : role->member_of) add_reference(data, m.role, 0);
  for (const DefaultAcl& d : role->default_acls)
    for (const Grant& grant : d.acl) add_reference(data, grant.grantee, 0);
  // New memberships take turns, since two of them could close a cycle.
  for (const RoleMembership& m : role->member_of) references.emplace(0, m.role);
}

// --- footprints ---

Footprint::Footprint(Oid oid, const Outline& before, const Outline& after) {
  bool breaks = before.exists && (!after.exists || !after.only_named);
  if (before.table != nullptr) {
    const TableMode mode =
        after.table ? mode_of_change(*before.table, *after.table) : TableMode::kAccessExclusive;
    tables.push_back({oid, mode});
    breaks = mode == TableMode::kAccessExclusive;
  }
  if (before.is_publication || after.is_publication ||
      (before.table != nullptr && after.table != nullptr &&
       encode(before.table->publications) != encode(after.table->publications)))
    tables.push_back({kPublicationsLock, TableMode::kShare});
  if (before.table != nullptr && after.table != nullptr)
    for (const ForeignKeyDescriptor& key : after.table->foreign_keys)
      if (is_checked_again(key, *before.table, *after.table))
        add(key.referenced_table, LockMode::kKeyShared);
  add(oid, breaks ? LockMode::kExclusive : LockMode::kNoKeyExclusive);
  std::ranges::set_difference(after.names, before.names, std::inserter(names, names.end()));
  for (const auto& reference : after.references)
    if (!before.references.contains(reference))
      add(reference.first, reference.first == 0 ? LockMode::kExclusive : LockMode::kKeyShared);
}

Footprint::Footprint(const CatalogData& older, const CatalogData& newer) {
  for (const Oid oid : newer.changed_since(older))
    add(Footprint(oid, Outline(older, oid), Outline(newer, oid)));
}

void Footprint::add(Oid object, LockMode mode) {
  LockMode& known = objects[object];
  known = std::max(known, mode);
}

void Footprint::add(const Footprint& other) {
  for (const auto& [object, mode] : other.objects) add(object, mode);
  names.insert(other.names.begin(), other.names.end());
  tables.insert(tables.end(), other.tables.begin(), other.tables.end());
}

bool Footprint::conflicts_with(const Footprint& other) const {
  for (const auto& [object, mode] : objects) {
    const auto theirs = other.objects.find(object);
    if (theirs != other.objects.end() && (std::max(mode, theirs->second) == LockMode::kExclusive ||
                                          std::min(mode, theirs->second) != LockMode::kKeyShared))
      return true;
  }
  return std::ranges::any_of(names, [&](const Bytes& name) { return other.names.contains(name); });
}

runtime::Task<Result<bool>> lock_footprint(txn::Transaction* txn, Footprint wanted,
                                           Footprint* held) {
  std::map<LockMode, std::vector<Bytes>, std::greater<>> keys;
  for (const auto& [object, mode] : wanted.objects)
    if (const auto known = held->objects.find(object);
        known == held->objects.end() || known->second < mode)
      keys[mode].push_back(object_lock_key(object));
  for (const Bytes& name : wanted.names)
    if (!held->names.contains(name)) keys[LockMode::kExclusive].push_back(name);
  for (const auto& entry : keys) {
    txn::ReadOptions options;
    options.lock = entry.first;
    for (std::span<const Bytes> rest = entry.second; !rest.empty();) {
      const auto now = rest.first(std::min(rest.size(), kKeysLockedAtOnce));
      rest = rest.subspan(now.size());
      std::vector<Bytes> some(now.begin(), now.end());
      const Result<range::RowSet> locked = co_await txn->get(std::move(some), options);
      if (!locked.ok()) co_return locked.status();
    }
  }
  wanted.tables.clear();
  held->add(wanted);
  co_return !keys.empty();
}

}  // namespace quorate::sql
