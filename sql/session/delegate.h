// Runs statements for sessions of other nodes, in transactions that those have lent
// (docs/decisions/0135-delegated-statements.md).
#pragma once

#include <memory>
#include <vector>

#include "sql/services/node_services.h"

namespace quorate::sql {

class Delegate;

Counter& delegations_counter(Metrics& metrics);

// Of one reactor. A delegate is kept for the next request, with the routines that it has compiled.
class Delegates {
 public:
  explicit Delegates(NodeServices& node);
  ~Delegates();
  Delegates(const Delegates&) = delete;

  // The messages are those of delegate_messages.h.
  runtime::Task<Result<Bytes>> serve(Bytes request);

 private:
  NodeServices& node_;
  Counter &served_, &declined_;
  std::vector<std::unique_ptr<Delegate>> idle_;  // the last used last
};

}  // namespace quorate::sql
