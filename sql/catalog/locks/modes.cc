#include "sql/catalog/locks/modes.h"

#include <algorithm>

namespace quorate::sql {
namespace {

struct ModeInfo {
  std::string_view name;
  uint8_t conflicts;  // the highest bit is ACCESS SHARE, the lowest ACCESS EXCLUSIVE
};
constexpr ModeInfo kModeInfo[] = {{"", 0},
                                  {"AccessShareLock", 0b0000'0001},
                                  {"RowShareLock", 0b0000'0011},
                                  {"RowExclusiveLock", 0b0000'1111},
                                  {"ShareUpdateExclusiveLock", 0b0001'1111},
                                  {"ShareLock", 0b0011'0111},
                                  {"ShareRowExclusiveLock", 0b0011'1111},
                                  {"ExclusiveLock", 0b0111'1111},
                                  {"AccessExclusiveLock", 0b1111'1111}};

// A mode may come from another node.
const ModeInfo& info_of(TableMode mode) {
  return kModeInfo[std::min(static_cast<size_t>(mode), std::size(kModeInfo) - 1)];
}

}  // namespace

bool conflict(TableMode a, TableMode b) {
  const unsigned shift = 8 - static_cast<unsigned>(std::min(b, TableMode::kAccessExclusive));
  return (info_of(a).conflicts >> shift & 1) != 0;
}

bool covers(TableMode held, TableMode wanted) {
  return (info_of(wanted).conflicts & ~info_of(held).conflicts) == 0;
}

std::string_view mode_name(TableMode mode) { return info_of(mode).name; }

void normalize(TableUses* uses) {
  std::ranges::sort(*uses);
  TableUses out;
  for (const TableUse& use : *uses) {
    while (!out.empty() && out.back().table == use.table && covers(use.mode, out.back().mode))
      out.pop_back();
    if (use.mode != TableMode::kNone) out.push_back(use);
  }
  *uses = std::move(out);
}

Oid conflict(const TableUses& a, const TableUses& b) {
  if (a.size() > b.size()) return conflict(b, a);
  for (const TableUse& use : a)
    for (const TableUse& other : std::ranges::equal_range(b, use.table, {}, &TableUse::table))
      if (conflict(use.mode, other.mode)) return use.table;
  return 0;
}

bool covers(const TableUses& held, TableUse wanted) {
  return std::ranges::any_of(std::ranges::equal_range(held, wanted.table, {}, &TableUse::table),
                             [&](const TableUse& use) { return covers(use.mode, wanted.mode); });
}

}  // namespace quorate::sql
