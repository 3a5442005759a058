#include "sql/session/consensus/recent_statements.h"

#include <algorithm>

#include "sql/session/auth/login.h"

namespace quorate::sql {

RecentStatements::RecentStatements() { ring_.lock()->slots.reserve(kSlots); }

void RecentStatements::add(TxnId txn, int32_t pid, uint32_t role, TableId table,
                           std::string_view text) {
  size_t size = std::min(text.size(), kTextMax);
  // Not in the middle of a character.
  while (size < text.size() && size > 0 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80)
    --size;
  const auto ring = ring_.lock();
  if (ring->slots.size() < kSlots) ring->slots.emplace_back();
  Slot& slot = ring->slots[ring->added++ % kSlots];
  slot.txn = txn;
  slot.table = table;
  slot.pid = pid;
  slot.role = role;
  slot.size = static_cast<uint8_t>(text.copy(slot.text, size));
  slot.cut = size < text.size();
}

std::vector<RecentStatement> RecentStatements::of(TxnId txn) const {
  std::vector<RecentStatement> found;
  {
    const auto ring = ring_.lock();
    for (size_t age = 1; age <= ring->slots.size() && found.size() < kFoundMax; ++age) {
      const Slot& slot = ring->slots[(ring->added - age) % kSlots];
      if (slot.txn != txn) continue;
      std::string text = std::string(slot.text, slot.size) + (slot.cut ? "..." : "");
      const auto same = [&](const RecentStatement& s) {
        return s.table == slot.table && s.text == text;
      };
      if (std::none_of(found.begin(), found.end(), same))
        found.push_back({slot.pid, slot.role, slot.table, std::move(text)});
    }
  }
  for (RecentStatement& s : found) s.text = without_password(std::move(s.text));
  return found;
}

}  // namespace quorate::sql
