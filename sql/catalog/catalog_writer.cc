#include "sql/catalog/catalog_writer.h"

#include "base/sqlstate.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/key_conversion.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/released_format.h"

namespace quorate::sql {

namespace {

constexpr int kReadAttempts = 10;

struct Newest {
  catalog_store::HeadRow row;
  CatalogData data;
  catalog_store::Bases bases;
};

runtime::Task<Result<Newest>> read_newest(txn::Client* client) {
  txn::TxnOptions options;
  options.read_only = true;
  auto reader = client->begin(options);
  reader->begin_statement();
  auto row = co_await catalog_store::read_head(reader.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return row.status();
  if (!row->present) co_return unavailable("the cluster has no catalog yet");
  Newest out;
  out.row = *row;
  auto data = co_await catalog_store::load(reader.get(), row->head.version, &out.bases);
  if (!data.ok()) co_return data.status();
  out.data = std::move(data).value();
  CO_RETURN_IF_ERROR(co_await reader->commit());
  co_return out;
}

bool keeps_way_back(const txn::Client& client, const CatalogData& published) {
  return !client.active(Version::kFullCatalog) && !has_later_formats(published);
}

// Whether a foreign key from or to `changed` joins types that release 0.1 can't compare.
bool has_converted_key(const CatalogData& data, const TableDescriptor& changed) {
  const auto find = [&](Oid oid) { return oid == changed.oid ? &changed : data.table(oid).get(); };
  std::vector<Oid> children = changed.referenced_by;
  children.push_back(changed.oid);
  for (Oid oid : children) {
    const TableDescriptor* child = find(oid);
    if (child == nullptr) continue;
    for (const ForeignKeyDescriptor& key : child->foreign_keys) {
      const TableDescriptor* parent = find(key.referenced_table);
      for (size_t i = 0; parent != nullptr && i < key.columns.size(); ++i)
        if (KeyConversion(child->column(key.columns[i])->type,
                          parent->column(key.referenced_columns[i])->type)
                .needed())
          return true;
    }
  }
  return false;
}

}  // namespace

runtime::Task<Status> CatalogWriter::lock() {
  if (locked_ || lock_ == Lock::kHeldByBlock) co_return Status();
  CO_RETURN_IF_ERROR(co_await catalog_store::lock_changes(txn_));
  locked_ = true;
  co_return Status();
}

runtime::Task<Status> CatalogWriter::begin() {
  if (begun_) co_return Status();
  CO_RETURN_IF_ERROR(co_await lock());
  CO_RETURN_IF_ERROR(co_await load());
  for (const auto& [oid, version] : expected_) {
    TablePtr now = data_->table(oid);
    if (now == nullptr || now->version != version) {
      co_return Status(StatusCode::kAborted, sqlstate::kSerializationFailure,
                       "could not serialize access due to a concurrent schema change");
    }
  }
  begun_ = true;
  co_return Status();
}

runtime::Task<Status> CatalogWriter::load() {
  Result<Newest> newest(unavailable("not read"));
  for (int attempt = 0; attempt < kReadAttempts; ++attempt) {
    newest = co_await read_newest(&client_);
    if (newest.ok() || newest.status().code() != StatusCode::kAborted) break;
  }
  if (!newest.ok()) co_return newest.status();
  const Oid next_oid = head_.next_oid;
  head_ = newest->row.head;
  head_.next_oid = std::max(head_.next_oid, next_oid);
  head_base_ = newest->row.base.value_or(Timestamp());
  bases_ = std::move(newest->bases);
  published_data_ = std::move(newest->data);
  co_return replay();
}

runtime::Task<Status> CatalogWriter::rebase(const std::vector<Oid>& tables) {
  CO_RETURN_IF_ERROR(co_await load());
  // Nobody else writes these rows, and no publication on our behalf will again.
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  std::vector<Bytes> keys;
  for (Oid oid : tables) keys.push_back(catalog_store::descriptor_key(oid));
  auto rows = co_await txn_->get(std::move(keys), options);
  co_return rows.status();
}

Status CatalogWriter::replay() {
  data_ = std::make_shared<CatalogData>(published_data_);
  published_.reset();
  for (const Change& c : changes_) {
    if (c.descriptor.empty())
      data_->remove(c.oid);
    else
      RETURN_IF_ERROR(catalog_store::decode_descriptor(c.descriptor, data_.get()));
  }
  return {};
}

Status CatalogWriter::rollback_to(size_t mark) {
  if (!begun_) return {};
  CHECK(mark <= changes_.size());
  changes_.resize(mark);
  return replay();
}

bool CatalogWriter::is_own(Oid oid) const {
  return !bases_.contains(oid) && (data_->table(oid) != nullptr || data_->sequence(oid) != nullptr);
}

bool CatalogWriter::has_changed(Oid oid) const {
  return bases_.contains(oid) && std::any_of(changes_.begin(), changes_.end(),
                                             [&](const Change& c) { return c.oid == oid; });
}

CatalogPtr CatalogWriter::snapshot() {
  CHECK(begun_);
  if (!published_) published_ = std::make_shared<const CatalogData>(*data_);
  return published_;
}

Status CatalogWriter::seal() {
  if (!begun_) return {};
  CatalogHead next = head_;
  next.version = new_version();
  return txn_->put(catalog_store::head_key(), encode(next), range::kAllColumns, head_base_);
}

Result<Oid> CatalogWriter::allocate_oid() {
  CHECK(begun_);
  if (head_.next_oid > kObjectOidMax)
    return resource_exhausted("out of object identifiers", sqlstate::kProgramLimitExceeded);
  return head_.next_oid++;
}

// Zero: no row can be there, the oid was just allocated.
Timestamp CatalogWriter::base(Oid oid) const {
  auto it = bases_.find(oid);
  return it == bases_.end() ? Timestamp() : it->second;
}

template <class D>
Status CatalogWriter::write(D d) {
  CHECK(begun_);
  d.format = D::kFormat;
  if (keeps_way_back(client_, published_data_)) {
    // Release 0.1 accepts a btree operator class and forgets it. All have the same order.
    if constexpr (std::is_same_v<D, TableDescriptor>)
      for (IndexDescriptor& index : d.indexes)
        if (!is_gin(index))
          for (IndexColumn& key : index.columns) key.operator_class = 0;
    RETURN_IF_ERROR(use_released_format(d));
    if constexpr (std::is_same_v<D, TableDescriptor>) {
      RETURN_IF_ERROR(check_released_features(d, data_->table(d.oid).get()));
      if (has_converted_key(*data_, d)) return needs_full_catalog(d.name);
    }
  }
  Bytes encoded = catalog_store::encode_descriptor(d);
  RETURN_IF_ERROR(
      txn_->put(catalog_store::descriptor_key(d.oid), encoded, range::kAllColumns, base(d.oid)));
  changes_.push_back({d.oid, std::move(encoded)});
  data_->put(std::move(d));
  published_.reset();
  return {};
}

Status CatalogWriter::put(TableDescriptor d) {
  RETURN_IF_ERROR(check_interleave(d));
  // The older format drops storage parameters, and this one tells where the rows are.
  if (!interleave_name(d).empty() && keeps_way_back(client_, published_data_))
    return needs_full_catalog(d.name);
  d.version = new_version();
  if (!data_->table(d.oid))
    d.ownership =
        new_ownership(*data_, d.schema, d.composite ? AclKind::kType : AclKind::kTable, creator_);
  return write(std::move(d));
}
Status CatalogWriter::put(SequenceDescriptor d) {
  if (!data_->sequence(d.oid)) {
    const TablePtr table = data_->table(d.owner_table);
    d.ownership = new_ownership(*data_, d.schema, AclKind::kSequence,
                                table ? table->ownership.owner : creator_);
  }
  return write(std::move(d));
}
Status CatalogWriter::put(SchemaDescriptor d) { return write(std::move(d)); }
Status CatalogWriter::put(DatabaseDescriptor d) { return write(std::move(d)); }

Status CatalogWriter::put(const ObjectDescriptor& d) {
  CHECK(begun_);
  if (keeps_way_back(client_, published_data_)) return needs_full_catalog(d.name);
  const std::unique_ptr<ObjectDescriptor> owned = d.clone();
  if (d.parent != 0 && !data_->object(d.oid))
    owned->ownership = new_ownership(*data_, d.parent, acl_kind_of(d.kind()), creator_);
  Bytes encoded = catalog_store::encode_descriptor(*owned);
  RETURN_IF_ERROR(
      txn_->put(catalog_store::descriptor_key(d.oid), encoded, range::kAllColumns, base(d.oid)));
  changes_.push_back({d.oid, std::move(encoded)});
  published_.reset();
  return catalog_store::decode_descriptor(changes_.back().descriptor, data_.get());
}

Status CatalogWriter::restart(SequenceDescriptor d, int64_t next) {
  SequenceState state;
  state.last_value = next;
  SequenceHolders holders;
  holders.epoch = client_.now();
  RETURN_IF_ERROR(txn_->put(catalog_store::sequence_key(d.oid), encode(state), range::kAllColumns,
                            std::nullopt));
  RETURN_IF_ERROR(txn_->put(catalog_store::sequence_holders_key(d.oid), encode(holders),
                            range::kAllColumns, std::nullopt));
  RETURN_IF_ERROR(put(std::move(d)));
  changes_.back().restarts = true;
  return {};
}

bool CatalogWriter::has_restarted(Oid sequence) const {
  return std::ranges::any_of(changes_,
                             [&](const Change& c) { return c.restarts && c.oid == sequence; });
}

Status CatalogWriter::remove(Oid oid) {
  CHECK(begun_);
  RETURN_IF_ERROR(txn_->remove(catalog_store::descriptor_key(oid), base(oid)));
  if (data_->sequence(oid))
    RETURN_IF_ERROR(txn_->remove(catalog_store::sequence_holders_key(oid), std::nullopt));
  changes_.push_back({oid, {}});
  data_->remove(oid);
  published_.reset();
  return {};
}

}  // namespace quorate::sql
