// One call of a routine: its variables, and how its SQL statements are planned and run.
#pragma once

#include "sql/exec/spill/kept_rows.h"
#include "sql/routine/row_variables.h"
#include "sql/routine/runner.h"

namespace quorate::sql::routine {

// Rows that are added first and read afterwards. They can go to a temporary file.
class RowSet final : public RowGenerator {
 public:
  RowSet(Host& host, uint32_t width);
  Status add(std::span<const Datum> row);
  Result<bool> next(std::vector<Datum>* row) override;
  bool waits() const override { return true; }

 private:
  ExecContext context_;
  KeptRows rows_;
  RowBatch batch_;
  uint64_t position_ = 0;
};

// The plan of an Sql. It holds while catalog, settings and the types of its inputs stay the same.
struct Prepared {
  uint64_t generation = 0;
  std::string key;
  bool cacheable = true;
  PlanRef plan;
  ShapePtr shape;
  const CompiledExpr* simple = nullptr;            // the plan is nothing but this expression
  std::vector<std::pair<Reference, Type>> inputs;  // one a parameter
  int whole_variable = kNone;                      // or nothing but this variable
  std::vector<Reference> outputs;                  // of CALL
  std::map<int, ShapePtr> records;                 // variables whose whole shape it relies on
  std::vector<std::unique_ptr<SystemTable>> transition_tables;
  // WHERE CURRENT OF. The columns of its key are the inputs without a variable.
  struct AtCursor {
    std::string name;
    TablePtr table;
    mutable std::optional<bool> checks_row = {};  // see CursorPosition; set at the first run
  };
  std::optional<AtCursor> at_cursor;
  // Set for an expression that only computes a value which is no row: when it was last found to hold.
  mutable std::optional<Circumstances> pure_in;
  mutable std::shared_ptr<const Prepared> keyed;  // for a cursor, with the same inputs
};

class Activation {
 public:
  Activation(Runner& runner, std::shared_ptr<Program> program, std::span<const Datum> args);
  virtual ~Activation() { runner_.stack.pop_back(); }
  Activation(const Activation&) = delete;

  // Its lines in an error's context.
  virtual std::string where() const = 0;

  const TriggerCall* trigger = nullptr;
  bool lets_callee_commit = false;

 protected:
  // A statement with the values of USING, which it sees in place of the variables.
  struct Source {
    Sql* sql = nullptr;
    const std::vector<Value>* arguments = nullptr;
  };
  // False: no more rows are wanted.
  using RowHandler = absl::FunctionRef<Result<bool>(const ShapePtr&, std::span<const Datum>)>;
  struct Outcome {
    ShapePtr shape;  // null: the statement gives no rows
    uint64_t rows = 0;
  };

  class Names final : public Variables {
   public:
    // `prepared` null: variables become constants.
    Names(Activation& owner, Source source, Prepared* prepared);
    Result<ExprPtr> find(std::span<const std::string> name) override;
    std::optional<std::vector<std::string>> fields(std::span<const std::string> name) override;
    std::string cursor(const std::string& name) override;
    ExprPtr cursor_key(const std::string& name, const TablePtr& table, size_t column,
                       Type type) override;
    const SystemTable* transition_table(std::string_view name) override;
    Status add_output(const Expr& argument, const std::string& parameter) override;

   private:
    ExprPtr as_input(ExprPtr constant, const Reference& r);
    Reference resolve(std::span<const std::string> name) const;

    Activation& owner_;
    const Source source_;
    Prepared* const prepared_;
    std::vector<std::unique_ptr<SystemTable>> tables_;
  };

  // Wherever the catalog may have changed since the variables were last used.
  void follow_row_types() {
    if (!row_variables_.empty() && host_.catalog() != nullptr)
      row_variables_.follow(host_.catalog(), &values_);
  }
  Result<size_t> field_position(const Reference& r) const;
  Status read(const Reference& r, Type* type, Datum* datum) const;
  Result<Oid> collation_of(const Reference& r) const;  // see Expr::declared_collation
  // For a cursor: plans the query if need be, gives its parameters, locks its tables and takes its
  // snapshot.
  Result<std::shared_ptr<const Prepared>> start(Source source, std::vector<Datum>* params);
  // The plan by which a cursor runs the query that start() has given.
  Result<PlanRef> plan_with_keys(Source source, const Prepared& query);
  Result<Outcome> execute(Source source, const RowHandler& handler);
  Result<Value> evaluate(Sql* expression);
  // The same if that needs nothing of the session and gives this type. False: call evaluate().
  Result<bool> try_evaluate(const Sql& expression, Type type, Datum* out);
  Status check_volatile(std::string_view tag) const;

  Runner& runner_;
  Host& host_;
  const std::shared_ptr<Program> program_;
  const RoutineDescriptor& routine_;
  std::vector<Value> values_;
  RowVariables row_variables_;
  const Sql* running_ = nullptr;

 private:
  using Inputs = absl::InlinedVector<Datum, 8>;
  // A statement that has been started.
  struct Started {
    bool for_cursor = false;  // which runs the plan itself
    std::shared_ptr<const Prepared> prepared;
    Inputs params;
    CursorPosition cursor = {};
    std::optional<ExecContext> context;
    std::unique_ptr<Execution> execution;  // null for a simple expression
  };

  bool read_inputs(const Prepared& p, Inputs* params) const;
  // Completes the parameters. False: the plan is not for the cursor as it is now.
  bool read_cursor(Source source, const Prepared& p, Started* out);
  Status compute(const CompiledExpr& e, std::span<const Datum> params, Datum* out);
  Status prepare(Source source, Started* out);
  Status start(Source source, Started* out);
  Status start_on_partitions(Source source, Started* out);
  // `on_partitions`: the plan that Host::lock_partitions() has chosen, or null.
  Status start_execution(const Sql& sql, const PlanRef& on_partitions, Started* out);
  Result<Outcome> take_rows(const Sql* sql, Started* started, const RowHandler& handler);
  Result<Outcome> run_utility(Source source, const RowHandler& handler);
};

// LANGUAGE sql: the result is that of the last statement.
class SqlFunction final : public Activation {
 public:
  using Activation::Activation;
  // `rows`: of a set-returning function, else null.
  Result<Datum> run(RowSet* rows);
  // With `bound`, records there what its names mean.
  Status analyze_body(AnalyzeContext& context, BoundBody* bound, bool checks_result);
  std::string where() const override;

 private:
  // A null value of the result's type.
  Value empty_result() const;
  // Whether the statement's one column is the whole result. 42P13 if its columns don't fit.
  Result<bool> check_result(const RowShape* given, const Value& wanted) const;
  Result<Datum> run_statements(RowSet* rows);

  size_t statement_ = 0;
};

// Of the output parameters.
const ShapePtr& output_shape(Program& program);

}  // namespace quorate::sql::routine
