// query_int: a condition on the elements of an array, such as 1 & !( 2 | 3 ), and the index terms
// that answer it. A value is held as the text that PostgreSQL prints for it. An array has one term
// for each element: the hash of its four bytes, big-endian. Both are frozen: on disk.
#pragma once

#include "values/functions/index/terms.h"

namespace quorate::sql::intarray {

inline constexpr Oid kQuery = 16214;

using Numbers = std::vector<int32_t>;

Result<Datum> read_query_int(Type, std::string_view text, const IoContext&);
Result<bool> satisfies(const Numbers& sorted, std::string_view query);

extern const TermOps kNumberTerms;

}  // namespace quorate::sql::intarray
