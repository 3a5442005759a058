// The planner's optimizations, each with a name by which a session can switch it off:
//
//   SET quorate.disabled_rules = 'semi_joins, lookup_joins';    -- or 'all'
//
// A rule changes how a query runs and never its result, which the random tests check by comparing
// the answers with and without it. The list is in rules.cc; docs/dev/extending.md tells how to add
// a rule.
#pragma once

#include <bitset>
#include <span>
#include <string_view>

#include "base/status.h"

namespace quorate::sql {

struct PlanContext;
struct Query;

struct Rule {
  enum Stage : uint8_t {
    kFirst,               // once, for the whole statement
    kBeforeInnerQueries,  // for a query of any command
    kAfterInnerQueries,   // for SELECT, UPDATE and DELETE; it may run again on its own result
    kLast,                // for every query of the statement, once all have their final shape
  };

  std::string_view name;
  // Changes one level of a query. Null: the planner itself asks for the switch of this name.
  void (*rewrite)(Query&, const PlanContext&) = nullptr;
  Stage stage = kAfterInnerQueries;
};

// In the order in which they run. A rule that runs twice stands in it twice.
std::span<const Rule> all_rules();

// Which rules are on. By default all are.
class RuleSwitches {
 public:
  static constexpr size_t kRulesMax = 128;

  // `disabled` has names, or "all", with commas between them. An unknown name is an error.
  static Result<RuleSwitches> parse(std::string_view disabled);
  // The name must be in the list.
  bool enabled(std::string_view name) const;

 private:
  std::bitset<kRulesMax> disabled_;  // by the first position of the name
};

}  // namespace quorate::sql
