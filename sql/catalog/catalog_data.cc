#include "sql/catalog/catalog_data.h"

#include <algorithm>

#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/large_objects.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/types.h"

namespace quorate::sql {

namespace {

template <class Visit>
void for_each_part(const TableDescriptor& d, Visit visit) {
  const auto each = [&](const auto& list) {
    for (const auto& part : list)
      if (part.oid != 0) visit(part.oid);
  };
  each(d.indexes);
  each(d.checks);
  each(d.foreign_keys);
  each(d.triggers);
  each(d.row_security.policies);
}

// Of the constraints that have no index.
std::vector<std::string> constraint_names(const TableDescriptor& d) {
  std::vector<std::string> out;
  for (const CheckDescriptor& check : d.checks) out.push_back(check.name);
  for (const ForeignKeyDescriptor& key : d.foreign_keys) out.push_back(key.name);
  for (const TriggerDescriptor& trigger : d.triggers)
    if (trigger.constraint) out.push_back(trigger.name);
  return out;
}

std::vector<std::string> constraint_names(const ObjectPtr& object) {
  std::vector<std::string> out;
  if (const TypePtr type = object_as<TypeDescriptor>(object))
    for (const CheckDescriptor& check : type->checks) out.push_back(check.name);
  return out;
}

// All that a table is found by, other than its OID.
auto lookup_keys(const TableDescriptor& d) {
  std::vector<std::string_view> names{d.name};
  for (const IndexDescriptor& index : d.indexes) names.emplace_back(index.name);
  std::vector<Oid> parts;
  for_each_part(d, [&](Oid part) { parts.push_back(part); });
  return std::tuple(d.schema, d.storage, has_storage(d), std::move(names), std::move(parts),
                    objects_named_by(d), constraint_names(d));
}

ptrdiff_t unfinished_indexes_of(const TableDescriptor& d) {
  return std::ssize(d.indexes) -
         std::ranges::count(d.indexes, SchemaState::kPublic, &IndexDescriptor::state);
}

// SQL must not find the schema of large objects by its name.
std::string schema_lookup_name(const SchemaDescriptor& d) {
  return std::string(d.name == kLargeObjectSchema ? kLargeObjectSchemaKey : d.name);
}

}  // namespace

Oid CatalogData::find(const ByName& names, Oid parent, std::string_view name) {
  return names.get(std::pair<Oid, std::string_view>(parent, name));
}

template <class Owner>
std::vector<Oid> CatalogData::members_of(const Members<Owner>& members, Owner owner, size_t most) {
  std::vector<Oid> out;
  for (auto it = members.lower_bound(std::pair(owner, Oid{0}));
       it != members.end() && it->first.first == owner && out.size() < most; ++it)
    out.push_back(it->first.second);
  return out;
}

std::vector<Oid> CatalogData::members_in(const Members<Oid>& members, Oid database) const {
  std::vector<Oid> out;
  for (const Oid schema : members_of(database_schemas_, database))
    std::ranges::copy(members_of(members, schema), std::back_inserter(out));
  std::ranges::sort(out);
  return out;
}

const DatabaseDescriptor* CatalogData::database(std::string_view name) const {
  return database(find(database_names_, 0, name));
}

const DatabaseDescriptor* CatalogData::database(Oid oid) const {
  const auto* found = databases_.find(oid);
  return found != nullptr ? found->get() : nullptr;
}

const SchemaDescriptor* CatalogData::schema(Oid database, std::string_view name) const {
  return schema(find(schema_names_, database, name));
}

const SchemaDescriptor* CatalogData::schema(Oid oid) const {
  const auto* found = schemas_.find(oid);
  return found != nullptr ? found->get() : nullptr;
}

TablePtr CatalogData::table(Oid schema, std::string_view name) const {
  return table(find(table_names_, schema, name));
}

TablePtr CatalogData::table(Oid oid) const { return tables_.get(oid); }

SequencePtr CatalogData::sequence(Oid schema, std::string_view name) const {
  return sequence(find(sequence_names_, schema, name));
}

SequencePtr CatalogData::sequence(Oid oid) const { return sequences_.get(oid); }

Oid CatalogData::owned_sequence(Oid table, ColumnId column) const {
  Oid found = 0;
  for (const Oid oid : members_of(owned_sequences_, table))
    if (sequence(oid)->owner_column == column) found = oid;
  return found;
}

std::vector<SequencePtr> CatalogData::owned_sequences(Oid table) const {
  std::vector<SequencePtr> out;
  for (const Oid oid : members_of(owned_sequences_, table)) out.push_back(sequence(oid));
  return out;
}

std::vector<const DatabaseDescriptor*> CatalogData::databases() const {
  std::vector<const DatabaseDescriptor*> out;
  for (const auto& [oid, d] : databases_) out.push_back(d.get());
  return out;
}

std::vector<const SchemaDescriptor*> CatalogData::schemas(Oid database) const {
  std::vector<const SchemaDescriptor*> out;
  for (const Oid oid : members_of(database_schemas_, database)) out.push_back(schema(oid));
  return out;
}

std::vector<TablePtr> CatalogData::tables(Oid database) const {
  std::vector<TablePtr> out;
  for (const Oid oid : members_in(schema_tables_, database)) out.push_back(table(oid));
  return out;
}

std::vector<SequencePtr> CatalogData::sequences(Oid database) const {
  std::vector<SequencePtr> out;
  for (const Oid oid : members_in(schema_sequences_, database)) out.push_back(sequence(oid));
  return out;
}

ObjectPtr CatalogData::object(Oid oid) const { return objects_.get(oid); }

std::vector<ObjectPtr> CatalogData::objects(ObjectKind kind, Oid parent,
                                            std::string_view name) const {
  std::vector<ObjectPtr> out;
  for (const Oid oid : object_names_.get(std::pair<Oid, std::string_view>(parent, name)))
    if (ObjectPtr named = object(oid); named->kind() == kind) out.push_back(std::move(named));
  return out;
}

std::vector<ObjectPtr> CatalogData::objects_of_kind(ObjectKind kind, size_t most) const {
  std::vector<ObjectPtr> out;
  for (const Oid oid : members_of(kind_objects_, kind, most)) out.push_back(object(oid));
  return out;
}

std::vector<Oid> CatalogData::referrers(Oid oid) const { return members_of(referrers_, oid); }

TablePtr CatalogData::table_of_index(Oid schema, std::string_view name, size_t* position) const {
  Oid oid = find(index_names_, schema, name);
  if (oid == 0) return nullptr;
  TablePtr t = table(oid);
  for (size_t i = 0; i < t->indexes.size(); ++i) {
    if (t->indexes[i].name != name) continue;
    *position = i;
    return t;
  }
  UNREACHABLE("the catalog's index names and tables disagree");
}

TablePtr CatalogData::table_of_part(Oid oid) const {
  const std::vector<Oid> owners = members_of(part_tables_, oid);
  return owners.empty() ? nullptr : table(owners.front());
}

bool CatalogData::relation_exists(Oid schema, std::string_view name) const {
  return find(table_names_, schema, name) != 0 || find(sequence_names_, schema, name) != 0 ||
         find(index_names_, schema, name) != 0;
}

std::vector<Oid> CatalogData::constraint_owners(Oid schema, const std::string& name) const {
  std::vector<Oid> out = members_of(constraint_owners_, Name(schema, name));
  size_t position = 0;
  if (const TablePtr t = table_of_index(schema, name, &position);
      t != nullptr && (t->indexes[position].constraint || t->indexes[position].primary))
    out.push_back(t->oid);
  return out;
}

bool CatalogData::shares_storage(const TableDescriptor& table) const {
  return shared_storage_.contains(table.storage) && has_storage(table) &&
         storage_users(table.storage).size() > 1;
}

std::vector<Oid> CatalogData::storage_users(TableId storage) const {
  return members_of(storage_users_, storage);
}

std::vector<TableId> CatalogData::used_storage() const {
  std::vector<TableId> out;
  for (const auto& entry : storage_users_) out.push_back(entry.first.first);
  return out;
}

void CatalogData::set_stored(Oid oid, Timestamp at, size_t bytes) {
  stored_bytes_ += bytes - stored_bytes(oid);
  if (at)
    stored_.put(oid, {at, bytes});
  else
    stored_.erase(oid);
}

std::vector<Oid> CatalogData::changed_since(const CatalogData& earlier) const {
  return stored_.differences(earlier.stored_);
}

CatalogData::Dates CatalogData::dates(Oid table) const {
  const auto* known = dates_.find(table);
  return known != nullptr ? **known : Dates{stored_at(table), stored_at(table), {}, {}};
}

void CatalogData::keep_dates(const TableDescriptor& before, Timestamp stored_before) {
  const std::shared_ptr<const Dates> known = dates_.get(before.oid);
  dates_.erase(before.oid);
  const Dates old = known != nullptr ? *known : Dates{stored_before, stored_before, {}, {}};
  const TablePtr now = table(before.oid);
  if (now == nullptr || now->storage != before.storage) return;
  const bool same_shape = now->name == before.name && now->schema == before.schema &&
                          now->next_column == before.next_column &&
                          now->attached_partitions() == before.attached_partitions() &&
                          now->children == before.children && now->parents == before.parents &&
                          now->partition_of == before.partition_of;
  Dates kept{old.storage, same_shape ? old.shape : stored_at(before.oid), {}, old.attached_from};
  for (const IndexDescriptor& index : before.indexes)
    if (index.state == SchemaState::kPublic)
      kept.indexes[index.oid] =
          old.indexes.contains(index.oid) ? old.indexes.at(index.oid) : stored_before;
  dates_.put(before.oid, std::make_shared<const Dates>(std::move(kept)));
}

void CatalogData::set_attached_from(Oid partition, Timestamp earliest) {
  Dates known = dates(partition);
  known.attached_from = earliest;
  dates_.put(partition, std::make_shared<const Dates>(std::move(known)));
}

void CatalogData::set_published(uint64_t version, Timestamp at) {
  version_ = version;
  published_at_ = at;
  shared_storage_ = storage_of_several_tables_;
}

void CatalogData::put(DatabaseDescriptor d) {
  const Oid oid = d.oid;
  remove(oid);
  database_names_.put({0, d.name}, oid);
  databases_.put(oid, std::make_shared<const DatabaseDescriptor>(std::move(d)));
}

void CatalogData::put(SchemaDescriptor d) {
  const Oid oid = d.oid;
  remove(oid);
  schema_names_.put({d.database, schema_lookup_name(d)}, oid);
  database_schemas_.put({d.database, oid}, true);
  schemas_.put(oid, std::make_shared<const SchemaDescriptor>(std::move(d)));
}

void CatalogData::put(TableDescriptor d) {
  const Oid oid = d.oid;
  unfinished_indexes_ += unfinished_indexes_of(d);
  if (const TablePtr old = table(oid); old != nullptr && lookup_keys(*old) == lookup_keys(d)) {
    unfinished_indexes_ -= unfinished_indexes_of(*old);
    return tables_.put(oid, std::make_shared<const TableDescriptor>(std::move(d)));
  }
  remove(oid);
  for (const Oid named : objects_named_by(d)) referrers_.put({named, oid}, true);
  table_names_.put({d.schema, d.name}, oid);
  schema_tables_.put({d.schema, oid}, true);
  for (const auto& i : d.indexes)
    if (!i.name.empty()) index_names_.put({d.schema, i.name}, oid);
  for_each_part(d, [&](Oid part) { part_tables_.put({part, oid}, true); });
  for (const auto& name : constraint_names(d))
    constraint_owners_.put({{d.schema, name}, oid}, true);
  if (has_storage(d)) {
    if (!storage_users(d.storage).empty()) storage_of_several_tables_.insert(d.storage);
    storage_users_.put({d.storage, oid}, true);
  }
  tables_.put(oid, std::make_shared<const TableDescriptor>(std::move(d)));
}

void CatalogData::put(SequenceDescriptor d) {
  const Oid oid = d.oid;
  remove(oid);
  for (const Oid named : objects_named_by(d)) referrers_.put({named, oid}, true);
  sequence_names_.put({d.schema, d.name}, oid);
  schema_sequences_.put({d.schema, oid}, true);
  if (d.owner_table != 0) owned_sequences_.put({d.owner_table, oid}, true);
  sequences_.put(oid, std::make_shared<const SequenceDescriptor>(std::move(d)));
}

void CatalogData::put(ObjectPtr d) {
  const Oid oid = d->oid;
  remove(oid);
  for (const Oid on : objects_named_by(d)) referrers_.put({on, oid}, true);
  kind_objects_.put({d->kind(), oid}, true);
  for (const auto& check : constraint_names(d))
    constraint_owners_.put({{d->parent, check}, oid}, true);
  Name name{d->parent, d->name};
  std::vector<Oid> named = object_names_.get(name);
  named.insert(std::ranges::lower_bound(named, oid), oid);
  object_names_.put(std::move(name), std::move(named));
  if (d->kind() == ObjectKind::kPublication)
    publications_.insert(std::ranges::lower_bound(publications_, oid), oid);
  objects_.put(oid, std::move(d));
}

void CatalogData::remove_table(const TableDescriptor& d) {
  for (const Oid named : objects_named_by(d)) referrers_.erase({named, d.oid});
  unfinished_indexes_ -= unfinished_indexes_of(d);
  table_names_.erase({d.schema, d.name});
  schema_tables_.erase({d.schema, d.oid});
  for (const auto& i : d.indexes) index_names_.erase({d.schema, i.name});
  for_each_part(d, [&](Oid part) { part_tables_.erase({part, d.oid}); });
  for (const auto& name : constraint_names(d)) constraint_owners_.erase({{d.schema, name}, d.oid});
  storage_users_.erase({d.storage, d.oid});
  if (storage_users(d.storage).size() < 2) storage_of_several_tables_.erase(d.storage);
  tables_.erase(d.oid);
}

void CatalogData::remove(Oid oid) {
  if (const TablePtr t = table(oid)) {
    remove_table(*t);
  } else if (const SequencePtr q = sequence(oid)) {
    for (const Oid named : objects_named_by(*q)) referrers_.erase({named, oid});
    sequence_names_.erase({q->schema, q->name});
    schema_sequences_.erase({q->schema, oid});
    owned_sequences_.erase({q->owner_table, oid});
    sequences_.erase(oid);
  } else if (const SchemaDescriptor* s = schema(oid)) {
    schema_names_.erase({s->database, schema_lookup_name(*s)});
    database_schemas_.erase({s->database, oid});
    schemas_.erase(oid);
  } else if (const DatabaseDescriptor* d = database(oid)) {
    database_names_.erase({0, d->name});
    databases_.erase(oid);
  } else if (const ObjectPtr o = object(oid)) {
    for (const Oid on : objects_named_by(o)) referrers_.erase({on, oid});
    kind_objects_.erase({o->kind(), oid});
    for (const auto& check : constraint_names(o))
      constraint_owners_.erase({{o->parent, check}, oid});
    Name name{o->parent, o->name};
    std::vector<Oid> named = object_names_.get(name);
    std::erase(named, oid);
    if (named.empty())
      object_names_.erase(name);
    else
      object_names_.put(std::move(name), std::move(named));
    objects_.erase(oid);
    std::erase(publications_, oid);
  }
}

}  // namespace quorate::sql
