// What `quorate assess` knows beyond a node's answers: remedies, and objects that behave differently.
#pragma once

#include <span>
#include <string>

#include "base/status.h"

namespace quorate::server {

std::string remedy_for(const Status& error, std::string_view statement);

struct Difference {
  std::string_view objects;  // a query; `rel` and `col` are the user's relations and columns
  std::string_view what, remedy;
};
inline constexpr Difference kOrderOfText{
    .what = "Text is ordered by its bytes, as in the locale C.UTF-8: \"Z\" comes before \"a\".",
    .remedy =
        "Where the order matters, in ORDER BY, a check or the bounds of partitions, name a "
        "collation such as \"en-x-icu\", or choose bounds that suit bytes."};
std::span<const Difference> known_differences();
// Gives the names of the current database's objects that have this difference.
std::string objects_query(const Difference& difference);

}  // namespace quorate::server
