// The controls of `quorate demo`, for SQL functions and the live page. Other nodes have none.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "runtime/executor.h"
#include "runtime/task.h"

namespace quorate::sql {

// Called from any reactor of any node. It needs no quorum.
class DemoControl {
 public:
  virtual ~DemoControl() = default;
  // Does what `quorate demo WORDS...` does and returns what that prints. Resumes on `caller`.
  virtual runtime::Task<Result<std::string>> run(runtime::Executor* caller,
                                                 std::vector<std::string> words) = 0;
};

}  // namespace quorate::sql
