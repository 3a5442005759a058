// CREATE TRIGGER, and the names of triggers.
#include <bit>

#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/routine/routine_analyzer.h"
#include "values/functions/extension.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {

Status RoutineAnalyzer::check_trigger_kind(const PgQuery__CreateTrigStmt& s,
                                           const CreateTrigger& out) const {
  const TriggerDescriptor& t = out.trigger;
  const bool view = out.table->view.has_value(), instead = t.timing == TriggerTiming::kInstead,
             truncate = t.fires_on(TriggerEvent::kTruncate);
  if (out.table->composite)
    return a_.fail(sqlstate::kWrongObjectType, "\"" + out.table->name + "\" is a composite type");
  if (out.table->materialized)
    return a_
        .fail(sqlstate::kWrongObjectType,
              "relation \"" + out.table->name + "\" cannot have triggers")
        .with_detail("This operation is not supported for materialized views.");
  const char* wrong = !view ? (instead ? "Tables cannot have INSTEAD OF triggers." : nullptr)
                      : !instead && t.for_each_row
                          ? "Views cannot have row-level BEFORE or AFTER triggers."
                      : truncate                ? "Views cannot have TRUNCATE triggers."
                      : s.n_transition_rels > 0 ? "Triggers on views cannot have transition tables."
                                                : nullptr;
  if (wrong != nullptr)
    return a_
        .fail(sqlstate::kWrongObjectType,
              fmt::format("\"{}\" is a {}", out.table->name, view ? "view" : "table"))
        .with_detail(wrong);
  const char* missing =
      truncate && t.for_each_row            ? "TRUNCATE FOR EACH ROW triggers are not supported"
      : instead && !t.for_each_row          ? "INSTEAD OF triggers must be FOR EACH ROW"
      : instead && s.when_clause != nullptr ? "INSTEAD OF triggers cannot have WHEN conditions"
      : instead && s.n_columns > 0          ? "INSTEAD OF triggers cannot have column lists"
                                            : nullptr;
  return missing != nullptr ? a_.fail(sqlstate::kFeatureNotSupported, missing) : Status();
}

Status RoutineAnalyzer::transition_tables(const PgQuery__CreateTrigStmt& s,
                                          CreateTrigger* out) const {
  TriggerDescriptor& t = out->trigger;
  const auto missing = [&](const char* why) {
    return a_.fail(sqlstate::kFeatureNotSupported, why);
  };
  const auto wrong = [&](const std::string& why) {
    return a_.fail(sqlstate::kInvalidObjectDefinition, why);
  };
  for (const Node* n : Nodes(s.transition_rels, s.n_transition_rels)) {
    const PgQuery__TriggerTransition& given = *n->trigger_transition;
    if (!given.is_table)
      return missing("ROW variable naming in the REFERENCING clause is not supported")
          .with_hint("Use OLD TABLE or NEW TABLE for naming transition tables.");
    if (t.for_each_row && out->table->partition_key)
      return a_
          .fail(sqlstate::kFeatureNotSupported,
                "\"" + out->table->name + "\" is a partitioned table")
          .with_detail(
              "ROW triggers with transition tables are not supported on partitioned tables.");
    if (t.for_each_row && out->table->partition_of != 0)
      return missing("ROW triggers with transition tables are not supported on partitions");
    if (t.for_each_row && !out->table->parents.empty())
      return missing(
          "ROW triggers with transition tables are not supported on inheritance children");
    if (t.timing != TriggerTiming::kAfter)
      return wrong("transition table name can only be specified for an AFTER trigger");
    if (t.fires_on(TriggerEvent::kTruncate))
      return missing("TRUNCATE triggers with transition tables are not supported");
    if (!std::has_single_bit(t.events))
      return missing("transition tables cannot be specified for triggers with more than one event");
    if (s.n_columns > 0)
      return missing("transition tables cannot be specified for triggers with column lists");
    const std::string what = given.is_new ? "NEW TABLE" : "OLD TABLE";
    if (t.fires_on(given.is_new ? TriggerEvent::kDelete : TriggerEvent::kInsert))
      return wrong(what + " can only be specified for " +
                   (given.is_new ? "an INSERT" : "a DELETE") + " or UPDATE trigger");
    if (!std::exchange(given.is_new ? t.new_table : t.old_table, given.name).empty())
      return wrong(what + " cannot be specified multiple times");
    if (t.new_table == t.old_table)
      return wrong("OLD TABLE name and NEW TABLE name cannot be the same");
  }
  return {};
}

Status RoutineAnalyzer::trigger_condition(const Node* n, CreateTrigger* out) {
  TriggerDescriptor& t = out->trigger;
  const TableDescriptor& table = *out->table;
  ASSIGN_OR_RETURN(ExprPtr e, a_.trigger_condition(n, out->table));
  const auto check = [&](const Expr& x) -> Status {
    if (x.subquery)
      return a_.fail(sqlstate::kFeatureNotSupported,
                     "cannot use subquery in trigger WHEN condition", x.location);
    if (x.kind != ExprKind::kColumn) return {};
    const auto refuse = [&](const char* kind, const char* what) {
      return a_.fail(sqlstate::kInvalidObjectDefinition,
                     fmt::format("{} trigger's WHEN condition cannot reference {}", kind, what),
                     x.location);
    };
    if (!t.for_each_row) return refuse("statement", "column values");
    if (x.index >= table.columns.size())
      return a_.unsupported("a system column in a trigger's WHEN condition", x.location);
    if (x.relation == 0)
      return t.fires_on(TriggerEvent::kInsert) ? refuse("INSERT", "OLD values") : Status();
    if (t.fires_on(TriggerEvent::kDelete)) return refuse("DELETE", "NEW values");
    if (t.timing != TriggerTiming::kBefore || table.columns[x.index].generated_sql.empty())
      return {};
    return refuse("BEFORE", "NEW generated columns")
        .with_detail("Column \"" + table.columns[x.index].name + "\" is a generated column.");
  };
  Status error;
  walk(*e, [&](const Expr& x) {
    if (error.ok()) error = check(x);
  });
  RETURN_IF_ERROR(error);
  t.when_sql = normal::text_to_store(n, context_, normal::trigger_of(table),
                                     trigger_condition_text(std::move(e), table, &t.when_columns));
  return bind_trigger_condition(t.when_sql, out->table, context_.catalog).ok()
             ? Status()
             : unimplemented("this WHEN condition");
}

Result<CreateTrigger> RoutineAnalyzer::create_trigger(const PgQuery__CreateTrigStmt& s) {
  const Result<TablePtr> table = a_.table_of(*s.relation);
  if (!table.ok()) return Status(table.status()).with_position(0);
  CreateTrigger out{*table, s.replace != 0, {}};
  TriggerDescriptor& t = out.trigger;
  t.name = s.trigname;
  t.timing = static_cast<TriggerTiming>(s.timing);
  t.events = static_cast<uint8_t>(s.events);
  t.for_each_row = s.row;
  t.constraint = s.isconstraint;
  t.deferrable = s.deferrable;
  t.initially_deferred = s.initdeferred;
  if (s.constrrel != nullptr) {
    ASSIGN_OR_RETURN(const TablePtr referenced, a_.table_of(*s.constrrel));
    t.referenced_table = referenced->oid;
  }
  RETURN_IF_ERROR(check_trigger_kind(s, out));
  RETURN_IF_ERROR(transition_tables(s, &out));
  if (s.when_clause != nullptr) RETURN_IF_ERROR(trigger_condition(s.when_clause, &out));

  const Nodes function(s.funcname, s.n_funcname);
  ASSIGN_OR_RETURN(const auto routines, all_named(function));
  const auto r =
      std::ranges::find_if(routines, [](const RoutinePtr& f) { return f->input_types().empty(); });
  Oid builtin = 0;
  for (const auto& [oid, name] : kBuiltinTriggerFunctions)
    if (r == routines.end() && name_of(function).name == name) builtin = oid;
  if (const ObjectName named = name_of(function); r == routines.end() && !builtin)
    for (const FunctionInfo* f :
         functions_named(named.name, visible_to(context_, named.schema, named.name)))
      if (find_trigger_function(f->oid) != nullptr) builtin = f->oid;
  if (r == routines.end() && !builtin)
    return a_.fail(sqlstate::kUndefinedFunction,
                   "function " + dotted(function) + "() does not exist");
  if (!builtin && (*r)->result != oid::kTrigger)
    return a_.fail(sqlstate::kInvalidObjectDefinition,
                   "function " + dotted(function) + " must return type trigger");
  t.function = builtin ? builtin : (*r)->oid;
  for (const Node* argument : Nodes(s.args, s.n_args)) t.arguments.push_back(string_of(argument));
  for (const Node* n : Nodes(s.columns, s.n_columns)) {
    const std::string name = string_of(n);
    const ColumnDescriptor* c = out.table->column(std::string_view(name));
    if (c == nullptr)
      return a_.fail(sqlstate::kUndefinedColumn, "column \"" + name + "\" of relation \"" +
                                                     out.table->name + "\" does not exist");
    if (std::ranges::count(t.columns, c->id) > 0)
      return a_.fail(sqlstate::kDuplicateColumn,
                     "column \"" + name + "\" specified more than once");
    t.columns.push_back(c->id);
  }
  return out;
}

Result<AlterTrigger> RoutineAnalyzer::alter_trigger(Nodes name, AlterTrigger::Action action,
                                                    std::string text) {
  const Nodes parts = name.first(name.size() - 1);
  const ObjectName relation = name_of(parts);
  RETURN_IF_ERROR(schema_named(relation.schema));
  const TablePtr table = find_table(context_, relation.schema, relation.name);
  if (table == nullptr)
    return a_.fail(sqlstate::kUndefinedTable, "relation \"" + dotted(parts) + "\" does not exist");
  const std::string trigger = string_of(name.back());
  if (std::ranges::count(table->triggers, trigger, &TriggerDescriptor::name) == 0)
    return no_such_trigger(trigger, table->name);
  return AlterTrigger{action, table->oid, trigger, std::move(text)};
}

}  // namespace quorate::sql
