// WITH.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/normal/printer.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

std::string name_list(NodeSpan names) {
  Texts texts;
  for (const Node* n : names) texts.push_back(quoted_identifier(string_of(n)));
  return joined(texts);
}

Terms cycle_marks(Printer& p, const PgQuery__CTECycleClause& c) {
  Terms marks{expression(p, c.cycle_mark_value), expression(p, c.cycle_mark_default)};
  p.make.unify(marks);
  return marks;
}

std::string search_and_cycle(Printer& p, const PgQuery__CommonTableExpr& d) {
  std::string text;
  if (const PgQuery__CTESearchClause* s = d.search_clause)
    text =
        fmt::format(" SEARCH {} FIRST BY {} SET {}", s->search_breadth_first ? "BREADTH" : "DEPTH",
                    name_list({s->search_col_list, s->n_search_col_list}),
                    quoted_identifier(s->search_seq_column));
  const PgQuery__CTECycleClause* c = d.cycle_clause;
  if (c == nullptr) return text;
  text += fmt::format(" CYCLE {} SET {}", name_list({c->cycle_col_list, c->n_cycle_col_list}),
                      quoted_identifier(c->cycle_mark_column));
  if (const Terms marks = cycle_marks(p, *c); listed(marks) != "true, false")
    text += fmt::format(" TO {} DEFAULT {}", marks[0].quiet(), marks[1].quiet());
  return text + " USING " + quoted_identifier(c->cycle_path_column);
}

void add_search_and_cycle_columns(Printer& p, WithQuery* query) {
  const auto add = [&](const char* name, Oid type) {
    query->columns.push_back({name, name, Type{type}});
  };
  if (const PgQuery__CTESearchClause* s = query->definition->search_clause)
    add(s->search_seq_column, s->search_breadth_first ? oid::kRecord : oid::kRecordArray);
  if (const PgQuery__CTECycleClause* c = query->definition->cycle_clause) {
    add(c->cycle_mark_column, cycle_marks(p, *c)[0].type.oid);
    add(c->cycle_path_column, oid::kRecordArray);
  }
}

// One that is named before its turn is also printed before.
void define(Printer& p, Level* owner, WithQuery* query) {
  if (std::exchange(query->begun, true)) return;
  const PgQuery__CommonTableExpr& d = *query->definition;
  Level* const current = std::exchange(p.level, owner);
  const Selected q = statement(p, d.ctequery, {.defines = query});
  set_with_columns(query, *q.outputs);
  add_search_and_cycle_columns(p, query);
  std::string text = quoted_identifier(d.ctename);
  if (d.n_aliascolnames > 0)
    text += in_parentheses(name_list({d.aliascolnames, d.n_aliascolnames}));
  text += " AS ";
  if (d.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever) text += "NOT ";
  if (d.ctematerialized != PG_QUERY__CTEMATERIALIZE__CTEMaterializeDefault) text += "MATERIALIZED ";
  text += in_parentheses(p.layout.line() + q.text + p.layout.line()) + search_and_cycle(p, d);
  owner->with_texts.push_back(std::move(text));
  p.level = current;
}

}  // namespace

void set_with_columns(WithQuery* query, const Outputs& outputs) {
  const PgQuery__CommonTableExpr& d = *query->definition;
  query->columns = columns_of(outputs);
  for (size_t i = 0; i < std::min(d.n_aliascolnames, outputs.size()); ++i)
    query->columns[i].written = query->columns[i].own = string_of(d.aliascolnames[i]);
}

const WithQuery* find_with_query(Printer& p, std::string_view name) {
  for (Level* level = p.level; level != nullptr; level = level->parent) {
    for (WithQuery& query : level->with) {
      if (name != query.definition->ctename) continue;
      define(p, level, &query);
      return &query;
    }
  }
  return nullptr;
}

std::string with_clause(Printer& p, const PgQuery__WithClause* w) {
  if (w == nullptr) return "";
  for (const Node* n : NodeSpan(w->ctes, w->n_ctes)) {
    WithQuery query{n->common_table_expr};
    if (!w->recursive) define(p, p.level, &query);
    p.level->with.push_back(std::move(query));
  }
  for (WithQuery& query : p.level->with) define(p, p.level, &query);
  return Layout::nested(p.layout.opening() + (w->recursive ? "WITH RECURSIVE " : "WITH ") +
                        joined(p.level->with_texts)) +
         p.layout.line(" ");
}

}  // namespace quorate::sql::normal
