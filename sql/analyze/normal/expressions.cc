// Expressions other than operators, calls and references.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/normal/printer.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

Term case_expression(Printer& p, const PgQuery__CaseExpr& c) {
  std::string text = p.layout.line() + "CASE" + Layout::indent(kItemIndent);
  Term tested;
  if (c.arg != nullptr) {
    tested = p.make.typed(expression(p, c.arg));
    text.append(" ").append(std::exchange(tested.text, ""));
  }
  Terms results{c.defresult != nullptr ? expression(p, c.defresult) : p.make.constant(nullptr)};
  for (const Node* n : NodeSpan(c.args, c.n_args))
    results.push_back(expression(p, n->case_when->result));
  const Type type = p.make.unify(results);
  const std::string line = p.layout.line(" ");
  for (size_t i = 0; i < c.n_args; ++i) {
    const PgQuery__CaseWhen& w = *c.args[i]->case_when;
    text += line + "WHEN ";
    if (c.arg != nullptr) {
      Terms operands{tested, expression(p, w.expr)};
      resolve(p, {"=", w.location}, operands);
      // There is no place for the cast that keeps an extension's operator away.
      insist(!p.route.to_stored || !is_extension_type(base_type(tested.type).oid) ||
             is_extension_type(operands[0].type.oid));
      text += operands[1].quiet();
    } else {
      text += condition(p, w.expr);
    }
    text += " THEN " + results[i + 1].text;
  }
  text += line + "ELSE " + results[0].text + Layout::indent(-kItemIndent) + line + "END";
  return {Shape::kClosed, type, std::move(text)};
}

// `wanted`: the array type of a cast around it, which goes to the elements.
Term array_expression(Printer& p, const PgQuery__AArrayExpr& a, std::optional<Type> wanted) {
  check_stack();
  Terms elements;
  bool nested = false;
  for (const Node* n : NodeSpan(a.elements, a.n_elements)) {
    elements.push_back(n->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR
                           ? array_expression(p, *n->a_array_expr, wanted)
                           : expression(p, n));
    const Oid type = elements.back().type.oid;
    nested |= element_type(type) != 0 && array_type(type) == 0;
  }
  if (!wanted) {
    insist(!elements.empty());
    const Type common = p.make.unify(elements);
    return p.make.array(elements, {nested ? common.oid : array_type(common.oid), common.typmod});
  }
  const Type each{nested ? wanted->oid : element_type(wanted->oid), wanted->typmod};
  for (Term& t : elements) t = p.make.cast(std::move(t), each, true);
  return p.make.array(elements, elements.empty() ? Type{wanted->oid} : *wanted);
}

Term cast_expression(Printer& p, const PgQuery__TypeCast& c) {
  const Type type = p.meanings.type(*c.type_name), base = base_type(type);
  // In a stored text the elements have their casts already.
  const bool of_elements = c.arg->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR &&
                           element_type(base.oid) != 0 &&
                           (!p.route.from_stored || c.arg->a_array_expr->n_elements == 0);
  return p.make.cast(
      of_elements ? array_expression(p, *c.arg->a_array_expr, base) : expression(p, c.arg), type,
      true);
}

Term choice(Printer& p, std::string_view keyword, NodeSpan nodes) {
  Terms terms = expressions(p, nodes);
  const Type type = p.make.unify(terms);
  return {Shape::kKeywordCall, type, fmt::format("{}({})", keyword, listed(terms))};
}

Term truth_test(Printer& p, const PgQuery__BooleanTest& t) {
  constexpr const char* kWords[] = {"TRUE",      "NOT TRUE", "FALSE",
                                    "NOT FALSE", "UNKNOWN",  "NOT UNKNOWN"};
  const Term tested = p.make.coerced(expression(p, t.arg), oid::kBool);
  return {Shape::kOperation, Type{oid::kBool},
          p.make.grouped(p.make.quiet_operand(tested) + " IS " +
                         kWords[t.booltesttype - PG_QUERY__BOOL_TEST_TYPE__IS_TRUE])};
}

Term value_keyword(Printer& p, const Node* n) {
  std::string text = upper_keyword(figure_column_name(n));
  if (n->sqlvalue_function->typmod >= 0) text += fmt::format("({})", n->sqlvalue_function->typmod);
  return {Shape::kKeywordCall, p.meanings.value(n)->type, std::move(text)};
}

Term xml_parse(Printer& p, const PgQuery__XmlExpr& x) {
  const Term given = p.make.coerced(expression(p, x.args[0]), oid::kText);
  const bool document = x.xmloption == PG_QUERY__XML_OPTION_TYPE__XMLOPTION_DOCUMENT;
  return {
      Shape::kKeywordCall, Type{oid::kXml},
      fmt::format("XMLPARSE({} {} {} WHITESPACE)", document ? "DOCUMENT" : "CONTENT", given.text,
                  x.args[1]->a_const->boolval->boolval != 0 ? "PRESERVE" : "STRIP")};
}

Term any_expression(Printer& p, const Node* n) {
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
      return p.make.constant(n);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
      return reference(p, *n->column_ref);
    case PG_QUERY__NODE__NODE_PARAM_REF:
      return parameter(p, n->param_ref->number);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
      return selection(p, *n->a_indirection);
    case PG_QUERY__NODE__NODE_A_EXPR:
      return operator_expression(p, *n->a_expr);
    case PG_QUERY__NODE__NODE_SUB_LINK:
      return subquery_expression(p, *n->sub_link);
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return function_call(p, *n->func_call);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
      return cast_expression(p, *n->type_cast);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
      return case_expression(p, *n->case_expr);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
      return array_expression(p, *n->a_array_expr, std::nullopt);
    case PG_QUERY__NODE__NODE_ROW_EXPR:
      return p.make.row(spread_all(p, {n->row_expr->args, n->row_expr->n_args}));
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
      return truth_test(p, *n->boolean_test);
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return value_keyword(p, n);
    case PG_QUERY__NODE__NODE_XML_EXPR:
      return xml_parse(p, *n->xml_expr);
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
      return {Shape::kClosed, {}, "DEFAULT"};
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
      return choice(p, "COALESCE", {n->coalesce_expr->args, n->coalesce_expr->n_args});
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR:
      return choice(p, upper_keyword(figure_column_name(n)),
                    {n->min_max_expr->args, n->min_max_expr->n_args});
    case PG_QUERY__NODE__NODE_NULL_TEST: {
      const bool is = n->null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL;
      return null_test(p, expression(p, n->null_test->arg), is ? "IS" : "IS NOT");
    }
    case PG_QUERY__NODE__NODE_BOOL_EXPR: {
      constexpr Shape kConnectives[] = {Shape::kAnd, Shape::kOr, Shape::kNot};
      const PgQuery__BoolExpr& b = *n->bool_expr;
      return connected(p, kConnectives[b.boolop - PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR],
                       expressions(p, {b.args, b.n_args}));
    }
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& c = *n->collate_clause;
      return p.make.collated(expression(p, c.arg), p.meanings.collation(c));
    }
    case PG_QUERY__NODE__NODE_GROUPING_FUNC: {
      const Terms keys = expressions(p, {n->grouping_func->args, n->grouping_func->n_args});
      return {Shape::kClosed, Type{oid::kInt4}, fmt::format("GROUPING({})", listed(keys))};
    }
    default:
      throw Unprintable();
  }
}

}  // namespace

Term expression(Printer& p, const Node* n) {
  check_stack();
  Term t = any_expression(p, n);
  p.charge(t.text.size());
  return t;
}

Terms expressions(Printer& p, NodeSpan nodes) {
  Terms out;
  for (const Node* n : nodes) out.push_back(expression(p, argument_value(n)));
  return out;
}

std::string condition(Printer& p, const Node* n) {
  return p.make.coerced(expression(p, n), oid::kBool).quiet();
}

Term connected(Printer& p, Shape connective, Terms terms) {
  insist(!terms.empty());
  if (terms.size() == 1 && connective != Shape::kNot) return std::move(terms[0]);
  // The grammar makes one list of (a AND b) AND c. A cast that does nothing keeps them apart.
  if (p.route.to_stored && terms.size() > 1 && terms[0].shape == connective)
    terms[0].text += "::boolean";
  Texts texts;
  for (Term& t : terms)
    texts.push_back(p.make.quiet_operand(p.make.coerced(std::move(t), oid::kBool), connective));
  const std::string text = connective == Shape::kNot
                               ? "NOT " + texts[0]
                               : joined(texts, connective == Shape::kAnd ? " AND " : " OR ");
  p.charge(text.size());
  return {connective, Type{oid::kBool}, p.make.grouped(text)};
}

Term null_test(Printer& p, const Term& t, std::string_view words) {
  return {Shape::kOperation, Type{oid::kBool},
          p.make.grouped(fmt::format("{} {} NULL", p.make.operand(t), words))};
}

}  // namespace quorate::sql::normal
