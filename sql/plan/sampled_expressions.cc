#include "sql/plan/sampled_expressions.h"

#include "sql/analyze/stored_expr.h"
#include "sql/catalog/gin.h"
#include "sql/plan/conditions.h"
#include "sql/plan/table_expressions.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

constexpr size_t kSampledExpressionsMax = 32, kSampledNodesMax = 32;

bool is_quick_node(const Expr& e) {
  constexpr std::string_view kOperators[] = {"+",  "-",  "*",   "/",  "%",
                                             "||", "->", "->>", "#>", "#>>"};
  constexpr std::string_view kFunctions[] = {
      "abs",   "btrim",  "date",      "date_part", "date_trunc", "extract", "floor",
      "left",  "length", "lower",     "md5",       "mod",        "reverse", "right",
      "round", "substr", "substring", "timezone",  "upper"};
  if (is_user_type(e.type.oid)) return false;
  if (e.function == nullptr || is_comparison(e)) return true;
  return e.op != nullptr ? std::ranges::count(kOperators, e.op->name) > 0
                         : std::ranges::count(kFunctions, e.function->name) > 0;
}

std::optional<SampledExpression> sampled_expression(const std::string& sql, const TablePtr& table,
                                                    const CatalogPtr& catalog) {
  const Result<ExprPtr> bound = bind_stored(sql, table, catalog);
  if (!bound.ok() || !is_immutable(**bound)) return std::nullopt;
  bool quick = true;
  size_t nodes = 0;
  walk(**bound,
       [&](const Expr& e) { quick = quick && is_quick_node(e) && ++nodes <= kSampledNodesMax; });
  if (!quick) return std::nullopt;
  Result<CompiledExpr> compiled = compile_over_row(**bound);
  if (!compiled.ok()) return std::nullopt;
  const auto value = [expr = std::move(*compiled),
                      context = std::make_shared<EvalContext>()](std::span<const Datum> row) {
    Frame frame;
    frame.row = row;
    frame.context = context.get();
    Datum out;
    return expr.eval(frame, &out) ? std::move(out).own() : Datum::null();
  };
  return SampledExpression{sql, (*bound)->type, value};
}

}  // namespace

std::vector<SampledExpression> sampled_expressions(const TablePtr& table,
                                                   const CatalogPtr& catalog) {
  std::vector<SampledExpression> out;
  const auto add = [&](const std::string& sql) {
    if (out.size() == kSampledExpressionsMax ||
        std::ranges::count(out, sql, &SampledExpression::sql))
      return;
    if (auto e = sampled_expression(sql, table, catalog)) out.push_back(std::move(*e));
  };
  for (const IndexDescriptor& index : table->indexes)
    for (const IndexColumn& key : index.columns)
      if (key.column == 0 && is_btree(index)) add(key.expression_sql);
  for (const StatisticsHint& hint : table->hints.statistics)
    if (hint.target != 0) std::ranges::for_each(hint.expressions, add);
  return out;
}

}  // namespace quorate::sql
