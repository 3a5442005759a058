// CHECKPOINT. Commits are on disk already.
#include "sql/commands/handlers.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> checkpoint(CommandContext call, const NothingStatement*) {
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
