// The first column of a key, which only SQL can tell from the rest.
#pragma once

#include <functional>

#include "range/keys.h"

namespace quorate::range {

struct KeyLead {
  size_t bytes = 0;        // of the key through that column; zero: not known, or not whole
  bool is_row_id = false;  // the table has no primary key
};
using LeadOfKey = std::function<KeyLead(BytesView key)>;

// What precedes the first column: the index, or the group of interleaved tables. Empty unless the key
// is a stored one of a user's table.
BytesView index_part(BytesView key);
// `plain` answers for keys that are not interleaved. It may be empty.
KeyLead lead_of(BytesView key, const LeadOfKey& plain);

}  // namespace quorate::range
