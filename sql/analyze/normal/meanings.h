// What the names and literals of a text mean, and how they are written for its reader. The analyzer
// is asked about one node at a time, with parameters in place of the operands.
#pragma once

#include "sql/analyze/analyzer.h"
#include "sql/analyze/normal/layout.h"
#include "sql/analyze/normal/normal_form.h"

namespace quorate::sql::normal {

using NodeSpan = std::span<Node* const>;

// Where a text comes from and where it goes. With neither `names` nor `from_stored` it is a client's.
struct Route {
  const ViewDefinition* names = nullptr;
  bool from_stored = false, to_stored = false;  // sql/catalog/stored_names.h
};

struct Callee {
  std::string name;  // empty: the call is a cast
  Type result;
  std::vector<Oid> arguments;
  size_t gathered = 0;  // so many last arguments become one array
  std::shared_ptr<const RowFields> fields;
  std::string output;  // the name of its only column, if it has one
};

struct OperatorUse {
  std::string name;
  int32_t location = -1;
  const PgQuery__AExpr* written = nullptr;  // null: other syntax implies it
  bool over_array = false;
};

class Meanings {
 public:
  Meanings(const Reader& reader, Route route);

  Type type(const PgQuery__TypeName& name) { return must(analyzer_.type_name(name)); }
  // Of a literal, read as `type` if it has none, or of CURRENT_DATE and its like.
  ExprPtr value(const Node* n, Type type = {});
  // `types`: of the arguments, and then of the keys of WITHIN GROUP.
  Callee function(const PgQuery__FuncCall& call, const std::vector<Oid>& types);
  // Whether f(x) selects a field of x, which is a row of that type.
  bool selects_field(const PgQuery__FuncCall& call, Oid type);
  Callee operation(const OperatorUse& use, const std::vector<Oid>& types);
  Callee sample_method(const std::string& name) const;

  std::string collation(const PgQuery__CollateClause& clause);
  std::string type_name(Type type) const;
  std::string value_text(const Expr& constant) const;
  std::string quoted(std::string_view text) const;

 private:
  Callee callee(const Node& call, const std::vector<Oid>& types, ExprPtr* bound);
  bool reader_finds(const Node& call, const Callee& callee, const Expr& meant) const;
  std::string schema_of(const RoutinePtr& routine, const Expr& call) const;

  const Reader& reader_;
  const Route route_;
  IoContext io_;
  AnalyzeContext context_;
  Analyzer analyzer_;
};

}  // namespace quorate::sql::normal
