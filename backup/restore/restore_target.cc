#include "backup/restore/restore_target.h"

#include "sql/catalog/next_oid.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/removed_password.h"
#include "sql/catalog/role.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/settings/server_defaults.h"

namespace quorate::backup {

using runtime::Task;
using sql::Oid;
using sql::catalog_store::encode_descriptor;

namespace {

constexpr size_t kDescriptorsInStep = 128;

// That of the object, or the object itself. Null if it belongs to none.
const sql::SchemaDescriptor* schema_around(const sql::CatalogData& data, Oid oid) {
  if (const sql::TablePtr table = data.table(oid)) return data.schema(table->schema);
  if (const sql::SequencePtr sequence = data.sequence(oid)) return data.schema(sequence->schema);
  if (const sql::ObjectPtr object = data.object(oid)) return data.schema(object->parent);
  return data.schema(oid);
}

// Empty for what every new cluster has, also if it was changed, or dropped and made again.
std::string user_object_text(const sql::CatalogData& data, Oid oid) {
  if (oid < sql::kFirstUserOid) return {};
  const auto named = [](std::string_view noun, const std::string& name) {
    return fmt::format("{} \"{}\"", noun, name);
  };
  if (const sql::TablePtr table = data.table(oid))
    return named(table->composite ? "type" : table->noun(), sql::full_name(data, *table));
  if (const sql::SequencePtr sequence = data.sequence(oid))
    return named("sequence", sequence->name);
  if (const sql::SchemaDescriptor* schema = data.schema(oid))
    return schema->name == "public" ? "" : named("schema", schema->name);
  if (const sql::DatabaseDescriptor* database = sql::database_by_oid(data, oid))
    return database->name == "postgres" ? "" : named("database", database->name);
  const sql::ObjectPtr object = data.object(oid);
  switch (object->kind()) {
    case sql::ObjectKind::kType:
      return named("type", object->name);
    case sql::ObjectKind::kRoutine:
      return named("routine", object->name);
    case sql::ObjectKind::kPublication:
      return sql::is_hidden_publication(*object) ? "" : named("publication", object->name);
    case sql::ObjectKind::kSubscription:
      return named("subscription", object->name);
    case sql::ObjectKind::kRole:
      return named("role", object->name);
    case sql::ObjectKind::kTextSearch:
      return named("text search object", object->name);
    case sql::ObjectKind::kCollation:
      return named("collation", object->name);
    case sql::ObjectKind::kExtension:
      return named("extension", object->name);
    case sql::ObjectKind::kTablespace:
      return named("tablespace", object->name);
    case sql::ObjectKind::kLanguage:
      break;
  }
  return {};
}

Status check_replaceable(const sql::CatalogData& data, Oid oid) {
  const std::string found = user_object_text(data, oid);
  if (found.empty()) return {};
  return failed_precondition("cannot restore into a cluster that has user objects, such as " +
                             found)
      .with_hint(sql::is_temporary_schema(data, oid)
                     ? "End the sessions that have used temporary tables."
                     : "Start a new cluster, or drop them.");
}

}  // namespace

Status check_no_user_objects(const sql::CatalogData& catalog) {
  for (const Oid oid : catalog.changed_since({})) RETURN_IF_ERROR(check_replaceable(catalog, oid));
  return {};
}

Task<Status> RestoreTarget::begin() {
  txn_->begin_statement();
  CO_RETURN_IF_ERROR(co_await sql::catalog_store::lock_changes(txn_));
  CO_RETURN_IF_ERROR(co_await txn_->advance(manager_.client().now()));
  CO_ASSIGN_OR_RETURN(row_, co_await sql::catalog_store::read_head(txn_, txn::LockMode::kNone));
  CO_ASSIGN_OR_RETURN(present_, co_await manager_.load(txn_, row_));
  ++row_.head.version;
  co_return Status();
}

Status RestoreTarget::put_head() {
  return txn_->put(sql::catalog_store::head_key(), encode(row_.head), range::kAllColumns,
                   row_.base);
}

Task<Result<ReservedStorage>> RestoreTarget::reserve(const ImageCatalog* saved) {
  CO_RETURN_IF_ERROR(check_no_user_objects(present_));
  const Bytes key = sql::catalog_store::next_oid_key();
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await sql::catalog_store::get_row(txn_, key, txn::LockMode::kNone));
  sql::NextOid next{.oid = row_.head.next_oid};
  if (rows.present(0)) CO_RETURN_IF_ERROR(decode(rows.value(0), next));
  ReservedStorage out;
  out.first = std::max(next.oid, saved->next_oid);
  out.groups = RestoredKeys(saved->tables(), TableId(out.first)).groups();
  // Two more, so that the floor can rise in publish() and for the next restore.
  const uint64_t end = out.first + out.groups.size() + 2;
  if (end > sql::kObjectOidMax) co_return resource_exhausted("out of object identifiers");
  next.oid = static_cast<Oid>(end);
  CO_RETURN_IF_ERROR(txn_->put(key, encode(next), range::kAllColumns, rows.ts(0)));
  row_.head.raise_oid_floor(out.first);
  CO_RETURN_IF_ERROR(put_head());
  co_return std::move(out);
}

// The OID of a domain is not unique by the floor.
bool RestoreTarget::may_stay(Oid oid, const ImageCatalog& saved) const {
  const sql::SchemaDescriptor* schema = schema_around(present_, oid);
  return schema != nullptr && sql::is_temporary_schema(schema->name) &&
         sql::database_by_oid(saved.data, schema->database) != nullptr &&
         !std::ranges::binary_search(saved.oids, oid);
}

Status RestoreTarget::put_descriptor(Oid oid, BytesView descriptor) {
  return txn_->put(sql::catalog_store::descriptor_key(oid), descriptor, range::kAllColumns,
                   std::nullopt);
}

Status RestoreTarget::put_restored(Oid oid, const ImageCatalog& saved, const RestoredKeys& keys) {
  if (const sql::TablePtr old = saved.data.table(oid)) {
    sql::TableDescriptor table = *old;
    table.storage = keys.new_storage(table.storage);
    table.version = row_.head.version;  // row codecs are cached by it
    return put_descriptor(oid, encode_descriptor(table));
  }
  if (const sql::SchemaDescriptor* old = saved.data.schema(oid)) {
    sql::SchemaDescriptor schema = *old;
    if (schema.temporary_on) schema.temporary_on = manager_.node();
    return put_descriptor(oid, encode_descriptor(schema));
  }
  if (const sql::ObjectPtr object = saved.data.object(oid))
    return put_descriptor(oid, encode_descriptor(*object));
  if (const sql::DatabaseDescriptor* database = sql::database_by_oid(saved.data, oid))
    return put_descriptor(oid, encode_descriptor(*database));
  const sql::SequencePtr sequence = saved.data.sequence(oid);
  const auto state = saved.sequences.find(oid);
  if (sequence == nullptr || state == saved.sequences.end())
    return corruption(fmt::format("the backup's catalog lacks a part of object {}", oid));
  RETURN_IF_ERROR(txn_->put(sql::catalog_store::sequence_key(oid), state->second,
                            range::kAllColumns, std::nullopt));
  // A node may still have a block of a dropped sequence with this OID.
  const sql::SequenceHolders holders{.epoch = manager_.client().now()};
  RETURN_IF_ERROR(txn_->put(sql::catalog_store::sequence_holders_key(oid), encode(holders),
                            range::kAllColumns, std::nullopt));
  return put_descriptor(oid, encode_descriptor(*sequence));
}

// A password that was removed stays removed. Only a backup that never had one leaves this cluster's.
Status RestoreTarget::settle_password(const ImageCatalog& saved,
                                      std::vector<std::string>* notices) {
  const sql::RolePtr present = sql::find_role(present_, sql::kPostgresRole);
  sql::RoleDescriptor role = *sql::find_role(saved.data, sql::kPostgresRole);
  if (role.verifier == present->verifier) return {};
  if (!role.verifier.empty()) {
    notices->push_back("role \"" + role.name + "\" has " +
                       (sql::is_password(role.verifier)
                            ? "the password from the backup now"
                            : "no password now, because the backup's cluster had removed it"));
    return {};
  }
  role.verifier = present->verifier;
  return put_descriptor(role.oid, encode_descriptor(role));
}

Task<Result<std::vector<std::string>>> RestoreTarget::publish(const ImageCatalog* saved,
                                                              const RestoredKeys* keys) {
  for (const Oid oid : present_oids()) {
    if (may_stay(oid, *saved)) continue;
    CO_RETURN_IF_ERROR(check_replaceable(present_, oid));
    CO_RETURN_IF_ERROR(txn_->remove(sql::catalog_store::descriptor_key(oid), std::nullopt));
  }
  for (size_t i = 0; i < saved->oids.size(); ++i) {
    CO_RETURN_IF_ERROR(put_restored(saved->oids[i], *saved, *keys));
    if (i % kDescriptorsInStep != 0) continue;
    CO_RETURN_IF_ERROR(co_await txn_->relieve());
    co_await runtime::yield(*manager_.client().env().executor);
  }
  if (!saved->settings.empty())
    CO_RETURN_IF_ERROR(
        co_await sql::restore_system_settings(txn_, &manager_.client(), saved->settings));
  std::vector<std::string> notices;
  CO_RETURN_IF_ERROR(settle_password(*saved, &notices));
  for (const auto& [table, notice] : saved->unfinished_indexes) notices.push_back(notice);
  if (sql::has_stored_tablespace(saved->data))
    notices.emplace_back("replicas now move to their tablespaces; see quorate.placement");
  // Open schema changes rest on what is replaced, so they must fail.
  row_.head.raise_oid_floor(row_.head.oid_floor + 1);
  row_.head.restored = true;
  CO_RETURN_IF_ERROR(put_head());
  co_return std::move(notices);
}

Status RestoreTarget::discard(const ReservedStorage& storage) {
  for (size_t i = 0; i < storage.groups.size(); ++i)
    RETURN_IF_ERROR(sql::put_garbage(txn_, {TableId(storage.first + i), {}, storage.groups[i]}));
  const sql::ChangeList nothing{.version = row_.head.version};
  RETURN_IF_ERROR(txn_->put(sql::catalog_store::change_list_key(nothing.version), encode(nothing),
                            range::kAllColumns, std::nullopt));
  return put_head();
}

}  // namespace quorate::backup
