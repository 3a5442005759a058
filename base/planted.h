// Bugs that are built in on purpose, so that tests and the simulator can prove that they would
// notice them.
//
//   if (!planted.has<"skip_refresh">()) co_await refresh();    // where the bug is
//   PlantedBugs planted = PlantedBugs::only("skip_refresh");   // in a test
//
// A bug is declared by its use: there is no central list, so a new bug recompiles only the file
// that plants it. Each bug breaks one rule of docs/dev/safety.md, and has a row in
// tests/long/planted.txt with the workload that must find it.
//
// Bugs exist only in builds configured with QUORATE_PLANTED_BUGS. In other builds `has` is the
// constant false, and the branches compile away. The set is passed by value through
// configurations and is never kept in a global. Only the list of names belongs to the process, and
// it does not change once main() has begun.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace quorate {

// A string literal as a template argument.
template <size_t N>
struct BugName {
  constexpr BugName(const char (&literal)[N]) {
    for (size_t i = 0; i < N; ++i) text[i] = literal[i];
  }
  char text[N];
};

class PlantedBugs {
 public:
  // The names of the bugs that this program contains, sorted.
  static std::vector<std::string_view> names();
  // The set of one bug, which must be among names().
  static PlantedBugs only(std::string_view name);

#ifdef QUORATE_PLANTED_BUGS
  template <BugName name>
  bool has() const {
    return number_ == kNumber<name>;
  }
  bool any() const { return number_ != kNone; }

 private:
  static constexpr int32_t kNone = -1;
  static int32_t declare(std::string_view name);
  template <BugName name>
  static inline const int32_t kNumber = declare(name.text);

  int32_t number_ = kNone;  // A run has at most one bug, so that a finding has one cause.
#else
  template <BugName name>
  static constexpr bool has() {
    return false;
  }
  static constexpr bool any() { return false; }
#endif
};

}  // namespace quorate
