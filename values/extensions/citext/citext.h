// citext: text that keeps its case and is compared without it. In a Datum it is the text as written, in
// a key that text in lower case.
#pragma once

#include "values/functions/extension.h"

namespace quorate::sql::citext {

inline constexpr Oid kType = 16200;

const ExtensionType& type();

}  // namespace quorate::sql::citext
