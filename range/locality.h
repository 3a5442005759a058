// Where a node stands: tiers, the widest first, as in "region=eu,zone=eu-1,host=a".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace quorate::range {

inline constexpr size_t kTiersMax = 8;
using Tiers = std::vector<std::string>;

Status check_locality(std::string_view text);
Tiers tiers_of(std::string_view locality);

}  // namespace quorate::range
