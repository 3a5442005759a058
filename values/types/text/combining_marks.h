// ICU puts combining marks in order by insertion, in quadratic time and in one call.
#pragma once

#include <string>

#include "base/bytes.h"

namespace quorate::sql {

// Whether normalizing this UTF-8 as it is might take long.
bool has_many_marks(BytesView text);

// Whether some 32 marks follow each other, which they do in no language. It looks at few characters.
bool has_long_run_of_marks(BytesView text);

// Its decomposition (NFD, or NFKD with `compatibility`), which ICU then normalizes in linear time.
std::string decomposed(BytesView text, bool compatibility);

}  // namespace quorate::sql
