// What RESTORE CLUSTER does to the catalog of its cluster.
//
// Restored objects keep their OIDs, which this cluster may have used or pooled before. Its first step
// puts all those out of use (safety: oid-floor), so what is created during the copy collides with
// nothing. Each step is a version of the catalog without a change list: nodes read all descriptors,
// and drop their plans.
#pragma once

#include "backup/restore/restore_keys.h"
#include "backup/restore/restore_source.h"

namespace quorate::backup {

// The storage ids that a restore writes under. Frozen: on disk.
struct ReservedStorage {
  sql::Oid first = 0;
  std::vector<uint32_t> groups;  // RestoredKeys::groups()
  template <class A>
  void serialize(A& a) {
    a(first, groups);
  }
};

// 55000 if the catalog has user objects.
Status check_no_user_objects(const sql::CatalogData& catalog);

// For one transaction: begin(), then one of the steps. The cluster has switched to table locks.
class RestoreTarget {
 public:
  RestoreTarget(sql::CatalogManager& manager, txn::Transaction* txn)
      : manager_(manager), txn_(txn) {}

  // Waits for the turn to change the catalog, and reads it.
  runtime::Task<Status> begin();
  bool was_restored() const { return row_.head.restored; }

  // 55000 if the cluster has user objects.
  runtime::Task<Result<ReservedStorage>> reserve(const ImageCatalog* saved);
  // Replaces the catalog, and gives notices. 55000 likewise, but temporary tables may stay.
  // Temporary schemas of the backup become orphans of this node: permanent objects may depend on
  // them, so sql::drop_orphaned_schemas() has to drop them.
  runtime::Task<Result<std::vector<std::string>>> publish(const ImageCatalog* saved,
                                                          const RestoredKeys* keys);
  // Also of a restore of a database or tables. It has a change list, so sessions keep their plans.
  Status discard(const ReservedStorage& storage);

 private:
  std::vector<sql::Oid> present_oids() const { return present_.changed_since({}); }
  bool may_stay(sql::Oid oid, const ImageCatalog& saved) const;
  Status put_restored(sql::Oid oid, const ImageCatalog& saved, const RestoredKeys& keys);
  Status put_descriptor(sql::Oid oid, BytesView descriptor);
  Status settle_password(const ImageCatalog& saved, std::vector<std::string>* notices);
  Status put_head();

  sql::CatalogManager& manager_;
  txn::Transaction* const txn_;
  sql::catalog_store::HeadRow row_;  // with the new version
  sql::CatalogData present_;
};

}  // namespace quorate::backup
