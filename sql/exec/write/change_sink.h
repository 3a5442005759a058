// Where a statement reports the changes that it makes to published tables, in the order in which it
// makes them. The transaction commits them as its change record (sql/catalog/change_record.h).
#pragma once

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/task.h"

namespace quorate::sql {

struct TableWrite;  // sql/plan/plan.h

// Primary entries of one row. An insert has no old key, and a delete has no new one.
struct RowChange {
  BytesView old_key, old_value;
  BytesView new_key, new_value;
};

class ChangeSink {
 public:
  enum class Recording : uint8_t {
    kNone,
    kOldKeys,  // the key identifies an old row, so RowChange::old_value is left empty
    kOldRows,
  };

  virtual ~ChangeSink() = default;
  // Before each change. Once a table is recorded, it stays so until the transaction ends.
  virtual Recording recording(const TableWrite& write) = 0;
  // Right after recording() has said that its table is recorded. 53200 if too much has been added
  // without relieve().
  virtual Status add(const RowChange& change) = 0;
  virtual bool needs_relief() const = 0;
  // Only then. Moves what exceeds its share of memory to a temporary file.
  virtual runtime::Task<Status> relieve() = 0;
};

}  // namespace quorate::sql
