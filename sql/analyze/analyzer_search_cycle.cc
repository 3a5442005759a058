// SEARCH and CYCLE: columns that both terms of a recursive query compute beside their own.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/query_walk.h"

namespace quorate::sql {
namespace {

// Wraps both terms, so that new columns can be computed from their results.
class RecursiveColumns {
 public:
  RecursiveColumns(Cte* cte, uint32_t work_table)
      : cte_(*cte),
        q_(*cte->query),
        term_(*q_.right),
        work_table_(work_table),
        declared_(cte->columns.size()) {
    q_.left = wrap_query(std::move(q_.left));
    q_.right = wrap_query(std::move(q_.right));
  }

  // Adds a column with its value in the first term. Gives its value in the row that a later one
  // comes from. Columns without a name come last, and are not shown.
  ExprPtr add(const std::string& name, ExprPtr first) {
    const Type type = first->type;
    const auto at = static_cast<uint32_t>(q_.targets.size());
    if (!name.empty()) cte_.columns.push_back({name, type});
    for (Relation* r : {&q_.relations[0], &q_.right->relations[0], &term_.relations[work_table_]})
      r->columns.push_back({name, type});
    q_.targets.push_back({make_column(0, at, type), name});
    q_.left->targets.push_back({std::move(first), name});
    q_.right->targets.push_back({nullptr, name});
    term_.targets.push_back({make_column(work_table_, at, type), name});
    return make_column(0, at, type);
  }
  // Sets its value in the recursive term.
  void step(const Expr& column, ExprPtr next) {
    q_.right->targets[column.index].expr = std::move(next);
  }

  Result<ExprPtr> row(const Analyzer& a, const std::string& what, std::span<Node* const> names,
                      int32_t location) const {
    ExprPtr out = make_expr(ExprKind::kRow, oid::kRecord);
    std::set<uint32_t> seen;
    for (const Node* n : names) {
      const std::string name = string_of(n), subject = what + " column \"" + name + "\" ";
      uint32_t at = 0;
      while (at < declared_ && cte_.columns[at].name != name) ++at;
      if (at == declared_)
        return a.fail(sqlstate::kSyntaxError, subject + "not in WITH query column list", location);
      if (!seen.insert(at).second)
        return a.fail(sqlstate::kDuplicateColumn, subject + "specified more than once", location);
      out->args.push_back(make_column(0, at, cte_.columns[at].type));
    }
    return out;
  }

 private:
  Cte& cte_;
  Query &q_, &term_;
  const uint32_t work_table_;
  const size_t declared_;
};

Status check_added_names(const Analyzer& a, const Cte& cte) {
  std::vector<std::tuple<std::string, std::string, int32_t>> added;
  if (const auto* s = cte.definition->search_clause)
    added.emplace_back("search sequence", s->search_seq_column, s->location);
  if (const auto* c = cte.definition->cycle_clause) {
    added.emplace_back("cycle mark", c->cycle_mark_column, c->location);
    added.emplace_back("cycle path", c->cycle_path_column, c->location);
  }
  for (const auto& [what, name, location] : added) {
    if (std::ranges::count(cte.columns, name, &RelationColumn::name) > 0)
      return a.fail(sqlstate::kSyntaxError,
                    what + " column name \"" + name + "\" already used in WITH query column list",
                    location);
    for (const auto& other : added)
      if (std::get<0>(other) != what && std::get<1>(other) == name)
        return a.fail(sqlstate::kSyntaxError,
                      what + " column name and " + std::get<0>(other) + " column name are the same",
                      location);
  }
  return {};
}

// The position of the work table in the recursive term.
Result<uint32_t> find_work_table(const Analyzer& a, const Cte& cte) {
  const Query& q = *cte.query;
  if (!q.recursive)
    return a.fail(sqlstate::kSyntaxError, "WITH query is not recursive", cte.definition->location);
  const std::string with = "with a SEARCH or CYCLE clause, the ";
  if (q.left->left)
    return a.fail(sqlstate::kFeatureNotSupported, with + "left side of the UNION must be a SELECT");
  if (q.right->left)
    return a.fail(sqlstate::kSyntaxError, with + "right side of the UNION must be a SELECT");
  if (q.right->has_aggregates || q.right->distinct)
    return a.unsupported("SEARCH or CYCLE with GROUP BY or DISTINCT in the recursive term");
  for (uint32_t i = 0; i < q.right->relations.size(); ++i) {
    const Relation& r = q.right->relations[i];
    if (r.kind == Relation::Kind::kWorkTable && r.function->levels_up == 1) return i;
  }
  return a.fail(sqlstate::kFeatureNotSupported,
                with + "recursive reference to WITH query \"" + cte.name +
                    "\" must be at the top level of its right-hand SELECT");
}

}  // namespace

Status Analyzer::search_and_cycle(Cte* cte) {
  const auto* search = cte->definition->search_clause;
  const auto* cycle = cte->definition->cycle_clause;
  if (search == nullptr && cycle == nullptr) return {};
  ASSIGN_OR_RETURN(const uint32_t work, find_work_table(*this, *cte));
  RETURN_IF_ERROR(check_added_names(*this, *cte));
  RecursiveColumns columns(cte, work);
  const auto add_path = [&](const char* name, const Expr& row) -> Result<ExprPtr> {
    ExprPtr one = make_expr(ExprKind::kArray, oid::kRecordArray, clone(row));
    ExprPtr path = columns.add(name, clone(*one));
    ASSIGN_OR_RETURN(ExprPtr longer, operation("||", clone(*path), std::move(one), -1));
    columns.step(*path, std::move(longer));
    return path;
  };
  const auto number = [](int64_t n) { return make_const(Type{oid::kInt8, -1}, Datum::of_int(n)); };
  ExprPtr key, by_level;
  if (search != nullptr) {
    ASSIGN_OR_RETURN(
        key, columns.row(*this, "search", {search->search_col_list, search->n_search_col_list},
                         search->location));
    if (search->search_breadth_first) {
      key->args.insert(key->args.begin(), number(0));
      by_level = columns.add(search->search_seq_column, clone(*key));
    } else {
      RETURN_IF_ERROR(add_path(search->search_seq_column, *key));
    }
  }
  if (cycle != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr row,
                     columns.row(*this, "cycle", {cycle->cycle_col_list, cycle->n_cycle_col_list},
                                 cycle->location));
    ASSIGN_OR_RETURN(ExprPtr yes, expr(cycle->cycle_mark_value));
    ASSIGN_OR_RETURN(ExprPtr no, expr(cycle->cycle_mark_default));
    ASSIGN_OR_RETURN(const Type type, unify("CYCLE", {&yes, &no}));
    RETURN_IF_ERROR(check_sortable(type, false, -1));
    const ExprPtr mark = columns.add(cycle->cycle_mark_column, clone(*no));
    ASSIGN_OR_RETURN(ExprPtr path, add_path(cycle->cycle_path_column, *row));
    ASSIGN_OR_RETURN(ExprPtr seen, any_all("=", std::move(row), std::move(path), false, -1));
    ASSIGN_OR_RETURN(cte->query->right->where, operation("<>", clone(*mark), clone(*yes), -1));
    columns.step(*mark, make_expr(ExprKind::kCase, type.oid, std::move(seen), std::move(yes),
                                  std::move(no)));
  }
  if (by_level) {
    const ExprPtr depth = columns.add("", number(0));
    ASSIGN_OR_RETURN(key->args[0], operation("+", clone(*depth), number(1), -1));
    columns.step(*depth, clone(*key->args[0]));
    columns.step(*by_level, std::move(key));
  }
  return {};
}

}  // namespace quorate::sql
