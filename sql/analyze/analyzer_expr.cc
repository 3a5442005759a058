// Expressions.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <charconv>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ctid.h"
#include "sql/analyze/depth.h"
#include "sql/parse/shape_scanner.h"
#include "values/types/array.h"
#include "values/types/extension_type.h"

namespace quorate::sql {
namespace {

// Whether the literal at that offset is E'...' with an octal or hexadecimal escape above 127. The
// grammar reads such bytes as UTF-8, where an SQL_ASCII database would keep each by itself.
bool has_high_byte_escape(std::string_view source, size_t offset) {
  const std::string_view rest = source.substr(std::min(offset, source.size()));
  if (!rest.starts_with("E'") && !rest.starts_with("e'")) return false;
  ShapeScanner literal(rest);
  literal.next();
  const std::string_view text = literal.text;
  for (size_t at = text.find('\\'); at < text.size() - 1; at = text.find('\\', at + 2)) {
    const bool hex = text[at + 1] == 'x';
    const std::string_view digits = text.substr(at + 1 + hex, hex ? 2 : 3);
    unsigned byte = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), byte, hex ? 16 : 8);
    if (byte > 127) return true;
  }
  return false;
}

ExprPtr node(ExprKind kind, Type type, int32_t location) {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->type = type;
  e->location = location;
  return e;
}

constexpr Type kBoolType{oid::kBool, -1};

int32_t leftmost(int32_t a, int32_t b) { return a < 0 ? b : b < 0 ? a : std::min(a, b); }

ExprPtr conjunction(ExprKind kind, std::vector<ExprPtr> args, int32_t location) {
  if (args.size() == 1) return std::move(args.front());
  ExprPtr e = node(kind, kBoolType, location);
  e->args = std::move(args);
  return e;
}

ExprPtr negation(ExprPtr e, int32_t location) {
  if (e->kind == ExprKind::kInList || e->kind == ExprKind::kInSubquery) {
    e->negated = !e->negated;
    return e;
  }
  ExprPtr out = node(ExprKind::kNot, kBoolType, location);
  out->args.push_back(std::move(e));
  return out;
}

}  // namespace

Result<ExprPtr> Analyzer::expr_in(const Node* n, Place place) {
  Place before = std::exchange(scope_->place, place);
  auto e = expr(n);
  scope_->place = before;
  return e;
}

Result<std::vector<ExprPtr>> Analyzer::expr_list(Node* const* nodes, size_t n) {
  std::vector<ExprPtr> out;
  out.reserve(n);
  for (size_t i = 0; i < n; ++i) {
    ASSIGN_OR_RETURN(ExprPtr e, expr(nodes[i]));
    out.push_back(std::move(e));
  }
  return out;
}

Result<ExprPtr> Analyzer::constant(const PgQuery__AConst& c) {
  Type type{oid::kUnknown, -1};
  Datum value;
  if (!c.isnull) {
    switch (c.val_case) {
      case PG_QUERY__A__CONST__VAL_IVAL:
        type.oid = oid::kInt4;
        value = Datum::of_int(c.ival->ival);
        break;
      case PG_QUERY__A__CONST__VAL_BOOLVAL:
        type.oid = oid::kBool;
        value = Datum::of_bool(c.boolval->boolval != 0);
        break;
      case PG_QUERY__A__CONST__VAL_FVAL: {
        // The grammar's integers end at 2147483647, without the sign that it takes in afterwards.
        std::string_view text = c.fval->fval;
        int64_t whole = 0;
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), whole);
        const bool fits = error == std::errc() && end == text.data() + text.size();
        type.oid = !fits                                      ? oid::kNumeric
                   : whole >= INT32_MIN && whole <= INT32_MAX ? oid::kInt4
                                                              : oid::kInt8;
        ExprPtr e = make_const(Type{oid::kUnknown, -1}, Datum::of_bytes(text));
        e->location = c.location;
        return coerce_unknown(std::move(e), type);
      }
      case PG_QUERY__A__CONST__VAL_SVAL:
        if (c.location >= 0 && has_high_byte_escape(statement_.source(), c.location) &&
            has_raw_text())
          return fail(sqlstate::kFeatureNotSupported,
                      "an escape for a byte above 127 is not supported in an SQL_ASCII database",
                      c.location)
              .with_hint("Write the byte 0xe9 as E'\\u00e9' or chr(233).");
        value = Datum::of_bytes(c.sval->sval);
        break;
      case PG_QUERY__A__CONST__VAL_BSVAL: {
        ExprPtr e = make_const(Type{oid::kUnknown, -1}, Datum::of_bytes(c.bsval->bsval));
        e->location = c.location;
        return coerce_unknown(std::move(e), Type{oid::kBit, -1});
      }
      default:
        return internal_error("a constant without value");
    }
  }
  ExprPtr e = make_const(type, std::move(value));
  e->location = c.location;
  return e;
}

Result<ExprPtr> Analyzer::param(int32_t number, int32_t location) {
  if (variables() != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr own, variable({fmt::format("${}", number)}, location));
    if (own) return own;
    return fail(sqlstate::kUndefinedParameter, fmt::format("there is no parameter ${}", number),
                location);
  }
  auto index = static_cast<size_t>(number) - 1;
  if (number <= 0 || number > 65'535 || (index >= context_.params.size() && !context_.infer_params))
    return fail(sqlstate::kUndefinedParameter, "there is no parameter $" + std::to_string(number),
                location);
  if (index >= context_.params.size()) context_.params.resize(index + 1);
  if (context_.params[index].oid == 0) context_.params[index] = Type{};
  ExprPtr e = node(ExprKind::kParam, context_.params[index], location);
  e->index = static_cast<uint32_t>(index);
  if (is_literal(*e)) e->type = Type{oid::kUnknown, -1};
  return e;
}

Result<ExprPtr> Analyzer::coerce_argument(ExprPtr e, Type to) {
  const Oid from = e->type.oid;
  const int32_t location = e->location;
  ASSIGN_OR_RETURN(ExprPtr out, coerce(std::move(e), to, CastContext::kImplicit));
  if (out != nullptr) return out;
  return unsupported("converting " + format_type(from) + " to " + format_type(to), location);
}

Result<ExprPtr> Analyzer::operation(const std::string& name, ExprPtr left, ExprPtr right,
                                    int32_t location, const std::string& schema) {
  auto op = registry(schema, location)
                .operation(name, left ? left->type.oid : oid::kInvalid, right->type.oid);
  if (left && is_comparison_name(name) &&
      (is_read_as_tid(left->type.oid, right->type.oid) ||
       is_read_as_tid(right->type.oid, left->type.oid))) {
    ExprPtr& text = left->type.oid == oid::kTid ? right : left;
    ASSIGN_OR_RETURN(text, explicit_cast(std::move(text), Type{oid::kTid, -1}, location));
    return operation(name, std::move(left), std::move(right), location, schema);
  }
  if (!op.ok()) return at(op.status(), location);
  ExprPtr e = node(ExprKind::kCall, Type{op->result, -1}, location);
  e->op = op->op;
  e->function = op->function;
  if (left) {
    e->location = leftmost(location, left->location);
    ASSIGN_OR_RETURN(left, coerce_argument(std::move(left), Type{op->left, -1}));
    e->args.push_back(std::move(left));
  }
  ASSIGN_OR_RETURN(right, coerce_argument(std::move(right), Type{op->right, -1}));
  e->args.push_back(std::move(right));
  return e;
}

namespace {

std::string operator_name(const PgQuery__AExpr& e) { return string_of(e.name[e.n_name - 1]); }

const PgQuery__RowExpr* as_row(const Node* n) {
  return n != nullptr && n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? n->row_expr : nullptr;
}

}  // namespace

Result<ExprPtr> Analyzer::a_expr(const PgQuery__AExpr& e) {
  std::string name = e.n_name > 0 ? operator_name(e) : "";
  const std::string schema = written_schema(e.name, e.n_name);
  switch (e.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP: {
      const auto *left_row = as_row(e.lexpr), *right_row = as_row(e.rexpr);
      if (left_row != nullptr && right_row != nullptr) {
        ASSIGN_OR_RETURN(auto left, row_items(left_row->args, left_row->n_args));
        ASSIGN_OR_RETURN(auto right, row_items(right_row->args, right_row->n_args));
        return row_compare(name, std::move(left), std::move(right), e.location, schema);
      }
      if (left_row != nullptr && e.rexpr->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
          e.rexpr->sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
        PgQuery__SubLink link = *e.rexpr->sub_link;
        link.sub_link_type = PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK;
        link.testexpr = e.lexpr;
        link.oper_name = e.name;
        link.n_oper_name = e.n_name;
        link.location = e.location;
        return sublink(link);
      }
      ExprPtr left;
      if (e.lexpr != nullptr) {
        ASSIGN_OR_RETURN(left, expr(e.lexpr));
      }
      ASSIGN_OR_RETURN(ExprPtr right, expr(e.rexpr));
      // -5 is a constant, as the grammar makes it where it can.
      return any_operation(name, std::move(left), std::move(right), e.location, schema);
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_LIKE:
    case PG_QUERY__A__EXPR__KIND__AEXPR_ILIKE:
    case PG_QUERY__A__EXPR__KIND__AEXPR_SIMILAR: {
      ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
      ASSIGN_OR_RETURN(ExprPtr right, expr(e.rexpr));
      return implied_operation("LIKE", name, std::move(left), std::move(right), e.location);
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL: {
      ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
      ASSIGN_OR_RETURN(ExprPtr right, expr(e.rexpr));
      return any_all(name, std::move(left), std::move(right),
                     e.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL, e.location, schema);
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
      return distinct(e, false);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
      return distinct(e, true);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF: {
      ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
      ASSIGN_OR_RETURN(ExprPtr right, expr(e.rexpr));
      RETURN_IF_ERROR(
          refuse_user_operator("NULLIF", "=", left->type.oid, right->type.oid, e.location));
      ASSIGN_OR_RETURN(ExprPtr out, operation("=", std::move(left), std::move(right), e.location));
      if (out->type.oid != oid::kBool)
        return fail(sqlstate::kDatatypeMismatch, "NULLIF requires = operator to yield boolean",
                    e.location);
      out->kind = ExprKind::kNullIf;
      out->type = out->args[0]->type;
      return out;
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
      return in_list(e);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM:
      return between(e);
    default:
      return unsupported("this kind of expression", e.location);
  }
}

// The middle expression is analyzed once for each comparison, as in PostgreSQL.
Result<ExprPtr> Analyzer::between(const PgQuery__AExpr& e) {
  const PgQuery__List& bounds = *e.rexpr->list;
  auto compare = [&](const char* op, const Node* bound) -> Result<ExprPtr> {
    ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
    ASSIGN_OR_RETURN(ExprPtr right, expr(bound));
    ASSIGN_OR_RETURN(ExprPtr test, implied_operation("BETWEEN", op, std::move(left),
                                                     std::move(right), e.location));
    return coerce_bool(std::move(test), "AND");
  };
  auto both = [&](const char* low_op, const char* high_op, const Node* low, const Node* high,
                  ExprKind kind) -> Result<ExprPtr> {
    std::vector<ExprPtr> parts(2);
    ASSIGN_OR_RETURN(parts[0], compare(low_op, low));
    ASSIGN_OR_RETURN(parts[1], compare(high_op, high));
    return conjunction(kind, std::move(parts), e.location);
  };
  const Node *a = bounds.items[0], *b = bounds.items[1];
  switch (e.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
      return both(">=", "<=", a, b, ExprKind::kAnd);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
      return both("<", ">", a, b, ExprKind::kOr);
    default:
      break;
  }
  bool negated = e.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
  std::vector<ExprPtr> parts(2);
  const char *low = negated ? "<" : ">=", *high = negated ? ">" : "<=";
  ExprKind inner = negated ? ExprKind::kOr : ExprKind::kAnd;
  ASSIGN_OR_RETURN(parts[0], both(low, high, a, b, inner));
  ASSIGN_OR_RETURN(parts[1], both(low, high, b, a, inner));
  return conjunction(negated ? ExprKind::kAnd : ExprKind::kOr, std::move(parts), e.location);
}

// PostgreSQL compares an item that reads a column by an operator of its own. Takes those items out,
// unless a common type gives the same answers.
static std::vector<ExprPtr> take_items_compared_alone(const Expr& left,
                                                      std::vector<ExprPtr>* items) {
  std::set<Oid> kinds;
  const auto add_kind = [&kinds](Oid type) {
    if (type == oid::kInt2 || type == oid::kInt4 || type == oid::kInt8) type = oid::kNumeric;
    if (type != oid::kUnknown) kinds.insert(type == oid::kVarchar ? oid::kText : type);
  };
  add_kind(left.type.oid);
  for (const ExprPtr& item : *items) {
    const bool untyped = left.type.oid == oid::kUnknown && item->type.oid == oid::kUnknown;
    add_kind(untyped ? oid::kText : item->type.oid);
  }
  if (kinds.size() < 2) return {};
  auto first = std::stable_partition(items->begin(), items->end(), [](const ExprPtr& item) {
    bool reads = false;
    visit_expr(*item, [&reads](Expr& x, uint32_t depth) {
      reads |= x.kind == ExprKind::kColumn && x.levels_up == depth;
    });
    return !reads;
  });
  if (first != items->end() && first - items->begin() < 2) first = items->begin();
  std::vector<ExprPtr> alone(std::make_move_iterator(first), std::make_move_iterator(items->end()));
  items->erase(first, items->end());
  return alone;
}

Result<ExprPtr> Analyzer::in_list(const PgQuery__AExpr& e) {
  bool negated = operator_name(e) == "<>";
  const PgQuery__List& list = *e.rexpr->list;
  if (const auto* row = as_row(e.lexpr)) {
    std::vector<ExprPtr> parts;
    for (size_t i = 0; i < list.n_items; ++i) {
      const auto* item = as_row(list.items[i]);
      if (item == nullptr) {
        ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
        ASSIGN_OR_RETURN(ExprPtr right, expr(list.items[i]));
        ASSIGN_OR_RETURN(parts.emplace_back(),
                         operation("=", std::move(left), std::move(right), e.location));
        continue;
      }
      ASSIGN_OR_RETURN(auto left, row_items(row->args, row->n_args));
      ASSIGN_OR_RETURN(auto right, row_items(item->args, item->n_args));
      ASSIGN_OR_RETURN(ExprPtr part,
                       row_compare("=", std::move(left), std::move(right), e.location));
      parts.push_back(std::move(part));
    }
    ExprPtr any = conjunction(ExprKind::kOr, std::move(parts), e.location);
    return negated ? negation(std::move(any), e.location) : std::move(any);
  }
  ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
  ASSIGN_OR_RETURN(auto items, expr_list(list.items, list.n_items));
  for (ExprPtr& item : items) {
    if (!is_read_as_tid(item->type.oid, left->type.oid)) continue;
    ASSIGN_OR_RETURN(item, explicit_cast(std::move(item), left->type, e.location));
  }
  std::vector<ExprPtr> alone;
  // A client's parameter can have only one type.
  if (left->kind != ExprKind::kParam || left->type.oid != oid::kUnknown || is_literal(*left))
    alone = take_items_compared_alone(*left, &items);
  std::vector<Oid> types{left->type.oid};
  for (const auto& i : items) types.push_back(i->type.oid);
  auto common = common_type("IN", types);
  bool unified = common.ok();
  for (const auto& i : items) unified = unified && can_coerce(*i, *common, CastContext::kImplicit);
  // A user's operator is called for each item.
  const std::string name = negated ? "<>" : "=";
  if (unified && !items.empty()) {
    const Oid compared = items.size() > 1 ? *common : items[0]->type.oid;
    ASSIGN_OR_RETURN(const bool of_user,
                     means_user_operator(name, left->type.oid, compared, e.location));
    unified = !of_user;
    for (size_t i = 0; of_user && items.size() > 1 && i < items.size(); ++i) {
      ASSIGN_OR_RETURN(items[i], coerce_argument(std::move(items[i]), Type{compared, -1}));
    }
  }
  if (!unified) std::ranges::move(std::exchange(items, {}), std::inserter(alone, alone.begin()));
  for (ExprPtr& i : alone) {
    ASSIGN_OR_RETURN(ExprPtr operand, repeat(*left));
    ASSIGN_OR_RETURN(i,
                     implied_operation("IN", name, std::move(operand), std::move(i), e.location));
    ASSIGN_OR_RETURN(i, coerce_bool(std::move(i), "IN"));
  }
  const ExprKind joined_by = negated ? ExprKind::kAnd : ExprKind::kOr;
  if (items.empty()) return conjunction(joined_by, std::move(alone), e.location);
  auto op = registry("", e.location).operation("=", left->type.oid, *common);
  if (!op.ok()) return at(op.status(), e.location);
  ExprPtr out = node(ExprKind::kInList, kBoolType, leftmost(e.location, left->location));
  out->op = op->op;
  out->function = op->function;
  out->negated = negated;
  ASSIGN_OR_RETURN(left, coerce_argument(std::move(left), Type{op->left, -1}));
  out->args.push_back(std::move(left));
  for (auto& i : items) {
    // A regclass is compared as an oid, but read as a name.
    if (op->right == oid::kOid && items.size() > 1) {
      ASSIGN_OR_RETURN(i, coerce_argument(std::move(i), Type{*common, -1}));
    }
    ASSIGN_OR_RETURN(ExprPtr item, coerce_argument(std::move(i), Type{op->right, -1}));
    out->args.push_back(std::move(item));
  }
  if (alone.empty()) return out;
  alone.insert(alone.begin(), std::move(out));
  return conjunction(joined_by, std::move(alone), e.location);
}

Result<ExprPtr> Analyzer::any_all(const std::string& name, ExprPtr left, ExprPtr array, bool all,
                                  int32_t location, const std::string& schema) {
  array = as_base_type(std::move(array));
  Oid element = array->type.oid == oid::kUnknown ? oid::kUnknown : element_type(array->type.oid);
  if (is_comparison_name(name) && is_read_as_tid(element, left->type.oid)) {
    element = oid::kTid;
    ASSIGN_OR_RETURN(array,
                     explicit_cast(std::move(array), Type{array_type(element), -1}, location));
  }
  if (element == 0)
    return fail(sqlstate::kWrongObjectType, "op ANY/ALL (array) requires array on right side",
                location);
  RETURN_IF_ERROR(
      refuse_user_operator("ANY or ALL", name, left->type.oid, element, location, schema));
  auto op = registry(schema, location).operation(name, left->type.oid, element);
  if (!op.ok()) return at(op.status(), location);
  if (op->result != oid::kBool)
    return fail(sqlstate::kWrongObjectType, "op ANY/ALL (array) requires operator to yield boolean",
                location);
  ExprPtr out = node(all ? ExprKind::kAllOf : ExprKind::kAnyOf, kBoolType,
                     leftmost(location, left->location));
  out->op = op->op;
  out->function = op->function;
  ASSIGN_OR_RETURN(left, coerce(std::move(left), Type{op->left, -1}, CastContext::kImplicit));
  Type list{array_type(op->right), -1};
  if (is_polymorphic(op->right)) list = array->type;
  ASSIGN_OR_RETURN(array, coerce(std::move(array), list, CastContext::kImplicit));
  if (!left || !array)
    return fail(sqlstate::kUndefinedObject,
                "could not find array type for data type " + format_type(op->right), location);
  out->args.push_back(std::move(left));
  out->args.push_back(std::move(array));
  return out;
}

Result<ExprPtr> Analyzer::distinct(const PgQuery__AExpr& e, bool negated) {
  if (as_row(e.lexpr) != nullptr && as_row(e.rexpr) != nullptr) {
    ASSIGN_OR_RETURN(auto left, row_items(as_row(e.lexpr)->args, as_row(e.lexpr)->n_args));
    ASSIGN_OR_RETURN(auto right, row_items(as_row(e.rexpr)->args, as_row(e.rexpr)->n_args));
    if (left.size() != right.size())
      return fail(sqlstate::kSyntaxError, "unequal number of entries in row expressions",
                  e.location);
    if (left.empty()) return make_const(kBoolType, Datum::of_bool(negated));
    for (size_t i = 0; i < left.size(); ++i) {
      RETURN_IF_ERROR(refuse_user_operator("IS DISTINCT FROM", "=", left[i]->type.oid,
                                           right[i]->type.oid, e.location));
      ASSIGN_OR_RETURN(left[i],
                       operation("=", std::move(left[i]), std::move(right[i]), e.location));
      left[i]->kind = negated ? ExprKind::kNotDistinct : ExprKind::kDistinct;
    }
    return conjunction(negated ? ExprKind::kAnd : ExprKind::kOr, std::move(left), e.location);
  }
  ASSIGN_OR_RETURN(ExprPtr left, expr(e.lexpr));
  ASSIGN_OR_RETURN(ExprPtr right, expr(e.rexpr));
  // With a literal NULL it is a test for null.
  auto is_null = [](const Expr& x) { return x.kind == ExprKind::kConst && x.value.is_null(); };
  if (is_null(*right) || is_null(*left)) {
    ExprPtr test = node(negated ? ExprKind::kIsNull : ExprKind::kIsNotNull, kBoolType, e.location);
    ASSIGN_OR_RETURN(ExprPtr arg,
                     resolve_unknown(is_null(*right) ? std::move(left) : std::move(right)));
    test->whole_value = is_row_type(arg->type.oid);
    test->args.push_back(std::move(arg));
    return test;
  }
  RETURN_IF_ERROR(
      refuse_user_operator("IS DISTINCT FROM", "=", left->type.oid, right->type.oid, e.location));
  ASSIGN_OR_RETURN(ExprPtr out, operation("=", std::move(left), std::move(right), e.location));
  if (out->type.oid != oid::kBool)
    return fail(sqlstate::kDatatypeMismatch,
                "IS DISTINCT FROM requires = operator to yield boolean", e.location);
  out->kind = negated ? ExprKind::kNotDistinct : ExprKind::kDistinct;
  return out;
}

// (a, b) < (c, d) is a < c OR (a = c AND b < d): PostgreSQL's meaning, which knows nulls too.
Result<ExprPtr> Analyzer::row_compare(const std::string& name, std::vector<ExprPtr> left,
                                      std::vector<ExprPtr> right, int32_t location,
                                      const std::string& schema) {
  if (left.size() != right.size())
    return fail(sqlstate::kSyntaxError, "unequal number of entries in row expressions", location);
  if (left.empty())
    return fail(sqlstate::kFeatureNotSupported, "cannot compare rows of zero length", location);
  for (size_t i = 0; i < left.size(); ++i)
    RETURN_IF_ERROR(refuse_user_operator("a comparison of rows", name, left[i]->type.oid,
                                         right[i]->type.oid, location, schema));
  if (name == "=" || name == "<>") {
    std::vector<ExprPtr> parts;
    for (size_t i = 0; i < left.size(); ++i) {
      ASSIGN_OR_RETURN(ExprPtr part,
                       operation(name, std::move(left[i]), std::move(right[i]), location, schema));
      parts.push_back(std::move(part));
    }
    return conjunction(name == "=" ? ExprKind::kAnd : ExprKind::kOr, std::move(parts), location);
  }
  if (name != "<" && name != "<=" && name != ">" && name != ">=")
    return fail(sqlstate::kFeatureNotSupported,
                "could not determine interpretation of row comparison operator " + name, location)
        .with_hint("Row comparison operators must be associated with btree operator families.");
  std::string strict = name.substr(0, 1);
  ExprPtr out;
  for (size_t i = left.size(); i-- > 0;) {
    bool last = i + 1 == left.size();
    for (const Expr* operand : {left[i].get(), right[i].get()})
      RETURN_IF_ERROR(check_depth(*operand, 2 * i));
    ASSIGN_OR_RETURN(ExprPtr x, repeat(*left[i]));
    ASSIGN_OR_RETURN(ExprPtr y, repeat(*right[i]));
    ASSIGN_OR_RETURN(ExprPtr here,
                     operation(last ? name : strict, std::move(x), std::move(y), location, schema));
    if (last) {
      out = std::move(here);
      continue;
    }
    ASSIGN_OR_RETURN(ExprPtr equal,
                     operation("=", std::move(left[i]), std::move(right[i]), location, schema));
    std::vector<ExprPtr> rest, either;
    rest.push_back(std::move(equal));
    rest.push_back(std::move(out));
    either.push_back(std::move(here));
    either.push_back(conjunction(ExprKind::kAnd, std::move(rest), location));
    out = conjunction(ExprKind::kOr, std::move(either), location);
  }
  return out;
}

Result<ExprPtr> Analyzer::case_expr(const PgQuery__CaseExpr& c) {
  ExprPtr tested;
  if (c.arg != nullptr) {
    ASSIGN_OR_RETURN(tested, expr(c.arg));
    ASSIGN_OR_RETURN(tested, resolve_unknown(std::move(tested)));
  }
  ExprPtr out = node(ExprKind::kCase, {}, c.location);
  std::vector<ExprPtr> results;
  for (size_t i = 0; i < c.n_args; ++i) {
    const PgQuery__CaseWhen& w = *c.args[i]->case_when;
    ASSIGN_OR_RETURN(ExprPtr when, expr(w.expr));
    if (tested) {
      ASSIGN_OR_RETURN(ExprPtr operand, repeat(*tested));
      ASSIGN_OR_RETURN(
          when, implied_operation("CASE", "=", std::move(operand), std::move(when), w.location));
    }
    ASSIGN_OR_RETURN(when, coerce_bool(std::move(when), "CASE/WHEN"));
    ASSIGN_OR_RETURN(ExprPtr result, expr(w.result));
    out->args.push_back(std::move(when));
    out->args.emplace_back();
    results.push_back(std::move(result));
  }
  if (c.defresult != nullptr) {
    ASSIGN_OR_RETURN(ExprPtr otherwise, expr(c.defresult));
    results.push_back(std::move(otherwise));
  } else {
    results.push_back(make_const(Type{oid::kUnknown, -1}, Datum::null()));
  }
  // PostgreSQL looks at ELSE first.
  std::vector<ExprPtr*> order{&results.back()};
  for (size_t i = 0; i + 1 < results.size(); ++i) order.push_back(&results[i]);
  ASSIGN_OR_RETURN(out->type, unify("CASE", std::move(order)));
  for (size_t i = 0; i + 1 < results.size(); ++i) out->args[2 * i + 1] = std::move(results[i]);
  out->args.push_back(std::move(results.back()));
  return out;
}

Result<ExprPtr> Analyzer::list_expr(ExprKind kind, std::string_view what, Node* const* nodes,
                                    size_t n, int32_t location) {
  ExprPtr out = node(kind, {}, location);
  ASSIGN_OR_RETURN(out->args, expr_list(nodes, n));
  std::vector<ExprPtr*> list;
  for (auto& a : out->args) list.push_back(&a);
  ASSIGN_OR_RETURN(out->type, unify(what, std::move(list)));
  if (kind == ExprKind::kGreatest || kind == ExprKind::kLeast) {
    out->op = comparison_operator(ComparisonKind::kLess, out->type.oid);
    if (out->op == nullptr)
      return fail(sqlstate::kUndefinedFunction,
                  "could not identify a comparison function for type " + format_type(out->type.oid),
                  location);
    out->function = find_function(out->op->function);
  }
  return out;
}

// `element`: what a cast around it asks for, or 0.
Result<ExprPtr> Analyzer::array_expr(const Node* n, Oid element, int32_t typmod) {
  check_stack();
  const PgQuery__AArrayExpr& a = *n->a_array_expr;
  ExprPtr out = node(ExprKind::kArray, {}, a.location);
  bool nested = false;
  for (size_t i = 0; i < a.n_elements; ++i) {
    bool inner = a.elements[i]->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR;
    ASSIGN_OR_RETURN(ExprPtr e,
                     inner ? array_expr(a.elements[i], element, typmod) : expr(a.elements[i]));
    // A domain over an array is an element like any other: it has an array type of its own.
    nested |= element_type(e->type.oid) != 0 && array_type(e->type.oid) == 0;
    out->args.push_back(std::move(e));
  }
  if (element != 0) {
    for (auto& e : out->args) {
      // The fields of an interval tell how its text is read.
      const Type type = nested ? Type{array_type(element), -1}
                               : Type{element, element == oid::kInterval ? typmod : -1};
      const int32_t location = e->location;
      ASSIGN_OR_RETURN(e, explicit_cast(std::move(e), type, location));
    }
    out->type = Type{array_type(element), -1};
    return out;
  }
  if (out->args.empty())
    return fail(sqlstate::kIndeterminateDatatype, "cannot determine type of empty array",
                a.location)
        .with_hint("Explicitly cast to the desired type, for example ARRAY[]::integer[].");
  std::vector<ExprPtr*> list;
  for (auto& e : out->args) list.push_back(&e);
  ASSIGN_OR_RETURN(Type common, unify("ARRAY", std::move(list)));
  Oid array = element_type(common.oid) != 0 && nested ? common.oid : array_type(common.oid);
  if (array == 0)
    return fail(sqlstate::kUndefinedObject,
                "could not find array type for data type " + format_type(common.oid), a.location);
  out->type = Type{array, -1};
  return out;
}

// a[1][2] is one access of two dimensions. With a slice in any of them, [n] means [1:n].
Result<ExprPtr> Analyzer::subscripts(ExprPtr array, Node* const* steps, size_t n) {
  if (const ExtensionType* own = find_extension_type(array->type.oid); own && own->subscript != 0) {
    ExprPtr out = node(ExprKind::kSubscript, Type{oid::kText}, array->location);
    out->function = find_function(own->subscript);
    out->args.push_back(std::move(array));
    ASSIGN_OR_RETURN(out->args.emplace_back(), extension_subscript(own->info.oid, {steps, n}));
    return out;
  }
  const bool shape = type_info(array->type.oid).category == 'G';
  const Oid element = shape ? type_info(array->type.oid).element : element_type(array->type.oid);
  if (element == 0)
    return fail(sqlstate::kDatatypeMismatch,
                "cannot subscript type " + format_type(array->type.oid) +
                    " because it does not support subscripting",
                array->location);
  if (n > static_cast<size_t>(kArrayDimensionsMax))
    return fail(
        sqlstate::kProgramLimitExceeded,
        "number of array dimensions (" + std::to_string(n) + ") exceeds the maximum allowed (6)");
  ExprPtr out = node(ExprKind::kSubscript, Type{element, array->type.typmod}, array->location);
  for (size_t i = 0; i < n; ++i) {
    out->slice |= steps[i]->a_indices->is_slice != 0;
  }
  if (out->slice && shape)
    return fail(sqlstate::kFeatureNotSupported, "slices of fixed-length arrays not implemented");
  if (out->slice) out->type.oid = array_type(element);
  out->args.push_back(std::move(array));
  const auto add = [&](const Node* given, int32_t otherwise) -> Status {
    const Type type{oid::kInt4, -1};
    ASSIGN_OR_RETURN(ExprPtr e, given != nullptr
                                    ? expr(given)
                                    : Result<ExprPtr>(make_const(type, Datum::of_int(otherwise))));
    const int32_t location = e->location;
    ASSIGN_OR_RETURN(e, coerce(std::move(e), type, CastContext::kAssignment));
    if (!e)
      return fail(sqlstate::kDatatypeMismatch, "array subscript must have type integer", location);
    out->args.push_back(std::move(e));
    return {};
  };
  for (size_t i = 0; i < n; ++i) {
    const PgQuery__AIndices& step = *steps[i]->a_indices;
    if (out->slice) RETURN_IF_ERROR(add(step.lidx, step.is_slice ? INT32_MIN : 1));
    RETURN_IF_ERROR(add(step.uidx, INT32_MAX));
  }
  return out;
}

Result<ExprPtr> Analyzer::indirection(const Node* n) {
  const PgQuery__AIndirection& x = *n->a_indirection;
  ASSIGN_OR_RETURN(ExprPtr e, expr(x.arg));
  if (x.n_indirection > 1) RETURN_IF_ERROR(check_depth(*e, x.n_indirection));
  for (size_t i = 0; i < x.n_indirection; ++i) {
    const Node* step = x.indirection[i];
    if (step->node_case == PG_QUERY__NODE__NODE_A_STAR)
      return fail(sqlstate::kFeatureNotSupported, "row expansion via \"*\" is not supported here",
                  e->location);
    if (step->node_case == PG_QUERY__NODE__NODE_STRING) {
      ASSIGN_OR_RETURN(e, field_or_call(std::move(e), x.indirection[i]));
      continue;
    }
    e = as_base_type(std::move(e));
    if (e->type.oid == oid::kName && !step->a_indices->is_slice) {
      std::vector<ExprPtr> args(2);
      const int32_t at = e->location;
      args[0] = std::move(e);
      ASSIGN_OR_RETURN(args[1], expr(step->a_indices->uidx));
      ASSIGN_OR_RETURN(e, call("quorate.name_byte", std::move(args), at, false));
      continue;
    }
    if (e->type.oid != oid::kJsonb) {
      const size_t first = i;
      while (i + 1 < x.n_indirection && x.indirection[i + 1]->node_case == step->node_case) ++i;
      ASSIGN_OR_RETURN(e, subscripts(std::move(e), x.indirection + first, i + 1 - first));
      continue;
    }
    ASSIGN_OR_RETURN(ExprPtr key, jsonb_subscript(step, e->location));
    ASSIGN_OR_RETURN(key, coerce(std::move(key), Type{oid::kText, -1}, CastContext::kAssignment));
    const int32_t location = e->location;
    // A step of a path: the value decides whether it is a key or an index.
    ExprPtr path = node(ExprKind::kArray, Type{array_type(oid::kText), -1}, location);
    path->args.push_back(std::move(key));
    ASSIGN_OR_RETURN(e, operation("#>", std::move(e), std::move(path), location));
  }
  return e;
}

namespace {

ExprKind boolean_test(PgQuery__BoolTestType t) {
  switch (t) {
    case PG_QUERY__BOOL_TEST_TYPE__IS_TRUE:
      return ExprKind::kIsTrue;
    case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_TRUE:
      return ExprKind::kIsNotTrue;
    case PG_QUERY__BOOL_TEST_TYPE__IS_FALSE:
      return ExprKind::kIsFalse;
    case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_FALSE:
      return ExprKind::kIsNotFalse;
    case PG_QUERY__BOOL_TEST_TYPE__IS_UNKNOWN:
      return ExprKind::kIsUnknown;
    default:
      return ExprKind::kIsNotUnknown;
  }
}

const char* boolean_test_name(ExprKind k) {
  switch (k) {
    case ExprKind::kIsTrue:
      return "IS TRUE";
    case ExprKind::kIsNotTrue:
      return "IS NOT TRUE";
    case ExprKind::kIsFalse:
      return "IS FALSE";
    case ExprKind::kIsNotFalse:
      return "IS NOT FALSE";
    case ExprKind::kIsUnknown:
      return "IS UNKNOWN";
    default:
      return "IS NOT UNKNOWN";
  }
}

}  // namespace

Status Analyzer::count_nodes(size_t nodes) {
  nodes_ += nodes;
  if (nodes_ <= nodes_max_ + view_bytes_) return Status();
  return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex)
      .with_hint("Compute the operands of CASE, BETWEEN and IN in a sub-query.");
}

// A copy that has the operand's value: volatile calls in it are not made again.
Result<ExprPtr> Analyzer::repeat(Expr& operand) {
  size_t nodes = 0;
  visit_expr(operand, [&](Expr& x, uint32_t depth) {
    ++nodes;
    if (depth == 0 && x.subquery && x.index == 0) share_subquery(x);
    if (x.kind == ExprKind::kCall && x.index == 0 && is_volatile_call(x)) x.index = ++shared_calls_;
  });
  RETURN_IF_ERROR(count_nodes(nodes));
  return clone(operand);
}

Result<ExprPtr> Analyzer::expr(const Node* n) {
  if (stack_room() < kStackMarginBytes) return too_deep();
  RETURN_IF_ERROR(count_nodes(1));
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
      return constant(*n->a_const);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
      if (scope_->place == Place::kPartitionBound)
        return fail(sqlstate::kFeatureNotSupported,
                    "cannot use column reference in partition bound expression",
                    n->column_ref->location);
      if (scope_->place == Place::kDefault)
        return fail(sqlstate::kFeatureNotSupported,
                    "cannot use column reference in DEFAULT expression", n->column_ref->location);
      return column_or_variable(*n->column_ref);
    case PG_QUERY__NODE__NODE_PARAM_REF:
      return param(n->param_ref->number, n->param_ref->location);
    case PG_QUERY__NODE__NODE_A_EXPR:
      return with_ctid_search(a_expr(*n->a_expr));
    case PG_QUERY__NODE__NODE_BOOL_EXPR: {
      const PgQuery__BoolExpr& b = *n->bool_expr;
      bool is_not = b.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR;
      bool is_and = b.boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR;
      std::vector<ExprPtr> args;
      for (size_t i = 0; i < b.n_args; ++i) {
        ASSIGN_OR_RETURN(ExprPtr e, expr(b.args[i]));
        ASSIGN_OR_RETURN(e, coerce_bool(std::move(e), is_not ? "NOT" : is_and ? "AND" : "OR"));
        args.push_back(std::move(e));
      }
      if (is_not) return negation(std::move(args[0]), b.location);
      int32_t location = args[0]->location;
      return with_ctid_search(
          conjunction(is_and ? ExprKind::kAnd : ExprKind::kOr, std::move(args), location));
    }
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return func_call(*n->func_call);
    case PG_QUERY__NODE__NODE_TYPE_CAST: {
      const PgQuery__TypeCast& c = *n->type_cast;
      ASSIGN_OR_RETURN(Type type, type_name(*c.type_name));
      if (c.arg->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR &&
          element_type(base_type(type.oid)) != 0) {
        ASSIGN_OR_RETURN(ExprPtr array, array_expr(c.arg, element_type(base_type(type.oid)),
                                                   base_type(type).typmod));
        return explicit_cast(std::move(array), type, c.location);
      }
      ASSIGN_OR_RETURN(ExprPtr e, expr(c.arg));
      return explicit_cast(with_page_of_ctid(std::move(e), type), type, c.location);
    }
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& c = *n->collate_clause;
      ASSIGN_OR_RETURN(ExprPtr e, expr(c.arg));
      ASSIGN_OR_RETURN(e->collate, collation_clause(c, e->type.oid));
      e->collate_location = c.location;
      return e;
    }
    case PG_QUERY__NODE__NODE_SUB_LINK:
      return sublink(*n->sub_link);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
      return case_expr(*n->case_expr);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
      return list_expr(ExprKind::kCoalesce, "COALESCE", n->coalesce_expr->args,
                       n->coalesce_expr->n_args, n->coalesce_expr->location);
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR: {
      bool greatest = n->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_GREATEST;
      return list_expr(greatest ? ExprKind::kGreatest : ExprKind::kLeast,
                       greatest ? "GREATEST" : "LEAST", n->min_max_expr->args,
                       n->min_max_expr->n_args, n->min_max_expr->location);
    }
    case PG_QUERY__NODE__NODE_NULL_TEST: {
      const PgQuery__NullTest& t = *n->null_test;
      ASSIGN_OR_RETURN(ExprPtr arg, expr(t.arg));
      ASSIGN_OR_RETURN(arg, resolve_unknown(std::move(arg)));
      if (is_row_type(arg->type.oid)) arg = as_base_type(std::move(arg));
      if (arg->kind == ExprKind::kRow) {
        for (ExprPtr& field : arg->args) {
          ASSIGN_OR_RETURN(field, resolve_unknown(std::move(field)));
        }
      }
      bool is_null = t.nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL;
      ExprPtr e = node(is_null ? ExprKind::kIsNull : ExprKind::kIsNotNull, kBoolType,
                       leftmost(t.location, arg->location));
      e->args.push_back(std::move(arg));
      return e;
    }
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST: {
      const PgQuery__BooleanTest& t = *n->boolean_test;
      ExprKind kind = boolean_test(t.booltesttype);
      ASSIGN_OR_RETURN(ExprPtr arg, expr(t.arg));
      ASSIGN_OR_RETURN(arg, coerce_bool(std::move(arg), boolean_test_name(kind)));
      ExprPtr e = node(kind, kBoolType, leftmost(t.location, arg->location));
      e->args.push_back(std::move(arg));
      return e;
    }
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return sql_value(*n->sqlvalue_function);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
      return array_expr(n, 0);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
      return indirection(n);
    case PG_QUERY__NODE__NODE_ROW_EXPR: {
      ExprPtr e = node(ExprKind::kRow, Type{oid::kRecord, -1}, n->row_expr->location);
      ASSIGN_OR_RETURN(e->args, row_items(n->row_expr->args, n->row_expr->n_args));
      for (auto& a : e->args) {
        a->untyped = a->type.oid == oid::kUnknown;
        ASSIGN_OR_RETURN(a, resolve_unknown(std::move(a)));
      }
      return e;
    }
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
      return fail(sqlstate::kSyntaxError, "DEFAULT is not allowed in this context",
                  n->set_to_default->location);
    case PG_QUERY__NODE__NODE_CURRENT_OF_EXPR:
      return current_of(n->current_of_expr->cursor_name);
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
      return grouping_call(n);
    case PG_QUERY__NODE__NODE_XML_EXPR:
      return xml_expr(*n->xml_expr);
    case PG_QUERY__NODE__NODE_XML_SERIALIZE:
      return unsupported("XML");
    case PG_QUERY__NODE__NODE_NAMED_ARG_EXPR:
      return unsupported("a named argument", n->named_arg_expr->location);
    case PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF:
      return unsupported("UPDATE ... SET (...) = (SELECT ...)");
    default:
      return unsupported("this kind of expression");
  }
}

}  // namespace quorate::sql
