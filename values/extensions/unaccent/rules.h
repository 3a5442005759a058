// Text without accents, for unaccent() and for the text search dictionary of that name.
#pragma once

#include <string>
#include <string_view>

#include "values/types/type.h"

namespace quorate::sql::unaccent {

inline constexpr Oid kDictionary = 14410, kTemplate = 14411;

// `text` is valid UTF-8. Ligatures and some signs are spelled out: "Æ" is "AE", "½" is "1/2".
std::string without_accents(std::string_view text);

}  // namespace quorate::sql::unaccent
