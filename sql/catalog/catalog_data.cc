#include "sql/catalog/catalog_data.h"

#include <algorithm>

#include "sql/catalog/storage_use.h"

namespace quorate::sql {

Oid CatalogData::find(const ByName& names, Oid parent, std::string_view name) {
  auto it = names.find(std::pair<Oid, std::string_view>(parent, name));
  return it == names.end() ? 0 : it->second;
}

const DatabaseDescriptor* CatalogData::database(std::string_view name) const {
  Oid oid = find(database_names_, 0, name);
  return oid == 0 ? nullptr : databases_.at(oid).get();
}

const DatabaseDescriptor* CatalogData::database(Oid oid) const {
  const auto it = databases_.find(oid);
  return it == databases_.end() ? nullptr : it->second.get();
}

const SchemaDescriptor* CatalogData::schema(Oid database, std::string_view name) const {
  Oid oid = find(schema_names_, database, name);
  return oid == 0 ? nullptr : schemas_.at(oid).get();
}

const SchemaDescriptor* CatalogData::schema(Oid oid) const {
  auto it = schemas_.find(oid);
  return it == schemas_.end() ? nullptr : it->second.get();
}

TablePtr CatalogData::table(Oid schema, std::string_view name) const {
  Oid oid = find(table_names_, schema, name);
  return oid == 0 ? nullptr : tables_.at(oid);
}

TablePtr CatalogData::table(Oid oid) const {
  auto it = tables_.find(oid);
  return it == tables_.end() ? nullptr : it->second;
}

SequencePtr CatalogData::sequence(Oid schema, std::string_view name) const {
  Oid oid = find(sequence_names_, schema, name);
  return oid == 0 ? nullptr : sequences_.at(oid);
}

SequencePtr CatalogData::sequence(Oid oid) const {
  auto it = sequences_.find(oid);
  return it == sequences_.end() ? nullptr : it->second;
}

Oid CatalogData::owned_sequence(Oid table, ColumnId column) const {
  Oid found = 0;
  for (auto it = owned_sequences_.lower_bound({table, 0});
       it != owned_sequences_.end() && it->first == table; ++it)
    if (sequences_.at(it->second)->owner_column == column) found = it->second;
  return found;
}

std::vector<const DatabaseDescriptor*> CatalogData::databases() const {
  std::vector<const DatabaseDescriptor*> out;
  for (const auto& [oid, d] : databases_) out.push_back(d.get());
  return out;
}

std::vector<const SchemaDescriptor*> CatalogData::schemas(Oid database) const {
  std::vector<const SchemaDescriptor*> out;
  for (const auto& [oid, d] : schemas_)
    if (d->database == database) out.push_back(d.get());
  return out;
}

std::vector<TablePtr> CatalogData::tables(Oid database) const {
  std::vector<TablePtr> out;
  for (const auto& [oid, t] : tables_) {
    const SchemaDescriptor* s = schema(t->schema);
    if (s != nullptr && s->database == database) out.push_back(t);
  }
  return out;
}

std::vector<SequencePtr> CatalogData::sequences(Oid database) const {
  std::vector<SequencePtr> out;
  for (const auto& [oid, q] : sequences_) {
    const SchemaDescriptor* s = schema(q->schema);
    if (s != nullptr && s->database == database) out.push_back(q);
  }
  return out;
}

ObjectPtr CatalogData::object(Oid oid) const {
  auto it = objects_.find(oid);
  return it == objects_.end() ? nullptr : it->second;
}

std::vector<ObjectPtr> CatalogData::objects(ObjectKind kind, Oid parent,
                                            std::string_view name) const {
  std::vector<ObjectPtr> out;
  auto named = object_names_.find(std::pair<Oid, std::string_view>(parent, name));
  if (named == object_names_.end()) return out;
  for (Oid oid : named->second)
    if (objects_.at(oid)->kind() == kind) out.push_back(objects_.at(oid));
  return out;
}

TablePtr CatalogData::table_of_index(Oid schema, std::string_view name, size_t* position) const {
  Oid oid = find(index_names_, schema, name);
  if (oid == 0) return nullptr;
  TablePtr t = tables_.at(oid);
  for (size_t i = 0; i < t->indexes.size(); ++i) {
    if (t->indexes[i].name != name) continue;
    *position = i;
    return t;
  }
  UNREACHABLE("the catalog's index names and tables disagree");
}

TablePtr CatalogData::table_of_part(Oid oid) const {
  const auto it = std::ranges::lower_bound(parts_, std::pair(oid, Oid{0}));
  return it != parts_.end() && it->first == oid ? table(it->second) : nullptr;
}

bool CatalogData::relation_exists(Oid schema, std::string_view name) const {
  return find(table_names_, schema, name) != 0 || find(sequence_names_, schema, name) != 0 ||
         find(index_names_, schema, name) != 0;
}

bool CatalogData::shares_storage(const TableDescriptor& table) const {
  return shared_storage_.contains(table.storage) && has_storage(table) &&
         storage_users(table.storage).size() > 1;
}

std::span<const CatalogData::StorageUser> CatalogData::storage_users(TableId storage) const {
  const auto found = std::ranges::equal_range(storage_users_, storage, {}, &StorageUser::first);
  return {found.begin(), found.end()};
}

Timestamp CatalogData::stored_at(Oid oid) const {
  const auto it = std::ranges::lower_bound(stored_at_, std::pair(oid, Timestamp()));
  return it != stored_at_.end() && it->first == oid ? it->second : Timestamp();
}

void CatalogData::set_stored_at(Oid oid, Timestamp at) {
  auto it = std::ranges::lower_bound(stored_at_, std::pair(oid, Timestamp()));
  if (it != stored_at_.end() && it->first == oid) it = stored_at_.erase(it);
  if (at) stored_at_.emplace(it, oid, at);
}

std::vector<Oid> CatalogData::changed_since(const CatalogData& earlier) const {
  std::vector<std::pair<Oid, Timestamp>> rows;
  std::ranges::set_symmetric_difference(stored_at_, earlier.stored_at_, std::back_inserter(rows));
  std::vector<Oid> out;
  for (const auto& [oid, at] : rows)
    if (out.empty() || out.back() != oid) out.push_back(oid);
  return out;
}

CatalogData::Dates CatalogData::dates(Oid table) const {
  const auto known = dates_.find(table);
  return known != dates_.end() ? *known->second : Dates{stored_at(table), stored_at(table), {}, {}};
}

void CatalogData::keep_dates(const TableDescriptor& before, Timestamp stored_before) {
  const auto known = dates_.extract(before.oid);
  const Dates old = known.empty() ? Dates{stored_before, stored_before, {}, {}} : *known.mapped();
  const TablePtr now = table(before.oid);
  if (now == nullptr || now->storage != before.storage) return;
  const bool same_shape = now->name == before.name && now->schema == before.schema &&
                          now->next_column == before.next_column &&
                          now->partitions == before.partitions &&
                          now->partition_of == before.partition_of;
  Dates kept{old.storage, same_shape ? old.shape : stored_at(before.oid), {}, old.attached_from};
  for (const IndexDescriptor& index : before.indexes)
    if (index.state == SchemaState::kPublic)
      kept.indexes[index.oid] =
          old.indexes.contains(index.oid) ? old.indexes.at(index.oid) : stored_before;
  dates_[before.oid] = std::make_shared<const Dates>(std::move(kept));
}

void CatalogData::set_attached_from(Oid partition, Timestamp earliest) {
  Dates known = dates(partition);
  known.attached_from = earliest;
  dates_[partition] = std::make_shared<const Dates>(std::move(known));
}

void CatalogData::set_published(uint64_t version, Timestamp at) {
  version_ = version;
  published_at_ = at;
  shared_storage_.clear();
  for (size_t i = 1; i < storage_users_.size(); ++i)
    if (storage_users_[i].first == storage_users_[i - 1].first)
      shared_storage_.insert(storage_users_[i].first);
}

void CatalogData::put(DatabaseDescriptor d) {
  remove(d.oid);
  database_names_[{0, d.name}] = d.oid;
  databases_[d.oid] = std::make_shared<const DatabaseDescriptor>(std::move(d));
}

void CatalogData::put(SchemaDescriptor d) {
  remove(d.oid);
  schema_names_[{d.database, d.name}] = d.oid;
  schemas_[d.oid] = std::make_shared<const SchemaDescriptor>(std::move(d));
}

void CatalogData::put(TableDescriptor d) {
  remove(d.oid);
  table_names_[{d.schema, d.name}] = d.oid;
  for (const auto& i : d.indexes)
    if (!i.name.empty()) index_names_[{d.schema, i.name}] = d.oid;
  const auto add_parts = [&](const auto& list) {
    for (const auto& part : list) {
      const std::pair<Oid, Oid> entry(part.oid, d.oid);
      if (part.oid != 0) parts_.insert(std::ranges::lower_bound(parts_, entry), entry);
    }
  };
  add_parts(d.indexes);
  add_parts(d.checks);
  add_parts(d.foreign_keys);
  add_parts(d.triggers);
  add_parts(d.row_security.policies);
  if (const StorageUser user(d.storage, d.oid); has_storage(d))
    storage_users_.insert(std::ranges::lower_bound(storage_users_, user), user);
  tables_[d.oid] = std::make_shared<const TableDescriptor>(std::move(d));
}

void CatalogData::put(SequenceDescriptor d) {
  remove(d.oid);
  sequence_names_[{d.schema, d.name}] = d.oid;
  if (d.owner_table != 0) owned_sequences_.emplace(d.owner_table, d.oid);
  sequences_[d.oid] = std::make_shared<const SequenceDescriptor>(std::move(d));
}

void CatalogData::put(ObjectPtr d) {
  const Oid oid = d->oid;
  remove(oid);
  object_names_[{d->parent, d->name}].insert(oid);
  if (d->kind() == ObjectKind::kPublication)
    publications_.insert(std::ranges::lower_bound(publications_, oid), oid);
  objects_[oid] = std::move(d);
}

void CatalogData::remove(Oid oid) {
  if (auto it = tables_.find(oid); it != tables_.end()) {
    table_names_.erase({it->second->schema, it->second->name});
    for (const auto& i : it->second->indexes) index_names_.erase({it->second->schema, i.name});
    std::erase_if(parts_, [oid](const auto& part) { return part.second == oid; });
    std::erase(storage_users_, StorageUser(it->second->storage, oid));
    tables_.erase(it);
  } else if (auto s = sequences_.find(oid); s != sequences_.end()) {
    sequence_names_.erase({s->second->schema, s->second->name});
    owned_sequences_.erase({s->second->owner_table, oid});
    sequences_.erase(s);
  } else if (auto c = schemas_.find(oid); c != schemas_.end()) {
    schema_names_.erase({c->second->database, c->second->name});
    schemas_.erase(c);
  } else if (auto d = databases_.find(oid); d != databases_.end()) {
    database_names_.erase({0, d->second->name});
    databases_.erase(d);
  } else if (auto o = objects_.find(oid); o != objects_.end()) {
    auto named = object_names_.find(Name{o->second->parent, o->second->name});
    named->second.erase(oid);
    if (named->second.empty()) object_names_.erase(named);
    objects_.erase(o);
    std::erase(publications_, oid);
  }
}

}  // namespace quorate::sql
