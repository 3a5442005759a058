// JSON as a document. Both may throw a Refusal.
#pragma once

#include "values/search/document.h"

namespace quorate::sql::search {

// `filter` is jsonb: one or an array of "string", "numeric", "boolean", "key" and "all".
Result<Datum> vector_of_json(Words words, std::string_view json, std::string_view filter);

// With each string value replaced. Blanks between the tokens stay only with `spaced`.
Result<Datum> with_strings_replaced(std::string_view json, bool spaced,
                                    const std::function<std::string(std::string_view)>& replace);

}  // namespace quorate::sql::search
