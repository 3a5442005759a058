#include "sql/plan/rules.h"

#include <algorithm>
#include <cctype>

#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

constexpr Rule kRules[] = {
    // --- Rewrites. Each is described in sql/plan/rules/NAME.cc. ---

    // The session runs it before all others, since it needs the analyzer (inline_functions.h).
    {"inline_functions"},
    {"share_with_queries", share_with_queries, Rule::kFirst},
    {"simplify_exists", simplify_exists, Rule::kBeforeInnerQueries},
    {"drop_unused_outputs", drop_unused_outputs, Rule::kBeforeInnerQueries},
    // It comes first because a sub-query that no outer join can null is easier to pull up.
    {"reduce_outer_joins", reduce_outer_joins},
    {"drop_inner_orders", drop_inner_orders},
    {"pull_up_subqueries", pull_up_subqueries},
    {"fold_conditions", fold_conditions},
    {"factor_or", factor_or},
    {"reduce_outer_joins", reduce_outer_joins},
    {"remove_left_joins", remove_left_joins},
    {"left_join_as_anti", left_join_as_anti},
    {"restrict_by_or", restrict_by_or},
    {"propagate_constants", propagate_constants},
    {"push_conditions", push_conditions},
    {"split_extremes", split_extremes},
    {"extremes_as_first_rows", extremes_as_first_rows},
    {"limit_before_joins", limit_before_joins},
    {"push_limit", push_limit},
    {"limit_windows", limit_windows},
    {"postpone_subqueries", postpone_subqueries},
    {"look_up_listed_rows", look_up_listed_rows},
    {"semi_joins", semi_joins},
    {"propagate_constants", propagate_constants},  // into those joins
    {"subqueries_as_groups", subqueries_as_groups},
    {"push_conditions", push_correlated_conditions, Rule::kLast},
    {"subqueries_as_join_keys", subqueries_as_join_keys, Rule::kLast},
    // These go by estimates, which are only right once views have been merged into their readers.
    {"policy_subqueries_as_keys", policy_subqueries_as_keys, Rule::kLast},
    {"hashed_exists", hashed_exists, Rule::kLast},

    // --- Choices of the planner. ---

    // A condition without columns is tested once, before anything is read (plan_where.cc).
    {"one_time_filters"},
    // An index serves a boolean column and IS NOT NULL; a comparison of a date with a timestamp; and
    // what all branches of an OR say about a column, as in a row comparison (implied_keys.h).
    {"keys_from_tests"},
    {"keys_across_date_types"},
    {"keys_from_or"},
    // An index serves a regular expression with a fixed beginning, and its like (pattern_prefix.h).
    {"keys_from_patterns"},
    // An index's columns after one with a list or IS NULL narrow the scan too (access_path.cc).
    {"keys_after_list"},
    // An index serves its later columns if the earlier ones have few values (access_path.cc).
    {"skip_scans"},
    // The primary key behind an index's own columns gives bounds and order (access_path.cc).
    {"key_suffix"},
    // A partial index serves conditions that are narrower than its predicate (implied_predicates.h).
    {"implied_predicates"},
    // What follows from a partial index's predicate is not tested for its rows (plan_scan.cc).
    {"trust_predicates"},
    // The first rows with an outer value are found in one of two ways (plan_by_value.cc).
    {"choose_by_value"},
    // The branches of an OR are read by an index each (plan_scan.cc).
    {"or_by_indexes"},
    // The leaseholder filters, aggregates and ranks the rows of a scan (pushdown.h).
    {"scan_programs"},
    // min() or max() reads one end of an index (planner.cc).
    {"min_max_by_index"},
    // An index on an expression gives the order of that expression (plan_order.cc).
    {"order_by_expression"},
    // The rows of a sorted subquery are not sorted again (plan_order.cc).
    {"order_from_subquery"},
    // Under a LIMIT, an index gives the first keys of ORDER BY and only their ties are sorted; and
    // GROUP BY and DISTINCT return each group as soon as it has ended (plan_order.cc).
    {"sort_within_ties"},
    {"ordered_groups"},
    // A scan begins with as many rows as are likely to be needed, and does not fetch those that an
    // OFFSET skips (row_goals.h).
    {"row_goals"},
    {"offset_in_index"},
    // What is the same for all rows is computed once for an execution (sql/eval/stable_values.h).
    {"stable_values"},

    // Two tables that are joined to the same column can be joined to each other (equal_columns.cc).
    {"implied_joins"},
    // A costly join of a few tables tries other orders than the greedy ones (join_search.h).
    {"search_join_orders"},
    // A join by whole unique keys looks up many rows at a time (plan_join.cc).
    {"lookup_joins"},
    // The distinct keys of a semi join's inner side find the outer rows (plan_join.cc).
    {"semi_join_as_inner"},
    // Under a LIMIT, tables are joined row by row so that the query can stop early (join_order.cc).
    {"join_for_limit"},
    // Inner joins may come before a left join that is written before them (join_order.cc).
    {"reorder_outer_joins"},
    // The nullable side of a left join, if it is a join itself, runs for each row (plan_from.cc).
    {"search_nested_joins"},
    // A view or sub-query that is not pulled up runs for each join key (trial_plan.cc).
    {"push_join_keys"},
    // The hash table is made of the smaller side, whichever side that is (plan_join.cc).
    {"hash_smaller_side"},
};
static_assert(std::size(kRules) <= RuleSwitches::kRulesMax);

size_t position_of_rule(std::string_view name) {
  return static_cast<size_t>(std::ranges::find(kRules, name, &Rule::name) - kRules);
}

}  // namespace

std::span<const Rule> all_rules() { return kRules; }

Result<RuleSwitches> RuleSwitches::parse(std::string_view disabled) {
  RuleSwitches out;
  while (!disabled.empty()) {
    const size_t end = std::min(disabled.find(','), disabled.size());
    std::string name;
    for (const unsigned char c : disabled.substr(0, end))
      if (std::isspace(c) == 0) name += static_cast<char>(std::tolower(c));
    disabled.remove_prefix(std::min(end + 1, disabled.size()));
    if (name == "all")
      out.disabled_.set();
    else if (const size_t at = position_of_rule(name); at < std::size(kRules))
      out.disabled_.set(at);
    else
      return invalid_argument("There is no rule named \"" + name + "\".");
  }
  return out;
}

bool RuleSwitches::enabled(std::string_view name) const {
  const size_t at = position_of_rule(name);
  CHECK(at < std::size(kRules));
  return !disabled_[at];
}

}  // namespace quorate::sql
