#include "sql/analyze/view_calls.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"

namespace quorate::sql {
namespace {

// In ViewDefinition::constants, below all its other keys.
int32_t casts_key(int32_t location) { return INT32_MIN + location; }

}  // namespace

void note_polymorphic_casts(ViewDefinition* view, int32_t location, std::span<const Oid> declared,
                            std::span<const Oid> given, std::span<const Oid> settled) {
  if (view == nullptr || location < 0) return;
  std::string casts;
  for (size_t i = 0; i < declared.size(); ++i)
    if (is_polymorphic(declared[i]) && settled[i] != given[i])
      casts += fmt::format(" {}={}", i, settled[i]);
  if (!casts.empty()) view->constants[casts_key(location)] = {oid::kText, std::move(casts)};
}

Oid CallBrackets::argument_type(int32_t location, size_t argument, Oid declared) const {
  const auto found = view_.constants.find(casts_key(location));
  if (found == view_.constants.end()) return declared;
  const std::string &casts = found->second.text, label = fmt::format(" {}=", argument);
  const size_t at = casts.find(label);
  return at == casts.npos ? declared
                          : static_cast<Oid>(std::stoul(casts.substr(at + label.size())));
}

// OPERATOR(s.*) binds like any other operator, not like *.
void CallBrackets::add(const PgQuery__AExpr& e, const RoutineDescriptor& r, bool qualified) {
  if (is_overloaded(r))
    enclose(e, argument_type(e.location, 0, r.parameters.front().type),
            argument_type(e.location, r.parameters.size() - 1, r.parameters.back().type));
  else if (qualified)
    enclose(e);
}

void CallBrackets::enclose(const PgQuery__AExpr& e, Oid left_cast, Oid right_cast) {
  const size_t op = token_at_location(tokens_, e.location);
  const size_t right =
      1 +
      (tokens_[op].kind == PG_QUERY__TOKEN__OPERATOR ? closing_parenthesis(tokens_, op + 1) : op);
  const size_t begin = e.lexpr != nullptr ? expression_begin(tokens_, op, e.lexpr) : op,
               end = expression_end(sql_, tokens_, right, e.rexpr);
  wrap(begin, end, 0);
  if (begin != op) wrap(begin, op, left_cast);
  wrap(right, end, right_cast);
}

void CallBrackets::add(const PgQuery__FuncCall& f, const RoutineDescriptor& r) {
  if (!is_overloaded(r)) return;
  std::vector<RoutineParameter> inputs = r.parameters;
  std::erase_if(inputs, [](const RoutineParameter& p) { return !p.is_input(); });
  size_t at = token_at_location(tokens_, f.location) + 2 * f.n_funcname - 1;  // before an argument
  for (size_t i = 0; i < f.n_args; ++i) {
    const int word = tokens_[++at].kind;
    at += word == PG_QUERY__TOKEN__DISTINCT || word == PG_QUERY__TOKEN__ALL ||
          word == PG_QUERY__TOKEN__VARIADIC;
    const Node* value = f.args[i];
    auto p = inputs.begin() + static_cast<ptrdiff_t>(std::min(i, inputs.size() - 1));
    if (value->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      p = std::ranges::find(inputs, text_of(value->named_arg_expr->name), &RoutineParameter::name);
      CHECK(p != inputs.end());
      value = value->named_arg_expr->arg;
      at += 2;
    }
    const size_t end = expression_end(sql_, tokens_, at, value);
    const bool element = p->mode == ParameterMode::kVariadic && !f.func_variadic;
    wrap(at, end, argument_type(f.location, i, element ? element_type(p->type) : p->type));
    at = end;
  }
}

void CallBrackets::pass_to(std::string_view function, size_t begin, size_t end) {
  wrap(begin, end, 0);
  std::string& before = around_[begin].first;
  before.insert(before.size() - 1, function);
}

std::string CallBrackets::around(size_t token, const std::string& text) const {
  const auto found = around_.find(token);
  return found == around_.end() ? text : found->second.first + text + found->second.second;
}

// Then another routine of the schema may fit the arguments better.
bool CallBrackets::is_overloaded(const RoutineDescriptor& r) const {
  return catalog_.objects(ObjectKind::kRoutine, r.parent, r.name).size() > 1;
}

void CallBrackets::wrap(size_t begin, size_t end, Oid cast) {
  const bool casts = cast != 0 && !is_polymorphic(cast) && !type_info(cast).is_pseudo();
  if (around_[begin].first.empty() && tokens_[begin - 1].is_keyword &&
      tokens_[begin - 1].end == tokens_[begin].start)
    around_[begin].first = " ";
  around_[begin].first += casts ? "CAST(" : "(";
  around_[end - 1].second.insert(
      0, !casts ? ")"
                : " AS " +
                      (is_user_type(cast) || is_extension_type(cast) ? format_type(cast)
                                                                     : type_text(Type{cast})) +
                      ")");
}

}  // namespace quorate::sql
