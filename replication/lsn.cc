#include "replication/lsn.h"

#include <fmt/format.h>

#include <charconv>

namespace quorate::replication {
namespace {

std::optional<uint32_t> half_of_lsn(std::string_view text) {
  uint32_t half = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), half, 16);
  if (text.size() > 8 || error != std::errc() || end != text.end()) return std::nullopt;
  return half;
}

}  // namespace

std::string lsn_text(Lsn lsn) { return fmt::format("{:X}/{:X}", lsn >> 32, lsn & UINT32_MAX); }

std::optional<Lsn> parse_lsn(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto high = half_of_lsn(text.substr(0, slash));
  const auto low = half_of_lsn(text.substr(slash + 1));
  if (!high || !low) return std::nullopt;
  return Lsn{*high} << 32 | *low;
}

}  // namespace quorate::replication
