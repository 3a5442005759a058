#include "sql/catalog/catalog_store.h"

#include "base/mark.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/language.h"
#include "sql/catalog/missing_value.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/reserved_tables.h"
#include "sql/catalog/role.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/subscription.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/text_search.h"
#include "sql/catalog/types.h"

namespace quorate::sql::catalog_store {
namespace {

constexpr IndexId kOnlyIndex{1}, kChangesIndex{2}, kChangeListIndex{3}, kNextOidIndex{4},
    kHoldersIndex{2}, kRunningIndex{2};
constexpr size_t kRowsReadAtOnce = 256;

// Frozen: on disk.
enum class DescriptorKind : char { kDatabase = 'd', kSchema = 'n', kTable = 'r', kSequence = 'S' };

Bytes oid_key(TableId table, Oid oid, IndexId index = kOnlyIndex) {
  Bytes key = range::keys::index_prefix(table, index);
  put_ordered_u32(oid, key);
  return key;
}

Bytes wide_key(TableId table, uint64_t id) {
  Bytes key = range::keys::index_prefix(table, kOnlyIndex);
  put_ordered_u64(id, key);
  return key;
}

template <class D>
Bytes encode_as(DescriptorKind kind, const D& d) {
  Bytes out(1, static_cast<char>(kind));
  out += encode(d);
  return out;
}

template <class D>
Status decode_into(BytesView bytes, CatalogData* into) {
  D d;
  RETURN_IF_ERROR(decode(bytes, d));
  if constexpr (std::is_base_of_v<ObjectDescriptor, D>)
    into->put(std::make_shared<const D>(std::move(d)));
  else
    into->put(std::move(d));
  return {};
}

}  // namespace

Bytes head_key() { return range::keys::index_prefix(reserved_table::kHead, kOnlyIndex); }
Bytes changes_key() { return range::keys::index_prefix(reserved_table::kHead, kChangesIndex); }
Bytes next_oid_key() { return range::keys::index_prefix(reserved_table::kHead, kNextOidIndex); }
Bytes change_list_key(uint64_t version) {
  return oid_key(reserved_table::kHead, static_cast<Oid>(version % kChangeListsKept),
                 kChangeListIndex);
}
Bytes descriptor_key(Oid oid) { return oid_key(reserved_table::kDescriptors, oid); }
Bytes lease_key(NodeId node) { return wide_key(reserved_table::kLeases, node.value); }
Bytes sequence_key(Oid oid) { return oid_key(reserved_table::kSequences, oid); }
Bytes sequence_holders_key(Oid oid) {
  return oid_key(reserved_table::kSequences, oid, kHoldersIndex);
}
Bytes garbage_key(TableId table) { return wide_key(reserved_table::kGarbage, table.value); }
Bytes status_key(uint64_t xid) { return wide_key(reserved_table::kTxnOutcomes, xid); }
KeySpan statuses_below(uint64_t xid) {
  return KeySpan{range::keys::index_prefix(reserved_table::kTxnOutcomes, kOnlyIndex),
                 status_key(xid)};
}
Bytes running_key(uint32_t pid) {
  return oid_key(reserved_table::kTxnOutcomes, pid, kRunningIndex);
}
KeySpan running_span() {
  return KeySpan::prefix(range::keys::index_prefix(reserved_table::kTxnOutcomes, kRunningIndex));
}
KeySpan descriptors_span() {
  return KeySpan::prefix(range::keys::index_prefix(reserved_table::kDescriptors, kOnlyIndex));
}
KeySpan leases_span() {
  return KeySpan::prefix(range::keys::index_prefix(reserved_table::kLeases, kOnlyIndex));
}
KeySpan garbage_span() {
  return KeySpan::prefix(range::keys::index_prefix(reserved_table::kGarbage, kOnlyIndex));
}

runtime::Task<Result<range::RowSet>> get_row(txn::Transaction* txn, Bytes key, txn::LockMode lock) {
  txn::ReadOptions options;
  options.lock = lock;
  std::vector<Bytes> keys;
  keys.push_back(std::move(key));
  return txn->get(std::move(keys), options);
}

runtime::Task<Result<std::vector<range::RowSet>>> get_rows(txn::Transaction* txn,
                                                           std::vector<Bytes> keys) {
  const txn::ReadOptions plain;
  std::vector<range::RowSet> out;
  for (std::span<Bytes> rest = keys; !rest.empty();) {
    const std::span<Bytes> now = rest.first(std::min(rest.size(), kRowsReadAtOnce));
    rest = rest.subspan(now.size());
    std::vector<Bytes> some(std::make_move_iterator(now.begin()),
                            std::make_move_iterator(now.end()));
    CO_ASSIGN_OR_RETURN(range::RowSet rows, co_await txn->get(std::move(some), plain));
    out.push_back(std::move(rows));
  }
  co_return std::move(out);
}

Result<HeadRow> head_in(const range::RowSet& rows) {
  HeadRow out;
  out.present = rows.present(0);
  out.base = rows.ts(0);
  if (out.present) RETURN_IF_ERROR(decode(rows.value(0), out.head));
  return out;
}

runtime::Task<Result<HeadRow>> read_head(txn::Transaction* txn, txn::LockMode lock) {
  const Bytes key = head_key();
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await get_row(txn, key, lock));
  co_return head_in(rows);
}

runtime::Task<Status> lock_changes(txn::Transaction* txn) {
  const Bytes key = changes_key();
  const Result<range::RowSet> rows = co_await get_row(txn, key, txn::LockMode::kExclusive);
  co_return rows.status();
}

namespace {

Status add_descriptors(const range::RowSet& rows, CatalogData* data) {
  for (size_t i = 0; i < rows.size(); ++i) {
    BytesView id = rows.key(i).substr(rows.key(i).size() - sizeof(Oid));
    Oid oid = 0;
    if (!take_ordered_u32(id, oid)) return corruption("a descriptor's key without its oid");
    if (!rows.present(i)) {
      data->set_stored(oid, Timestamp(), 0);
      continue;
    }
    data->set_stored(oid, rows.ts(i), rows.value(i).size());
    RETURN_IF_ERROR(decode_descriptor(rows.value(i), data));
  }
  return {};
}

runtime::Task<Status> add_all_descriptors(txn::Transaction* txn, CatalogData* data) {
  txn::ScanOptions options;
  options.span = descriptors_span();
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    CO_RETURN_IF_ERROR(add_descriptors(rows, data));
    options.span = rest;
  }
  for (const Oid oid : data->changed_since(CatalogData())) number_missing_types(oid, data);
  co_return Status();
}

// Objects that some versions have changed, each with the time of its first change.
using Changed = std::map<Oid, Timestamp>;

Status replace_descriptors(const Changed& changed, std::span<const range::RowSet> rows,
                           CatalogData* data) {
  std::map<Oid, std::pair<TablePtr, Timestamp>> before;
  // All go first, since one may have taken the name of another.
  for (const auto& [oid, first] : changed) {
    before[oid] = {data->table(oid), data->stored_at(oid)};
    data->remove(oid);
  }
  for (const range::RowSet& some : rows) RETURN_IF_ERROR(add_descriptors(some, data));
  for (const auto& [oid, first] : changed) {
    number_missing_types(oid, data);
    const auto& [old, stored_at] = before[oid];
    if (old != nullptr) data->keep_dates(*old, stored_at);
    const TablePtr now = data->table(oid);
    if (now == nullptr || (old != nullptr && old->partition_of == now->partition_of)) continue;
    if (const auto parent = changed.find(now->partition_of); parent != changed.end())
      data->set_attached_from(oid, std::max(first, parent->second));
  }
  return {};
}

// Brings the descriptors up to that version. False, with nothing changed, if the lists don't tell how.
runtime::Task<Result<bool>> apply_changes(txn::Transaction* txn, uint64_t version,
                                          CatalogData* data) {
  if (version < data->version() || version - data->version() > kChangeListsKept) co_return false;
  const txn::ReadOptions plain;
  std::vector<Bytes> list_keys, keys;
  for (uint64_t v = data->version() + 1; v <= version; ++v) list_keys.push_back(change_list_key(v));
  CO_ASSIGN_OR_RETURN(const range::RowSet lists, co_await txn->get(std::move(list_keys), plain));
  Changed changed;
  for (size_t i = 0; i < lists.size(); ++i) {
    ChangeList list;
    if (lists.present(i)) CO_RETURN_IF_ERROR(decode(lists.value(i), list));
    for (const Oid oid : list.objects) changed.try_emplace(oid, lists.ts(i));
    if (list.version != data->version() + 1 + i) co_return false;
  }
  MARK_IF(lists.size() > 1, "sql: a node reads the changes of several versions");
  for (const auto& change : changed) keys.push_back(descriptor_key(change.first));
  CO_ASSIGN_OR_RETURN(const std::vector<range::RowSet> rows,
                      co_await get_rows(txn, std::move(keys)));
  for (const auto& change : changed) data->last_changes().note(*data, change.first, version);
  CO_RETURN_IF_ERROR(replace_descriptors(changed, rows, data));
  for (const auto& change : changed) data->last_changes().note(*data, change.first, version);
  co_return true;
}

}  // namespace

runtime::Task<Result<CatalogData>> load(txn::Transaction* txn, HeadRow head, CatalogData* earlier) {
  bool complete = false;
  if (earlier != nullptr) {
    earlier->set_lease(nullptr);
    if (earlier->version() == head.head.version) co_return std::move(*earlier);
    CO_ASSIGN_OR_RETURN(complete, co_await apply_changes(txn, head.head.version, earlier));
  }
  CatalogData data;
  if (complete) data = std::move(*earlier);
  if (!complete) {
    data.last_changes().note_for_all(head.head.version);
    CO_RETURN_IF_ERROR(co_await add_all_descriptors(txn, &data));
  }
  data.set_published(head.head.version, head.base.value_or(Timestamp()));
  data.set_oid_floor(head.head.oid_floor);
  co_return std::move(data);
}

runtime::Task<Result<CatalogData>> load_after(txn::Transaction* txn, HeadRow head,
                                              const CatalogData* earlier) {
  if (earlier == nullptr) co_return co_await load(txn, head);
  CatalogData copy = *earlier;
  co_return co_await load(txn, head, &copy);
}

Bytes encode_descriptor(const DatabaseDescriptor& d) {
  return encode_as(DescriptorKind::kDatabase, d);
}
Bytes encode_descriptor(const SchemaDescriptor& d) { return encode_as(DescriptorKind::kSchema, d); }
Bytes encode_descriptor(const TableDescriptor& d) { return encode_as(DescriptorKind::kTable, d); }
Bytes encode_descriptor(const SequenceDescriptor& d) {
  return encode_as(DescriptorKind::kSequence, d);
}

Bytes encode_descriptor(const ObjectDescriptor& d) {
  return static_cast<char>(d.kind()) + d.encoded();
}

Status decode_descriptor(BytesView value, CatalogData* into) {
  if (value.empty()) return corruption("an empty descriptor");
  auto kind = static_cast<DescriptorKind>(value.front());
  value.remove_prefix(1);
  switch (kind) {
    case DescriptorKind::kDatabase:
      return decode_into<DatabaseDescriptor>(value, into);
    case DescriptorKind::kSchema:
      return decode_into<SchemaDescriptor>(value, into);
    case DescriptorKind::kTable:
      return decode_into<TableDescriptor>(value, into);
    case DescriptorKind::kSequence:
      return decode_into<SequenceDescriptor>(value, into);
  }
  switch (static_cast<ObjectKind>(kind)) {
    case ObjectKind::kRoutine:
      return decode_into<RoutineDescriptor>(value, into);
    case ObjectKind::kType:
      return decode_into<TypeDescriptor>(value, into);
    case ObjectKind::kPublication:
      return decode_into<PublicationDescriptor>(value, into);
    case ObjectKind::kRole:
      return decode_into<RoleDescriptor>(value, into);
    case ObjectKind::kSubscription:
      return decode_into<SubscriptionDescriptor>(value, into);
    case ObjectKind::kLanguage:
      return decode_into<LanguageDescriptor>(value, into);
    case ObjectKind::kTablespace:
      return decode_into<TablespaceDescriptor>(value, into);
    case ObjectKind::kTextSearch:
      return decode_into<SearchDescriptor>(value, into);
    case ObjectKind::kCollation:
      return decode_into<CollationDescriptor>(value, into);
    case ObjectKind::kExtension:
      return decode_into<ExtensionDescriptor>(value, into);
    default:
      return corruption("a descriptor of unknown kind");
  }
}

Status bootstrap(txn::Transaction* txn) {
  constexpr Oid kTemplatePublic = 2199;
  DatabaseDescriptor postgres, template1;
  postgres.oid = kPostgresDatabase;
  postgres.name = "postgres";
  template1.oid = kTemplate1Database;
  template1.name = "template1";
  SchemaDescriptor schema, template_schema;
  schema.oid = kPublicSchema;
  schema.database = kPostgresDatabase;
  template_schema.oid = kTemplatePublic;
  template_schema.database = kTemplate1Database;
  schema.name = template_schema.name = "public";
  schema.comment = template_schema.comment = "standard public schema";
  schema.ownership = template_schema.ownership = public_schema_ownership();
  CatalogHead head;
  head.version = 1;
  head.use_table_locks();
  auto put = [&](Oid oid, const Bytes& value) {
    return txn->put(descriptor_key(oid), value, range::kAllColumns, Timestamp());
  };
  RETURN_IF_ERROR(put(postgres.oid, encode_descriptor(postgres)));
  RETURN_IF_ERROR(put(template1.oid, encode_descriptor(template1)));
  RETURN_IF_ERROR(put(schema.oid, encode_descriptor(schema)));
  RETURN_IF_ERROR(put(template_schema.oid, encode_descriptor(template_schema)));
  return txn->put(head_key(), encode(head), range::kAllColumns, Timestamp());
}

}  // namespace quorate::sql::catalog_store
