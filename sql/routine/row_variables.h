// A table may change under a running routine: by the routine's own DDL, or after its COMMIT. The
// variables of that table's row type follow, column by column.
#pragma once

#include <map>

#include "sql/catalog/catalog.h"
#include "sql/routine/value.h"

namespace quorate::sql::routine {

class RowVariables {
 public:
  // For each variable, when the routine begins.
  void add(const CatalogSnapshot& catalog, Oid type);
  bool empty() const { return tables_.empty(); }
  // A variable that can't follow (an array of rows, a field of another type) is left as it is.
  void follow(const CatalogSnapshot& catalog, std::vector<Value>* values);
  // 42804 for the whole value of such a variable.
  Status check(size_t variable, const Value& value) const;

 private:
  std::map<Oid, TablePtr> tables_;  // as the variables have them
  std::map<size_t, Datum> stale_;   // until it is assigned another value
};

}  // namespace quorate::sql::routine
