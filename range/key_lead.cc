#include "range/key_lead.h"

#include "range/interleaving.h"

namespace quorate::range {

BytesView index_part(BytesView key) {
  constexpr size_t kGroupHeadBytes = 5;
  if (key.starts_with(keys::kInterleavedPrefix))
    return key.size() >= kGroupHeadBytes ? key.substr(0, kGroupHeadBytes) : BytesView();
  TableId table;
  IndexId index;
  BytesView rest;
  const bool is_users = key.starts_with(keys::kTablePrefix) &&
                        keys::parse_table_key(key, table, index, rest) &&
                        table >= keys::kFirstUserTable;
  return is_users ? key.substr(0, key.size() - rest.size()) : BytesView();
}

KeyLead lead_of(BytesView key, const LeadOfKey& plain) {
  if (key.starts_with(keys::kInterleavedPrefix)) return {keys::through_prefix(key).size()};
  return plain && !index_part(key).empty() ? plain(key) : KeyLead();
}

}  // namespace quorate::range
