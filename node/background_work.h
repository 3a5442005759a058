// What a node does for SQL while no client asks.
#pragma once

#include "runtime/task.h"
#include "sql/services/node_services.h"

namespace quorate::node {

// Every node does all of it where it finds something to do. One that fails, or is in another's way,
// tries again later. `services` outlives the tasks of `scope`.
void start_background_work(runtime::TaskScope* scope, sql::NodeServices* services);

}  // namespace quorate::node
