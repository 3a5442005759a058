#include "sql/plan/rules/inline_functions.h"

#include "base/stack.h"
#include "sql/analyze/depth.h"
#include "sql/analyze/function_body.h"
#include "sql/plan/rules/rewrites.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// These bound the size and the depth that a statement can gain.
constexpr size_t kInlinedCallsMax = 100, kInlinedNestingMax = 8, kInlinedDepthMax = 50;
constexpr size_t kInlinedArgumentNodesMax = 64;
constexpr uint32_t kNumbersPerBody = INT32_MAX / (kInlinedCallsMax + 1);

// The last argument of a call names the routine.
std::span<ExprPtr> inputs_of(Expr& call) {
  return std::span(call.args).first(call.args.size() - 1);
}

// An argument is computed wherever the body names it, perhaps never.
bool can_be_copied(const ExprPtr& argument) {
  bool plain = count_nodes(*argument) <= kInlinedArgumentNodesMax &&
               !is_row_type(stored_as(argument->type.oid));
  walk(*argument, [&](const Expr& x) {
    plain = plain && !x.subquery && !is_volatile_call(x) && x.kind != ExprKind::kAggregate &&
            x.kind != ExprKind::kWindow && x.kind != ExprKind::kSetReturning;
  });
  return plain;
}

// Whether the body gives exactly this, so that the call would convert nothing.
bool gives_as_declared(const Expr& e, Type declared) {
  return e.type.oid == declared.oid &&
         (declared.typmod == -1 || declared.typmod == e.type.typmod) &&
         !is_row_type(stored_as(declared.oid));
}

// Puts the call's arguments in place of the parameters. `deeper`: the body becomes a sub-query.
void bind_arguments(Query& body, Expr& call, bool deeper) {
  visit_places(body, [&](ExprPtr& e, uint32_t depth) {
    e->location = -1;  // it is one in another text
    if (e->kind != ExprKind::kParam) return true;
    const ExprPtr parameter = clone(*e);
    replace_column(e, *call.args[e->index], depth + (deeper ? 1 : 0));
    copy_collation(*parameter, e.get());
    return false;
  });
}

// Whether the expression is null if that parameter is.
bool is_null_with_parameter(const Expr& e, uint32_t parameter) {
  check_stack();
  if (e.kind == ExprKind::kParam) return e.index == parameter;
  const bool strict = e.kind == ExprKind::kNot || e.kind == ExprKind::kCast ||
                      (e.kind == ExprKind::kCall && e.function != nullptr && e.function->strict);
  return strict && std::ranges::any_of(e.args, [parameter](const ExprPtr& arg) {
           return is_null_with_parameter(*arg, parameter);
         });
}

// The test that keeps the body of a STRICT function from running for a null, over the parameters;
// or null. A body that is one `value` needs it only for the parameters that do not make it null.
ExprPtr inputs_are_given(const RoutineDescriptor& routine, Expr& call, const Expr* value) {
  std::vector<ExprPtr> tests;
  for (uint32_t i = 0; routine.strict && i < inputs_of(call).size(); ++i) {
    const Expr& input = *call.args[i];
    const bool is_null = is_constant(input) && input.value.is_null();
    if (!is_null && (is_constant(input) || (value && is_null_with_parameter(*value, i)))) continue;
    ExprPtr parameter = make_expr(ExprKind::kParam, input.type.oid);
    parameter->index = i;
    tests.push_back(make_test(ExprKind::kIsNotNull, std::move(parameter)));
  }
  return all_of(std::move(tests));
}

class FunctionInliner {
 public:
  FunctionInliner(AnalyzeContext& context, TableUses* used) : context_(context), used_(used) {}

  void visit(Query& top) {
    for_each_query(top, [this](Query& q) {
      for (Relation& r : q.relations) inline_rows(r);
      const PlaceVisitor each = [this](ExprPtr& e, uint32_t depth) {
        return depth == 0 && !inline_value(e);
      };
      // The select list of a grouped query must go on matching its keys.
      visit_places(q.where, each);
      for (Relation& r : q.relations) visit_places(r.policy, each);
      if (q.from) visit_joins(*q.from, each);
      if (q.has_aggregates || q.command != Command::kSelect) return;
      for (Target& t : q.targets) visit_places(t.expr, each);
    });
  }

 private:
  struct Body {
    RoutinePtr routine;
    std::unique_ptr<Query> query;
    AnalyzeContext analysis;
  };

  static void visit_joins(FromNode& n, const PlaceVisitor& each) {
    if (n.relation) return;
    visit_places(n.condition, each);
    visit_joins(*n.left, each);
    visit_joins(*n.right, each);
  }

  std::optional<Body> body_of(Expr& call) {
    const Oid oid = called_routine(call);
    const RoutinePtr r = oid != 0 ? find_routine(*context_.catalog, oid) : nullptr;
    if (r == nullptr || r->routine_kind != RoutineKind::kFunction ||
        r->language != Language::kSql || r->volatility == 'v' || r->security_definer ||
        r->leakproof || !r->settings.empty() ||
        !std::ranges::all_of(inputs_of(call), can_be_copied) ||
        std::ranges::count(open_, oid) > 0 || open_.size() >= kInlinedNestingMax ||
        ++calls_ > kInlinedCallsMax)
      return std::nullopt;
    const auto statements = parse(r->statements());
    if (!statements.ok() || statements->size() != 1) return std::nullopt;
    const ParsedStatement& parsed = statements->front();
    if (!parsed.is_query() || parsed.is_call() || parsed.tag() != "SELECT" ||
        !parsed.as_of().empty())
      return std::nullopt;
    Body body{r, nullptr, context_};
    InputsAsParameters inputs(*r, call);
    body.analysis.variables = &inputs;
    body.analysis.params.clear();
    body.analysis.infer_params = false;
    body.analysis.used_tables.clear();
    auto query = analyze(parsed, body.analysis);
    body.analysis.variables = nullptr;
    // A constant such as 'now' would keep the whole statement out of the cache.
    if (!query.ok() || has_effects(**query) || has_outer_aggregates(**query) ||
        (body.analysis.uncacheable && !context_.uncacheable) ||
        !check_depth(**query, kTreeDepthMax - kInlinedDepthMax).ok())
      return std::nullopt;
    body.query = std::move(*query);
    // Sub-queries with the same number count as copies of each other, and each analysis starts at 1.
    visit_query(*body.query, [this](Expr& e, uint32_t) {
      if (e.subquery && e.index != 0) e.index += static_cast<uint32_t>(calls_) * kNumbersPerBody;
    });
    return body;
  }

  // The statement takes over what the body needs, and the body's own calls are inlined.
  void adopt(Body& body) {
    MARK("sql: rule inline_functions");
    for (TableUses* list : {used_, &context_.named_tables})
      std::ranges::copy(body.analysis.used_tables, std::back_inserter(*list));
    context_.policy_reads_tables |= body.analysis.policy_reads_tables;
    open_.push_back(body.routine->oid);
    visit(*body.query);
    open_.pop_back();
  }

  void inline_rows(Relation& r) {
    if (r.kind != Relation::Kind::kFunction || r.rows_from || r.with_ordinality ||
        r.function->kind != ExprKind::kSetReturning)
      return;
    std::optional<Body> body = body_of(*r.function);
    if (!body) return;
    size_t column = 0;
    for (const Target& t : body->query->targets) {
      if (t.hidden) continue;
      if (column == r.columns.size() || !gives_as_declared(*t.expr, r.columns[column++].type))
        return;
    }
    // A WITH query that runs once must not come to depend on a row. Inside another body, any
    // argument may still turn into a column.
    bool varies = !open_.empty(), shares = false;
    for (const ExprPtr& input : inputs_of(*r.function))
      varies |= find_kind(*input, ExprKind::kColumn) != nullptr;
    for_each_query(*body->query, [&](Query& q) { shares |= q.shared != nullptr; });
    if (column != r.columns.size() || (varies && shares)) return;
    adopt(*body);
    if (ExprPtr given = inputs_are_given(*body->routine, *r.function, nullptr)) {
      body->query = wrap_query(std::move(body->query));
      body->query->where = std::move(given);
    }
    bind_arguments(*body->query, *r.function, true);
    r.kind = Relation::Kind::kSubquery;
    r.subquery = std::move(body->query);
    r.function.reset();
  }

  // An index or a partition key serves only an expression that is written like its own.
  bool is_in_a_key(Oid routine) const {
    const auto calls_it = [&](const std::string& sql) {
      return std::ranges::count(routines_called(sql), routine) > 0;
    };
    return std::ranges::any_of(*used_, [&](const TableUse& use) {
      const TablePtr table = context_.catalog->table(use.table);
      if (table == nullptr) return false;
      if (table->partition_key && std::ranges::any_of(table->partition_key->columns, calls_it,
                                                      &PartitionColumn::expression_sql))
        return true;
      return std::ranges::any_of(table->indexes, [&](const IndexDescriptor& index) {
        return calls_it(index.predicate_sql) ||
               std::ranges::any_of(index.columns, calls_it, &IndexColumn::expression_sql);
      });
    });
  }

  bool inline_value(ExprPtr& call) {
    // Without a table there are no rows to save calls for.
    if (call->kind != ExprKind::kCall || used_->empty() || called_routine(*call) == 0) return false;
    if (is_in_a_key(called_routine(*call))) {
      mark_immutable_calls(*call, context_.catalog);
      return false;
    }
    std::optional<Body> body = body_of(*call);
    if (!body || !is_one_expression(*body->query) ||
        !gives_as_declared(*body->query->targets[0].expr, call->type))
      return false;
    adopt(*body);
    ExprPtr& value = body->query->targets[0].expr;
    if (ExprPtr given = inputs_are_given(*body->routine, *call, value.get()))
      value = make_case(std::move(given), std::move(value));
    bind_arguments(*body->query, *call, false);
    // A column or a cast would bring a type modifier that the call does not have.
    if (value->type != call->type) return false;
    copy_collation(*call, value.get());
    value->location = call->location;
    call = std::move(value);
    return true;
  }

  AnalyzeContext& context_;
  TableUses* used_;
  std::vector<Oid> open_;  // the functions whose bodies are being visited
  size_t calls_ = 0;
};

}  // namespace

void inline_functions(Query& statement, AnalyzeContext& context, TableUses* used) {
  // Calls in a read of the past are checked against today's functions when they run.
  if (context.present != nullptr || context.new_table != 0 || context.catalog == nullptr) return;
  bool calls = false;
  visit_query(statement, [&](Expr& e, uint32_t) { calls = calls || called_routine(e) != 0; });
  if (!calls) return;
  FunctionInliner(context, used).visit(statement);
  normalize(used);
}

}  // namespace quorate::sql
