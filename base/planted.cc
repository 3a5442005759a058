#include "base/planted.h"

#include <algorithm>
#include <string>

#include "base/check.h"

namespace quorate {

namespace {

// A bug's number is its position here.
std::vector<std::string_view>& declared_bugs() {
  static std::vector<std::string_view> names;
  return names;
}

}  // namespace

std::vector<std::string_view> PlantedBugs::names() {
  std::vector<std::string_view> names = declared_bugs();
  std::sort(names.begin(), names.end());
  return names;
}

PlantedBugs PlantedBugs::only(std::string_view name) {
  const std::vector<std::string_view>& names = declared_bugs();
  const auto found = std::find(names.begin(), names.end(), name);
  CHECK_MSG(found != names.end(), "this program has no planted bug " + std::string(name));
  PlantedBugs bugs;
#ifdef QUORATE_PLANTED_BUGS
  bugs.number_ = static_cast<int32_t>(found - names.begin());
#endif
  return bugs;
}

#ifdef QUORATE_PLANTED_BUGS
int32_t PlantedBugs::declare(std::string_view name) {
  declared_bugs().push_back(name);
  return static_cast<int32_t>(declared_bugs().size() - 1);
}
#endif

}  // namespace quorate
