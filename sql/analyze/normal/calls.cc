// Calls of functions, aggregates and window functions.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/normal/printer.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

// Functions that were called by a syntax of their own are shown so.
struct CallSyntax {
  std::string_view name;
  size_t arguments;
  std::string_view pattern;
  int keyword = -1;  // the argument that stands as a bare word
};

constexpr CallSyntax kCallSyntax[] = {
    {"timezone", 2, "({1} AT TIME ZONE {0})"},
    {"overlaps", 4, "(({}, {}) OVERLAPS ({}, {}))"},
    {"extract", 2, "EXTRACT({} FROM {})", 0},
    {"is_normalized", 1, "({} IS NORMALIZED)"},
    {"is_normalized", 2, "({} IS {} NORMALIZED)", 1},
    {"normalize", 1, "NORMALIZE({})"},
    {"normalize", 2, "NORMALIZE({}, {})", 1},
    {"pg_collation_for", 1, "COLLATION FOR ({})"},
    {"overlay", 3, "OVERLAY({} PLACING {} FROM {})"},
    {"overlay", 4, "OVERLAY({} PLACING {} FROM {} FOR {})"},
    {"position", 2, "POSITION(({1}) IN ({0}))"},
    {"substring", 2, "SUBSTRING({} FROM {})"},
    {"substring", 3, "SUBSTRING({} FROM {} FOR {})"},
    {"substring by pattern", 3, "SUBSTRING({} SIMILAR {} ESCAPE {})"},
    {"btrim", 1, "TRIM(BOTH FROM {})"},
    {"btrim", 2, "TRIM(BOTH {1} FROM {0})"},
    {"ltrim", 1, "TRIM(LEADING FROM {})"},
    {"ltrim", 2, "TRIM(LEADING {1} FROM {0})"},
    {"rtrim", 1, "TRIM(TRAILING FROM {})"},
    {"rtrim", 2, "TRIM(TRAILING {1} FROM {0})"},
};

std::optional<std::string> in_own_syntax(Printer& p, const PgQuery__FuncCall& f,
                                         const Terms& args) {
  if (f.funcformat != PG_QUERY__COERCION_FORM__COERCE_SQL_SYNTAX) return std::nullopt;
  std::string name = string_of(f.funcname[f.n_funcname - 1]);
  if (name == "substring" && args[1].type.oid == oid::kText) name += " by pattern";
  for (const CallSyntax& syntax : kCallSyntax) {
    if (syntax.name != name || syntax.arguments != args.size()) continue;
    const bool infix = name == "timezone" || name == "is_normalized";
    std::array<std::string, 4> texts;
    for (size_t i = 0; i < args.size(); ++i)
      texts[i] = infix ? p.make.quiet_operand(args[i]) : args[i].quiet();
    if (syntax.keyword >= 0) {
      const std::string word = f.args[syntax.keyword]->a_const->sval->sval;
      // In a stored text a bare `year` would pass for a column.
      const bool bare =
          name != "extract" ||
          (!p.route.to_stored && !word.empty() &&
           std::ranges::all_of(word, [](unsigned char c) { return std::isalpha(c) || c == '_'; }));
      texts[syntax.keyword] = bare ? word : args[syntax.keyword].value;
    }
    return fmt::format(fmt::runtime(syntax.pattern), texts[0], texts[1], texts[2], texts[3]);
  }
  return std::nullopt;
}

std::string argument_list(const PgQuery__FuncCall& f, const Terms& args, size_t gathered) {
  if (f.agg_star) return "*";
  Texts texts;
  for (size_t i = 0; i < f.n_args; ++i) {
    const bool named = f.args[i]->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR;
    texts.push_back(named ? quoted_identifier(f.args[i]->named_arg_expr->name) + " => " : "");
    texts.back() += args[i].text;
  }
  if (f.func_variadic) texts.back() = "VARIADIC " + texts.back();
  if (gathered > 0) {
    std::string& first = texts[texts.size() - gathered];
    first = "VARIADIC ARRAY[" + first;
    texts.back() += "]";
  }
  return fmt::format("{}{}", f.agg_distinct ? "DISTINCT " : "", joined(texts));
}

Texts keys_of(Printer& p, NodeSpan nodes) {
  Texts keys;
  for (const Node* n : nodes) {
    const bool sorts = n->node_case == PG_QUERY__NODE__NODE_SORT_BY;
    keys.push_back(p.make.key(p.make.typed(expression(p, sorts ? n->sort_by->node : n))));
  }
  return keys;
}

std::string direction(const PgQuery__SortBy& s) {
  const bool descending = s.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_DESC ||
                          (s.n_use_op > 0 && string_of(s.use_op[s.n_use_op - 1]) == ">");
  if (descending)
    return s.sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST ? " DESC NULLS LAST"
                                                                        : " DESC";
  return s.sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ? " NULLS FIRST" : "";
}

std::string aggregate_order(Printer& p, const PgQuery__FuncCall& f, const Terms& args) {
  if (f.n_agg_order == 0) return "";
  const NodeSpan order(f.agg_order, f.n_agg_order);
  Texts keys;
  if (f.agg_within_group) {
    for (size_t i = 0; i < order.size(); ++i)
      keys.push_back(p.make.key(args[f.n_args + i]) + direction(*order[i]->sort_by));
    return fmt::format(") WITHIN GROUP (ORDER BY {}", joined(keys));
  }
  for (const Node* n : order) {
    // A key that repeats an argument shares its implicit cast.
    const Term key = p.make.typed(expression(p, n->sort_by->node));
    const auto same = std::ranges::find(args, p.make.operand(key), &Term::uncast);
    keys.push_back(p.make.key(same != args.end() ? *same : key));
  }
  return fmt::format(" ORDER BY {}", sort_list(order, keys));
}

const Node* range_key(const Level& level, const PgQuery__WindowDef* w) {
  for (size_t i = level.windows.size(); i-- > 0 && w->n_order_clause == 0;)
    if (text_of(w->refname) == level.windows[i].definition->name) w = level.windows[i].definition;
  insist(w->n_order_clause > 0);
  return w->order_clause[0]->sort_by->node;
}

std::string frame_clause(Printer& p, const PgQuery__WindowDef& w) {
  constexpr const char* kUnits[] = {"RANGE", "ROWS", "GROUPS"};
  constexpr const char* kExcluded[] = {"", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP",
                                       " EXCLUDE TIES"};
  const WindowFrame frame = frame_of_options(w.frame_options);
  const auto bound = [&](WindowFrame::Bound b, const Node* n, const char* open) -> std::string {
    if (b == WindowFrame::Bound::kUnbounded) return open;
    if (b == WindowFrame::Bound::kCurrentRow) return "CURRENT ROW";
    Term offset = expression(p, n);
    Oid type = oid::kInt8;
    if (frame.by_value()) {
      const Oid key = base_type(expression(p, range_key(*p.level, &w)).type.oid);
      type = range_offset_type(key);
      if (type == oid::kInt8 && key != type)
        type = offset.type.oid == oid::kUnknown ? key : offset.type.oid;
    }
    return p.make.coerced(std::move(offset), type).quiet() +
           (b == WindowFrame::Bound::kPreceding ? " PRECEDING" : " FOLLOWING");
  };
  std::string text = bound(frame.start, w.start_offset, "UNBOUNDED PRECEDING");
  if (w.frame_options & kFrameBetween)
    text = "BETWEEN " + text + " AND " + bound(frame.end, w.end_offset, "UNBOUNDED FOLLOWING");
  return fmt::format("{} {}{}", kUnits[static_cast<int>(frame.unit)], text,
                     kExcluded[static_cast<int>(frame.exclude)]);
}

std::string window_of_call(Printer& p, const PgQuery__WindowDef& w) {
  if (!text_of(w.name).empty()) return quoted_identifier(w.name);
  std::string text = window_definition(p, w);
  for (const NamedWindow& named : p.level->windows)
    if (named.text == text) return quoted_identifier(named.definition->name);
  return text;
}

}  // namespace

Term function_call(Printer& p, const PgQuery__FuncCall& f) {
  Terms args = expressions(p, {f.args, f.n_args});
  if (may_select_field(f) && is_row_type(args[0].type.oid) &&
      p.meanings.selects_field(f, args[0].type.oid))
    return field(p, args[0], string_of(f.funcname[0]));
  for (size_t i = 0; f.agg_within_group && i < f.n_agg_order; ++i)
    args.push_back(expression(p, f.agg_order[i]->sort_by->node));
  const Callee callee = p.meanings.function(f, types_of(args));
  if (callee.name.empty()) return p.make.cast(std::move(args[0]), callee.result, true);
  for (size_t i = 0; i < args.size(); ++i) {
    args[i] = p.make.coerced(std::move(args[i]), callee.arguments[i]);
    if (f.agg_distinct) args[i] = p.make.typed(std::move(args[i]));
  }
  std::string text = in_own_syntax(p, f, args).value_or("");
  if (text.empty())
    text = fmt::format("{}({}{})", callee.name, argument_list(f, args, callee.gathered),
                       aggregate_order(p, f, args));
  if (f.agg_filter != nullptr)
    text += fmt::format(" FILTER (WHERE {})", condition(p, f.agg_filter));
  if (f.over != nullptr) text.append(" OVER ").append(window_of_call(p, *f.over));
  return {.shape = Shape::kCall,
          .type = callee.result,
          .text = std::move(text),
          .fields = callee.fields,
          .name = callee.output};
}

std::string window_definition(Printer& p, const PgQuery__WindowDef& w) {
  const NodeSpan partition(w.partition_clause, w.n_partition_clause),
      order(w.order_clause, w.n_order_clause);
  Texts parts;
  if (!text_of(w.refname).empty()) parts.push_back(quoted_identifier(w.refname));
  if (!partition.empty())
    parts.push_back(fmt::format("PARTITION BY {}", joined(without_repeats(keys_of(p, partition)))));
  if (!order.empty())
    parts.push_back(fmt::format("ORDER BY {}", sort_list(order, keys_of(p, order))));
  if (w.frame_options & kFrameGiven) parts.push_back(frame_clause(p, w));
  return in_parentheses(joined(parts, " "));
}

std::string sort_list(NodeSpan clause, const Texts& keys) {
  Texts items;
  std::set<std::string_view> seen;
  for (size_t i = 0; i < keys.size(); ++i)
    if (seen.insert(keys[i]).second) items.push_back(keys[i] + direction(*clause[i]->sort_by));
  return joined(items);
}

Texts without_repeats(const Texts& keys) {
  Texts out;
  std::set<std::string_view> seen;
  for (const std::string& key : keys)
    if (seen.insert(key).second) out.push_back(key);
  return out;
}

}  // namespace quorate::sql::normal
