// Calls the routines of one session, and keeps their parsed bodies and plans.
#pragma once

#include <absl/container/inlined_vector.h>

#include "sql/exec/routines.h"
#include "sql/routine/host.h"
#include "sql/routine/program.h"
#include "sql/routine/value.h"

namespace quorate::sql::routine {

class Activation;
class RowSet;

using Circumstances = std::pair<uint64_t, std::pair<uint64_t, Oid>>;
using ArgumentTypes = absl::InlinedVector<Oid, 8>;

class Runner final : public Routines {
 public:
  explicit Runner(Host& session) : host(session) {}

  Result<Datum> call(const EvalContext& caller, std::span<const Datum> args) override;
  Result<std::unique_ptr<RowGenerator>> call_set(const EvalContext& caller,
                                                 std::span<const Datum> args) override;
  Result<bool> fire(const TriggerCall& call, std::span<Datum> result) override;
  Status read_query(std::string_view sql, const ColumnCheck& check, const RowReader& read) override;
  int32_t trigger_depth() const override;
  Oid begin_key_action(Oid owner) override { return host.begin_key_action(owner); }
  void end_key_action(Oid before) override { host.end_key_action(before); }
  Status restricted(Oid owner, absl::FunctionRef<Status()> work) override {
    return host.restricted(owner, work);
  }

  // Changes with what the session can name in the catalog.
  uint64_t generation();
  // While it stays the same, so do the catalog, the settings and the role.
  Circumstances circumstances() { return {generation(), host.settings_and_role()}; }
  // For each statement, round of a loop and call: lets others run now and then.
  Status tick() { return ++ticks_ % 512 == 0 ? rest() : Status(); }
  Status check_may_wait() const;
  // As Value::of() with a null.
  Value null_value(Type type) {
    return type.oid != oid::kRecord && is_row_type(type.oid) ? null_row(type) : Value{type};
  }
  // As PL/pgSQL assigns: by an assignment cast or through text, rows field by field.
  Result<Value> convert(Value value, Type to);
  // One line for each call in progress, the innermost first.
  std::string context() const;
  // Gives an error its context, unless it has one.
  Status located(Status error) const;

  // Whether the call is made only to see what it reads (sql/exec/look_ahead.h). It then runs only
  // queries that have been planned before, and fails with not_rehearsed() at anything else.
  bool rehearses() const { return host.eval().rehearses; }

  Host& host;
  uint64_t plans_made = 0;  // that are kept
  // False where a domain's constraint calls a function while a literal or a parameter is read: the
  // session cannot run a statement there, so the function can only compute.
  bool may_wait = true;
  std::vector<const Activation*> stack;
  std::vector<std::string> loop_cursors;  // of running FOR loops: they outlive a COMMIT

 private:
  Value null_row(Type type);
  Status rest();
  Status enter_without_waiting(absl::FunctionRef<Status()> work);
  Status enter(absl::FunctionRef<Status()> work);
  Result<Datum> call_from_expression(const EvalContext& caller, std::span<const Datum> args,
                                     RowSet* rows);
  Status check_may_rehearse(Oid oid) const;
  Status look_ahead(ExecContext* caller, bool has_planned);
  Result<Datum> invoke(const RoutinePtr& r, std::span<const Datum> args, const ArgumentTypes& types,
                       Oid collation, RowSet* rows);
  Result<Datum> run_block(std::string_view text, int32_t position);
  Result<Datum> aggregate(const RoutineDescriptor& r, const Datum& rows, std::span<const Oid> types,
                          Oid collation);
  Result<Datum> call_support(Oid function, std::span<const Datum> args, const ArgumentTypes& types,
                             Oid collation, Oid result);
  Result<RoutinePtr> routine(Oid oid) const;
  Result<std::shared_ptr<Program>> program(const RoutinePtr& r, const ArgumentTypes& types,
                                           Oid collation, Oid trigger);

  std::weak_ptr<const CatalogSnapshot> catalog_;  // weak: an idle session keeps no old one
  std::string catalog_key_;                       // empty where the key does not tell
  uint64_t generation_ = 0, ticks_ = 0;
  // By routine, trigger, and the types of the inputs followed by their collation.
  std::map<std::tuple<Oid, Oid, ArgumentTypes>, std::shared_ptr<Program>> programs_;
  std::map<std::tuple<Oid, Oid, int32_t>, CompiledExpr> conversions_;
  std::map<Oid, Value> null_rows_;
};

// CREATE FUNCTION's check of the body. One in the standard's form is bound if that succeeds, and
// what it uses is added to `depends_on`. Positions of errors are in the body.
Status validate(Runner& runner, RoutineDescriptor* r, const std::string& schema,
                bool checks_result);

}  // namespace quorate::sql::routine
