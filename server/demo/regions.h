// The places of `quorate demo --regions`.
#pragma once

#include <string_view>

#include "base/status.h"

namespace quorate::server {

Status check_region(std::string_view name);
// One way. 0 unless both are regions.
int region_delay_ms(std::string_view from, std::string_view to);

}  // namespace quorate::server
