#include "sql/analyze/function_body.h"

#include "sql/analyze/query_walk.h"
#include "sql/analyze/stored_expr.h"

namespace quorate::sql {
namespace {

// How many bodies are read for one expression. It also ends a recursion.
constexpr size_t kBodiesReadMax = 32;

void mark_calls_within(Expr& e, const CatalogPtr& catalog, size_t* bodies_left);

bool has_immutable_body(const Expr& call, const CatalogPtr& catalog, size_t* bodies_left) {
  const RoutinePtr r = find_routine(*catalog, called_routine(call));
  if (r == nullptr || r->routine_kind != RoutineKind::kFunction || r->language != Language::kSql ||
      r->security_definer || !r->settings.empty() || *bodies_left == 0)
    return false;
  --*bodies_left;
  const auto statements = parse(r->statements());
  if (!statements.ok() || statements->size() != 1 || statements->front().tag() != "SELECT" ||
      !statements->front().is_query())
    return false;
  const SchemaDescriptor& schema = *catalog->schema(r->parent);
  const IoContext io;
  InputsAsParameters inputs(*r, call);
  AnalyzeContext context;
  context.catalog = catalog;
  context.database = schema.database;
  context.search_path = {schema.name, "public"};
  context.io = &io;
  context.variables = &inputs;
  const Result<std::unique_ptr<Query>> body = analyze(statements->front(), context);
  if (!body.ok() || context.uncacheable || !is_one_expression(**body)) return false;
  Expr& value = *(*body)->targets[0].expr;
  mark_calls_within(value, catalog, bodies_left);
  return is_immutable(value) && is_immutable_cast(value.type.oid, call.type.oid);
}

void mark_calls_within(Expr& e, const CatalogPtr& catalog, size_t* bodies_left) {
  visit_expr(e, [&](Expr& x, uint32_t) {
    if (x.kind == ExprKind::kCall && called_routine(x) != 0 &&
        x.function->volatility != Volatility::kImmutable &&
        has_immutable_body(x, catalog, bodies_left))
      x.function = as_immutable_routine(*x.function);
  });
}

}  // namespace

bool is_one_expression(const Query& q) {
  bool plain = q.relations.empty() && !q.where && q.targets.size() == 1 && !q.has_aggregates &&
               !q.has_windows && !q.has_set_returning && !q.limit && !q.offset;
  if (plain) walk(*q.targets[0].expr, [&plain](const Expr& e) { plain &= !e.subquery; });
  return plain;
}

void mark_immutable_calls(Expr& e, const CatalogPtr& catalog) {
  size_t bodies_left = kBodiesReadMax;
  if (catalog != nullptr) mark_calls_within(e, catalog, &bodies_left);
}

}  // namespace quorate::sql
