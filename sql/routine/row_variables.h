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
  void follow(const CatalogPtr& catalog, std::vector<Value>* values);
  // 42804 for the whole value of such a variable.
  Status check(size_t variable, const Value& value) const;
  // Before it gets a new value as a whole.
  void forget(size_t variable) { former_.erase(variable); }

 private:
  std::map<Oid, TablePtr> tables_;  // as the variables have them
  std::weak_ptr<const CatalogSnapshot> followed_;
  std::map<size_t, Datum> stale_;  // until it is assigned another value
  // The fields of dropped columns, by variable. A rollback may bring such a column back.
  std::map<size_t, std::map<ColumnId, Datum>> former_;
};

}  // namespace quorate::sql::routine
