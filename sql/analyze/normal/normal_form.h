// Definitions in the normal form of PostgreSQL 15: what its pg_get_viewdef() and pg_get_expr() give.
//
// A Query has lost too much of what was written, so the printer walks the parse tree:
//
//   meanings     asks the analyzer what a call, an operator, a literal or a type's name means
//   term         a printed expression; its casts and parentheses
//   sources      the entries of FROM and their columns, and the unique names that they get
//   layout       line breaks and indentation
//   sameness     whether a descriptor may keep the normal form
//   printer.h    the walk: expressions, comparisons, calls, references, from, select, writes
//
// Each function gives nothing where it can't be sure of the meaning. No privilege is needed.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/analyze/normal/subject.h"
#include "sql/analyze/view_text.h"

namespace quorate::sql::normal {

// Whom the text is for.
struct Reader {
  AnalyzeContext context;  // its search path qualifies names, its `io` writes constants
  RelationNamer name_of;
  bool pretty = false;  // without needless parentheses
  int wrap_column = 0;  // lists go on in a new line beyond it; negative: never
};

std::optional<std::string> view_query(const Reader& reader, const TableDescriptor& view);
// Of a policy, which keeps it as SELECT FROM table WHERE condition.
std::optional<std::string> table_condition(const Reader& reader, const ViewDefinition& query);
// With RETURN or BEGIN ATOMIC.
std::optional<std::string> routine_body(const Reader& reader, const RoutineDescriptor& routine);
// Of a descriptor's expression, or a list of them. A key has the parentheses that CREATE INDEX needs.
std::optional<std::string> stored_expression(const Reader& reader, std::string_view sql,
                                             const Subject& subject);

// In quotes, with its backslashes as they are.
std::string plain_literal(std::string_view value);

// The text that a descriptor keeps of an expression. `deparsed` has the same meaning, but has lost
// such things as the casts of constants. It is the result where the normal form would not do.
std::string text_to_store(const PgQuery__Node* written, const AnalyzeContext& context,
                          const Subject& subject, std::string deparsed);
// The same for a text that was stored when the subject's table had the column names of `before`.
std::string restated_text(std::string_view sql, const CatalogPtr& catalog,
                          const TableDescriptor& before, const Subject& subject,
                          std::string deparsed);

}  // namespace quorate::sql::normal
