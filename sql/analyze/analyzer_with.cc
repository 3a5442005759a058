// WITH: plain, recursive and data-modifying queries, and references to them.
//
// Each reference gets a copy of the query, which the planner may merge into what is around it.
// Copies of a query that must run only once have the same Query::shared.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/depth.h"

namespace quorate::sql {
namespace {

// Tables and sub-queries of one statement, counted anew at each reference to a WITH query.
constexpr size_t kRelationsMax = 200'000;
// Queries of WITH RECURSIVE that each wait for a later one to be analyzed.
constexpr size_t kForwardReferencesMax = 32;

std::string misplaced_reference(const std::string& name, std::string_view where) {
  return "recursive reference to query \"" + name + "\" must not appear " + std::string(where);
}

// Finds the work table in a recursive term and checks its place. `depth` counts the queries up to
// the UNION; `where` names a forbidden place, or is null.
class RecursionCheck {
 public:
  RecursionCheck(const Analyzer& analyzer, const std::string& name)
      : analyzer_(analyzer), name_(name) {}

  Status query(Query& q, uint32_t depth, const char* where) const {
    if (q.left) {
      const bool except = q.set_operation == SetOperation::kExcept;
      const bool counts = q.set_all && q.set_operation != SetOperation::kUnion;
      const char* within = except ? "within EXCEPT" : "within INTERSECT";
      RETURN_IF_ERROR(query(*q.left, depth + 1, counts ? within : where));
      RETURN_IF_ERROR(query(*q.right, depth + 1, counts || except ? within : where));
    }
    Status error = q.from ? from(q, *q.from, depth, where) : Status();
    visit_places(q, [&](ExprPtr& e, uint32_t inside) {
      if (inside == 0 && e->subquery && error.ok())
        error = query(*e->subquery, depth + 1, "within a subquery");
      return inside == 0;
    });
    return error;
  }

 private:
  Status from(Query& q, const FromNode& n, uint32_t depth, const char* where) const {
    check_stack();
    if (!n.relation) {
      const char* outer = where != nullptr ? where : "within an outer join";
      const bool full = n.join == JoinKind::kFull;
      RETURN_IF_ERROR(from(q, *n.left, depth, full || n.join == JoinKind::kRight ? outer : where));
      return from(q, *n.right, depth, full || n.join == JoinKind::kLeft ? outer : where);
    }
    Relation& r = q.relations[*n.relation];
    // A nested WITH query may be used anywhere.
    if (r.subquery)
      return query(*r.subquery, depth + 1, r.kind == Relation::Kind::kCte ? nullptr : where);
    if (r.kind != Relation::Kind::kWorkTable || r.function->levels_up != depth) return {};
    if (where != nullptr)
      return analyzer_.fail(sqlstate::kInvalidRecursion, misplaced_reference(name_, where),
                            r.function->location);
    const Expr* aggregate = nullptr;
    visit_query(q, [&](Expr& e, uint32_t inside) {
      if (aggregate == nullptr && inside == 0 && e.kind == ExprKind::kAggregate) aggregate = &e;
    });
    if (aggregate == nullptr) return {};
    return analyzer_.fail(
        sqlstate::kInvalidRecursion,
        "aggregate functions are not allowed in a recursive query's recursive term",
        aggregate->location);
  }

  const Analyzer& analyzer_;
  const std::string& name_;
};

// Sets the columns of `cte` from those of `q`.
Status name_cte_columns(const Analyzer& analyzer, const Query& q, Cte* cte) {
  const PgQuery__CommonTableExpr& c = *cte->definition;
  for (const Target& t : q.targets)
    if (!t.hidden) cte->columns.push_back({t.name, t.expr->type});
  if (c.n_aliascolnames > cte->columns.size())
    return analyzer.fail(sqlstate::kInvalidColumnReference,
                         "WITH query \"" + cte->name + "\" has " +
                             std::to_string(cte->columns.size()) + " columns available but " +
                             std::to_string(c.n_aliascolnames) + " columns specified",
                         c.location);
  for (size_t k = 0; k < c.n_aliascolnames; ++k)
    cte->columns[k].name = string_of(c.aliascolnames[k]);
  return {};
}

Status check_recursive_query(const Analyzer& analyzer, const Cte& cte) {
  Query& q = *cte.query;
  RETURN_IF_ERROR(RecursionCheck(analyzer, cte.name).query(*q.right, 1, nullptr));
  const auto refuse = [&](const std::string& clause, int32_t location) {
    return analyzer.fail(sqlstate::kFeatureNotSupported,
                         clause + " in a recursive query is not implemented", location);
  };
  if (!q.order_by.empty()) {
    const Node& key = *cte.definition->ctequery->select_stmt->sort_clause[0]->sort_by->node;
    return refuse("ORDER BY", key.node_case == PG_QUERY__NODE__NODE_A_CONST ? key.a_const->location
                              : key.node_case == PG_QUERY__NODE__NODE_COLUMN_REF
                                  ? key.column_ref->location
                                  : -1);
  }
  if (q.offset) return refuse("OFFSET", q.offset->location);
  if (q.limit) return refuse("LIMIT", q.limit->location);
  for (size_t i = 0; i < cte.columns.size(); ++i) {
    const Type first = cte.columns[i].type, overall = q.targets[i].expr->type;
    if (first == overall) continue;
    return analyzer
        .fail(sqlstate::kDatatypeMismatch,
              "recursive query \"" + cte.name + "\" column " + std::to_string(i + 1) +
                  " has type " + format_type(first) + " in non-recursive term but type " +
                  format_type(overall) + " overall",
              q.left->targets[i].expr->location)
        .with_hint("Cast the output of the non-recursive term to the correct type.");
  }
  return {};
}

}  // namespace

Status Analyzer::with_clause(const PgQuery__WithClause* w) {
  if (w == nullptr) return {};
  for (size_t i = 0; i < w->n_ctes; ++i) {
    const PgQuery__CommonTableExpr& c = *w->ctes[i]->common_table_expr;
    for (const auto& other : scope_->ctes)
      if (other.name == c.ctename)
        return fail(sqlstate::kDuplicateAlias,
                    "WITH query name \"" + other.name + "\" specified more than once", c.location);
    Cte cte;
    cte.name = c.ctename;
    cte.definition = &c;
    if (!w->recursive) RETURN_IF_ERROR(define_cte(&cte));
    scope_->ctes.push_back(std::move(cte));
  }
  // With RECURSIVE all names are known first.
  for (Cte& cte : scope_->ctes)
    if (!cte.query) RETURN_IF_ERROR(define_cte(&cte));
  return {};
}

// Runs in the scope that has the WITH clause.
Status Analyzer::define_cte(Cte* cte) {
  const PgQuery__CommonTableExpr& c = *cte->definition;

  if (c.ctequery->node_case == PG_QUERY__NODE__NODE_MERGE_STMT)
    return fail(sqlstate::kFeatureNotSupported, "MERGE not supported in WITH query", c.location);
  const bool writes = c.ctequery->node_case != PG_QUERY__NODE__NODE_SELECT_STMT;
  if (writes && scope_->parent != nullptr)
    return fail(sqlstate::kFeatureNotSupported,
                "WITH clause containing a data-modifying statement must be at the top level",
                c.location);
  const size_t relations = relations_, locks = locking_clauses_;
  cte->begun = true;
  const Cte* waiting = std::exchange(scope_->defining, cte);
  ASSIGN_OR_RETURN(cte->query, query(c.ctequery));
  scope_->defining = waiting;
  RETURN_IF_ERROR(check_depth(*cte->query));
  cte->relations = relations_ - relations;
  Query& q = *cte->query;
  RETURN_IF_ERROR(q.recursive ? check_recursive_query(*this, *cte)
                              : name_cte_columns(*this, q, cte));
  RETURN_IF_ERROR(search_and_cycle(cte));

  bool has_effects = writes || locking_clauses_ != locks, correlated = false;
  visit_query(q, [&](Expr& e, uint32_t depth) {
    has_effects |= is_volatile_call(e);
    correlated |= e.kind == ExprKind::kColumn && e.levels_up > depth;
  });
  const bool worth_keeping =
      q.recursive || c.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways;
  if (!has_effects && (correlated || !worth_keeping)) {
    if (!correlated && c.ctematerialized != PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever)
      q.may_share = std::make_shared<SharedCte>(SharedCte{cte->name, false});
    return {};
  }
  q.shared = std::make_shared<SharedCte>(SharedCte{cte->name, correlated});
  if (correlated) scope_->query->correlated_ctes.push_back(q.shared);
  if (writes) scope_->query->writing_ctes.push_back(clone_query(q));
  return {};
}

// A reference from inside the query itself. `levels`: up to the scope of the WITH clause.
Result<Relation> Analyzer::work_table(Cte* cte, uint32_t levels, int32_t location) {
  const PgQuery__CommonTableExpr& c = *cte->definition;
  Scope* own = scope_;
  for (uint32_t i = 1; i < levels; ++i) own = own->parent;
  if (own->parent->defining != cte)
    return fail(sqlstate::kFeatureNotSupported,
                "mutual recursion between WITH items is not implemented", c.location);
  const std::string subject = "recursive query \"" + cte->name + "\" ";
  if (c.ctequery->node_case != PG_QUERY__NODE__NODE_SELECT_STMT)
    return fail(sqlstate::kInvalidRecursion, subject + "must not contain data-modifying statements",
                c.location);
  if (c.ctequery->select_stmt->op != PG_QUERY__SET_OPERATION__SETOP_UNION)
    return fail(sqlstate::kInvalidRecursion,
                subject + "does not have the form non-recursive-term UNION [ALL] recursive-term",
                c.location);
  // How much of the UNION is analyzed tells where the reference is.
  Query& q = *own->query;
  const char* where = own->defining != nullptr || q.right ? "within a subquery"
                      : !q.left                           ? "within its non-recursive term"
                      : q.recursive                       ? "more than once"
                                                          : nullptr;
  if (where != nullptr)
    return fail(sqlstate::kInvalidRecursion, misplaced_reference(cte->name, where), location);
  q.recursive = true;
  for (Target& t : q.left->targets) {
    ASSIGN_OR_RETURN(t.expr, resolve_unknown(std::move(t.expr)));
  }
  RETURN_IF_ERROR(name_cte_columns(*this, *q.left, cte));
  Relation r;
  r.kind = Relation::Kind::kWorkTable;
  r.columns = cte->columns;
  r.function = make_column(0, 0, Type{oid::kBool, -1}, levels - 1);
  r.function->location = location;
  return r;
}

Result<Relation> Analyzer::cte_reference(Cte* cte, uint32_t levels, int32_t location) {
  const auto too_complex = [] {
    return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex)
        .with_hint("The queries of its WITH clause refer to each other too often.");
  };
  if (!cte->begun) {
    if (++forward_references_ > kForwardReferencesMax) return too_complex();
    Scope* const here = scope_;
    for (uint32_t i = 0; i < levels; ++i) scope_ = scope_->parent;
    Status defined = define_cte(cte);
    scope_ = here;
    --forward_references_;
    RETURN_IF_ERROR(defined);
  }
  if (!cte->query) return work_table(cte, levels, location);
  if (cte->columns.empty() && cte->query->command != Command::kSelect)
    return fail(sqlstate::kFeatureNotSupported,
                "WITH query \"" + cte->name + "\" does not have a RETURNING clause", location);
  // A few dozen queries that each name the one before twice make too many copies.
  relations_ += cte->relations;
  if (relations_ > kRelationsMax) return too_complex();
  Relation r;
  r.kind = Relation::Kind::kCte;
  r.subquery = clone_query(*cte->query);
  shift_outer_levels(*r.subquery, levels);
  r.columns = cte->columns;
  return r;
}

}  // namespace quorate::sql
