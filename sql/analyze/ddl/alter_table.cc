// ALTER TABLE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// The actions of one statement run in PostgreSQL's passes, and as written within a pass.
enum class AlterPass : uint8_t { kDrop, kType, kColumn, kNotNull, kKey, kConstraint, kOther };

AlterPass pass_of(const PgQuery__AlterTableCmd* command) {
  switch (command->subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropExpression:
      return AlterPass::kDrop;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
      return command->def == nullptr ? AlterPass::kDrop : AlterPass::kConstraint;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
      return AlterPass::kType;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
      return AlterPass::kColumn;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
      return AlterPass::kNotNull;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
      return AlterPass::kConstraint;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint: {
      const PgQuery__ConstrType type = command->def->constraint->contype;
      const bool key = type == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY ||
                       type == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE;
      return key ? AlterPass::kKey : AlterPass::kConstraint;
    }
    default:
      return AlterPass::kOther;
  }
}

}  // namespace

Status DdlAnalyzer::column_constraint(const PgQuery__Constraint& c, size_t index,
                                      ColumnDefinition* out, const Parts& parts) {
  switch (c.contype) {
    case PG_QUERY__CONSTR_TYPE__CONSTR_NULL:
      return {};
    case PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL:
      out->not_null = true;
      return {};
    case PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT:
      if (out->serial)
        return a_.fail(sqlstate::kSyntaxError,
                       "multiple default values specified for column \"" + out->name + "\"",
                       c.location);
      parts.defaults->emplace_back(c.raw_expr, index);
      return {};
    case PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY:
      out->identity = text_of(c.generated_when) == "a" ? Identity::kAlways : Identity::kByDefault;
      out->not_null = true;
      if (out->type.oid != oid::kInt2 && out->type.oid != oid::kInt4 && out->type.oid != oid::kInt8)
        return Status(StatusCode::kInvalidArgument, sqlstate::kInvalidParameterValue,
                      "identity column type must be smallint, integer, or bigint");
      return sequence_options(c.options, c.n_options, &out->sequence);
    case PG_QUERY__CONSTR_TYPE__CONSTR_CHECK:
    case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
    case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
    case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
      return constraint(c, out->name, parts);
    case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRABLE:
      return a_.fail(sqlstate::kSyntaxError, "misplaced DEFERRABLE clause", c.location);
    case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_NOT_DEFERRABLE:
      return a_.fail(sqlstate::kSyntaxError, "misplaced NOT DEFERRABLE clause", c.location);
    case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED:
      return a_.fail(sqlstate::kSyntaxError, "misplaced INITIALLY DEFERRED clause", c.location);
    case PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_IMMEDIATE:
      return a_.fail(sqlstate::kSyntaxError, "misplaced INITIALLY IMMEDIATE clause", c.location);
    default:
      return a_.unsupported("this constraint", c.location);
  }
}

Result<AlterTable> DdlAnalyzer::alter_table(const PgQuery__AlterTableStmt& s) {
  AlterTable out;
  out.only = !s.relation->inh;
  const bool of_view = s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_VIEW;
  const bool of_materialized = s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW;
  const bool of_type = s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_TYPE;
  if (s.objtype != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE && !of_view && !of_type && !of_materialized)
    return unimplemented(parsed_.tag());
  out.name = name_of(*s.relation);
  out.if_exists = s.missing_ok != 0;
  TablePtr table =
      find_table(a_.context(), text_of(s.relation->schemaname), text_of(s.relation->relname));
  if (!table) {
    // Without position, as PostgreSQL; what is no table at all is refused by its name.
    if (!out.if_exists)
      return Status(
          StatusCode::kNotFound, sqlstate::kUndefinedTable,
          "relation \"" +
              (out.name.schema.empty() ? out.name.name : out.name.schema + "." + out.name.name) +
              "\" does not exist");
    return out;
  }
  const TablePtr before = table;
  if (of_type && !table->composite)
    return a_.fail(sqlstate::kWrongObjectType, "\"" + table->name + "\" is not a composite type");
  if (!of_type && table->composite)
    return a_.fail(sqlstate::kWrongObjectType, "\"" + table->name + "\" is a composite type")
        .with_hint("Use ALTER TYPE instead.");
  if (of_view && !table->view)
    return a_.fail(sqlstate::kWrongObjectType, "\"" + table->name + "\" is not a view");
  if (of_materialized && !table->materialized)
    return a_.fail(sqlstate::kWrongObjectType,
                   "\"" + table->name + "\" is not a materialized view");
  std::vector<const PgQuery__AlterTableCmd*> commands;
  for (size_t i = 0; i < s.n_cmds; ++i) commands.push_back(s.cmds[i]->alter_table_cmd);
  std::ranges::stable_sort(commands, {}, pass_of);
  out.cascade = std::ranges::all_of(commands, [](const PgQuery__AlterTableCmd* command) {
    return command->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  });
  for (const PgQuery__AlterTableCmd* next : commands) {
    const PgQuery__AlterTableCmd& command = *next;
    if (table->query()) RETURN_IF_ERROR(check_view_action(command, *table));
    const bool retypes = command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType;
    ASSIGN_OR_RETURN(auto action, alter(command, retypes ? before : table));
    if (const auto* changed = std::get_if<SetColumnType>(&action)) {
      auto shape = std::make_shared<TableDescriptor>(*table);
      for (ColumnDescriptor& c : shape->columns)
        if (c.name == changed->column) c.type = changed->type;
      table = std::move(shape);
    }
    // What comes behind it may name the column.
    if (const auto* added = std::get_if<AddColumn>(&action))
      table = with_column(*table, added->column);
    out.actions.push_back(std::move(action));
  }
  return out;
}

TablePtr DdlAnalyzer::with_column(const TableDescriptor& table, const ColumnDefinition& column) {
  auto out = std::make_shared<TableDescriptor>(table);
  if (table.column(std::string_view(column.name)) != nullptr) return out;
  ColumnDescriptor d;
  d.name = column.name;
  d.type = column.type;
  d.collation = column.collation;
  d.id = out->next_column;
  out->next_column = static_cast<ColumnId>(d.id + 1);
  out->columns.push_back(std::move(d));
  return out;
}

Result<AlterAction> DdlAnalyzer::alter(const PgQuery__AlterTableCmd& c, const TablePtr& table) {
  bool cascade = c.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  switch (c.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrig:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrigUser:
      return AlterAction(SetTriggerMode{text_of(c.name), TriggerMode::kOrigin});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrigAll:
      return AlterAction(SetTriggerMode{"", TriggerMode::kOrigin, true});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrig:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrigUser:
      return AlterAction(SetTriggerMode{text_of(c.name), TriggerMode::kDisabled});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrigAll:
      return AlterAction(SetTriggerMode{"", TriggerMode::kDisabled, true});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableAlwaysTrig:
      return AlterAction(SetTriggerMode{text_of(c.name), TriggerMode::kAlways});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableReplicaTrig:
      return AlterAction(SetTriggerMode{text_of(c.name), TriggerMode::kReplica});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn: {
      Result<AlterAction> added = add_column(c, table);
      // This comes before any fault of the definition. A sound one is refused after the check of rights.
      if (!added.ok() && table->partition_of != 0)
        return a_.fail(sqlstate::kWrongObjectType, "cannot add column to a partition");
      return added;
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
      return AlterAction(DropColumn{text_of(c.name), c.missing_ok != 0, cascade});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault: {
      SetDefault out{text_of(c.name), ""};
      const ColumnDescriptor* column = table->column(std::string_view(out.column));
      if (column == nullptr) return missing_column(out.column, *table);
      if (c.def != nullptr) {
        ASSIGN_OR_RETURN(out.default_sql, bound_text(c.def, table, Place::kDefault, column->type,
                                                     column->name, nullptr));
      }
      return AlterAction(std::move(out));
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
      return AlterAction(SetNotNull{text_of(c.name), true});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull:
      return AlterAction(SetNotNull{text_of(c.name), false});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint:
      return add_constraint(*c.def->constraint, table);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint:
      return AlterAction(DropConstraint{text_of(c.name), c.missing_ok != 0, cascade});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ValidateConstraint:
      return AlterAction(ValidateConstraint{text_of(c.name)});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner: {
      ASSIGN_OR_RETURN(const Oid owner, resolve_role(a_.context(), *c.newowner));
      return AlterAction(SetOwner{owner});
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
      return set_column_type(c, table);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterConstraint:
      return AlterAction(
          AlterConstraint{text_of(c.def->constraint->conname), deferrable_of(*c.def->constraint)});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropExpression:
      return AlterAction(DropExpression{text_of(c.name), c.missing_ok != 0});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
      return alter_identity(c);
    default:
      return alter_hint(c, table);
  }
}

Result<AlterAction> DdlAnalyzer::alter_identity(const PgQuery__AlterTableCmd& c) {
  AlterIdentity out;
  out.column = text_of(c.name);
  if (c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity) {
    const PgQuery__Constraint& d = *c.def->constraint;
    out.identity = static_cast<Identity>(d.generated_when[0]);
    RETURN_IF_ERROR(sequence_options(d.options, d.n_options, &out.sequence));
  } else if (c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity) {
    out.kind = AlterIdentity::Kind::kSet;
    for (Node* option : std::span(c.def->list->items, c.def->list->n_items)) {
      if (text_of(option->def_elem->defname) == "generated")
        out.identity = static_cast<Identity>(option->def_elem->arg->integer->ival);
      else
        RETURN_IF_ERROR(sequence_options(&option, 1, &out.sequence));
    }
  } else {
    out.kind = AlterIdentity::Kind::kDrop;
    out.if_exists = c.missing_ok != 0;
  }
  return AlterAction(std::move(out));
}

Status DdlAnalyzer::missing_column(const std::string& name, const TableDescriptor& table) {
  return Status(StatusCode::kNotFound, sqlstate::kUndefinedColumn,
                "column \"" + name + "\" of relation \"" + table.name + "\" does not exist");
}

Result<AlterAction> DdlAnalyzer::add_column(const PgQuery__AlterTableCmd& c,
                                            const TablePtr& table) {
  AddColumn out;
  out.if_not_exists = c.missing_ok != 0;
  std::vector<std::pair<const PgQuery__Constraint*, std::string>> checks;
  std::vector<std::pair<const Node*, size_t>> defaults;
  Parts parts{&out.keys, &out.foreign_keys, &checks, &defaults};
  ASSIGN_OR_RETURN(out.column, column(*c.def->column_def, 0, parts));
  merge_equal_keys(&out.keys);
  const TablePtr shape = with_column(*table, out.column);
  for (auto [node, index] : defaults) {
    RETURN_IF_ERROR(column_expression(node, shape, &out.column));
  }
  for (const auto& [constraint, at] : checks) {
    ASSIGN_OR_RETURN(auto bound, check(*constraint, shape));
    out.checks.push_back(std::move(bound));
  }
  return AlterAction(std::move(out));
}

Result<AlterAction> DdlAnalyzer::add_constraint(const PgQuery__Constraint& c,
                                                const TablePtr& table) {
  std::vector<KeyDefinition> keys;
  std::vector<ForeignKeyDefinition> foreign_keys;
  std::vector<std::pair<const PgQuery__Constraint*, std::string>> checks;
  std::vector<std::pair<const Node*, size_t>> defaults;
  RETURN_IF_ERROR(constraint(c, "", Parts{&keys, &foreign_keys, &checks, &defaults}));
  AddConstraint out;
  if (!keys.empty()) {
    out.constraint = std::move(keys[0]);
  } else if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION) {
    ASSIGN_OR_RETURN(out.constraint, exclusion(c, table));
  } else if (!foreign_keys.empty()) {
    out.constraint = std::move(foreign_keys[0]);
  } else {
    ASSIGN_OR_RETURN(auto bound, check(c, table));
    out.constraint = std::move(bound);
  }
  return AlterAction(std::move(out));
}

}  // namespace quorate::sql
