#include "sql/catalog/catalog_writer.h"

#include "base/sqlstate.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/text_search.h"

namespace quorate::sql {

namespace {

Status refused_for_attached(const std::string& verb, const SchemaDescriptor& schema) {
  return failed_precondition(
      "cannot " + verb + " schema \"" + schema.name + "\" because it belongs to an attached backup",
      sqlstate::kReadOnlySqlTransaction);
}

}  // namespace

CatalogWriter::CatalogWriter(txn::Transaction* txn, CatalogManager& manager)
    : txn_(txn),
      manager_(manager),
      client_(manager.client()),
      base_(std::static_pointer_cast<const CatalogData>(manager.last_known())),
      data_(std::make_shared<CatalogData>(*base_)) {
  head_.version = base_->version();
  data_->set_lease(nullptr);
}

Status CatalogWriter::replay() {
  data_ = std::make_shared<CatalogData>(*base_);
  data_->set_lease(nullptr);
  published_.reset();
  restarts_.clear();
  for (const Change& c : changes_) {
    if (!c.writes()) continue;
    if (c.restart) restarts_[c.oid] = static_cast<size_t>(&c - changes_.data());
    if (c.descriptor.empty())
      data_->remove(c.oid);
    else
      RETURN_IF_ERROR(catalog_store::decode_descriptor(c.descriptor, data_.get()));
  }
  return {};
}

Status CatalogWriter::rollback_to(size_t mark) {
  CHECK(mark <= changes_.size());
  if (mark == changes_.size()) return {};
  changes_.resize(mark);
  return replay();
}

bool CatalogWriter::is_own(Oid oid) const {
  return !base(oid) && (data_->table(oid) != nullptr || data_->sequence(oid) != nullptr);
}

CatalogPtr CatalogWriter::snapshot() {
  if (!published_) published_ = std::make_shared<const CatalogData>(*data_);
  return published_;
}

Status CatalogWriter::check_growth(const std::map<Oid, BytesView>& descriptors) const {
  size_t bytes = base_->stored_bytes();
  for (const auto& [oid, descriptor] : descriptors)
    bytes += descriptor.size() - base_->stored_bytes(oid);
  if (bytes <= std::max(manager_.bytes_max(), base_->stored_bytes())) return {};
  return resource_exhausted("the catalog would be too large for this node's memory",
                            sqlstate::kProgramLimitExceeded)
      .with_detail(fmt::format("All definitions would take {} kB, and the limit is {} kB.",
                               bytes >> 10, manager_.bytes_max() >> 10))
      .with_hint("Drop objects that are not used, or give the nodes more memory.");
}

Status CatalogWriter::write_descriptors() {
  std::map<Oid, BytesView> last;
  for (const Change& c : changes_)
    if (c.writes()) last[c.oid] = c.descriptor;
  RETURN_IF_ERROR(check_growth(last));
  for (auto [oid, descriptor] : last) {
    const Bytes key = catalog_store::descriptor_key(oid);
    if (descriptor.empty()) {
      if (base(oid)) RETURN_IF_ERROR(txn_->remove(key, base(oid)));
      continue;
    }
    Bytes renumbered;
    if (const TablePtr t = data_->table(oid); t && t->version != new_version()) {
      TableDescriptor d = *t;
      d.version = new_version();
      descriptor = renumbered = catalog_store::encode_descriptor(d);
    }
    RETURN_IF_ERROR(txn_->put(key, descriptor, range::kAllColumns, base(oid)));
  }
  ChangeList list;
  list.version = new_version();
  for (const auto& [oid, descriptor] : last)
    if (!descriptor.empty() || !client_.planted.has<"drop_unlisted">()) list.objects.push_back(oid);
  return txn_->put(catalog_store::change_list_key(list.version), encode(list), range::kAllColumns,
                   std::nullopt);
}

std::vector<TablePtr> CatalogWriter::tables_with_new_storage() const {
  std::vector<TablePtr> out;
  for (const Oid oid : changed_objects()) {
    const TablePtr t = data_->table(oid), old = base_->table(oid);
    if (t != nullptr && has_storage(*t) && (old == nullptr || old->storage != t->storage))
      out.push_back(t);
  }
  return out;
}

// safety: own-storage
Status CatalogWriter::write_garbage() {
  const auto refuse = [this](const TableDescriptor& t) {
    if (client_.planted.has<"storage_id_reused">()) return Status();
    return internal_error("table \"" + t.name + "\" would share its storage");
  };
  for (const TablePtr& t : tables_with_new_storage())
    if (data_->storage_users(t->storage).size() > 1 || !base_->storage_users(t->storage).empty() ||
        reused_garbage_.contains(t->storage))
      RETURN_IF_ERROR(refuse(*t));
  for (const Change& c : changes_) {
    if (!c.garbage) continue;
    const TableId storage = c.garbage->storage;
    if (const auto users = data_->storage_users(storage); !users.empty()) {
      // Of two tables that share storage, the last one takes it along.
      if (base_->storage_users(storage).size() < 2)
        RETURN_IF_ERROR(refuse(*data_->table(users[0])));
      continue;
    }
    RETURN_IF_ERROR(put_garbage(txn_, *c.garbage));
  }
  return {};
}

Status CatalogWriter::write_sequences() {
  for (const Change& c : changes_) {
    if (!base_->sequence(c.oid) || data_->sequence(c.oid)) continue;
    RETURN_IF_ERROR(txn_->remove(catalog_store::sequence_key(c.oid), std::nullopt));
    RETURN_IF_ERROR(txn_->remove(catalog_store::sequence_holders_key(c.oid), std::nullopt));
  }
  for (const auto& [oid, at] : restarts_) {
    if (!data_->sequence(oid)) continue;
    RETURN_IF_ERROR(txn_->put(catalog_store::sequence_key(oid), encode(*changes_[at].restart),
                              range::kAllColumns, std::nullopt));
    if (!base_->sequence(oid)) continue;
    SequenceHolders holders;
    holders.epoch = client_.now();
    RETURN_IF_ERROR(txn_->put(catalog_store::sequence_holders_key(oid), encode(holders),
                              range::kAllColumns, std::nullopt));
  }
  return {};
}

Status CatalogWriter::remove_attached_sources() {
  for (const Change& c : changes_) {
    const TablePtr old = base_->table(c.oid);
    if (old != nullptr && is_attached(*old) && c.descriptor.empty())
      RETURN_IF_ERROR(txn_->remove(attached_source_key(old->storage), std::nullopt));
  }
  return {};
}

Status CatalogWriter::seal() {
  if (!publishes()) return {};
  for (const Change& c : changes_)
    if (const TablePtr t = data_->table(c.oid)) RETURN_IF_ERROR(check_group_tablespace(*data_, *t));
  sealed_ = true;
  RETURN_IF_ERROR(write_garbage());
  RETURN_IF_ERROR(write_sequences());
  RETURN_IF_ERROR(remove_attached_sources());
  RETURN_IF_ERROR(write_descriptors());
  CatalogHead next = head_;
  next.version = new_version();
  return txn_->put(catalog_store::head_key(), encode(next), range::kAllColumns, head_base_);
}

Result<Oid> CatalogWriter::allocate_oid() {
  Oid oid = 0;
  if (!spare_oids_.empty()) {
    oid = spare_oids_.back();
    spare_oids_.pop_back();
  } else {
    const Oid floor = client_.planted.has<"oid_floor_ignored">() ? 0 : base_->oid_floor();
    oid = manager_.oids().take(temporary_oids_, floor);
  }
  ran_out_ = oid == 0;
  if (ran_out_)
    return resource_exhausted("out of object identifiers", sqlstate::kProgramLimitExceeded);
  return own_oids_.emplace_back(oid);
}

Result<TableId> CatalogWriter::allocate_storage() {
  if (client_.planted.has<"storage_id_reused">()) return TableId(kFirstUserOid);
  ASSIGN_OR_RETURN(const Oid id, allocate_oid());
  return TableId(id);
}

void CatalogWriter::discard_storage(const TableDescriptor& table) {
  if (has_storage(table))
    changes_.push_back({0, {}, {}, Garbage{table.storage, {}, interleave_group(table)}});
}

std::set<Oid> CatalogWriter::changed_objects() const {
  std::set<Oid> out;
  for (const Change& c : changes_)
    if (c.writes()) out.insert(c.oid);
  return out;
}

std::map<Oid, BytesView> CatalogWriter::descriptors_since(size_t mark) const {
  std::map<Oid, BytesView> out;
  for (const Change& c : std::span(changes_).subspan(mark))
    if (c.writes() && !c.temporary) out[c.oid] = c.descriptor;
  return out;
}

std::vector<Oid> CatalogWriter::tables_put_since(size_t mark) const {
  std::vector<Oid> out;
  std::set<Oid> seen;
  for (const Change& c : std::span(changes_).subspan(mark))
    if (data_->table(c.oid) != nullptr && seen.insert(c.oid).second) out.push_back(c.oid);
  return out;
}

Status CatalogWriter::record(Oid oid, Bytes descriptor, const std::function<Status()>& apply) {
  const Outline before(*data_, oid);
  changes_.push_back({oid, std::move(descriptor)});
  published_.reset();
  RETURN_IF_ERROR(apply());
  const Outline after(*data_, oid);
  changes_.back().footprint = Footprint(oid, before, after);
  changes_.back().temporary = before.temporary || after.temporary;
  return {};
}

template <class D>
Status CatalogWriter::write(D d) {
  d.format = D::kFormat;
  if constexpr (std::is_same_v<D, TableDescriptor> || std::is_same_v<D, DatabaseDescriptor>) {
    if (d.has_tablespace()) d.format = D::kFormatWithTablespace;
  }
  if constexpr (std::is_same_v<D, TableDescriptor>) {
    if (d.needs_third_release_format() || has_unreleased_class(d) || uses_text_search(d))
      d.format = D::kThirdReleaseFormat;
    if (d.needs_newest_format()) d.format = D::kNewestFormat;
  }
  if constexpr (std::is_same_v<D, DatabaseDescriptor>) {
    if (d.template_flag) d.format = D::kFormatWithTemplate;
    if (d.needs_newest_format()) d.format = D::kFormatWithCtype;
  }
  if constexpr (std::is_same_v<D, SchemaDescriptor>) {
    if (!d.attachment.empty()) d.format = D::kFormatWithAttachment;
  }
  return record(d.oid, catalog_store::encode_descriptor(d), [&] {
    data_->put(std::move(d));
    return Status();
  });
}

Status CatalogWriter::put(TableDescriptor d) {
  const TablePtr old = data_->table(d.oid);
  if (old != nullptr) RETURN_IF_ERROR(check_attached_change(*old, d));
  if (!old || old->schema != d.schema) RETURN_IF_ERROR(check_takes_objects(*base_, d.schema));
  RETURN_IF_ERROR(check_interleave(d));
  RETURN_IF_ERROR(settle_index_tablespaces(*data_, &d));
  // Keys have two bytes for the id, and that of a dropped index is never used again.
  if (std::ranges::any_of(d.indexes, [](const auto& i) { return i.id >= kLargeValuePieces; }))
    return resource_exhausted("table \"" + d.name + "\" has had too many indexes")
        .with_hint("Copy its rows into a new table.");
  d.version = new_version();
  if (creator_ && old == nullptr)
    d.ownership =
        new_ownership(*data_, d.schema, d.composite ? AclKind::kType : AclKind::kTable, *creator_);
  return write(std::move(d));
}
Status CatalogWriter::put(SequenceDescriptor d) {
  RETURN_IF_ERROR(check_takes_objects(*base_, d.schema));
  if (creator_ && !data_->sequence(d.oid)) {
    const TablePtr table = data_->table(d.owner_table);
    d.ownership = new_ownership(*data_, d.schema, AclKind::kSequence,
                                table ? table->ownership.owner : *creator_);
  }
  return write(std::move(d));
}
Status CatalogWriter::put(SchemaDescriptor d) {
  const SchemaDescriptor* old = data_->schema(d.oid);
  if (old != nullptr && !old->attachment.empty() && old->name != d.name)
    return refused_for_attached("rename", *old);
  return write(std::move(d));
}
Status CatalogWriter::put(DatabaseDescriptor d) { return write(std::move(d)); }

Status CatalogWriter::put(const ObjectDescriptor& d) {
  if (const ObjectPtr old = data_->object(d.oid); !old || old->parent != d.parent)
    RETURN_IF_ERROR(check_takes_objects(*base_, d.parent));
  const std::unique_ptr<ObjectDescriptor> owned = d.clone();
  if (creator_ && d.parent != 0 && !data_->object(d.oid))
    owned->ownership = new_ownership(*data_, d.parent, acl_kind_of(d.kind()), *creator_);
  return record(d.oid, catalog_store::encode_descriptor(*owned), [this] {
    return catalog_store::decode_descriptor(changes_.back().descriptor, data_.get());
  });
}

Status CatalogWriter::restart(SequenceDescriptor d, int64_t next) {
  const Oid oid = d.oid;
  RETURN_IF_ERROR(put(std::move(d)));
  changes_.back().restart = SequenceState{.last_value = next};
  restarts_[oid] = changes_.size() - 1;
  return {};
}

SequenceState* CatalogWriter::own_sequence(Oid sequence) {
  const auto found = restarts_.find(sequence);
  return found != restarts_.end() ? &*changes_[found->second].restart : nullptr;
}

Status CatalogWriter::remove(Oid oid) {
  return record(oid, {}, [&] {
    data_->remove(oid);
    return Status();
  });
}

Status CatalogWriter::check_removals(size_t mark) const {
  for (const Change& c : std::span(changes_).subspan(mark)) {
    if (!c.descriptor.empty()) continue;
    // The schemas of an attachment go together: one may hold partitions of a table in another.
    if (const SchemaDescriptor* s = base_->schema(c.oid);
        s != nullptr && !s->attachment.empty() &&
        std::ranges::count(data_->schemas(s->database), s->attachment,
                           &SchemaDescriptor::attachment) > 0)
      return refused_for_attached("drop", *s).with_hint("Use DETACH BACKUP.");
    const TablePtr old = base_->table(c.oid);
    if (old != nullptr && is_attached(*old) && data_->schema(old->schema) != nullptr)
      return check_not_attached(*old, "drop").with_hint("Use DETACH BACKUP.");
  }
  return {};
}

}  // namespace quorate::sql
