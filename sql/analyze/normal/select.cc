// SELECT, VALUES and set operations.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/analyze/normal/printer.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

std::string output_text(const Printer& p, const Term& t, const std::string& name,
                        bool names_matter) {
  std::string implied = names_matter || t.shape == Shape::kWholeRow ? "" : "?column?";
  if (t.shape == Shape::kColumn) implied = t.column != nullptr ? t.column->shown : t.name;
  return name == implied ? p.make.item(t) : p.make.item(t) + " AS " + quoted_identifier(name);
}

Selected listed_outputs(Printer& p, Outputs list, const SelectUse& use) {
  insist(use.names == nullptr || use.names->size() == list.size());
  const auto outputs = std::make_shared<Outputs>(std::move(list));
  const auto text = [&p, outputs, use] {
    Texts items;
    for (const Output& o : *outputs)
      items.push_back(output_text(
          p, o.term, use.names != nullptr ? (*use.names)[items.size()] : o.name, use.names_matter));
    return fmt::format("{}{}", items.empty() ? "" : " ", p.layout.list(items, true));
  };
  return {p.layout.later(text), outputs};
}

std::string window_clause(Printer& p, NodeSpan windows) {
  Texts texts;
  for (const Node* n : windows) {
    const std::string text = window_definition(p, *n->window_def);
    p.level->windows.push_back({n->window_def, text});
    texts.push_back(quoted_identifier(n->window_def->name) + " AS " + text);
  }
  return texts.empty() ? "" : p.layout.clause(" WINDOW ", 1) + joined(texts);
}

Selected plain_select(Printer& p, const PgQuery__SelectStmt& s, const SelectUse& use) {
  const std::string from = from_clause(p, " FROM ", {s.from_clause, s.n_from_clause});
  const std::string windows = window_clause(p, {s.window_clause, s.n_window_clause});
  Selected q = select_list(p, {s.target_list, s.n_target_list}, use);
  q.text =
      p.layout.opening() + "SELECT" + distinct_clause(p, s, *q.outputs, use.names) + q.text + from;
  q.text += where_clause(p, s.where_clause);
  q.text += group_clause(p, s, *q.outputs);
  if (s.having_clause != nullptr)
    q.text += p.layout.clause(" HAVING ", 0) + condition(p, s.having_clause);
  q.text += windows;
  return q;
}

Selected values(Printer& p, const PgQuery__SelectStmt& s, const SelectUse& use) {
  std::vector<Terms> rows;
  for (const Node* row : NodeSpan(s.values_lists, s.n_values_lists)) {
    rows.push_back(spread_all(p, {row->list->items, row->list->n_items}));
    insist(rows.back().size() == rows[0].size());
  }
  Source source;
  source.kind = Source::Kind::kCte;
  source.written = source.own = "*VALUES*";
  Texts names;
  for (size_t i = 0; i < rows[0].size(); ++i) {
    std::vector<Type> types;
    for (const Terms& row : rows) types.push_back(row[i].type);
    const Type type = common_type_of(types);
    for (Terms& row : rows) row[i] = p.make.coerced(std::move(row[i]), type.oid);
    names.push_back(fmt::format("column{}", i + 1));
    source.columns.push_back({names[i], names[i], type});
  }
  Source& added = add_source(p, std::move(source));
  Outputs outputs;
  for (Column& c : added.columns) outputs.push_back({column_reference(p, &c), c.own});
  Selected q = listed_outputs(p, std::move(outputs), use);
  std::string text = values_text(p, rows);
  if (use.names != nullptr && *use.names != names)
    text = fmt::format("SELECT{}{}({}) {}", q.text, p.layout.clause(" FROM ", 2), text, added.mark);
  q.text = p.layout.opening() + text;
  return q;
}

bool is_bare_set_operation(const PgQuery__SelectStmt& s) {
  return s.larg != nullptr && !has_own_clauses(s);
}

Selected set_operation(Printer& p, const PgQuery__SelectStmt& s, SelectUse use) {
  check_stack();
  constexpr const char* kKeywords[] = {"UNION ", "INTERSECT ", "EXCEPT "};
  WithQuery* const defines = std::exchange(use.defines, nullptr);
  use.keeps_literals = true;
  const std::string line = p.layout.line();
  const auto side = [&](const PgQuery__SelectStmt& one, bool enclosed) {
    Selected q = is_bare_set_operation(one) ? set_operation(p, one, use) : select(p, one, use);
    if (enclosed) q.text = Layout::nested(Layout::indent(kQueryIndent) + line + q.text) + line;
    if (enclosed || has_own_clauses(one)) q.text = in_parentheses(q.text);
    return q;
  };
  const bool left_enclosed =
      is_bare_set_operation(*s.larg) && (s.larg->op != s.op || s.larg->all != s.all);
  const bool right_enclosed = is_bare_set_operation(*s.rarg);
  const Selected left = side(*s.larg, left_enclosed);
  if (defines != nullptr) set_with_columns(defines, *left.outputs);
  use.names_matter = false;
  const Selected right = side(*s.rarg, right_enclosed);
  insist(left.outputs->size() == right.outputs->size());

  const auto outputs = std::make_shared<Outputs>();
  for (size_t i = 0; i < left.outputs->size(); ++i) {
    Output &a = (*left.outputs)[i], &b = (*right.outputs)[i];
    const Type type = common_type_of({a.term.type, b.term.type});
    for (Term* t : {&a.term, &b.term})
      if (t->type.oid == oid::kUnknown) *t = p.make.coerced(*t, type.oid);
    outputs->push_back({{Shape::kClosed, type, ""}, a.name});
  }
  p.charge(left.text.size());
  return {left.text + (left_enclosed ? " " : p.layout.line(" ")) +
              kKeywords[s.op - PG_QUERY__SET_OPERATION__SETOP_UNION] + (s.all ? "ALL " : "") +
              (right_enclosed ? "" : line) + right.text,
          outputs};
}

std::string limit_clauses(Printer& p, const PgQuery__SelectStmt& s) {
  const auto number = [&](const Node* n) { return p.make.coerced(expression(p, n), oid::kInt8); };
  std::string text;
  if (s.limit_offset != nullptr)
    text = p.layout.clause(" OFFSET ", 0) + number(s.limit_offset).quiet();
  if (s.limit_count == nullptr) return text;
  const Term count = number(s.limit_count);
  if (s.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES)
    return text + p.layout.clause(" FETCH FIRST ", 0) + in_parentheses(count.quiet()) +
           " ROWS WITH TIES";
  return text + p.layout.clause(" LIMIT ", 0) + (count.value == "NULL" ? "ALL" : count.quiet());
}

// One for each relation, with the strongest mode that it is given.
std::string locking_clauses(Printer& p, NodeSpan clauses) {
  constexpr const char* kModes[] = {" FOR KEY SHARE", " FOR SHARE", " FOR NO KEY UPDATE",
                                    " FOR UPDATE"};
  constexpr const char* kWaits[] = {"", " SKIP LOCKED", " NOWAIT"};
  struct Lock {
    const Source* source;
    int mode = 0, wait = 0;
  };
  std::vector<Lock> locks;
  const auto add = [&](const PgQuery__LockingClause& c, const char* name) {
    for (const Source& s : p.level->sources) {
      if (s.kind > Source::Kind::kSubquery || (name != nullptr && s.written != name)) continue;
      auto at = std::ranges::find(locks, &s, &Lock::source);
      if (at == locks.end()) at = locks.insert(at, Lock{&s});
      at->mode =
          std::max<int>(at->mode, c.strength - PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE);
      at->wait = std::max<int>(at->wait, c.wait_policy - PG_QUERY__LOCK_WAIT_POLICY__LockWaitBlock);
    }
  };
  for (const Node* n : clauses) {
    const PgQuery__LockingClause& c = *n->locking_clause;
    if (c.n_locked_rels == 0) add(c, nullptr);
    for (const Node* v : NodeSpan(c.locked_rels, c.n_locked_rels)) add(c, v->range_var->relname);
  }
  std::string text;
  for (const Lock& lock : locks)
    text += p.layout.clause(kModes[lock.mode], 0) + " OF " + lock.source->mark + kWaits[lock.wait];
  return text;
}

}  // namespace

bool has_own_clauses(const PgQuery__SelectStmt& s) {
  return s.with_clause != nullptr || s.n_sort_clause > 0 || s.n_locking_clause > 0 ||
         s.limit_count != nullptr || s.limit_offset != nullptr;
}

std::vector<Column> columns_of(const Outputs& outputs) {
  std::vector<Column> out;
  for (const auto& [term, name] : outputs)
    out.push_back(
        {name, name, term.type.oid == oid::kUnknown ? Type{oid::kText} : term.type, term.fields});
  return out;
}

std::string where_clause(Printer& p, const Node* n) {
  return n != nullptr ? p.layout.clause(" WHERE ", 1) + condition(p, n) : "";
}

std::string values_text(Printer& p, const std::vector<Terms>& rows) {
  Texts texts;
  for (const Terms& row : rows) {
    Texts items;
    for (const Term& t : row) items.push_back(p.make.item(t, true));
    texts.push_back(in_parentheses(joined(items, ",")));
  }
  return fmt::format("VALUES {}", joined(texts));
}

Selected select_list(Printer& p, NodeSpan targets, const SelectUse& use) {
  Outputs outputs;
  for (const Node* n : targets) {
    const PgQuery__ResTarget& target = *n->res_target;
    for (Output& o : spread(p, target.val)) {
      if (!text_of(target.name).empty() && !is_star(*target.val)) o.name = target.name;
      if (!use.keeps_literals) o.term = p.make.typed(std::move(o.term));
      outputs.push_back(std::move(o));
    }
  }
  return listed_outputs(p, std::move(outputs), use);
}

Selected select(Printer& p, const PgQuery__SelectStmt& s, SelectUse use) {
  check_stack();
  insist(p.route.names != nullptr);
  p.enter();
  const std::string with = with_clause(p, s.with_clause);
  Selected q = s.larg != nullptr      ? set_operation(p, s, use)
               : s.n_values_lists > 0 ? values(p, s, use)
                                      : plain_select(p, s, use);
  p.level->combines = s.larg != nullptr;
  q.text += order_clause(p, s, *q.outputs, use.names);
  q.text += limit_clauses(p, s);
  q.text += locking_clauses(p, {s.locking_clause, s.n_locking_clause});
  q.text = Layout::nested(with + q.text);
  p.leave();
  return q;
}

}  // namespace quorate::sql::normal
