#include "replication/lsn.h"

#include <fmt/format.h>

#include <algorithm>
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

// A transaction that is alone, and fits, begins at LSN 1 of its microsecond. Release 0.3 numbered
// them so, and its consumers have stored such positions.
std::vector<TransactionLsns> place_transactions(Timestamp at, std::span<const uint64_t> changes) {
  const Lsn first = Timestamp::from_micros(at.micros(), 1).packed;
  std::vector<TransactionLsns> out(changes.size());
  Lsn end = end_lsn(at);
  for (size_t i = changes.size(); i-- > 0;) {
    out[i].commit = std::max(end - 1, first + i);  // with room for the commits before it
    out[i].first_change = out[i].commit - changes[i];
    end = out[i].first_change - 1;
  }
  if (!out.empty()) out[0].first_change = std::min(out[0].first_change, first);
  return out;
}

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
