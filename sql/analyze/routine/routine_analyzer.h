// Inside the analysis of DDL on routines and triggers.
#pragma once

#include "sql/analyze/analyzer.h"
#include "sql/analyze/routine/statement.h"

struct PgQuery__CreateCastStmt;
struct PgQuery__CreateFunctionStmt;
struct PgQuery__CreateOpClassItem;
struct PgQuery__CreateOpClassStmt;
struct PgQuery__CreateRangeStmt;
struct PgQuery__CreateTrigStmt;
struct PgQuery__DefElem;
struct PgQuery__DefineStmt;
struct PgQuery__DropStmt;
struct PgQuery__ObjectWithArgs;

namespace quorate::sql {

class RoutineAnalyzer {
 public:
  RoutineAnalyzer(ParsedStatement parsed, Analyzer& a)
      : parsed_(std::move(parsed)), a_(a), context_(a.context()) {}

  // --- routine_analyzer.cc ---
  Result<std::optional<Ddl>> run();
  Result<RoutinePtr> find(const PgQuery__ObjectWithArgs& name, int object_type);
  Result<RoutinePtr> find(const Node& name, int object_type);  // also operators and casts

 private:
  using Nodes = std::span<Node* const>;
  using Options = std::map<std::string, const PgQuery__DefElem*>;
  static ObjectName name_of(Nodes parts);
  static std::string dotted(Nodes parts);
  static std::string value_of(const Node* n);
  Status invalid(std::string message) const {
    return a_.fail(sqlstate::kInvalidFunctionDefinition, std::move(message));
  }
  Result<Oid> schema_named(const std::string& name) const;
  Result<std::vector<RoutinePtr>> all_named(Nodes name) const;
  Result<AlterRoutine> alter(const Result<RoutinePtr>& found);
  Result<DropRoutines> drop(const PgQuery__DropStmt& s);
  void skipping(const std::string& message);

  // --- create_function.cc ---
  Result<CreateRoutine> create_function(const PgQuery__CreateFunctionStmt& s);
  Result<Oid> signature_type(const PgQuery__TypeName& t);
  Status parameters(Nodes list, RoutineDescriptor* r);
  Result<std::string> default_text(const Node* n, Oid type);
  Status result(const PgQuery__TypeName* t, RoutineDescriptor* r);
  Status check_types(const RoutineDescriptor& r) const;
  static std::string undetermined(const RoutineDescriptor& r, Oid type);
  void add_dependencies(RoutineDescriptor* r);
  Status attributes(Nodes list, RoutineDescriptor* r);
  Status set_clause(const Node* n, RoutineDescriptor* r);
  Status body(const PgQuery__CreateFunctionStmt& s, RoutineDescriptor* r);

  // --- create_aggregate.cc ---
  struct Support {
    Oid oid = 0, result = 0;
    bool strict = false;
  };
  Result<CreateRoutine> create_aggregate(const PgQuery__DefineStmt& s);
  Status aggregate_functions(Options& options, RoutineDescriptor* r);
  Result<Support> support_function(const Node* name, const std::vector<Oid>& types);

  // --- create_range.cc ---
  Result<std::optional<Ddl>> create_range(const PgQuery__CreateRangeStmt& s);
  Status range_order(Options& options, RangeDefinition* range);

  // --- operators.cc ---
  Result<CreateRoutine> create_operator(const PgQuery__DefineStmt& s);
  Result<CreateRoutine> create_cast(const PgQuery__CreateCastStmt& s);
  Result<RoutinePtr> find_operator(const PgQuery__ObjectWithArgs& name);

  // --- operator_classes.cc ---
  Result<CreateRoutine> create_class(const PgQuery__CreateOpClassStmt& s);
  Status add_class_member(const PgQuery__CreateOpClassItem& item, RoutineDescriptor* r);
  Result<RoutinePtr> find_class(Nodes method_and_name);

  // --- triggers.cc ---
  Result<CreateTrigger> create_trigger(const PgQuery__CreateTrigStmt& s);
  Status check_trigger_kind(const PgQuery__CreateTrigStmt& s, const CreateTrigger& out) const;
  Status transition_tables(const PgQuery__CreateTrigStmt& s, CreateTrigger* out) const;
  Status trigger_condition(const Node* n, CreateTrigger* out);
  // `name`: the table's, then the trigger's.
  Result<AlterTrigger> alter_trigger(Nodes name, AlterTrigger::Action action, std::string text);

  const ParsedStatement parsed_;
  Analyzer& a_;
  AnalyzeContext& context_;
};

}  // namespace quorate::sql
