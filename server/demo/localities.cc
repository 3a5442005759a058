#include "server/demo/localities.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "range/locality.h"

namespace quorate::server {

DemoLocalities::DemoLocalities(std::filesystem::path directory, std::vector<std::string> regions)
    : directory_(std::move(directory)), regions_(std::move(regions)) {
  for (size_t slot = 0; slot < kDemoNodesMax; ++slot) std::ifstream(file(slot)) >> given_[slot];
}

std::filesystem::path DemoLocalities::file(size_t slot) const {
  return directory_ / fmt::format("n{}.locality", slot + 1);
}

Status DemoLocalities::give(size_t slot, const std::string& locality) {
  std::ofstream out(file(slot));
  if (!(out << locality << std::endl)) return unavailable("could not write " + file(slot).string());
  std::lock_guard lock(mutex_);
  given_[slot] = locality;
  return {};
}

std::string DemoLocalities::of(size_t slot) const {
  constexpr std::string_view kZones = "abc";
  std::lock_guard lock(mutex_);
  if (!given_[slot].empty()) return given_[slot];
  if (regions_.empty()) return fmt::format("zone={}", kZones[slot % kZones.size()]);
  const std::string& name = regions_[slot % regions_.size()];
  size_t earlier = 0;  // in that region, which may be named twice
  for (size_t i = 0; i < slot; ++i) earlier += regions_[i % regions_.size()] == name;
  return fmt::format("region={0},zone={0}-{1}", name, kZones[earlier % kZones.size()]);
}

std::string DemoLocalities::region(size_t slot) const {
  constexpr std::string_view kTier = "region=";
  for (const std::string& tier : range::tiers_of(of(slot)))
    if (tier.starts_with(kTier)) return tier.substr(kTier.size());
  return "";
}

bool DemoLocalities::is_in(size_t slot, const std::string& locality) const {
  const std::vector<std::string> own = range::tiers_of(of(slot));
  return std::ranges::all_of(range::tiers_of(locality), [&own](const std::string& tier) {
    return std::ranges::count(own, tier) > 0;
  });
}

}  // namespace quorate::server
