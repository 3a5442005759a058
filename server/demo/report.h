// What a demo tells about itself.
#pragma once

#include "server/demo/demo_cluster.h"

namespace quorate::server {

// For people. Asks the nodes which ranges they lead.
std::string demo_status(DemoCluster& cluster);
// JSON (docs/demo.md). Waits for nothing.
std::string demo_state(DemoCluster& cluster);

std::string json_string(std::string_view text);

}  // namespace quorate::server
