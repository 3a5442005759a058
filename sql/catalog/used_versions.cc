#include "sql/catalog/used_versions.h"

#include "base/mark.h"
#include "base/shared.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {
namespace {

// Without what changes when a table is only taken offline.
Bytes definition_of(TableDescriptor t) {
  t.format = TableDescriptor::kNewestFormat;
  t.version = 0;
  t.offline_by = NodeId();
  return encode(t);
}

}  // namespace

Status concurrent_schema_change() {
  return aborted("could not serialize access due to a concurrent schema change");
}

void UsedVersions::keep(CatalogPtr version) {
  if (kept_.empty() || kept_.back() != version) kept_.push_back(std::move(version));
}

void UsedVersions::give_back(Oid database, bool has_writes) {
  has_writes_ |= has_writes;
  for (const CatalogPtr& version : std::exchange(kept_, {}))
    for (TablePtr& t : version->tables(database))
      if (!is_temporary_schema(*version, t->schema)) tables_.push_back(std::move(t));
}

Status UsedVersions::check(const CatalogSnapshot& present) const {
  for (const TablePtr& used : tables_) {
    const TablePtr now = present.table(used->oid);
    if (now != nullptr && now->version == used->version) continue;
    if (now == nullptr || has_writes_ || definition_of(*now) != definition_of(*used)) {
      MARK("sql: a table has changed since its version was given back");
      return concurrent_schema_change();
    }
  }
  return {};
}

Status UsedVersions::resume(const CatalogSnapshot& present) {
  RETURN_IF_ERROR(check(present));
  tables_.clear();
  return {};
}

void UsedVersions::clear() {
  kept_.clear();
  tables_.clear();
  has_writes_ = false;
}

txn::CommitDeadline UsedVersions::deadline(const CatalogPtr& present) const {
  txn::CommitDeadline out;
  for (const CatalogPtr& version : kept_)
    if (version != present) out.fixed = std::min(out.fixed, load_shared(version->lease_expiry()));
  if (present == nullptr) return out;
  out.renewed = std::shared_ptr<const Timestamp>(present, &present->lease_expiry());
  out.after = present->published_at();
  return out;
}

UsedVersions::Doubt::~Doubt() {
  for (const CatalogPtr& version : kept_) version->prolong_lease();
  if (present_ != nullptr) present_->prolong_lease();
}

void UsedVersions::Doubt::resolve() {
  kept_.clear();
  present_ = nullptr;
}

}  // namespace quorate::sql
