// PostgreSQL's deparsed form of an expression (ruleutils.c without pretty-printing): every operator
// in parentheses, constants with their type where reading them again would not give it.
#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/expr.h"
#include "sql/analyze/query.h"
#include "sql/analyze/routines.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/stored_names.h"
#include "values/functions/special_calls.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

namespace quorate::sql {

// "character" alone is character(1): what has no length is called bpchar.
std::string type_text(Type type) {
  if (is_user_type(type.oid) || is_extension_type(type.oid)) return stored_type_name(type.oid);
  if (type.oid == oid::kBpchar && type.typmod < 0) return "bpchar";
  if (element_type(type.oid) == oid::kBpchar && type.typmod < 0) return "bpchar[]";
  if (type == Type{oid::kBit}) return "\"bit\"";
  if (type == Type{oid::kBitArray}) return "\"bit\"[]";
  return format_type(type);
}

namespace {

// CURRENT_DATE and its like are now() or a cast of it, with the keyword in `value`.
bool is_clock_keyword(const Expr& e) {
  const Expr& call = e.kind == ExprKind::kCast ? *e.args[0] : e;
  return !e.value.is_null() && call.function != nullptr && call.function->name == "now";
}

std::string stored_operator(const OperatorInfo& op) {
  return qualified_operator(stored_qualifier(op.oid), op.name);
}

using ColumnName = std::function<std::string(uint32_t, uint32_t)>;

class Deparser {
 public:
  Deparser(const ColumnName& column_name, const IoContext& io)
      : column_name_(column_name), io_(io) {}
  std::string text(const Expr& e) const {
    check_stack();
    if (e.collate == 0) return bare(e);
    return "(" + bare(e) + " COLLATE " + quoted_identifier(stored_collation_name(e.collate)) + ")";
  }

 private:
  std::string bare(const Expr& e) const;  // without its COLLATE clause
  std::string constant(const Expr& e) const;
  std::string call(const Expr& e) const;
  std::string operation(const Expr& e) const;
  std::string cast(const Expr& e) const;
  std::string case_text(const Expr& e) const;
  std::string aggregate(const Expr& e) const;
  std::string window(const Expr& e) const;
  std::string subscripts(const Expr& e) const;
  std::string list(const Expr& e, size_t from = 0) const {
    std::string out;
    for (size_t i = from; i < e.args.size(); ++i) {
      if (i > from) out += ", ";
      out += text(*e.args[i]);
    }
    return out;
  }
  std::string joined(const Expr& e, std::string_view word) const {
    std::string out = "(";
    for (size_t i = 0; i < e.args.size(); ++i) {
      if (i > 0) out.append(" ").append(word).append(" ");
      out += text(*e.args[i]);
    }
    return out + ")";
  }
  std::string test(const Expr& e, std::string_view what) const {
    return "(" + text(*e.args[0]) + " " + std::string(what) + ")";
  }
  // Of an operator or function: PostgreSQL shows the casts that it put in by itself, also those
  // that change nothing but the type's name.
  std::string argument(const Expr& e, Oid declared) const {
    if (e.kind == ExprKind::kCast && !e.is_explicit)
      return "(" + text(*e.args[0]) + ")::" + type_text(e.type);
    const bool renamed = e.kind != ExprKind::kConst && e.type.oid != declared &&
                         declared != oid::kAny && declared != oid::kRecord &&
                         !is_polymorphic(declared) && e.type.oid != oid::kUnknown;
    return renamed ? "(" + text(e) + ")::" + type_text(Type{declared, -1}) : text(e);
  }
  const ColumnName& column_name_;
  const IoContext& io_;
};

std::string Deparser::constant(const Expr& e) const {
  if (e.value.is_null()) return "NULL::" + type_text(e.type);
  if (is_user_type(e.type.oid))
    return quoted_literal(stored_constant(e.type.oid, e.value)) + "::" + type_text(e.type);
  std::string v = stored_literal(e.type, e.value, io_);
  switch (e.type.oid) {
    case oid::kBool:
      return v == "t" ? "true" : "false";
    case oid::kInt4:
      return v.front() == '-' ? "'" + v + "'::integer" : v;
    case oid::kNumeric:
      // Bare where it is read as numeric again; else as the cast of the digits that it was.
      if (v.front() == '-' || v.find_first_not_of("0123456789.") != std::string::npos) break;
      if (e.type.typmod < 0 && v.find('.') != std::string::npos) return v;
      return "(" + v + ")::" + type_text(e.type);
    case oid::kBpchar:  // the cast pads it again
      if (e.type.typmod < 0) break;
      return quoted_literal(v.substr(0, v.find_last_not_of(' ') + 1)) + "::" + type_text(e.type);
    case oid::kUnknown:
      return quoted_literal(v);
    default:
      break;
  }
  return quoted_literal(v) + "::" + type_text(e.type);
}

std::string Deparser::operation(const Expr& e) const {
  const std::string name = stored_operator(*e.op);
  const std::string right = argument(*e.args.back(), e.op->right);
  if (e.args.size() == 1) return "(" + name + " " + right + ")";
  return "(" + argument(*e.args[0], e.op->left) + " " + name + " " + right + ")";
}

std::string Deparser::call(const Expr& e) const {
  if (e.op != nullptr) return operation(e);
  if (const Oid routine = called_routine(e)) {
    std::string out = fmt::format("{}{}(", kStoredRoutinePrefix, routine);
    for (size_t i = 0; i + 1 < e.args.size(); ++i) {
      if (i > 0) out += ", ";
      if (i + 2 == e.args.size() && e.args.back()->index == kVariadicRoutine) out += "VARIADIC ";
      out += argument(*e.args[i], oid::kAny);
    }
    return out + ")";
  }
  if (e.function == xml_parse_function())
    return fmt::format("XMLPARSE({} {} {} WHITESPACE)",
                       e.args[1]->value.as_bool() ? "DOCUMENT" : "CONTENT", text(*e.args[0]),
                       e.args[2]->value.as_bool() ? "PRESERVE" : "STRIP");
  std::string_view name = e.function->name;
  // Functions with a syntax of their own are printed as calls: both forms read back the same.
  if (e.args.empty() && (name == "current_user" || name == "session_user" ||
                         name == "current_catalog" || name == "current_schema"))
    return name == "current_schema" ? "CURRENT_SCHEMA" : std::string(name);
  std::string args;
  for (size_t i = 0; i < e.args.size(); ++i) {
    if (i > 0) args += ", ";
    if (i + 1 == e.args.size() && e.function->variadic != 0 && e.function->variadic != oid::kAny)
      args += "VARIADIC ";
    const bool declared = e.function->variadic == 0 && i < e.function->args.size();
    args += declared ? argument(*e.args[i], e.function->args[i]) : text(*e.args[i]);
  }
  return stored_qualifier(e.function->oid) + quoted_identifier(name) + "(" + args + ")";
}

std::string Deparser::cast(const Expr& e) const {
  // Else the text would be read with the extension's operator, which was not on the path.
  const bool leaves_extension = is_extension_type(stored_as(e.args[0]->type.oid)) &&
                                (e.type.oid == oid::kText || e.type.oid == oid::kTextArray);
  if (!e.is_explicit && !leaves_extension) return text(*e.args[0]);
  return "(" + text(*e.args[0]) + ")::" + type_text(e.type);
}

std::string Deparser::case_text(const Expr& e) const {
  std::string out = "CASE";
  // A volatile operand is written once, since it is evaluated once.
  bool simple = e.args.size() > 3;
  for (size_t i = 0; simple && i + 1 < e.args.size(); i += 2) {
    const Expr& when = *e.args[i];
    simple = when.kind == ExprKind::kCall && when.op != nullptr &&
             when.op->comparison == ComparisonKind::kEqual &&
             same_expr(*when.args[0], *e.args[0]->args[0]);
  }
  bool shared = false;
  if (simple)
    walk(*e.args[0]->args[0],
         [&](const Expr& x) { shared |= x.kind == ExprKind::kCall && x.index != 0; });
  if (shared) out += " " + text(*e.args[0]->args[0]);
  size_t i = 0;
  for (; i + 1 < e.args.size(); i += 2)
    out += " WHEN " + text(shared ? *e.args[i]->args[1] : *e.args[i]) + " THEN " +
           text(*e.args[i + 1]);
  if (i < e.args.size() && e.args[i]) out += " ELSE " + text(*e.args[i]);
  return out + " END";
}

std::string Deparser::aggregate(const Expr& e) const {
  const AggregateCall& a = *e.aggregate;
  std::string out(a.info->name);
  out += "(";
  if (a.distinct) out += "DISTINCT ";
  if (a.info->ordered_set)
    out += (e.args.size() > 1 ? text(*e.args[0]) : "") + ") WITHIN GROUP (";
  else
    out += a.info->star ? "*" : list(e);
  for (size_t i = 0; i < a.order_by.size(); ++i) {
    out += a.info->ordered_set ? "ORDER BY " : i == 0 ? " ORDER BY " : ", ";
    const auto& o = a.order_by[i];
    out += text(a.info->ordered_set ? *e.args.back() : *o.expr);
    if (o.descending) out += " DESC";
    if (o.nulls_first != o.descending) out += o.nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  out += ")";
  if (a.filter) out += " FILTER (WHERE " + text(*a.filter) + ")";
  return out;
}

std::string Deparser::subscripts(const Expr& e) const {
  const auto bound = [&](const Expr& b, int64_t open) {
    return b.value.holds_int() && b.value.as_int() == open ? std::string() : text(b);
  };
  std::string out = text(*e.args[0]);
  if (e.args[0]->kind != ExprKind::kColumn) out = "(" + out + ")";
  for (size_t i = 1; i < e.args.size(); i += e.slice ? 2 : 1) {
    out += "[";
    out += e.slice ? bound(*e.args[i], INT32_MIN) + ":" + bound(*e.args[i + 1], INT32_MAX)
                   : text(*e.args[i]);
    out += "]";
  }
  return out;
}

// As EXPLAIN shows it.
std::string Deparser::window(const Expr& e) const {
  const WindowCall& w = *e.window;
  std::string out =
      std::string(w.name) + (w.aggregate != nullptr && w.aggregate->star ? "(*" : "(");
  for (size_t i = 0; i < w.arguments; ++i) out += (i > 0 ? ", " : "") + text(*e.args[i]);
  if (w.has_filter) out += ") FILTER (WHERE " + text(*e.args[w.arguments]);
  return out + ") OVER (?)";
}

std::string Deparser::bare(const Expr& e) const {
  count_work(kCallWork);
  if (is_clock_keyword(e)) return std::string(e.value.as_bytes());
  switch (e.kind) {
    case ExprKind::kConst:
      return constant(e);
    case ExprKind::kParam:
      return "$" + std::to_string(e.index + 1);
    case ExprKind::kColumn:
      return column_name_(e.relation, e.index);
    case ExprKind::kCall:
    case ExprKind::kSetReturning:
      return call(e);
    case ExprKind::kCast:
      return cast(e);
    case ExprKind::kAnd:
      return joined(e, "AND");
    case ExprKind::kOr:
      return joined(e, "OR");
    case ExprKind::kNot:
      return "(NOT " + text(*e.args[0]) + ")";
    case ExprKind::kIsNull:
      return test(e, e.whole_value ? "IS NOT DISTINCT FROM NULL" : "IS NULL");
    case ExprKind::kIsNotNull:
      return test(e, e.whole_value ? "IS DISTINCT FROM NULL" : "IS NOT NULL");
    case ExprKind::kIsTrue:
      return test(e, "IS TRUE");
    case ExprKind::kIsNotTrue:
      return test(e, "IS NOT TRUE");
    case ExprKind::kIsFalse:
      return test(e, "IS FALSE");
    case ExprKind::kIsNotFalse:
      return test(e, "IS NOT FALSE");
    case ExprKind::kIsUnknown:
      return test(e, "IS UNKNOWN");
    case ExprKind::kIsNotUnknown:
      return test(e, "IS NOT UNKNOWN");
    case ExprKind::kDistinct:
      return joined(e, "IS DISTINCT FROM");
    case ExprKind::kNotDistinct:
      return joined(e, "IS NOT DISTINCT FROM");
    case ExprKind::kCase:
      return case_text(e);
    case ExprKind::kCoalesce:
      return "COALESCE(" + list(e) + ")";
    case ExprKind::kNullIf:
      return "NULLIF(" + list(e) + ")";
    case ExprKind::kGreatest:
      return "GREATEST(" + list(e) + ")";
    case ExprKind::kLeast:
      return "LEAST(" + list(e) + ")";
    case ExprKind::kArray:
      return "ARRAY[" + list(e) + (e.args.empty() ? "]::" + type_text(e.type) : "]");
    case ExprKind::kRow:
      return "ROW(" + list(e) + (is_composite(e.type.oid) ? ")::" + type_text(e.type) : ")");
    case ExprKind::kAnyOf:
    case ExprKind::kAllOf:
      return "(" + text(*e.args[0]) + " " + stored_operator(*e.op) +
             (e.kind == ExprKind::kAnyOf ? " ANY (" : " ALL (") + text(*e.args[1]) + "))";
    case ExprKind::kInList:
      // PostgreSQL prints IN as = ANY of an array.
      return "(" + text(*e.args[0]) + " " +
             qualified_operator(e.op != nullptr ? stored_qualifier(e.op->oid) : "",
                                e.negated ? "<>" : "=") +
             (e.negated ? " ALL (ARRAY[" : " ANY (ARRAY[") + list(e, 1) + "]))";
    case ExprKind::kSubscript:
      return subscripts(e);
    case ExprKind::kField:
      return "(" + text(*e.args[0]) + ")." + quoted_identifier(e.value.as_bytes());
    case ExprKind::kScalarSubquery:
      return "(SubPlan)";
    case ExprKind::kArraySubquery:
      return "ARRAY(SubPlan)";
    case ExprKind::kExists:
      return "EXISTS(SubPlan)";
    case ExprKind::kInSubquery:
      return e.negated ? "(NOT (hashed SubPlan))" : "(hashed SubPlan)";
    case ExprKind::kAggregate:
      return aggregate(e);
    case ExprKind::kWindow:
      return window(e);
    case ExprKind::kDefault:
      return "DEFAULT";
    case ExprKind::kCurrentOf:
      return "CURRENT OF";
  }
  UNREACHABLE("an expression of unknown kind");
}

}  // namespace

std::string deparse(const Expr& e, const ColumnName& column_name, const IoContext& io) {
  return Deparser(column_name, io).text(e);
}

}  // namespace quorate::sql
