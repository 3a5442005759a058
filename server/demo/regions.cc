#include "server/demo/regions.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace quorate::server {
namespace {

constexpr std::array<std::string_view, 5> kRegions = {"eu", "us", "asia", "us-west", "au"};
// About half the usual round trip between data centres.
constexpr int kRegionDelaysMs[kRegions.size()][kRegions.size()] = {
    {1, 45, 80, 70, 125},   // Frankfurt
    {45, 1, 110, 35, 100},  // Virginia
    {80, 110, 1, 85, 45},   // Singapore
    {70, 35, 85, 1, 70},    // Oregon
    {125, 100, 45, 70, 1},  // Sydney
};

size_t region_index(std::string_view name) {
  return static_cast<size_t>(std::ranges::find(kRegions, name) - kRegions.begin());
}

}  // namespace

Status check_region(std::string_view name) {
  if (region_index(name) < kRegions.size()) return {};
  return invalid_argument(
      fmt::format("unknown region \"{}\"; the regions are {}", name, fmt::join(kRegions, ", ")));
}

int region_delay_ms(std::string_view from, std::string_view to) {
  const size_t a = region_index(from), b = region_index(to);
  return std::max(a, b) < kRegions.size() ? kRegionDelaysMs[a][b] : 0;
}

}  // namespace quorate::server
