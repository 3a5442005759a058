// The walk over a parse tree that the analyzer has accepted. All of it may throw Unprintable.
#pragma once

#include "sql/analyze/normal/term.h"

struct PgQuery__AIndirection;

namespace quorate::sql::normal {

struct Output {
  Term term;
  std::string name;
};
using Outputs = std::vector<Output>;

struct Printer {
  Printer(const Reader& for_reader, Route by_route, bool one_line)
      : reader(for_reader), route(by_route), layout(one_line) {}

  // Begins a query inside the current one.
  Level& enter();
  void leave() { level = level->parent; }
  // Counts text that is made or repeated, which is bounded.
  void charge(size_t bytes);
  std::string finish(const std::string& text);

  const Reader& reader;
  const Route route;
  Layout layout;
  Meanings meanings{reader, route};
  const Composer make{meanings, reader.pretty};
  const RoutineDescriptor* routine = nullptr;  // whose body it is
  std::list<Level> levels;
  Level* level = nullptr;
  size_t charged = 0;
};

// expressions.cc
Term expression(Printer& p, const Node* n);
Terms expressions(Printer& p, NodeSpan nodes);
std::string condition(Printer& p, const Node* n);
Term connected(Printer& p, Shape connective, Terms terms);
Term null_test(Printer& p, const Term& t, std::string_view words);

// comparisons.cc
Term operator_expression(Printer& p, const PgQuery__AExpr& e);
Term subquery_expression(Printer& p, const PgQuery__SubLink& s);
// Casts the operands.
Callee resolve(Printer& p, const OperatorUse& use, Terms& operands);

// calls.cc
Term function_call(Printer& p, const PgQuery__FuncCall& f);
std::string window_definition(Printer& p, const PgQuery__WindowDef& w);
// `keys`: one for each of the clause's nodes.
std::string sort_list(NodeSpan clause, const Texts& keys);
Texts without_repeats(const Texts& keys);

// references.cc
Term reference(Printer& p, const PgQuery__ColumnRef& ref);
Term column_reference(Printer& p, Column* column);
// Null if the level has none of that name.
Column* find_column(const Level& level, const std::string& name);
Term parameter(Printer& p, size_t number);
Term field(Printer& p, const Term& row, const std::string& name);
Term selection(Printer& p, const PgQuery__AIndirection& x);
// An entry of a list; several for a *.
Outputs spread(Printer& p, const Node* n);
Terms spread_all(Printer& p, NodeSpan nodes);
// How many of its fields a row at this place had when the text was written.
size_t fields_then(const Printer& p, int32_t location, size_t now);

// from.cc
Source& add_source(Printer& p, Source source, const PgQuery__Alias* alias = nullptr);
Source table_source(const TableDescriptor& table, const Texts& written_columns);
// Gives its name.
std::string add_table(Printer& p, const PgQuery__RangeVar& v);
std::string from_clause(Printer& p, std::string_view keyword, NodeSpan items);

// select.cc
struct SelectUse {
  bool names_matter = true;
  const Texts* names = nullptr;  // in place of its own
  bool keeps_literals = false;   // without a type: whoever uses the outputs gives them one
  WithQuery* defines = nullptr;  // gets its columns as soon as they are known
};
struct Selected {
  std::string text;
  std::shared_ptr<Outputs> outputs;  // the text follows a change of them
};
Selected select(Printer& p, const PgQuery__SelectStmt& s, SelectUse use = {});
Selected select_list(Printer& p, NodeSpan targets, const SelectUse& use);
bool has_own_clauses(const PgQuery__SelectStmt& s);  // WITH, ORDER BY, LIMIT or FOR UPDATE
std::string where_clause(Printer& p, const Node* n);
std::string values_text(Printer& p, const std::vector<Terms>& rows);
std::vector<Column> columns_of(const Outputs& outputs);

// keys.cc
std::string distinct_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs,
                            const Texts* names);
std::string group_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs);
std::string order_clause(Printer& p, const PgQuery__SelectStmt& s, const Outputs& outputs,
                         const Texts* names);

// with.cc
std::string with_clause(Printer& p, const PgQuery__WithClause* w);
const WithQuery* find_with_query(Printer& p, std::string_view name);
void set_with_columns(WithQuery* query, const Outputs& outputs);

// writes.cc
Selected statement(Printer& p, const Node* n, const SelectUse& use);

}  // namespace quorate::sql::normal
