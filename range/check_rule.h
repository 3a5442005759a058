// Asserts a rule of docs/dev/safety.md, where no input from a client or another node can break it.
//
// With a planted bug it asserts nothing. The bug is there to show that the simulator's checkers find
// what follows from it, and a failed check would end the run before they could.
#pragma once

#include <cstring>
#include <type_traits>

#include "base/check.h"
#include "base/planted.h"

namespace quorate::range {

inline bool any_planted(const PlantedBugs& planted) {
  constexpr bool kCompiledOut = std::is_empty_v<PlantedBugs>;
  static_assert(kCompiledOut || std::has_unique_object_representations_v<PlantedBugs>);
  static constexpr PlantedBugs kNone{};
  return !kCompiledOut && std::memcmp(&planted, &kNone, sizeof kNone) != 0;
}

}  // namespace quorate::range

#define CHECK_RULE(rule, planted, cond)                                          \
  do {                                                                           \
    if (__builtin_expect(!(cond), 0) && !::quorate::range::any_planted(planted)) \
      ::quorate::check_failed(__FILE__, __LINE__, #cond, "safety rule " rule);   \
  } while (0)
