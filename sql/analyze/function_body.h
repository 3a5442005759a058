// Looks into the body of an SQL function from one of its calls.
#pragma once

#include "sql/analyze/routines.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

// Makes the inputs of a function the parameters $1, $2 and so on of its body.
class InputsAsParameters final : public Variables {
 public:
  InputsAsParameters(const RoutineDescriptor& routine, const Expr& call)
      : routine_(routine), call_(call) {
    conflict = Conflict::kColumn;
    if (routine.form != RoutineDescriptor::Form::kQuoted) standard_body = &routine;
  }

  Result<ExprPtr> find(std::span<const std::string> name) override {
    if (name.size() == 2 && name[0] == (routine_.bound ? routine_.bound->routine : routine_.name))
      name = name.subspan(1);
    uint32_t input = 0;
    for (const RoutineParameter& p : routine_.parameters) {
      if (!p.is_input()) continue;
      if (name.size() == 1 && (name[0] == p.name || name[0] == "$" + std::to_string(input + 1))) {
        ExprPtr e = make_expr(ExprKind::kParam,
                              is_polymorphic(p.type) ? call_.args[input]->type.oid : p.type);
        e->index = input;
        if (call_.input_collation != kConflictingCollation)
          e->declared_collation = call_.input_collation;
        return e;
      }
      ++input;
    }
    return ExprPtr();
  }
  std::optional<std::vector<std::string>> fields(std::span<const std::string>) override {
    return std::nullopt;
  }
  std::string cursor(const std::string& name) override { return name; }
  const SystemTable* transition_table(std::string_view) override { return nullptr; }
  Status add_output(const Expr&, const std::string&) override { return unimplemented("CALL here"); }

 private:
  const RoutineDescriptor& routine_;
  const Expr& call_;
};

// Whether the query is a SELECT of one expression without FROM.
bool is_one_expression(const Query& q);

// PostgreSQL inlines simple SQL functions before it asks whether an expression is immutable. So an
// index, a generated column or a partition key may call a function that is not declared IMMUTABLE,
// if its body is one immutable expression. This marks such calls in `e` as immutable.
//
// The answer must be the same in all sessions. So the body's names are looked up in the function's
// own schema and in public, and not by the search path.
void mark_immutable_calls(Expr& e, const CatalogPtr& catalog);

}  // namespace quorate::sql
