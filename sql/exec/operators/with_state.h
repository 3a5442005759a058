// What the parts of a statement share through WITH.
#pragma once

#include <memory>
#include <vector>

#include "sql/exec/spill/kept_rows.h"
#include "sql/exec/write/statement_writes.h"

namespace quorate::sql {

struct WithState {
  // A query that runs once, and only as far as its readers ask.
  struct Rows {
    Rows(ExecContext& context, uint32_t width) : kept(context, width) {}
    OperatorPtr source;
    KeptRows kept;
    bool ended = false;
  };
  std::vector<std::unique_ptr<Rows>> ctes;  // null: not begun

  // Several parts write. None reads what another wrote, but unique keys hold across them, a row is
  // changed once, and foreign keys are checked after the last part.
  bool writing = false;
  StatementWrites::Shared writes;
  std::vector<StatementWrites*> unfinished;
};

}  // namespace quorate::sql
