// DISTINCT ON, GROUP BY and ORDER BY. A key that names an output is shown as that expression.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/normal/printer.h"

namespace quorate::sql::normal {
namespace {

std::optional<size_t> named_output(const Printer& p, const Node* n, const Outputs& outputs,
                                   bool columns_first) {
  if (n->node_case == PG_QUERY__NODE__NODE_A_CONST) {
    const size_t at = n->a_const->ival->ival - 1;
    insist(at < outputs.size());
    return at;
  }
  if (n->node_case != PG_QUERY__NODE__NODE_COLUMN_REF || n->column_ref->n_fields > 1)
    return std::nullopt;
  const std::string name = string_of(n->column_ref->fields[0]);
  const auto found = std::ranges::find(outputs, name, &Output::name);
  if (found == outputs.end() || (columns_first && find_column(*p.level, name) != nullptr))
    return std::nullopt;
  return found - outputs.begin();
}

Term key_term(Printer& p, const Node* n, const Outputs& outputs, bool columns_first) {
  const std::optional<size_t> at = named_output(p, n, outputs, columns_first);
  if (!at) return p.make.typed(expression(p, n));
  const Term& t = outputs[*at].term;
  p.charge(t.text.size());
  return p.make.typed(t);
}

// A merged column has no table's name before it, so another output must not have its name.
std::string sort_key(Printer& p, const Node* n, const Outputs& outputs, const Texts* names) {
  const Term t = key_term(p, n, outputs, false);
  if (t.column == nullptr || !t.column->source->is_unnamed_join()) return p.make.key(t);
  Texts others;
  for (size_t i = 0; i < outputs.size(); ++i)
    if (outputs[i].term.column != t.column)
      others.push_back(names != nullptr ? (*names)[i] : outputs[i].name);
  return p.layout.later([t, others] {
    insist(std::ranges::count(others, t.column->shown) == 0);
    return t.text;
  });
}

// (a, b) is a list of keys, not a row.
void add_group_keys(Printer& p, const Node* n, const Outputs& outputs, Texts* keys) {
  check_stack();
  if (n->node_case != PG_QUERY__NODE__NODE_ROW_EXPR ||
      n->row_expr->row_format != PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST)
    return keys->push_back(p.make.key(key_term(p, n, outputs, true)));
  for (const Node* part : NodeSpan(n->row_expr->args, n->row_expr->n_args))
    add_group_keys(p, part, outputs, keys);
}

bool is_grouping_set(const Node* n) { return n->node_case == PG_QUERY__NODE__NODE_GROUPING_SET; }

// Without GROUPING SETS around a single set.
const Node* only_set(const Node* n) {
  while (is_grouping_set(n) && n->grouping_set->n_content == 1 &&
         n->grouping_set->kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS)
    n = n->grouping_set->content[0];
  return n;
}

std::string grouping_set(Printer& p, const Node* n, const Outputs& outputs, bool within_sets) {
  check_stack();
  Texts parts;
  if (!is_grouping_set(n)) {
    add_group_keys(p, n, outputs, &parts);
    parts = without_repeats(parts);
    return parts.size() == 1 && !within_sets ? parts[0] : in_parentheses(joined(parts));
  }
  constexpr const char* kKeywords[] = {"", "", "ROLLUP", "CUBE", "GROUPING SETS "};
  const PgQuery__GroupingSet& set = *n->grouping_set;
  const bool sets = set.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS;
  for (const Node* part : NodeSpan(set.content, set.n_content))
    parts.push_back(grouping_set(p, part, outputs, sets));
  if (sets && within_sets) return joined(parts);
  return fmt::format("{}({})",
                     kKeywords[set.kind - PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_EMPTY],
                     joined(parts));
}

}  // namespace

std::string distinct_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs,
                            const Texts* names) {
  if (s.n_distinct_clause == 0) return "";
  const Node* first = s.distinct_clause[0];
  if (first == nullptr || first->node_case == PG_QUERY__NODE__NODE__NOT_SET) return " DISTINCT";
  Texts given, keys;
  for (const Node* n : NodeSpan(s.distinct_clause, s.n_distinct_clause))
    given.push_back(sort_key(p, n, outputs, names));
  // They take the order of ORDER BY.
  for (const Node* n : NodeSpan(s.sort_clause, s.n_sort_clause))
    if (std::string key = sort_key(p, n->sort_by->node, outputs, names);
        std::ranges::count(given, key) > 0)
      keys.push_back(std::move(key));
  keys.insert(keys.end(), given.begin(), given.end());
  return fmt::format(" DISTINCT ON ({})", joined(without_repeats(keys)));
}

std::string group_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs) {
  if (s.n_group_clause == 0) return "";
  Texts items;
  std::set<std::string> seen;
  const NodeSpan clause(s.group_clause, s.n_group_clause);
  const bool one_set = std::ranges::none_of(clause, is_grouping_set, only_set);
  for (const Node* n : clause) {
    Texts keys;
    if (one_set) n = only_set(n);
    if (!is_grouping_set(n))
      add_group_keys(p, n, outputs, &keys);
    else if (n->grouping_set->n_content > 0)
      items.push_back(grouping_set(p, n, outputs, false));
    for (const std::string& key : keys)
      if (seen.insert(key).second) items.push_back(key);
  }
  return p.layout.clause(" GROUP BY ", 1) + (s.group_distinct ? "DISTINCT " : "") +
         (items.empty() ? "()" : joined(items));
}

std::string order_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs,
                         const Texts* names) {
  const NodeSpan clause(s.sort_clause, s.n_sort_clause);
  if (clause.empty()) return "";
  Texts keys;
  for (const Node* n : clause) {
    if (s.larg == nullptr)
      keys.push_back(sort_key(p, n->sort_by->node, outputs, names));
    else if (const std::optional<size_t> at = named_output(p, n->sort_by->node, outputs, false))
      keys.push_back(std::to_string(*at + 1));
  }
  insist(keys.size() == clause.size());
  return p.layout.clause(" ORDER BY ", 1) + sort_list(clause, keys);
}

}  // namespace quorate::sql::normal
