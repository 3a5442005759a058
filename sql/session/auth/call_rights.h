// Whether a routine may be called, asked at each call. Analysis does not see the calls in domains,
// indexes, generated columns, trigger conditions, parameter defaults and aggregates.
#pragma once

#include <set>
#include <tuple>

#include "sql/catalog/routine.h"

namespace quorate::sql {

class SessionWorld;

class CallRights {
 public:
  // 42501 unless the role has EXECUTE now; role 0 is the current one. In a transaction that reads the
  // past, only its owner may call a routine that has been changed or dropped since.
  Status check(const SessionWorld& world, const RoutineDescriptor& r, Oid role);

 private:
  // Weak: schema changes wait for their owners.
  std::weak_ptr<const CatalogSnapshot> catalog_, present_;
  std::set<std::tuple<Oid, Oid, Oid>> allowed_;  // routine, role, outer role
};

}  // namespace quorate::sql
