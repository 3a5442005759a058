// Why an attempt to run a statement has ended early. sql/context/statement_run.h says what follows.
#pragma once

#include <cstdint>

namespace quorate::sql {

enum class RestartReason : uint8_t {
  kConflict,          // any serialization failure or deadlock that has no other reason
  kMovedRow,          // it has missed a row that may have got another key or left its parent
  kWrongGuess,        // a row was not as this node's replica had it
  kChangedCatalog,    // its plan is out of date, and has not run yet
  kFurtherPartition,  // a row needs a partition that it cannot lock without a wait
};

}  // namespace quorate::sql
