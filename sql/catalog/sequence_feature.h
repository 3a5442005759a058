// Since this feature, sequences with CACHE 1 are in order across nodes
// (sql/services/ordered_sequences.h), and schema changes lock sequences against nextval().
#pragma once

#include "base/feature.h"

namespace quorate::sql {

inline constexpr Feature kOrderedSequences{Version::kFourthRelease, "an ordered sequence"};

}  // namespace quorate::sql
