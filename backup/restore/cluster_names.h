// Roles and tablespaces belong to the cluster. Restored objects find them by the names that
// they had when the restore began, and then keep to them through renames (safety: bound-by-oid).
#pragma once

#include "backup/restore/restore_plan.h"
#include "sql/catalog/role.h"

namespace quorate::backup {

// Its arguments outlive it. It adds one notice for each name that is missing.
class ClusterNames {
 public:
  ClusterNames(const sql::CatalogData& saved, const sql::CatalogData& present,
               const RestorePlan& plan, std::vector<std::string>* notices);

  // Takes the place of a missing owner.
  sql::Oid heir() const { return heir_; }
  // 0 if it is missing.
  sql::Oid role(sql::Oid saved);
  sql::Oid tablespace(sql::Oid saved);
  sql::Ownership ownership(const sql::Ownership& saved);
  // Grants to a missing role go. Those by one become the owner's.
  sql::Acl acl(const sql::Acl& saved, sql::Oid saved_owner);
  // The roles that have settings or default privileges in the plan's new database, with these.
  std::vector<sql::ObjectPtr> roles_in_new_database();

 private:
  sql::Oid owner(sql::Oid saved);
  sql::Oid planned(sql::Oid saved) const;

  const sql::CatalogData& saved_;
  const sql::CatalogData& present_;
  const RestorePlan& plan_;
  std::vector<std::string>& notices_;
  const sql::Oid heir_;
  std::set<sql::Oid> missed_;
};

}  // namespace quorate::backup
