// jsonpath: the SQL/JSON path language. A Datum holds a path's text in PostgreSQL's normal form.
#pragma once

#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

namespace oid {
inline constexpr Oid kJsonPath = 4072;
}

struct PathStep;
// A value, and the accessors that are applied to it in turn.
using PathChain = std::vector<PathStep>;

struct PathStep {
  enum class Kind : uint8_t {
    // Predicates. Those up to kSign have their operator in `text`.
    kOr,
    kAnd,
    kCompare,
    kStartsWith,
    kLikeRegex,  // text: the pattern
    kNot,
    kIsUnknown,
    kExists,
    // Values.
    kArithmetic,
    kSign,
    kLiteral,  // text: as jsonb
    kRoot,
    kCurrent,
    kLast,
    kVariable,  // text: its name as a JSON string
    // Accessors.
    kMember,  // text: its name as a JSON string
    kAllMembers,
    kAllElements,
    kElements,  // operands: pairs of bounds, the second one empty for a single element
    kDescendants,
    kFilter,
    kMethod,  // text: its name
  };
  static constexpr uint32_t kLastLevel = UINT32_MAX;

  Kind kind = Kind::kRoot;
  std::string text;
  std::vector<PathChain> operands;
  std::string flags;                      // kLikeRegex
  uint32_t first = 0, last = kLastLevel;  // kDescendants: levels
  int height = 0;                         // of the tree of operands

  bool is_predicate() const { return kind <= Kind::kExists; }
};

struct JsonPath {
  bool strict = false;
  PathChain chain;
};

// 42601; 22P02 for an empty text; 54001 where it is too deep or too long.
Result<JsonPath> parse_json_path(std::string_view text);
Result<Datum> json_path_input(std::string_view text);

}  // namespace quorate::sql
