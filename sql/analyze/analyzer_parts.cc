// Assignment to fields and subscripts of a column, in UPDATE and INSERT.
//
// Each one is a call that takes the old value and gives the new one. Several of them on one column
// are nested, the first one innermost.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "fmt/format.h"
#include "sql/analyze/analyzer.h"
#include "values/functions/special_calls.h"

namespace quorate::sql {
namespace {

constexpr size_t kAssignedPartsMax = 200;

bool is_part_assignment(const Expr& e) {
  return e.function == jsonb_assignment() || e.function == field_assignment() ||
         e.function == array_assignment(true) || e.function == array_assignment(false);
}

bool is_subscript(const Node* step) { return step->node_case == PG_QUERY__NODE__NODE_A_INDICES; }

}  // namespace

class PartAssigner {
 public:
  PartAssigner(Analyzer& a, const PgQuery__ResTarget& target, ExprPtr value)
      : a_(a),
        location_(target.location),
        name_(target.name),
        steps_(target.indirection, target.n_indirection),
        value_(std::move(value)) {}

  // `whole` with the part that the remaining steps lead to replaced.
  Result<ExprPtr> assign(ExprPtr whole, Type type) {
    auto call = std::make_unique<Expr>();
    call->kind = ExprKind::kCall;
    call->location = whole->location = location_;
    call->type = base_type(type);
    whole = as_base_type(std::move(whole));
    const bool subscripted = is_subscript(steps_[0]);
    ASSIGN_OR_RETURN(const ExprPtr part, subscripted ? element(std::move(whole), call.get())
                                                     : field(std::move(whole), call.get()));
    ASSIGN_OR_RETURN(ExprPtr value, steps_.empty() ? leaf(part->type, subscripted)
                                                   : assign(clone(*part), part->type));
    call->args.push_back(std::move(value));
    return a_.coerce(std::move(call), type, CastContext::kAssignment);
  }

  Type part_type;  // set by assign()

 private:
  // These two fill in the call but for the new value, and give the part's old value.
  Result<ExprPtr> field(ExprPtr whole, Expr* call) {
    if (steps_[0]->node_case == PG_QUERY__NODE__NODE_A_STAR)
      return a_.fail(sqlstate::kFeatureNotSupported,
                     "row expansion via \"*\" is not supported here", location_);
    const std::string name = string_of(steps_[0]), type = format_type(whole->type.oid);
    const std::string start =
        fmt::format("cannot assign to field \"{}\" of column \"{}\" because ", name, name_);
    const auto fields = fields_of(*whole);
    if (!fields)
      return a_.fail(sqlstate::kDatatypeMismatch,
                     start + "its type " + type + " is not a composite type", location_);
    const auto at = std::ranges::find(*fields, name, &RowField::name);
    if (at == fields->end())
      return a_.fail(sqlstate::kUndefinedColumn,
                     start + "there is no such column in data type " + type, location_);
    name_ = name;
    steps_ = steps_.subspan(1);
    call->function = field_assignment();
    ASSIGN_OR_RETURN(call->args.emplace_back(), a_.repeat(*whole));
    call->args.push_back(make_const(Type{oid::kInt4}, Datum::of_int(at - fields->begin())));
    return a_.field(std::move(whole), name);
  }

  Result<ExprPtr> element(ExprPtr whole, Expr* call) {
    const std::span<Node* const> run(steps_.begin(),
                                     std::ranges::find_if_not(steps_, is_subscript));
    steps_ = steps_.subspan(run.size());
    if (call->type.oid == oid::kInt2Vector || call->type.oid == oid::kOidVector ||
        call->type.oid == oid::kName)
      return a_.unsupported("this assignment to a part of a column", location_);
    if (call->type.oid == oid::kJsonb) {
      call->function = jsonb_assignment();
      call->args.push_back(std::move(whole));
      for (const Node* step : run) {
        ASSIGN_OR_RETURN(call->args.emplace_back(), a_.jsonb_subscript(step, location_));
      }
      return make_const(call->type, Datum::null());  // it has no fields to go on with
    }
    ASSIGN_OR_RETURN(ExprPtr access, a_.subscripts(std::move(whole), run.data(), run.size()));
    call->function = array_assignment(access->slice);
    ASSIGN_OR_RETURN(const ExprPtr copy, a_.repeat(*access));
    call->args = std::move(copy->args);
    return access;
  }

  Result<ExprPtr> leaf(Type type, bool subscripted) {
    if (!value_)
      return a_.fail(sqlstate::kFeatureNotSupported,
                     subscripted ? "cannot set an array element to DEFAULT"
                                 : "cannot set a subfield to DEFAULT",
                     location_);
    part_type = type;
    const Oid given = value_->type.oid;
    ASSIGN_OR_RETURN(ExprPtr value, a_.coerce(std::move(value_), type, CastContext::kAssignment));
    if (value) return value;
    const std::string subject = subscripted ? "subscripted assignment to \"" + name_ + "\" requires"
                                            : "subfield \"" + name_ + "\" is of";
    return a_
        .fail(sqlstate::kDatatypeMismatch,
              fmt::format("{} type {} but expression is of type {}", subject, format_type(type.oid),
                          format_type(given)),
              location_)
        .with_hint("You will need to rewrite or cast the expression.");
  }

  Analyzer& a_;
  const int32_t location_;
  std::string name_;
  std::span<Node* const> steps_;
  ExprPtr value_;
};

Status Analyzer::assign_part(const PgQuery__ResTarget& target, uint32_t column, ExprPtr whole,
                             ExprPtr value, std::vector<Assignment>* out) {
  const Type type = whole->type;
  auto at = std::ranges::find(*out, column, &Assignment::column);
  size_t parts = target.n_indirection;
  if (at == out->end()) {
    at = out->insert(at, {column, nullptr});
  } else {
    whole = std::move(at->expr);
    // A domain is checked after the last assignment.
    if (whole->kind == ExprKind::kCast) whole = std::move(whole->args[0]);
    if (!is_part_assignment(*whole))
      return fail(sqlstate::kSyntaxError,
                  "multiple assignments to same column \"" + text_of(target.name) + "\"");
    for (const Expr* e = whole.get(); is_part_assignment(*e); e = e->args[0].get()) ++parts;
  }
  if (parts > kAssignedPartsMax)
    return fail(sqlstate::kStatementTooComplex, "statement too complex");
  const Place before = std::exchange(scope_->place, Place::kUpdate);
  ASSIGN_OR_RETURN(at->expr,
                   PartAssigner(*this, target, std::move(value)).assign(std::move(whole), type));
  scope_->place = before;
  return {};
}

Result<Type> Analyzer::part_type(const PgQuery__ResTarget& target, Type column) {
  PartAssigner trial(*this, target, make_const(Type{}, Datum::null()));
  const Place before = std::exchange(scope_->place, Place::kInsert);
  RETURN_IF_ERROR(trial.assign(make_const(column, Datum::null()), column).status());
  scope_->place = before;
  return trial.part_type;
}

Status Analyzer::join_inserted_parts(Node* const* targets) {
  Query& q = *scope_->query;
  const TableDescriptor& table = target_table();
  q.source = wrap_query(std::move(q.source));
  const ScopeGuard scope(*this, q.source.get());
  std::vector<Assignment> columns;
  for (size_t i = 0; i < q.insert_columns.size(); ++i) {
    const PgQuery__ResTarget& target = *targets[i]->res_target;
    const uint32_t column = q.insert_columns[i];
    ExprPtr value = std::move(q.source->targets[i].expr);
    if (target.n_indirection == 0)
      columns.push_back({column, std::move(value)});
    else
      RETURN_IF_ERROR(assign_part(target, column,
                                  make_const(table.columns[column].type, Datum::null()),
                                  std::move(value), &columns));
  }
  q.insert_columns.clear();
  q.source->targets.clear();
  for (Assignment& a : columns) {
    q.insert_columns.push_back(a.column);
    q.source->targets.push_back({std::move(a.expr), table.columns[a.column].name});
  }
  return {};
}

}  // namespace quorate::sql
