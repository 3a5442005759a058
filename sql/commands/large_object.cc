// GRANT, REVOKE, ALTER and COMMENT on large objects.
#include "sql/commands/handlers.h"

namespace quorate::sql::commands {

runtime::Task<Status> change_large_objects(CommandContext, const LargeObjectStatement*) {
  co_return unimplemented("a large object");
}

}  // namespace quorate::sql::commands
