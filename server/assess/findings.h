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
    .what =
        "ICU stands in for this locale of the operating system. Texts that differ only in "
        "punctuation, blanks or symbols may come in another order.",
    .remedy = "Compare the order of such texts, above all at the bounds of partitions."};
std::span<const Difference> known_differences();
// Gives the names of the current database's objects that have this difference.
std::string objects_query(const Difference& difference);

}  // namespace quorate::server
