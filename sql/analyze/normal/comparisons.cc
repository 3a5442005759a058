// Operators, the syntax that stands for them, and sub-queries in expressions.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/normal/printer.h"
#include "sql/parse/spans.h"

namespace quorate::sql::normal {
namespace {

constexpr Type kTruth{oid::kBool};

Term applied(Printer& p, const OperatorUse& use, Terms operands) {
  const Callee op = resolve(p, use, operands);
  // The grammar would take the sign into the number.
  if (p.route.to_stored && operands.size() == 1 && operands[0].text == operands[0].value)
    operands[0].text = p.make.key(operands[0]);
  if (operands.size() == 1)
    return {Shape::kOperation, op.result,
            p.make.grouped(op.name + " " + p.make.operand(operands[0]))};
  Shape shape = Shape::kOperation;
  if (op.name == "+" || op.name == "-") shape = Shape::kSum;
  if (op.name == "*" || op.name == "/" || op.name == "%") shape = Shape::kProduct;
  return {shape, op.result,
          p.make.grouped(fmt::format("{} {} {}", p.make.operand(operands[0], shape, true), op.name,
                                     p.make.operand(operands[1], shape)))};
}

// Casts each pair of fields, and gives the operator's name. Empty if they need different schemas.
std::string resolve_fields(Printer& p, const OperatorUse& use, Terms& left, Terms& right) {
  insist(left.size() == right.size());
  std::string name;
  for (size_t i = 0; i < left.size(); ++i) {
    Terms pair{std::move(left[i]), std::move(right[i])};
    const std::string own = resolve(p, use, pair).name;
    name = i == 0 || own == name ? own : "";
    left[i] = std::move(pair[0]);
    right[i] = std::move(pair[1]);
  }
  return name;
}

// (a, b) < (c, d) as a < c OR (a = c AND b < d).
Term ordered_by_fields(Printer& p, const OperatorUse& use, const Terms& left, const Terms& right) {
  Term rest = applied(p, use, {left.back(), right.back()});
  for (size_t i = left.size() - 1; i-- > 0;) {
    const auto by = [&](std::string name) {
      return applied(p, {std::move(name), use.location}, {left[i], right[i]});
    };
    rest = connected(p, Shape::kOr,
                     {by(use.name.substr(0, 1)), connected(p, Shape::kAnd, {by("="), rest})});
  }
  return rest;
}

// Two ROW(...) are compared field by field.
Term compared(Printer& p, const OperatorUse& use, Term left, Term right) {
  if (left.shape != Shape::kRow || right.shape != Shape::kRow)
    return applied(p, use, {std::move(left), std::move(right)});

  if (use.name == "=" || use.name == "<>" || left.parts.size() == 1) {
    insist(left.parts.size() == right.parts.size());
    Terms each;
    for (size_t i = 0; i < left.parts.size(); ++i)
      each.push_back(applied(p, use, {left.parts[i], right.parts[i]}));
    return connected(p, use.name == "=" ? Shape::kAnd : Shape::kOr, std::move(each));
  }
  const std::string name = resolve_fields(p, use, left.parts, right.parts);
  if (name.empty()) return ordered_by_fields(p, use, left.parts, right.parts);
  return {
      Shape::kOpen, kTruth,
      fmt::format("({} {} {})", p.make.row(left.parts).text, name, p.make.row(right.parts).text)};
}

Term quantified(Printer& p, OperatorUse use, bool all, Terms operands) {
  use.over_array = true;
  const Callee op = resolve(p, use, operands);
  std::string array = p.make.operand(operands[1]);
  if (operands[1].shape == Shape::kSubquery)
    array.append("::").append(p.meanings.type_name(operands[1].type));
  return {Shape::kOpen, kTruth,
          p.make.grouped(fmt::format("{} {} {} ({})", p.make.operand(operands[0]), op.name,
                                     all ? "ALL" : "ANY", array))};
}

// The items of an IN as one array, if they have a common type with what is looked for.
std::optional<Term> as_array(Printer& p, Oid sought, Terms items) {
  std::vector<Oid> types = types_of(items);
  types.insert(types.begin(), sought);
  const Result<Oid> common = common_type("", types);
  if (items.size() < 2 || !common.ok() || *common == oid::kRecord || array_type(*common) == 0)
    return std::nullopt;
  for (Oid type : types)
    if (!can_cast(type, *common, CastContext::kImplicit)) return std::nullopt;
  for (Term& t : items) t = p.make.coerced(std::move(t), *common);
  return p.make.array(items, Type{array_type(*common)});
}

// Items with columns are compared one by one.
Term in_list(Printer& p, const PgQuery__AExpr& e, const OperatorUse& use) {
  const bool negated = use.name == "<>";
  const Term left = expression(p, e.lexpr);
  Terms all, fixed, varying;
  for (const Node* n : NodeSpan(e.rexpr->list->items, e.rexpr->list->n_items)) {
    const size_t before = p.level->references;
    all.push_back(expression(p, n));
    (p.level->references == before ? fixed : varying).push_back(all.back());
  }
  const std::optional<Term> array = as_array(p, left.type.oid, std::move(fixed));
  // Each adds a level to the tree.
  constexpr size_t kStoredComparisonsMax = 100;
  insist(!p.route.to_stored || (array ? varying : all).size() <= kStoredComparisonsMax);
  Terms so_far;
  if (array) so_far.push_back(quantified(p, use, negated, {left, *array}));
  for (Term& item : array ? varying : all) {
    so_far.push_back(compared(p, use, left, std::move(item)));
    so_far = {connected(p, negated ? Shape::kAnd : Shape::kOr, so_far)};
  }
  return std::move(so_far[0]);
}

Term between(Printer& p, const PgQuery__AExpr& e, bool negated, bool symmetric) {
  const auto side = [&](const char* name, size_t bound) {
    return compared(p, {name, e.location}, expression(p, e.lexpr),
                    expression(p, e.rexpr->list->items[bound]));
  };
  const auto range = [&](size_t low) {
    return negated ? connected(p, Shape::kOr, {side("<", low), side(">", 1 - low)})
                   : connected(p, Shape::kAnd, {side(">=", low), side("<=", 1 - low)});
  };
  if (!symmetric) return range(0);
  return connected(p, negated ? Shape::kAnd : Shape::kOr, {range(0), range(1)});
}

Term distinct_values(Printer& p, const OperatorUse& use, Terms operands) {
  resolve(p, use, operands);
  return {Shape::kOperation, kTruth,
          p.make.grouped(p.make.operand(operands[0]) + " IS DISTINCT FROM " +
                         p.make.operand(operands[1]))};
}

Term distinct(Printer& p, const OperatorUse& use, bool negated, const Terms& operands) {
  for (const size_t side : {1, 0}) {
    if (operands[side].type.oid != oid::kUnknown || operands[side].value != "NULL") continue;
    const Term& other = operands[1 - side];
    if (!is_row_type(other.type.oid)) return null_test(p, other, negated ? "IS" : "IS NOT");
    return null_test(p, other, negated ? "IS NOT DISTINCT FROM" : "IS DISTINCT FROM");
  }
  Terms so_far;
  if (operands[0].shape == Shape::kRow && operands[1].shape == Shape::kRow) {
    insist(operands[0].parts.size() == operands[1].parts.size());
    for (size_t i = 0; i < operands[0].parts.size(); ++i) {
      so_far.push_back(distinct_values(p, use, {operands[0].parts[i], operands[1].parts[i]}));
      so_far = {connected(p, Shape::kOr, so_far)};
    }
  } else {
    so_far.push_back(distinct_values(p, use, operands));
  }
  return connected(p, negated ? Shape::kNot : Shape::kOr, std::move(so_far));
}

// Where the fields need operators of different schemas, the comparison moves into a sub-query.
Term compared_inside(Printer& p, const OperatorUse& use, const Terms& left,
                     std::string_view quantifier, const Selected& q) {
  Terms right;
  for (const Output& o : *q.outputs)
    right.push_back({Shape::kClosed, o.term.type, fmt::format("pg_compared_{}", right.size() + 1)});
  const std::string query = fmt::format("( SELECT {} FROM ({}) pg_compared({}))",
                                        compared(p, use, p.make.row(left), p.make.row(right)).text,
                                        q.text, listed(right));
  return {Shape::kOperation, kTruth, fmt::format("(true ={} {})", quantifier, query)};
}

// An aggregate or a volatile call would mean something else in a sub-query.
bool calls_function(const Node& n) {
  bool found = false;
  visit_messages(&n.base, [&](const ProtobufCMessage* m) {
    found |= m->descriptor == &pg_query__func_call__descriptor;
  });
  return found;
}

Term compared_with_query(Printer& p, const OperatorUse& use, const Node* tested,
                         std::string_view quantifier, const Node* query) {
  Terms left{expression(p, tested)}, right;
  if (left[0].shape == Shape::kRow) left = Terms(left[0].parts);
  const Selected q = select(p, *query->select_stmt, {.names_matter = false});
  for (const Output& o : *q.outputs) right.push_back({Shape::kClosed, o.term.type, ""});
  std::string op = resolve_fields(p, use, left, right);
  if (op.empty()) {
    insist(!calls_function(*tested));
    return compared_inside(p, use, left, quantifier, q);
  }
  op += quantifier;
  if (op == "= ANY") op = "IN";
  // PostgreSQL leaves these parentheses out even where that changes the meaning.
  const Shape shape = left[0].shape;
  const bool loose = p.reader.pretty && left[0].type == kTruth && shape > Shape::kClosed &&
                     shape != Shape::kSubquery;
  const std::string text = left.size() > 1 || loose ? in_parentheses(listed(left)) : left[0].text;
  return {Shape::kOperation, kTruth, fmt::format("({} {} ({}))", text, op, q.text)};
}

}  // namespace

Callee resolve(Printer& p, const OperatorUse& use, Terms& operands) {
  Callee op = p.meanings.operation(use, types_of(operands));
  for (size_t i = 0; i < operands.size(); ++i)
    operands[i] = p.make.coerced(std::move(operands[i]), op.arguments[i]);
  return op;
}

Term operator_expression(Printer& p, const PgQuery__AExpr& e) {
  const OperatorUse implied{string_of(e.name[e.n_name - 1]), e.location};
  const OperatorUse written{implied.name, e.location, &e};
  const auto both = [&] { return Terms{expression(p, e.lexpr), expression(p, e.rexpr)}; };
  switch (e.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
      return quantified(p, written, e.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL, both());
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
      return distinct(p, implied, e.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT, both());
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF: {
      Terms operands = both();
      resolve(p, implied, operands);
      return {Shape::kKeywordCall, operands[0].type, fmt::format("NULLIF({})", listed(operands))};
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
      return in_list(p, e, implied);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM:
      return between(p, e, implied.name.starts_with("NOT"), implied.name.ends_with("SYMMETRIC"));
    default:
      break;
  }
  if (e.lexpr == nullptr) return applied(p, written, {expression(p, e.rexpr)});
  if (e.lexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR &&
      e.rexpr->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
      e.rexpr->sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK)
    return compared_with_query(p, written, e.lexpr, "", e.rexpr->sub_link->subselect);
  return compared(p, written, expression(p, e.lexpr), expression(p, e.rexpr));
}

Term subquery_expression(Printer& p, const PgQuery__SubLink& s) {
  if (s.testexpr != nullptr) {
    const std::string name = s.n_oper_name > 0 ? string_of(s.oper_name[s.n_oper_name - 1]) : "=";
    const bool all = s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK;
    PgQuery__AExpr op = PG_QUERY__A__EXPR__INIT;
    op.kind = PG_QUERY__A__EXPR__KIND__AEXPR_OP;
    op.name = s.oper_name;
    op.n_name = s.n_oper_name;
    op.location = s.location;
    return compared_with_query(p, {name, s.location, s.n_oper_name > 1 ? &op : nullptr}, s.testexpr,
                               all ? " ALL" : " ANY", s.subselect);
  }
  const Selected q = select(p, *s.subselect->select_stmt, {.names_matter = false});
  if (s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK)
    return {Shape::kOperation, kTruth, fmt::format("(EXISTS ({}))", q.text)};
  insist(q.outputs->size() == 1);
  const Term& only = q.outputs->front().term;
  if (s.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK)
    return {.shape = Shape::kSubquery,
            .type = only.type,
            .text = in_parentheses(q.text),
            .fields = only.fields};
  const Oid array = array_type(only.type.oid);
  return {Shape::kOperation, Type{array != 0 ? array : only.type.oid},
          fmt::format("ARRAY({})", q.text)};
}

}  // namespace quorate::sql::normal
