// INSERT, UPDATE and DELETE, for the bodies of routines.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/normal/printer.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

// Its columns can't be given aliases.
std::string written_table(Printer& p, const PgQuery__RangeVar& v) {
  const std::string name = add_table(p, v);
  return name + p.layout.later([&table = p.level->sources.back()] {
    insist(!table.lists_columns);
    const std::string alias = table.alias_clause();
    return alias.empty() ? alias : " AS" + alias;
  });
}

const Column& written_column(Printer& p, const std::string& name) {
  const Column* column = p.level->sources.front().find(name);
  insist(column != nullptr);
  return *column;
}

const Column& written_column(Printer& p, const PgQuery__ResTarget& target) {
  insist(target.n_indirection == 0);
  return written_column(p, target.name);
}

std::string set_list(Printer& p, NodeSpan targets) {
  Texts items, together;
  for (const Node* n : targets) {
    const Column& column = written_column(p, *n->res_target);
    const std::string name = quoted_identifier(column.own);
    const Node* value = n->res_target->val;
    Term t;
    if (value->node_case != PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF) {
      t = expression(p, value);
    } else if (const PgQuery__MultiAssignRef& m = *value->multi_assign_ref;
               m.source->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
      t = expression(p, m.source).parts.at(m.colno - 1);
    } else {
      together.push_back(name);
      if (m.colno < m.ncolumns) continue;
      const Selected q = statement(p, m.source->sub_link->subselect, {.names_matter = false});
      items.push_back(fmt::format("({}) = ({})", joined(std::exchange(together, {})), q.text));
      continue;
    }
    items.push_back(name + " = " + p.make.cast(std::move(t), column.type, false).quiet());
  }
  return joined(items);
}

std::string arbiter(Printer& p, const PgQuery__InferClause& infer) {
  insist(infer.n_index_elems > 0);
  p.level->qualifies = false;
  Texts keys;
  for (const Node* n : NodeSpan(infer.index_elems, infer.n_index_elems)) {
    const PgQuery__IndexElem& key = *n->index_elem;
    insist(key.n_collation + key.n_opclass == 0);
    if (key.expr == nullptr) {
      keys.push_back(quoted_identifier(written_column(p, key.name).own));
      continue;
    }
    const Term t = expression(p, key.expr);
    const bool bare = t.shape == Shape::kCall || t.shape == Shape::kColumn;
    keys.push_back(bare ? t.text : in_parentheses(t.text));
  }
  std::string text = in_parentheses(joined(keys)) + where_clause(p, infer.where_clause);
  p.level->qualifies = true;
  return text;
}

std::string on_conflict(Printer& p, const PgQuery__OnConflictClause& c) {
  std::string text = " ON CONFLICT";
  if (c.infer != nullptr) text += arbiter(p, *c.infer);
  if (c.n_target_list == 0) return text + " DO NOTHING";
  Source excluded = p.level->sources.front();
  excluded.written = excluded.own = "excluded";
  add_source(p, std::move(excluded));
  text.append(" DO UPDATE SET ").append(set_list(p, {c.target_list, c.n_target_list}));
  text += where_clause(p, c.where_clause);
  p.level->visible.pop_back();
  return text;
}

// Cuts `columns` to those that get a value.
std::string inserted_rows(Printer& p, const PgQuery__SelectStmt& s, std::vector<Column>* columns) {
  if (s.n_values_lists == 0 || has_own_clauses(s)) {
    const Selected q = select(p, s, {.names_matter = false, .keeps_literals = true});
    insist(q.outputs->size() <= columns->size());
    columns->resize(q.outputs->size());
    return q.text;
  }
  std::vector<Terms> rows;
  for (const Node* n : NodeSpan(s.values_lists, s.n_values_lists)) {
    Terms& row = rows.emplace_back(spread_all(p, {n->list->items, n->list->n_items}));
    insist(row.size() <= columns->size());
    columns->resize(row.size());
    for (size_t i = 0; i < row.size(); ++i)
      row[i] = p.make.cast(std::move(row[i]), (*columns)[i].type, false);
  }
  if (rows.size() > 1) return values_text(p, rows);
  Texts items;
  for (const Term& t : rows[0]) items.push_back(p.make.item(t, true));
  return p.layout.clause("VALUES ", 2) + in_parentheses(joined(items));
}

std::string write_text(Printer& p, const PgQuery__InsertStmt& s) {
  std::string text = fmt::format("INSERT INTO {} ", written_table(p, *s.relation));
  std::string rows = "DEFAULT VALUES";
  if (s.select_stmt != nullptr) {
    std::vector<Column> columns;
    for (const Node* n : NodeSpan(s.cols, s.n_cols))
      columns.push_back(written_column(p, *n->res_target));
    if (columns.empty()) columns = p.level->sources.front().columns;
    p.level->first_visible = 1;
    rows = inserted_rows(p, *s.select_stmt->select_stmt, &columns);
    p.level->first_visible = 0;
    Texts names;
    for (const Column& c : columns) names.push_back(quoted_identifier(c.own));
    if (!names.empty()) text += in_parentheses(joined(names)) + " ";
  }
  if (s.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE)
    text += "OVERRIDING SYSTEM VALUE ";
  if (s.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE)
    text += "OVERRIDING USER VALUE ";
  text += rows;
  return s.on_conflict_clause != nullptr ? text + on_conflict(p, *s.on_conflict_clause) : text;
}

std::string write_text(Printer& p, const PgQuery__UpdateStmt& s) {
  const std::string table = written_table(p, *s.relation);
  const std::string from = from_clause(p, " FROM ", {s.from_clause, s.n_from_clause});
  return fmt::format("UPDATE {} SET {}{}{}", table, set_list(p, {s.target_list, s.n_target_list}),
                     from, where_clause(p, s.where_clause));
}

std::string write_text(Printer& p, const PgQuery__DeleteStmt& s) {
  const std::string table = written_table(p, *s.relation);
  const std::string from = from_clause(p, " USING ", {s.using_clause, s.n_using_clause});
  return fmt::format("DELETE FROM {}{}{}", table, from, where_clause(p, s.where_clause));
}

template <class Write>
Selected write_statement(Printer& p, const Write& s, const SelectUse& use) {
  p.enter();
  std::string text = with_clause(p, s.with_clause) + p.layout.opening();
  text += write_text(p, s);
  Selected q = select_list(p, {s.returning_list, s.n_returning_list}, use);
  if (s.n_returning_list > 0) text += p.layout.clause(" RETURNING", 1) + q.text;
  q.text = Layout::nested(text);
  p.leave();
  return q;
}

}  // namespace

Selected statement(Printer& p, const Node* n, const SelectUse& use) {
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      return select(p, *n->select_stmt, use);
    case PG_QUERY__NODE__NODE_INSERT_STMT:
      return write_statement(p, *n->insert_stmt, use);
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
      return write_statement(p, *n->update_stmt, use);
    case PG_QUERY__NODE__NODE_DELETE_STMT:
      return write_statement(p, *n->delete_stmt, use);
    default:
      throw Unprintable();
  }
}

}  // namespace quorate::sql::normal
