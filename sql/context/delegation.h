// A client's statement may run on the node that holds its rows (sql/session/delegator.h).
#pragma once

#include "sql/context/plan_runner.h"

namespace quorate::sql {

class Delegation {
 public:
  // False: run() would give nothing.
  virtual bool may_delegate(const Invocation& r) = 0;
  // After TransactionBlock::begin_statement(). Gives the results of a statement that has run elsewhere,
  // and whose work the transaction has taken over. Null: it must run here.
  virtual runtime::Task<Result<std::unique_ptr<Execution>>> run(const Invocation* r) = 0;
  // The statement has run here, and has sent so many requests to other nodes.
  virtual void note_trips(uint64_t trips) = 0;

 protected:
  ~Delegation() = default;
};

}  // namespace quorate::sql
