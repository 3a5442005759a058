// FROM.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/normal/printer.h"
#include "sql/parse/spans.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

std::string from_item(Printer& p, const Node* n);

Source& last_source(Printer& p) { return p.level->sources.back(); }

std::string alias_of(Printer& p, const Source& source) {
  return p.layout.later([&source] { return source.alias_clause(); });
}

std::string named_relation(Printer& p, const PgQuery__RangeVar& v) {
  const WithQuery* with = text_of(v.schemaname).empty() ? find_with_query(p, v.relname) : nullptr;
  if (with == nullptr) {
    const std::string name = add_table(p, v);
    return name + alias_of(p, last_source(p));
  }
  Source source;
  source.kind = Source::Kind::kCte;
  source.written = source.own = v.relname;
  source.columns = with->columns;
  return quoted_identifier(v.relname) + alias_of(p, add_source(p, std::move(source), v.alias));
}

std::string sampled(Printer& p, const PgQuery__RangeTableSample& s) {
  std::string text = from_item(p, s.relation);
  const Callee method = p.meanings.sample_method(string_of(s.method[s.n_method - 1]));
  text += fmt::format(" TABLESAMPLE {} ({})", method.name,
                      p.make.coerced(expression(p, s.args[0]), method.arguments[0]).quiet());
  if (s.repeatable == nullptr) return text;
  return text + " REPEATABLE " +
         in_parentheses(p.make.coerced(expression(p, s.repeatable), oid::kFloat8).quiet());
}

std::string derived_table(Printer& p, const PgQuery__RangeSubselect& s) {
  if (!s.lateral) p.level->first_visible = p.level->visible.size();
  const Selected q = select(p, *s.subquery->select_stmt);
  p.level->first_visible = 0;
  Source source;
  source.kind = Source::Kind::kSubquery;
  source.columns = columns_of(*q.outputs);
  return fmt::format("{}({}){}", s.lateral ? "LATERAL " : "", q.text,
                     alias_of(p, add_source(p, std::move(source), s.alias)));
}

struct TableFunction {
  Term call;
  const Node* node;
  NodeSpan definitions;
};

// unnest(a, b) stands for two calls.
std::vector<TableFunction> table_functions(Printer& p, const PgQuery__RangeFunction& f) {
  std::vector<TableFunction> out;
  for (const Node* entry : NodeSpan(f.functions, f.n_functions)) {
    const Node *n = entry->list->items[0], *own = entry->list->items[entry->list->n_items - 1];
    const NodeSpan definitions = own != nullptr && own->node_case == PG_QUERY__NODE__NODE_LIST
                                     ? NodeSpan(own->list->items, own->list->n_items)
                                     : NodeSpan(f.coldeflist, f.n_coldeflist);
    if (n->node_case != PG_QUERY__NODE__NODE_FUNC_CALL || n->func_call->n_args < 2 ||
        string_of(n->func_call->funcname[0]) != "unnest") {
      out.push_back({expression(p, n), n, definitions});
      continue;
    }
    PgQuery__FuncCall one = *n->func_call;
    one.n_args = 1;
    for (size_t i = 0; i < n->func_call->n_args; ++i, ++one.args)
      out.push_back({function_call(p, one), n, definitions});
  }
  return out;
}

std::vector<Column> function_columns(Printer& p, const TableFunction& f, const char* alias) {
  std::vector<Column> out;
  for (const Node* n : f.definitions) {
    const PgQuery__ColumnDef& d = *n->column_def;
    insist(d.coll_clause == nullptr);
    out.push_back({d.colname, d.colname, p.meanings.type(*d.type_name)});
  }
  if (!out.empty()) return out;
  if (const auto fields = row_fields(f.call)) {
    const size_t known = fields_then(p, first_location(f.node), fields->size());
    for (const RowField& c : *fields)
      out.push_back({out.size() < known ? c.name : "", c.name, c.type});
    return out;
  }
  std::string name = f.call.name;
  if (name.empty()) name = alias != nullptr ? alias : figure_column_name(f.node);
  return {{name, name, f.call.type}};
}

std::string column_definitions(const Printer& p, const std::vector<Column>& columns) {
  Texts texts;
  for (const Column& c : columns)
    texts.push_back(quoted_identifier(c.shown.empty() ? c.own : c.shown) + " " +
                    p.meanings.type_name(c.type));
  return in_parentheses(joined(texts));
}

std::string rows_from(Texts calls, bool has_definitions) {
  constexpr std::string_view kUnnest = "unnest(";
  const auto unnests = [&](const std::string& call) { return call.starts_with(kUnnest); };
  if (has_definitions || !std::ranges::all_of(calls, unnests))
    return fmt::format("ROWS FROM({})", joined(calls));
  for (std::string& call : calls) call.erase(0, kUnnest.size()).pop_back();
  return fmt::format("UNNEST({})", joined(calls));
}

std::string function_table(Printer& p, const PgQuery__RangeFunction& f) {
  const size_t references = p.level->references;
  const std::vector<TableFunction> functions = table_functions(p, f);
  const bool single = functions.size() == 1;
  const bool defined = std::ranges::any_of(
      functions, [](const TableFunction& one) { return !one.definitions.empty(); });
  const bool plain = single && !(defined && f.ordinality);
  Source source;
  source.kind = Source::Kind::kFunction;
  source.written = source.own = figure_column_name(functions[0].node);
  source.lists_columns = true;
  if (single && !f.ordinality) source.row = functions[0].call.type;
  Texts calls;
  for (const TableFunction& one : functions) {
    const std::vector<Column> columns =
        function_columns(p, one, single && f.alias != nullptr ? f.alias->aliasname : nullptr);
    source.columns.insert(source.columns.end(), columns.begin(), columns.end());
    calls.push_back(one.call.looks_like_call() ? one.call.text
                                               : fmt::format("CAST({} AS {})", one.call.text,
                                                             p.meanings.type_name(one.call.type)));
    if (!plain && !one.definitions.empty())
      calls.back().append(" AS ").append(column_definitions(p, columns));
  }
  std::string text = f.lateral || p.level->references != references ? "LATERAL " : "";
  text += plain ? calls[0] : rows_from(calls, defined);
  if (f.ordinality) {
    text += " WITH ORDINALITY";
    source.columns.push_back({"ordinality", "ordinality", Type{oid::kInt8}});
  }
  const Source& added = add_source(p, std::move(source), f.alias);
  if (!plain || !defined) return text + alias_of(p, added);
  return text + " " + added.mark +
         p.layout.later([&p, &added] { return column_definitions(p, added.columns); });
}

std::vector<Column> merged_columns(const PgQuery__JoinExpr& j, Source& left, Source& right) {
  Texts names;
  for (const Node* n : NodeSpan(j.using_clause, j.n_using_clause)) names.push_back(string_of(n));
  for (const Column& c : left.columns)
    if (j.is_natural && !c.written.empty() && right.find(c.written) != nullptr)
      names.push_back(c.written);
  const bool inner = j.jointype == PG_QUERY__JOIN_TYPE__JOIN_INNER;
  std::vector<Column> out;
  for (const std::string& name : names) {
    Column c{name, name, {}};
    c.left = left.find(name);
    c.right = right.find(name);
    insist(c.merged());
    c.type = common_type_of({c.left->type, c.right->type});
    if (c.right->type == c.type && (inner || j.jointype == PG_QUERY__JOIN_TYPE__JOIN_RIGHT))
      c.same = c.right;
    if (c.left->type == c.type && (inner || j.jointype == PG_QUERY__JOIN_TYPE__JOIN_LEFT))
      c.same = c.left;
    out.push_back(std::move(c));
  }
  return out;
}

// `first`: where its sides begin among the visible sources.
Source& add_join(Printer& p, const PgQuery__JoinExpr& j, Source& left, Source& right,
                 size_t first) {
  Source source;
  source.kind = Source::Kind::kJoin;
  const std::vector<Column> merged = source.columns = merged_columns(j, left, right);
  for (const auto& [side, from] : {std::pair(&left, &Column::left), {&right, &Column::right}}) {
    for (Column& c : side->columns) {
      if (std::ranges::count(merged, &c, from) > 0) continue;
      source.columns.push_back({c.written, c.own, c.type, c.fields});
      source.columns.back().same = source.columns.back().*from = &c;
    }
  }
  std::vector<Visible>& visible = p.level->visible;
  if (j.alias != nullptr) visible.resize(first);
  for (Visible& v : std::span(visible).subspan(first)) v.columns = false;
  Source& added = add_source(p, std::move(source), j.alias);
  left.join = right.join = &added;
  if (j.join_using_alias != nullptr && j.alias == nullptr)
    visible.push_back({&added, j.join_using_alias->aliasname, false, true});
  return added;
}

std::string using_clause(const Source& join) {
  Texts names;
  for (const Column& c : join.columns)
    if (c.merged()) names.push_back(quoted_identifier(c.shown));
  return fmt::format(" USING ({})", joined(names));
}

std::string joined_table(Printer& p, const PgQuery__JoinExpr& j) {
  constexpr const char* kKeywords[] = {" JOIN ", " LEFT JOIN ", " FULL JOIN ", " RIGHT JOIN "};
  const size_t first = p.level->visible.size();
  std::string text = from_item(p, j.larg);
  Source& left = last_source(p);
  std::string right_text = from_item(p, j.rarg), on;
  Source& right = last_source(p);
  if (p.reader.pretty && right.is_unnamed_join()) right_text = in_parentheses(right_text);
  if (j.quals != nullptr) {
    p.level->first_visible = first;
    on = fmt::format(" ON {}", p.make.grouped(condition(p, j.quals)));
    p.level->first_visible = 0;
  }
  const Source& join = add_join(p, j, left, right, first);
  if (!join.columns.empty() && join.columns[0].merged())
    on = p.layout.later([&join] { return using_clause(join); });
  if (j.join_using_alias != nullptr)
    on.append(" AS ").append(quoted_identifier(j.join_using_alias->aliasname));
  if (on.empty() && j.jointype != PG_QUERY__JOIN_TYPE__JOIN_INNER) on = " ON TRUE";
  text += p.layout.clause(
      on.empty() ? " CROSS JOIN " : kKeywords[j.jointype - PG_QUERY__JOIN_TYPE__JOIN_INNER],
      kItemIndent);
  text += right_text + on;
  return j.alias != nullptr ? in_parentheses(text) + alias_of(p, join) : p.make.grouped(text);
}

std::string from_item(Printer& p, const Node* n) {
  check_stack();
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_RANGE_VAR:
      return named_relation(p, *n->range_var);
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT:
      return derived_table(p, *n->range_subselect);
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
      return function_table(p, *n->range_function);
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
      return joined_table(p, *n->join_expr);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE:
      return sampled(p, *n->range_table_sample);
    default:
      throw Unprintable();
  }
}

bool is_with_name(const Level* level, const std::string& name) {
  for (; level != nullptr; level = level->parent)
    for (const WithQuery& q : level->with)
      if (name == q.definition->ctename) return true;
  return false;
}

}  // namespace

Source& add_source(Printer& p, Source source, const PgQuery__Alias* alias) {
  p.charge(source.columns.size() * sizeof(Column));
  Source& s = p.level->sources.emplace_back(std::move(source));
  s.level = p.level;
  s.mark = p.layout.later([&s] { return quoted_identifier(s.shown); });
  NodeSpan names;
  if (alias != nullptr) {
    s.aliased = true;
    s.written = alias->aliasname;
    s.schema.clear();
    names = {alias->colnames, alias->n_colnames};
  }
  for (Column& c : s.columns) {
    c.source = &s;
    if (names.empty() || c.written.empty()) continue;
    c.aliased = true;
    c.written = string_of(names[0]);
    names = names.subspan(1);
    if (s.kind == Source::Kind::kTable || s.kind == Source::Kind::kJoin) continue;
    c.own = c.written;
    s.lists_columns = true;
  }
  p.level->visible.push_back({&s, s.written});
  return s;
}

Source table_source(const TableDescriptor& table, const Texts& written_columns) {
  Source source;
  source.written = source.own = table.name;
  if (table.oid != 0) source.row = Type{row_type_of(table.oid)};
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (const ColumnDescriptor& c = table.columns[i]; !c.dropped)
      source.columns.push_back(
          {i < written_columns.size() ? written_columns[i] : "", c.name, c.type});
  return source;
}

std::string add_table(Printer& p, const PgQuery__RangeVar& v) {
  insist(p.route.names != nullptr && p.route.names->sources.contains(v.location));
  const ViewSource& bound = p.route.names->sources.at(v.location);
  Source source;
  if (const TablePtr table = p.reader.context.catalog->table(bound.oid)) {
    source = table_source(*table, bound.columns);
  } else {
    const SystemTable* system = p.reader.context.system_tables->find(bound.schema, v.relname);
    insist(system != nullptr);
    source.own = v.relname;
    for (const SystemColumn& c : system->columns())
      source.columns.push_back({std::string(c.name), std::string(c.name), c.type});
  }
  source.written = v.relname;
  source.schema = bound.schema;
  const Source& added = add_source(p, std::move(source), v.alias);
  return p.layout.later([&p, &added, oid = bound.oid, only = v.inh ? "" : "ONLY "] {
    return fmt::format("{}{}", only, p.reader.name_of(oid, is_with_name(added.level, added.own)));
  });
}

std::string from_clause(Printer& p, std::string_view keyword, NodeSpan items) {
  if (items.empty()) return "";
  Texts texts;
  for (const Node* n : items) texts.push_back(from_item(p, n));
  return p.layout.clause(keyword, 2) + p.layout.list(texts, false);
}

}  // namespace quorate::sql::normal
