// Runs PL/pgSQL.
//
//   interpreter.cc         calls, blocks, assignments, control flow
//   interpreter_sql.cc     queries, EXECUTE, cursors, COMMIT
//   interpreter_errors.cc  RAISE, ASSERT, handlers, diagnostics
#pragma once

#include "sql/routine/activation.h"
#include "sql/routine/extra_checks.h"

namespace quorate::sql::routine {

class Interpreter final : public Activation {
 public:
  using Activation::Activation;

  // `rows`: of a set-returning function, else null.
  Result<Datum> run(RowSet* rows);
  // See Routines::fire().
  Result<bool> run_trigger(const TriggerCall& call, std::span<Datum> result);
  std::string where() const override;

 private:
  // The statements of a step: its own, or those of EXECUTE's text.
  struct Statements {
    std::vector<Sql> parsed;
    std::vector<Value> arguments;
    absl::InlinedVector<Source, 1> list;
  };

  // --- interpreter.cc ---
  Status run_body();
  Result<Datum> result_of(Value value, bool of_set);
  Value outputs() const;
  Status run_steps(const Steps& steps);
  Status run_step(const Step& s);
  Status dispatch(const Step& s);
  Status block(const Step& s);
  Status initialize(int variable);
  Status assign(const Reference& target, Value value);
  Status assign(const Reference& target, Sql* expression);
  Status assign_row(const std::vector<Reference>& targets, Value row);
  Result<Datum> evaluate_as(Sql* expression, Oid type);
  Result<bool> holds(Sql* condition);  // true for none
  void set_found(bool found) { values_[program_->found].scalar = Datum::of_bool(found); }
  Status branch(const Step& s);
  // One round of a loop; whether the loop goes on.
  Result<bool> iterate(const Step& loop);
  Status loop(const Step& s);
  Status for_integer(const Step& s);
  Status for_each(const Step& s);
  Status return_value(const Step& s);

  // --- interpreter_sql.cc ---
  Status statements_of(const Step& s);
  const Statements& statements() const { return **statements_; }
  Result<Source> query_of(const Step& s);
  Status sql_statement(const Step& s);
  Status strict_error(const Step& s, Source source, bool too_many);
  Status call(const Step& s);
  Status for_rows(const Step& s);
  Status return_query(const Step& s);
  Result<std::string> cursor_name(const Step& s) const;
  Status open(const Step& s);
  Status fetch(const Step& s);
  Status for_cursor(const Step& s);
  Status end_transaction(const Step& s);

  // --- interpreter_errors.cc ---
  Status guarded_block(const Step& s);
  Result<std::optional<std::string>> evaluate_text(Sql* expression);
  Result<std::string> raise_message(const Step& s);
  Status raise(const Step& s);
  Status check_assertion(const Step& s);
  Status diagnostics(const Step& s);

  const Step* step_ = nullptr;
  std::optional<Statements>* statements_ = nullptr;  // of that step
  // What is done outside any statement, for errors.
  struct Phase {
    const char* what = nullptr;
    int line = 0;  // 0: it has none
  } phase_;
  const Step* jump_ = nullptr;  // the EXIT, CONTINUE or RETURN that is under way
  Value returned_;
  RowSet* rows_ = nullptr;
  uint64_t row_count_ = 0;
  Status handled_;                           // the error of the innermost running handler
  std::optional<CheckLevel> too_many_rows_;  // looked up once a call
  bool may_commit_ = false;
  size_t subtransactions_ = 0;
};

// 42804 with that message unless both have the same types.
Status check_same_shape(const RowShape& given, const RowShape& wanted, const char* message);

}  // namespace quorate::sql::routine
