// Scans of system tables. Tools read the catalogs with correlated sub-queries and count on
// PostgreSQL's indexes there; a scan with keys stands in for these (sql/exec/operators/op_system.cc).
#include "sql/plan/planner_impl.h"
#include "values/functions/special_calls.h"

namespace quorate::sql {
namespace {

// The type that a value is hashed as; 0: it can't be a key.
Oid system_key_type(Oid type) {
  if (hashes_alike(Type{type}, Type{oid::kInt8})) return oid::kInt8;
  return type == oid::kName || type == oid::kText || type == oid::kVarchar ? oid::kText : 0;
}

const Expr& below_casts(const Expr& e) {
  return e.kind == ExprKind::kCast ? below_casts(*e.args[0]) : e;
}

// A name is compared with other strings as a text, which has the same bytes.
const Expr& below_name_cast(const Expr& e) {
  const bool is_such =
      e.kind == ExprKind::kCast && e.type.oid == oid::kText && e.args[0]->type.oid == oid::kName;
  return is_such ? *e.args[0] : e;
}

}  // namespace

Planned QueryPlanner::plan_system_scan(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  out.node = make_node<SystemScanNode>();
  auto& scan = out.node->as<SystemScanNode>();
  scan.system_table = r.system_table;
  out.node->label = r.alias;
  // The largest catalog is joined last: column names alone match far too many of its rows.
  out.node->rows = r.system_table->name() == "pg_attribute" ? 3000 : 300;
  for (uint32_t c : used_columns_[relation]) {
    out.layout.add_column(relation, c, out.node->width++);
    scan.columns.push_back(c);
    out.node->types.push_back(r.columns[c].type);
  }
  return out;
}

// The conditions stay in their filter: keys only spare it rows.
Status QueryPlanner::add_system_keys(Planned* input, const std::vector<const Expr*>& conjuncts) {
  PlanNode* below = input->node.get();
  while (below->kind == NodeKind::kFilter) below = below->children[0].get();
  auto* scan = below->get_if<SystemScanNode>();
  if (scan == nullptr || outer_ == nullptr) return Status();
  const ExprScope inside = scope(&input->layout, nullptr), outside = scope(nullptr, outer_);
  for (const Expr* e : conjuncts) {
    for (size_t side = 0; side < 2 && is_equality(*e); ++side) {
      const Expr &column = *e->args[side], &value = *e->args[1 - side];
      const Oid type = system_key_type(column.type.oid);
      if (type == 0 || type != system_key_type(value.type.oid) ||
          !inside.find(below_casts(column)) || !outside.find(below_casts(value)))
        continue;
      ASSIGN_OR_RETURN(CompiledExpr wanted, outside.compile(value));
      ASSIGN_OR_RETURN(CompiledExpr held, inside.compile(column));
      scan->left_keys.push_back(std::move(wanted));
      scan->right_keys.push_back(std::move(held));
      scan->key_types.push_back(Type{type});
    }
  }
  return Status();
}

// Drivers pass the name of a table as a pattern, and PostgreSQL looks that up in an index.
Result<CompiledExpr> QueryPlanner::compile_filter(const Expr& e, const Layout& layout) {
  const bool is_like = e.kind == ExprKind::kCall && e.function != nullptr &&
                       e.function->oid == kNameLikeFunction && !runs_subquery(e);
  const Expr* const column = is_like ? e.args[0].get() : nullptr;
  if (column == nullptr || column->kind != ExprKind::kColumn || column->levels_up != 0 ||
      column->relation >= query_.relations.size() ||
      query_.relations[column->relation].kind != Relation::Kind::kSystemTable)
    return compile(e, layout);
  const ExprPtr indexed = clone(e);
  indexed->function = indexed_name_like();
  return compile(*indexed, layout);
}

// (nspname = 'a' AND relname = 'b') OR ..., with a term for each table of an application, becomes
// the filter's `keys`: the values that its `right_keys` may have. False: `e` has another form.
Result<bool> QueryPlanner::add_system_key_list(const Expr& e, const Layout& layout,
                                               FilterNode* filter) {
  if (e.kind != ExprKind::kOr || !filter->keys.empty()) return false;
  const auto fits = [this](const Expr* test, const Expr* first) {
    if (!is_equality(*test)) return false;
    const Expr &column = below_name_cast(*test->args[0]), &value = *test->args[1];
    const ExprKind kind = below_casts(value).kind;
    const Oid type = system_key_type(column.type.oid);
    return column.kind == ExprKind::kColumn && column.levels_up == 0 &&
           column.relation < query_.relations.size() &&
           query_.relations[column.relation].kind == Relation::Kind::kSystemTable &&
           same_expr(*test->args[0], *first->args[0]) && type != 0 &&
           type == system_key_type(value.type.oid) &&
           (kind == ExprKind::kConst || kind == ExprKind::kParam);
  };
  std::vector<std::vector<const Expr*>> terms;
  for (const ExprPtr& term : e.args) {
    split_conjuncts(term.get(), &terms.emplace_back());
    if (!std::ranges::equal(terms.back(), terms.front(), fits)) return false;
  }
  for (const Expr* test : terms.front()) {
    ASSIGN_OR_RETURN(CompiledExpr column, compile(*test->args[0], layout));
    filter->right_keys.push_back(std::move(column));
    filter->key_types.push_back(Type{system_key_type(test->args[0]->type.oid)});
  }
  for (const std::vector<const Expr*>& term : terms) {
    filter->keys.emplace_back();
    for (const Expr* test : term) {
      ASSIGN_OR_RETURN(CompiledExpr value, compile(*test->args[1], layout));
      filter->keys.back().push_back(std::move(value));
    }
  }
  return true;
}

// LEFT JOIN pg_attribute ON attrelid = (SELECT ...): a sub-query that does not depend on the right
// side runs once for each left row, so that its value can be a key.
Status QueryPlanner::plan_system_key_subqueries(Planned* left, const FromNode& right,
                                                const std::vector<const Expr*>& conditions) {
  if (!right.relation || query_.relations[*right.relation].kind != Relation::Kind::kSystemTable)
    return Status();
  std::vector<const Expr*> values;
  for (const Expr* e : conditions) {
    for (size_t side = 0; side < 2 && is_equality(*e); ++side) {
      const Expr& value = below_casts(*e->args[side]);
      if (value.kind == ExprKind::kScalarSubquery && runs_subquery(value) &&
          !subset({*right.relation}, relations_of(value)))
        values.push_back(&value);
    }
  }
  return values.empty() ? Status() : append_keys(values, left).status();
}

}  // namespace quorate::sql
