#include "range/locality.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace quorate::range {
namespace {

// It is gossiped twice a second.
constexpr size_t kLocalityBytesMax = 200;

bool is_locality_word(std::string_view word) {
  return !word.empty() && std::ranges::all_of(word, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  });
}

}  // namespace

Tiers tiers_of(std::string_view locality) {
  std::vector<std::string> tiers;
  if (locality.empty()) return tiers;
  for (size_t at = 0; at <= locality.size();) {
    const size_t end = std::min(locality.find(',', at), locality.size());
    tiers.emplace_back(locality.substr(at, end - at));
    at = end + 1;
  }
  return tiers;
}

Status check_locality(std::string_view text) {
  const std::vector<std::string> tiers = tiers_of(text);
  if (text.size() > kLocalityBytesMax || tiers.size() > kTiersMax)
    return invalid_argument(
        fmt::format("a locality has at most {} tiers and {} bytes", kTiersMax, kLocalityBytesMax));
  std::set<std::string_view> names;
  for (const std::string_view tier : tiers) {
    const size_t equals = tier.find('=');
    if (equals == std::string_view::npos || !is_locality_word(tier.substr(0, equals)) ||
        !is_locality_word(tier.substr(equals + 1)))
      return invalid_argument(fmt::format(
          "expected NAME=VALUE of letters, digits, \"-\", \"_\" and \".\", got \"{}\"", tier));
    if (!names.insert(tier.substr(0, equals)).second)
      return invalid_argument(fmt::format("\"{}\" is given twice", tier.substr(0, equals)));
  }
  return Status();
}

}  // namespace quorate::range
