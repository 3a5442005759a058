#include "sql/schema/routines.h"

#include <algorithm>

#include "sql/analyze/routine/statement.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/extension_members.h"
#include "sql/catalog/released_builtins.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/dependencies.h"
#include "sql/schema/names.h"
#include "sql/schema/partition/partition.h"
#include "values/types/system/snapshots.h"

namespace quorate::sql {
namespace {

RoutinePtr same_signature(const CatalogData& data, const RoutineDescriptor& r) {
  for (const ObjectPtr& o : data.objects(ObjectKind::kRoutine, r.parent, r.name))
    if (RoutinePtr other = object_as<RoutineDescriptor>(o);
        other->is_class() == r.is_class() &&
        (r.is_class() || other->input_types() == r.input_types()))
      return other;
  return nullptr;
}

std::vector<RoutineParameter> parameters_where(const RoutineDescriptor& r,
                                               bool (RoutineParameter::*test)() const) {
  std::vector<RoutineParameter> out;
  std::ranges::copy_if(r.parameters, std::back_inserter(out), test);
  return out;
}

// Stored calls of the old routine must stay valid.
Status check_replacement(const CatalogData& data, const DdlContext& c, const RoutineDescriptor& old,
                         const RoutineDescriptor& r) {
  if (old.routine_kind != r.routine_kind)
    return ddl_error(sqlstate::kWrongObjectType, "cannot change routine kind")
        .with_detail(fmt::format("\"{}\" is {}.", r.name,
                                 old.is_aggregate()   ? "an aggregate function"
                                 : old.is_procedure() ? "a procedure"
                                                      : "a function"));
  const auto refuse = [&](std::string why) -> Status {
    return ddl_error(sqlstate::kInvalidFunctionDefinition, std::move(why))
        .with_hint(fmt::format("Use DROP {} {} first.", upper_keyword(r.noun()),
                               RoutinePath{data, c.database, c.search_path}.signature(old)));
  };
  if (old.result != r.result || old.returns_set != r.returns_set)
    return refuse(r.is_procedure() ? "cannot change whether a procedure has output parameters"
                                   : "cannot change return type of existing function");
  const auto same = [](const RoutineParameter& a, const RoutineParameter& b) {
    return a.name == b.name && a.type == b.type;
  };
  if (r.result == oid::kRecord &&
      !std::ranges::equal(parameters_where(old, &RoutineParameter::is_output),
                          parameters_where(r, &RoutineParameter::is_output), same))
    return refuse("cannot change return type of existing function")
        .with_detail("Row type defined by OUT parameters is different.");
  const auto before = parameters_where(old, &RoutineParameter::is_input),
             after = parameters_where(r, &RoutineParameter::is_input);
  for (size_t i = 0; i < before.size(); ++i) {
    if (!before[i].name.empty() && before[i].name != after[i].name)
      return refuse("cannot change name of input parameter \"" + before[i].name + "\"");
    if (!before[i].default_sql.empty() && after[i].default_sql.empty())
      return refuse("cannot remove parameter defaults from existing function");
  }
  return {};
}

// Whether the columns that a bound body uses are still there.
bool has_bound_columns(const CatalogData& data, const RoutineDescriptor& r) {
  return !r.bound || std::ranges::all_of(r.bound->names.dependencies, [&](const auto& used) {
    const TablePtr t = data.table(used.first);
    const ColumnDescriptor* column = t ? t->column(used.second) : nullptr;
    return column == nullptr || !column->dropped;
  });
}

// Gives its OID to the calls of a new routine in its own body.
void bind_own_calls(RoutineDescriptor* r) {
  if (!r->bound) return;
  for (auto& [location, constant] : r->bound->names.constants)
    if (constant.type == oid::kRegproc && stored_routine(constant.text) == kNewRoutine)
      constant.text = fmt::format("{}{}", kStoredRoutinePrefix, r->oid);
}

Status apply_routine_change(CatalogWriter& w, DdlContext& c, const CreateRoutine& s) {
  const CatalogData& data = w.data();
  RoutineDescriptor r = s.routine;
  if (r.language == Language::kC && !rights_in(data, c).superuser())
    return denied("permission denied for language c");
  for (const Oid f : {r.aggregate.transition, r.aggregate.final_function, r.aggregate.combine})
    if (is_recent_function(f) && !w.active(kRecentBuiltins))
      return recent_builtin_refusal("a function of this aggregate");
  if (r.is_cast() && (is_domain(r.parameters[0].type) || is_domain(r.result))) {
    c.notices.push_back(
        invalid_argument(fmt::format("cast will be ignored because the {} data type is a domain",
                                     is_domain(r.parameters[0].type) ? "source" : "target"),
                         sqlstate::kWrongObjectType));
  }
  r.parent = c.database;
  if (!r.is_cast()) {
    ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(data, c, s.name));
    r.parent = schema->oid;
    RETURN_IF_ERROR(rights_in(data, c).require(data, r.parent, privilege::kCreate));
  }
  for (Oid used : r.depends_on)
    if (!has_object(data, used)) return changed_since_analysis();
  if (!has_bound_columns(data, r)) return changed_since_analysis();
  const RoutinePtr old = same_signature(data, r);
  // A routine beside an extension's member is called in its place, so it counts as replacing that.
  const bool is_member = old == nullptr && has_member_like(data, r.parent, r);
  if (is_member && s.replace && !rights_in(data, c).superuser())
    return denied("must be owner of function " + r.name);
  if (old == nullptr && (!is_member || s.replace)) {
    ASSIGN_OR_RETURN(r.oid, w.allocate_oid());
    bind_own_calls(&r);
    return w.put(r);
  }
  if (r.is_class())
    return ddl_error(sqlstate::kDuplicateObject,
                     "operator class \"" + r.name + "\" for access method \"hash\" already exists");
  if (r.is_operator())
    return ddl_error(sqlstate::kDuplicateFunction, "operator " + r.name + " already exists");
  if (r.is_cast())
    return ddl_error(sqlstate::kDuplicateObject,
                     fmt::format("cast from type {} to type {} already exists",
                                 format_type(r.parameters[0].type), format_type(r.result)));
  if (!s.replace)
    return ddl_error(sqlstate::kDuplicateFunction,
                     "function \"" + r.name + "\" already exists with same argument types");
  RETURN_IF_ERROR(rights_in(data, c).require_owner(data, old->oid));
  RETURN_IF_ERROR(check_replacement(data, c, *old, r));
  r.oid = old->oid;
  r.ownership = old->ownership;
  r.comment = old->comment;
  bind_own_calls(&r);
  return w.put(r);
}

Status apply_routine_change(CatalogWriter& w, DdlContext&, const AlterRoutine& s) {
  const RoutineDescriptor& r = s.routine;
  const ObjectPtr now = w.data().object(r.oid);
  const SchemaDescriptor* schema = w.data().schema(r.parent);
  if (now == nullptr || (schema == nullptr && !r.is_cast()) ||
      now->encoded() != s.before->encoded())
    return changed_since_analysis();
  if (const RoutinePtr other = same_signature(w.data(), r);
      other != nullptr ? other->oid != r.oid : has_member_like(w.data(), r.parent, r))
    return ddl_error(sqlstate::kDuplicateFunction,
                     fmt::format("function {}({}) already exists in schema \"{}\"", r.name,
                                 type_list(r.input_types(), ", "), schema->name));
  return w.put(r);
}

Status apply_routine_change(CatalogWriter& w, DdlContext& c, const DropRoutines& s) {
  return drop_with_dependents(w, c, s.routines, s.cascade);
}

Status trigger_exists(const std::string& name, const TableDescriptor& t,
                      const char* what = "already exists") {
  return ddl_error(sqlstate::kDuplicateObject,
                   fmt::format("trigger \"{}\" for relation \"{}\" {}", name, t.name, what));
}

Status put_with_triggers(CatalogWriter& w, TableDescriptor t, bool replace = false) {
  std::ranges::sort(t.triggers, {}, &TriggerDescriptor::name);
  RETURN_IF_ERROR(w.put(t));
  return update_trigger_copies(w, t.oid, replace);
}

Status apply_routine_change(CatalogWriter& w, DdlContext& c, const CreateTrigger& s) {
  const TablePtr now = w.data().table(s.table->oid);
  const auto same = [](const ColumnDescriptor& a, const ColumnDescriptor& b) {
    return a.name == b.name && a.type == b.type && a.dropped == b.dropped;
  };
  const Oid function = s.trigger.function;
  if (!now ||
      (function < kFirstUserOid ? member_schema(w.data(), c.database, function) == 0
                                : !w.data().object(function)) ||
      !std::ranges::equal(now->columns, s.table->columns, same))
    return changed_since_analysis();
  TableDescriptor t = *now;
  TriggerDescriptor trigger = s.trigger;
  const auto old = std::ranges::find(t.triggers, trigger.name, &TriggerDescriptor::name);
  if (old == t.triggers.end()) {
    ASSIGN_OR_RETURN(trigger.oid, w.allocate_oid());
  } else {
    if (!s.replace) return trigger_exists(trigger.name, t);
    if (old->parent != 0)
      return trigger_exists(trigger.name, t, "is an internal or a child trigger");
    if (old->constraint) return trigger_exists(trigger.name, t, "is a constraint trigger");
    trigger.oid = old->oid;
    trigger.comment = old->comment;
    t.triggers.erase(old);
  }
  t.triggers.push_back(std::move(trigger));
  return put_with_triggers(w, std::move(t), s.replace);
}

Status apply_routine_change(CatalogWriter& w, DdlContext&, const AlterTrigger& s) {
  if (!w.data().table(s.table)) return changed_since_analysis();
  TableDescriptor t = *w.data().table(s.table);
  const auto trigger = std::ranges::find(t.triggers, s.name, &TriggerDescriptor::name);
  if (trigger == t.triggers.end()) return no_such_trigger(s.name, t.name);
  if (trigger->parent != 0 && s.action != AlterTrigger::Action::kComment) {
    const std::string& parent = w.data().table(t.partition_of)->name;
    const std::string on = "trigger " + s.name + " on table ";
    if (s.action == AlterTrigger::Action::kDrop) return required_by(on + t.name, on + parent);
    return ddl_error(sqlstate::kFeatureNotSupported,
                     fmt::format("cannot rename trigger \"{}\" on table \"{}\"", s.name, t.name))
        .with_hint("Rename the trigger on the partitioned table \"" + parent + "\" instead.");
  }
  if (s.action == AlterTrigger::Action::kDrop)
    t.triggers.erase(trigger);
  else if (s.action == AlterTrigger::Action::kComment)
    trigger->comment = s.text;
  else if (s.text != s.name && std::ranges::count(t.triggers, s.text, &TriggerDescriptor::name) > 0)
    return trigger_exists(s.text, t);
  else
    trigger->name = s.text;
  return put_with_triggers(w, std::move(t));
}

}  // namespace

Status authorize_routine_change(const CatalogData& data, const DdlContext& c,
                                const RoutineStatement& statement) {
  const Rights rights = rights_in(data, c);
  const Status leakproof = denied("only superuser can define a leakproof function");
  if (const auto* s = std::get_if<CreateRoutine>(&statement.body)) {
    if (s->routine.leakproof) return leakproof;
    if (s->routine.is_class()) return denied("must be superuser to create an operator class");
    const auto owns = [&](Oid type) {
      return is_user_type(type) && rights.require_owner(data, defining_object(type)).ok();
    };
    if (const RoutineDescriptor& r = s->routine;
        r.is_cast() && !owns(r.parameters[0].type) && !owns(r.result)) {
      const CatalogTypeScope types(&data, c.database, c.search_path);
      return denied(fmt::format("must be owner of type {} or type {}",
                                format_type(r.parameters[0].type), format_type(r.result)));
    }
    for (Oid used : s->routine.depends_on)
      if (type_descriptor(data, defining_object(used)))
        RETURN_IF_ERROR(rights.require(data, defining_object(used), privilege::kUsage));
    return s->name.schema == kTemporaryAlias
               ? rights.require(data, c.database, privilege::kTemporary)
               : Status();
  }
  if (const auto* s = std::get_if<AlterRoutine>(&statement.body)) {
    RETURN_IF_ERROR(rights.require_owner(data, s->before->oid));
    if (s->routine.leakproof && !s->before->leakproof) return leakproof;
    const bool moves = s->routine.name != s->before->name || s->routine.parent != s->before->parent;
    return moves ? rights.require(data, s->routine.parent, privilege::kCreate) : Status();
  }
  if (const auto* s = std::get_if<CreateTrigger>(&statement.body)) {
    RETURN_IF_ERROR(rights.require(data, s->table->oid, privilege::kTrigger));
    if (s->trigger.for_each_row)  // each partition gets a copy
      for (const TablePtr& t : with_partitions(data, data.table(s->table->oid)))
        RETURN_IF_ERROR(rights.require(data, t->oid, privilege::kTrigger));
    return rights.require(data, s->trigger.function, privilege::kExecute);
  }
  if (const auto* s = std::get_if<AlterTrigger>(&statement.body)) {
    Status owns = rights.require_owner(data, s->table);
    if (owns.ok() || s->action == AlterTrigger::Action::kRename) return owns;
    return denied("must be owner of relation " + data.table(s->table)->name);
  }
  for (Oid oid : std::get<DropRoutines>(statement.body).routines)
    if (const ObjectPtr r = data.object(oid); r && !rights.require_owner(data, r->parent).ok())
      RETURN_IF_ERROR(rights.require_owner(data, oid));
  return {};
}

std::vector<Oid> tables_of_routine_change(const CatalogData& data, const DdlContext& c,
                                          const RoutineStatement& statement) {
  if (const auto* s = std::get_if<CreateTrigger>(&statement.body)) return {s->table->oid};
  if (const auto* s = std::get_if<AlterTrigger>(&statement.body)) return {s->table};
  if (const auto* s = std::get_if<DropRoutines>(&statement.body); s && s->cascade)
    return tables_of_drop(data, c, s->routines, true);
  return {};
}

Status change_routines(CatalogWriter& w, DdlContext& c, const RoutineStatement& s) {
  const CatalogTypeScope types(&w.data(), c.database, c.search_path);
  return std::visit([&](const auto& body) { return apply_routine_change(w, c, body); }, s.body);
}

bool creates_temporary_routine(const Ddl& ddl) {
  const auto* change = std::get_if<RoutineChange>(&ddl);
  const auto* s =
      change != nullptr ? std::get_if<CreateRoutine>(&change->statement->body) : nullptr;
  return s != nullptr && s->name.schema == kTemporaryAlias;
}

Status set_trigger_mode(const CatalogData& data, const DdlContext& c, const SetTriggerMode& s,
                        TableDescriptor* t) {
  if (!s.name.empty() && std::ranges::count(t->triggers, s.name, &TriggerDescriptor::name) == 0)
    return no_such_trigger(s.name, t->name);
  for (TriggerDescriptor& trigger : t->triggers)
    if (s.name.empty() || trigger.name == s.name) trigger.mode = s.mode;
  if (!s.foreign_keys) return {};
  const bool has_keys = !t->foreign_keys.empty() || !t->referenced_by.empty();
  if (has_keys && !rights_in(data, c).superuser())
    return denied("permission denied: the triggers of foreign keys are system triggers");
  t->foreign_keys_disabled = has_keys && s.mode == TriggerMode::kDisabled;
  return {};
}

bool only_switches_triggers(const AlterTable& s) {
  return !s.actions.empty() && std::ranges::all_of(s.actions, [](const AlterAction& action) {
    return std::holds_alternative<SetTriggerMode>(action);
  });
}

void settle_triggers(const CatalogData& data, TableDescriptor* t) {
  const TablePtr stored = data.table(t->oid);
  std::erase_if(t->triggers, [&](const TriggerDescriptor& trigger) {
    return std::ranges::count(stored->triggers, trigger.oid, &TriggerDescriptor::oid) == 0;
  });
}

}  // namespace quorate::sql
