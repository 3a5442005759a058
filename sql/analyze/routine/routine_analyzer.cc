// Finds the analysis for a statement; ALTER, COMMENT and DROP of routines.
#include "sql/analyze/routine/routine_analyzer.h"

#include "sql/catalog/extension_members.h"
#include "sql/catalog/temporary_schema.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {
namespace {

// Empty for other kinds of objects.
std::string routine_noun(int object_type) {
  switch (object_type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION:
      return "function";
    case PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE:
      return "procedure";
    case PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE:
      return "aggregate";
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE:
      return "routine";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR:
      return "operator";
    case PG_QUERY__OBJECT_TYPE__OBJECT_CAST:
      return "cast";
    case PG_QUERY__OBJECT_TYPE__OBJECT_OPCLASS:
      return "operator class";
    default:
      return "";
  }
}

template <class T>
Result<std::optional<Ddl>> as_ddl(Result<T> body) {
  if (!body.ok()) return body.status();
  auto statement = std::make_shared<RoutineStatement>();
  statement->body = std::move(*body);
  return std::optional<Ddl>(RoutineChange{std::move(statement)});
}

}  // namespace

ObjectName RoutineAnalyzer::name_of(Nodes parts) {
  const auto part = [&](size_t back) {
    return parts.size() >= back ? string_of(parts[parts.size() - back]) : "";
  };
  return {part(3), part(2), part(1), 0};
}

std::string RoutineAnalyzer::dotted(Nodes parts) {
  std::string out;
  for (const Node* part : parts) out.append(out.empty() ? "" : ".").append(string_of(part));
  return out;
}

std::string RoutineAnalyzer::value_of(const Node* n) {
  if (n == nullptr) return "true";
  switch (n->node_case) {
    case PG_QUERY__NODE__NODE_INTEGER:
      return std::to_string(n->integer->ival);
    case PG_QUERY__NODE__NODE_FLOAT:
      return n->float_->fval;
    case PG_QUERY__NODE__NODE_BOOLEAN:
      return n->boolean->boolval ? "true" : "false";
    case PG_QUERY__NODE__NODE_TYPE_NAME:
      return dotted({n->type_name->names, n->type_name->n_names});
    default:
      return string_of(n);
  }
}

Result<Oid> RoutineAnalyzer::schema_named(const std::string& name) const {
  if (const SchemaDescriptor* s = context_.catalog->schema(context_.database, name)) return s->oid;
  if (name.empty() || is_system_schema(name) || name == kTemporaryAlias) return Oid{0};
  return a_.fail(sqlstate::kInvalidSchemaName, "schema \"" + name + "\" does not exist");
}

Result<std::vector<RoutinePtr>> RoutineAnalyzer::all_named(Nodes parts) const {
  const ObjectName name = name_of(parts);
  RETURN_IF_ERROR(schema_named(name.schema));
  RETURN_IF_ERROR(require_schema_usage(context_, name.schema));
  return routine_path(context_).find(name.schema, name.name);
}

Result<RoutinePtr> RoutineAnalyzer::find(const PgQuery__ObjectWithArgs& o, int object_type) {
  const Nodes parts(o.objname, o.n_objname);
  const std::string name = dotted(parts), noun = routine_noun(object_type),
                    missing = noun == "routine" ? "function" : noun;
  std::vector<Oid> types;
  for (const Node* t : Nodes(o.objargs, o.n_objargs)) {
    const Result<Oid> type = signature_type(*t->type_name);
    if (!type.ok()) return Status(type.status()).with_position(0);
    types.push_back(*type);
  }
  const auto of_kind = [&](const RoutineDescriptor& r) {
    return noun == "routine" || r.is_procedure() == (noun == "procedure");
  };
  ASSIGN_OR_RETURN(const auto all, all_named(parts));
  const bool without_modes =
      std::ranges::all_of(Nodes(o.objfuncargs, o.n_objfuncargs), [](const Node* p) {
        return p->function_parameter->mode == PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_DEFAULT;
      });
  RoutinePtr found;
  for (const RoutinePtr& r : all) {
    const bool with_outputs =
        r->is_procedure() && without_modes &&
        std::ranges::equal(types, r->parameters, {}, {}, &RoutineParameter::type);
    if (o.args_unspecified ? !of_kind(*r) : r->input_types() != types && !with_outputs) continue;
    if (found == nullptr) found = r;
    if (found->input_types() != r->input_types())
      return a_.fail(sqlstate::kAmbiguousFunction, noun + " name \"" + name + "\" is not unique")
          .with_hint(o.args_unspecified
                         ? "Specify the argument list to select the " + noun + " unambiguously."
                         : "");
  }
  const std::string signature = fmt::format(
      "{}({})", name, types.empty() && noun == "aggregate" ? "*" : type_list(types, ", "));
  // The path may find a built-in function of the same signature first.
  if (found != nullptr && parts.size() == 1 && !routine_path(context_).is_visible(*found) &&
      is_function_name(name))
    found = nullptr;
  if (found == nullptr) {
    const ObjectName n = name_of(parts);
    for (const FunctionInfo* f : functions_named(n.name, visible_to(context_, n.schema, n.name))) {
      if (!o.args_unspecified && !std::ranges::equal(f->args, types)) continue;
      if (extension_of(f->oid) == nullptr || parsed_.node() == nullptr ||
          parsed_.node()->node_case != PG_QUERY__NODE__NODE_DROP_STMT)
        return unimplemented("changing a built-in function");
      return required_by_extension(f->oid,
                                   {*context_.catalog, context_.database, context_.search_path});
    }
    return a_.fail(sqlstate::kUndefinedFunction,
                   o.args_unspecified ? "could not find a " + missing + " named \"" + name + "\""
                                      : missing + " " + signature + " does not exist");
  }
  if (noun == "aggregate" && !found->is_aggregate())
    return a_.fail(sqlstate::kWrongObjectType, "function " + signature + " is not an aggregate");
  if (!of_kind(*found)) return a_.fail(sqlstate::kWrongObjectType, signature + " is not a " + noun);
  return found;
}

Result<AlterRoutine> RoutineAnalyzer::alter(const Result<RoutinePtr>& found) {
  ASSIGN_OR_RETURN(const RoutinePtr before, found);
  AlterRoutine out{before, *before};
  const Node& n = *parsed_.node();
  if (n.node_case == PG_QUERY__NODE__NODE_RENAME_STMT) {
    out.routine.name = n.rename_stmt->newname;
  } else if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT) {
    out.routine.comment = text_of(n.comment_stmt->comment);
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT) {
    ASSIGN_OR_RETURN(out.routine.parent, schema_named(n.alter_object_schema_stmt->newschema));
    if (out.routine.parent == 0 || is_temporary_schema(*context_.catalog, out.routine.parent) ||
        is_temporary_schema(*context_.catalog, before->parent))
      return unimplemented("moving a routine into or out of a system or temporary schema");
  } else if (before->is_aggregate()) {
    return a_.fail(sqlstate::kWrongObjectType, "\"" + before->name + "\" is an aggregate function");
  } else {
    RETURN_IF_ERROR(attributes({n.alter_function_stmt->actions, n.alter_function_stmt->n_actions},
                               &out.routine));
  }
  return out;
}

void RoutineAnalyzer::skipping(const std::string& message) {
  context_.notices.push_back(a_.fail(sqlstate::kSuccess, message + ", skipping"));
}

Result<DropRoutines> RoutineAnalyzer::drop(const PgQuery__DropStmt& s) {
  DropRoutines out{{}, s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE};
  for (const Node* n : Nodes(s.objects, s.n_objects)) {
    const Result<RoutinePtr> r = find(*n, s.remove_type);
    const SqlState state = r.status().sqlstate();
    if (s.missing_ok && state == sqlstate::kUndefinedFunction) {
      const PgQuery__ObjectWithArgs& o = *n->object_with_args;
      if (s.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR) {
        skipping(fmt::format("operator {} does not exist", dotted({o.objname, o.n_objname})));
        continue;
      }
      std::string types;
      for (const Node* t : Nodes(o.objargs, o.n_objargs))
        types.append(types.empty() ? "" : ",")
            .append(value_of(t))
            .append(t->type_name->n_array_bounds > 0 ? "[]" : "");
      skipping(fmt::format("{} {}({}) does not exist", routine_noun(s.remove_type),
                           dotted({o.objname, o.n_objname}), types));
    } else if (s.missing_ok &&
               (state == sqlstate::kUndefinedObject || state == sqlstate::kInvalidSchemaName)) {
      skipping(r.status().message());
    } else if (!r.ok()) {
      return r.status();
    } else if ((*r)->is_aggregate() && s.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION) {
      return a_.fail(sqlstate::kWrongObjectType, "\"" + (*r)->name + "\" is an aggregate function")
          .with_hint("Use DROP AGGREGATE to drop aggregate functions.");
    } else {
      out.routines.push_back((*r)->oid);
    }
  }
  return out;
}

Result<std::optional<Ddl>> RoutineAnalyzer::run() {
  using enum AlterTrigger::Action;
  constexpr auto kTrigger = PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER;
  const Node& n = *parsed_.node();
  const auto items = [](const Node* list) { return Nodes(list->list->items, list->list->n_items); };
  const auto if_routine = [&](const Node* object, int type) -> Result<std::optional<Ddl>> {
    if (routine_noun(type).empty()) return std::optional<Ddl>();
    return as_ddl(alter(find(*object, type)));
  };
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT:
      return as_ddl(create_function(*n.create_function_stmt));
    case PG_QUERY__NODE__NODE_CREATE_TRIG_STMT:
      return as_ddl(create_trigger(*n.create_trig_stmt));
    case PG_QUERY__NODE__NODE_CREATE_RANGE_STMT:
      return create_range(*n.create_range_stmt);
    case PG_QUERY__NODE__NODE_CREATE_OP_CLASS_STMT:
      return as_ddl(create_class(*n.create_op_class_stmt));
    case PG_QUERY__NODE__NODE_CREATE_CAST_STMT:
      return as_ddl(create_cast(*n.create_cast_stmt));
    case PG_QUERY__NODE__NODE_DEFINE_STMT:
      if (n.define_stmt->kind == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR)
        return as_ddl(create_operator(*n.define_stmt));
      if (n.define_stmt->kind != PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE) break;
      return as_ddl(create_aggregate(*n.define_stmt));
    case PG_QUERY__NODE__NODE_ALTER_FUNCTION_STMT:
      return as_ddl(alter(find(*n.alter_function_stmt->func, n.alter_function_stmt->objtype)));
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return if_routine(n.alter_object_schema_stmt->object,
                        n.alter_object_schema_stmt->object_type);
    case PG_QUERY__NODE__NODE_RENAME_STMT: {
      const PgQuery__RenameStmt& s = *n.rename_stmt;
      if (s.rename_type != kTrigger) return if_routine(s.object, s.rename_type);
      ASSIGN_OR_RETURN(const TablePtr table, a_.table_of(*s.relation));
      return as_ddl<AlterTrigger>(AlterTrigger{kRename, table->oid, s.subname, s.newname});
    }
    case PG_QUERY__NODE__NODE_COMMENT_STMT: {
      const PgQuery__CommentStmt& s = *n.comment_stmt;
      if (s.objtype != kTrigger) return if_routine(s.object, s.objtype);
      return as_ddl(alter_trigger(items(s.object), kComment, text_of(s.comment)));
    }
    case PG_QUERY__NODE__NODE_DROP_STMT: {
      const PgQuery__DropStmt& s = *n.drop_stmt;
      if (!routine_noun(s.remove_type).empty()) return as_ddl(drop(s));
      if (s.remove_type != kTrigger) break;
      const Nodes name = items(s.objects[0]);
      const Result<AlterTrigger> dropped = alter_trigger(name, kDrop, "");
      if (dropped.ok() || !s.missing_ok) return as_ddl(dropped);
      skipping(dropped.status().sqlstate() != sqlstate::kUndefinedObject
                   ? dropped.status().message()
                   : fmt::format("trigger \"{}\" for relation \"{}\" does not exist",
                                 string_of(name.back()), dotted(name.first(name.size() - 1))));
      return as_ddl<DropRoutines>(DropRoutines());
    }
    default:
      break;
  }
  return std::optional<Ddl>();
}

Result<std::optional<Ddl>> analyze_routine_ddl(const ParsedStatement& parsed, Analyzer& analyzer) {
  return RoutineAnalyzer(parsed, analyzer).run();
}

Result<RoutinePtr> analyze_routine_name(const Node& name, int object_type, Analyzer& analyzer) {
  return RoutineAnalyzer({}, analyzer).find(name, object_type);
}

}  // namespace quorate::sql
