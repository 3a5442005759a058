// The versions of the catalog that a transaction has used before its present one (safety:
// version-kept).
//
// What it has read and written rests on them. So it either keeps their leases, and schema changes
// wait for it, or gives them back and goes on only if its tables have not changed meanwhile.
#pragma once

#include <vector>

#include "sql/catalog/catalog.h"
#include "txn/commit_work.h"

namespace quorate::sql {

Status concurrent_schema_change();  // 40001

class UsedVersions {
 public:
  void keep(CatalogPtr version);
  // Before a wait for somebody who may wait for the leases.
  void give_back(Oid database, bool has_writes);
  bool gave_back() const { return !tables_.empty(); }
  // 40001 unless the tables of the versions given back are the same in `present`. Rows that were
  // written but not committed must also have missed no scan, which any offline mark may stand for.
  Status check(const CatalogSnapshot& present) const;
  // The same, after which `present` stands for those versions.
  Status resume(const CatalogSnapshot& present);
  void clear();

  // Above each version and below each lease's expiry. `present` may be null.
  txn::CommitDeadline deadline(const CatalogPtr& present) const;

  // Spans a commit. If its outcome stays unknown, it may take effect until its deadline, so the
  // leases last that long.
  class Doubt {
   public:
    Doubt(const UsedVersions& used, CatalogPtr present)
        : kept_(used.kept_), present_(std::move(present)) {}
    Doubt(const Doubt&) = delete;
    ~Doubt();
    void resolve();

   private:
    std::vector<CatalogPtr> kept_;
    CatalogPtr present_;
  };

 private:
  std::vector<CatalogPtr> kept_;
  std::vector<TablePtr> tables_;  // of those given back
  bool has_writes_ = false;
};

}  // namespace quorate::sql
