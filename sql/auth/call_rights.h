// Whether a routine may be called, asked at each call. Analysis does not see the calls in domains,
// indexes, generated columns, trigger conditions, parameter defaults and aggregates.
#pragma once

#include <set>
#include <tuple>

#include "sql/auth/session_roles.h"
#include "sql/catalog/routine.h"

namespace quorate::sql {

class CallRights {
 public:
  CallRights(const RoleCatalog& source, const SessionRoles& roles)
      : source_(source), roles_(roles) {}

  // 42501 unless the role has EXECUTE now; role 0 is the current one. In a transaction that reads the
  // past, only its owner may call a routine that has been changed or dropped since.
  // `r` is from `catalog`. `chosen_past` is as in AnalyzeContext.
  Status check(const CatalogPtr& catalog, bool in_past, bool chosen_past,
               const RoutineDescriptor& r, Oid role);

 private:
  const RoleCatalog& source_;
  const SessionRoles& roles_;
  // Weak, so that an idle session keeps no old version in memory.
  std::weak_ptr<const CatalogSnapshot> catalog_, present_;
  // The routine, the role, the current and the outer role, and `chosen_past`.
  std::set<std::tuple<Oid, Oid, Oid, Oid, bool>> allowed_;
};

}  // namespace quorate::sql
