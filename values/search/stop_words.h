// Words that are too common to search for. Frozen: stored vectors and indexes depend on them.
#pragma once

#include <string_view>

#include "absl/container/flat_hash_set.h"

namespace quorate::sql::search {

using StopWords = absl::flat_hash_set<std::string_view>;

// Null for a language without a list.
const StopWords* find_stop_words(std::string_view language);

}  // namespace quorate::sql::search
