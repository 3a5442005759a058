// What the analyzer and the routines of users need of each other.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/routine.h"

namespace quorate::sql {

// The variables that a statement inside a routine may name.
class Variables {
 public:
  // Which is meant where a column has the name too.
  enum class Conflict : uint8_t { kError, kVariable, kColumn };
  virtual ~Variables() = default;

  // A parameter or a constant; null if the name is no variable's. "$1" is a name too.
  virtual Result<ExprPtr> find(std::span<const std::string> name) = 0;
  // For name.*; none if it is no row variable.
  virtual std::optional<std::vector<std::string>> fields(std::span<const std::string> name) = 0;
  // WHERE CURRENT OF: the value of that cursor variable, else the name itself.
  virtual std::string cursor(const std::string& name) = 0;
  // A parameter for one column of the key of that cursor's row. Null: it must be a constant.
  virtual ExprPtr cursor_key(const std::string& /*name*/, const TablePtr&, size_t /*column*/,
                             Type) {
    return nullptr;
  }
  virtual const SystemTable* transition_table(std::string_view name) = 0;
  // CALL: the argument of each output parameter, in order.
  virtual Status add_output(const Expr& argument, const std::string& parameter) = 0;

  Conflict conflict = Conflict::kError;
  // The routine, if its body is in the standard's form: the search path does not decide its names.
  const RoutineDescriptor* standard_body = nullptr;
  // Set while that body is being bound: here the names are recorded.
  BoundBody* new_body = nullptr;
  // The statement is `SELECT (v)[i].f, x`, and is to give v with that part replaced by x.
  bool assigns_part = false;
};

// A call of a routine is a kCall or kSetReturning of a function that stands for all routines. Its
// last argument is the routine's oid; so a plan holds nothing of the routine. 0 for other nodes.
Oid called_routine(const Expr& e);
// The function that stands for routines like those of `function`, but immutable.
const FunctionInfo* as_immutable_routine(const FunctionInfo& function);
// Expr::index of that argument.
inline constexpr uint32_t kPlainRoutine = 1, kVariadicRoutine = 2;
inline constexpr size_t kRoutineArgumentsMax = 100;
// Stands for a DO block. The other arguments are its text and body_position().
inline constexpr Oid kInlineBlock = 1;

inline RoutinePath routine_path(const AnalyzeContext& c) {
  return {*c.catalog, c.database, c.search_path};
}

// What a type of the routine's signature is in a call with these input types.
Result<Oid> actual_type(const RoutineDescriptor& r, std::span<const Oid> arguments, Oid declared);
// Of a VARIADIC parameter; 0 if its type is no array.
Oid variadic_element(Oid array);

inline uint8_t trigger_events(Command c) {
  using enum TriggerEvent;
  return static_cast<uint8_t>(c == Command::kInsert   ? kInsert
                              : c == Command::kUpdate ? kUpdate
                              : c == Command::kDelete ? kDelete
                                                      : TriggerEvent{});
}
inline bool has_instead_trigger(const TableDescriptor& view, Command c) {
  for (const TriggerDescriptor& t : view.triggers)
    if (t.timing == TriggerTiming::kInstead && (t.events & trigger_events(c)) != 0) return true;
  return false;
}

// A trigger's WHEN, with OLD as relation 0 and NEW as relation 1.
Result<ExprPtr> bind_trigger_condition(std::string_view sql, const TablePtr& table,
                                       const CatalogPtr& catalog);
std::string trigger_condition_text(ExprPtr e, const TableDescriptor& table,
                                   std::vector<ColumnId>* columns);

// --- for PL/pgSQL ---

// Converts $1 by an assignment cast, or else through text.
Result<ExprPtr> bind_conversion(Type from, Type to, AnalyzeContext& context);
Result<Type> type_named(std::string_view text, AnalyzeContext& context);
Result<Type> row_type_named(std::span<const std::string> relation, AnalyzeContext& context);
// `collation` gets the id of the column's, if it has one.
Result<Type> column_type_named(std::span<const std::string> column, AnalyzeContext& context,
                               Oid* collation);
Result<Oid> collation_named(std::span<const std::string> name, AnalyzeContext& context);  // its id
std::optional<std::string> string_literal(std::string_view token);
std::string upper_keyword(std::string_view word);

// Where a body begins in its statement; 0 if it does not stand there as it is.
int32_t body_position(const ParsedStatement& statement, std::string_view body);
// Makes an error's position in the body one in the statement.
Status from_body(Status error, int32_t body);

}  // namespace quorate::sql
