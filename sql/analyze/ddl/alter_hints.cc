// ALTER of storage hints and view options, and ALTER INDEX.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <strings.h>

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/catalog/index_method.h"

namespace quorate::sql {
namespace {

Result<AlterAction> parameter_change(const PgQuery__AlterTableCmd& c, SetHint::Kind kind,
                                     ParametersOf of, const std::string& part) {
  const std::span<Node* const> options(c.def->list->items, c.def->list->n_items);
  const bool resets = c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_ResetRelOptions ||
                      c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_ResetOptions;
  ASSIGN_OR_RETURN(Parameters list,
                   resets ? read_parameter_names(options) : read_parameters(options, of));
  return AlterAction(SetHint{kind, part, 0, std::move(list)});
}

Result<char> storage_letter(const std::string& name) {
  if (strcasecmp(name.c_str(), "extended") == 0) return 'x';
  for (const char* known : {"plain", "external", "main"})
    if (strcasecmp(name.c_str(), known) == 0) return known[0];
  return invalid_argument("invalid storage type \"" + name + "\"");
}

// Actions that only a table takes, as messages name them.
const char* table_action_name(const PgQuery__AlterTableCmd& c) {
  static constexpr std::pair<PgQuery__AlterTableType, const char*> kNames[] = {
      {PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn, "ADD COLUMN"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn, "DROP COLUMN"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault, "ALTER COLUMN ... SET DEFAULT"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull, "ALTER COLUMN ... SET NOT NULL"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull, "ALTER COLUMN ... DROP NOT NULL"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType, "ALTER COLUMN ... SET DATA TYPE"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_SetOptions, "ALTER COLUMN ... SET"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint, "ADD CONSTRAINT"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint, "DROP CONSTRAINT"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_SetLogged, "SET LOGGED"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_SetUnLogged, "SET UNLOGGED"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_SetTableSpace, "SET TABLESPACE"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_EnableRowSecurity, "ENABLE ROW SECURITY"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_DisableRowSecurity, "DISABLE ROW SECURITY"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_ForceRowSecurity, "FORCE ROW SECURITY"},
      {PG_QUERY__ALTER_TABLE_TYPE__AT_NoForceRowSecurity, "NO FORCE ROW SECURITY"},
  };
  for (const auto& [type, name] : kNames)
    if (type == c.subtype) return name;
  return nullptr;
}

Status wrong_action(const PgQuery__AlterTableCmd& c, const std::string& relation,
                    const std::string& kinds) {
  const char* name = table_action_name(c);
  if (name == nullptr) return unimplemented("this form of ALTER for " + kinds);
  return invalid_argument(std::string("ALTER action ") + name +
                              " cannot be performed on relation \"" + relation + "\"",
                          sqlstate::kWrongObjectType)
      .with_detail("This operation is not supported for " + kinds + ".");
}

AlterTable alteration_of(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  AlterTable out;
  out.name.schema = catalog.schema(table.schema)->name;
  out.name.name = table.name;
  return out;
}

}  // namespace

Status DdlAnalyzer::check_view_action(const PgQuery__AlterTableCmd& c,
                                      const TableDescriptor& view) {
  switch (c.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetRelOptions:
      return {};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
      if (view.view) return {};
      break;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStatistics:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStorage:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ClusterOn:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropCluster:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetTableSpace:
      if (view.materialized) return {};
      break;
    default:
      break;
  }
  return wrong_action(c, view.name, std::string(view.noun()) + "s");
}

Result<AlterAction> DdlAnalyzer::alter_hint(const PgQuery__AlterTableCmd& c,
                                            const TablePtr& table) {
  using Kind = SetHint::Kind;
  const std::string name = text_of(c.name);
  const auto hint = [&](Kind kind, int32_t value) {
    return AlterAction(SetHint{kind, name, value, {}});
  };
  switch (c.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetRelOptions: {
      auto out = parameter_change(c, Kind::kParameters,
                                  table->view ? ParametersOf::kView : ParametersOf::kTable, "");
      if (!out.ok() || !table->view) return out;
      ViewDefinition changed = *table->view;
      change_view_options(std::get<SetHint>(*out).parameters, &changed);
      ASSIGN_OR_RETURN(const auto query, a_.view_query(table));
      RETURN_IF_ERROR(check_option_fits(*query, changed));
      return out;
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetOptions:
      return parameter_change(c, Kind::kColumnParameters, ParametersOf::kColumn, name);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStatistics:
      if (name.empty())
        return a_.fail(sqlstate::kFeatureNotSupported,
                       "cannot refer to non-index column by number");
      return hint(Kind::kStatistics, c.def->integer->ival);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStorage: {
      ASSIGN_OR_RETURN(const char storage, storage_letter(string_of(c.def)));
      return hint(Kind::kStorage, storage);
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetLogged:
      return hint(Kind::kUnlogged, 0);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetUnLogged:
      return hint(Kind::kUnlogged, 1);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ClusterOn:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropCluster:
      return hint(Kind::kClustered, 0);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ReplicaIdentity: {
      const PgQuery__ReplicaIdentityStmt& s = *c.def->replica_identity_stmt;
      return AlterAction(SetHint{Kind::kReplicaIdentity, text_of(s.name), s.identity_type[0], {}});
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetCompression:
      if (table->column(std::string_view(name)) == nullptr) return missing_column(name, *table);
      break;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetTableSpace:
      return AlterAction(SetTablespace{name, ""});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddOf: {
      ASSIGN_OR_RETURN(const TablePtr type, composite_named(*c.def->type_name));
      return AlterAction(SetTableType{row_type_of(type->oid)});
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropOf:
      return AlterAction(SetTableType{});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddInherit:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropInherit:
      if (table->of_type == 0 && table->partition_of == 0 && !table->partition_key)
        return AlterAction(SetParent{name_of(*c.def->range_var),
                                     c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddInherit});
      return a_.fail(sqlstate::kWrongObjectType,
                     std::string("cannot change inheritance of ") +
                         (table->of_type != 0        ? "typed table"
                          : table->partition_of != 0 ? "a partition"
                                                     : "partitioned table"));
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetAccessMethod:
      if (name != "heap") return a_.unsupported("SET ACCESS METHOD");
      break;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropOids:
      break;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableRowSecurity:
      return AlterAction(SetRowSecurity{&RowSecurity::enabled, true});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableRowSecurity:
      return AlterAction(SetRowSecurity{&RowSecurity::enabled, false});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ForceRowSecurity:
      return AlterAction(SetRowSecurity{&RowSecurity::forced, true});
    case PG_QUERY__ALTER_TABLE_TYPE__AT_NoForceRowSecurity:
      return AlterAction(SetRowSecurity{&RowSecurity::forced, false});
    default:
      return a_.unsupported("this form of ALTER TABLE");
  }
  return AlterAction(AlterNothing{});
}

Result<Ddl> DdlAnalyzer::alter_index(const PgQuery__AlterTableStmt& s,
                                     const TableDescriptor& table) {
  AlterTable out = alteration_of(*a_.context().catalog, table);
  IndexMethod method = IndexMethod::kBtree;
  for (const IndexDescriptor& index : table.indexes)
    if (index.name == s.relation->relname) method = index_method(index);
  for (const Node* n : std::span(s.cmds, s.n_cmds)) {
    const PgQuery__AlterTableCmd& c = *n->alter_table_cmd;
    if (c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetTableSpace) {
      out.actions.emplace_back(SetTablespace{c.name, s.relation->relname});
      continue;
    }
    if (c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetStatistics) {
      out.only = !s.relation->inh;
      out.actions.emplace_back(SetHint{.kind = SetHint::Kind::kIndexStatistics,
                                       .part = s.relation->relname,
                                       .value = c.def->integer->ival,
                                       .parameters = {},
                                       .column = text_of(c.name),
                                       .column_number = static_cast<uint32_t>(c.num)});
      continue;
    }
    if (c.newowner != nullptr) {
      ASSIGN_OR_RETURN(const Oid owner, resolve_role(a_.context(), *c.newowner));
      if (owner != table.ownership.owner)
        a_.context().notices.push_back(
            a_.fail(sqlstate::kWrongObjectType,
                    "cannot change owner of index \"" + text_of(s.relation->relname) + "\"")
                .with_hint("Change the ownership of the index's table, instead."));
      continue;
    }
    if (c.subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions &&
        c.subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_ResetRelOptions)
      return wrong_action(c, s.relation->relname, "indexes");
    ASSIGN_OR_RETURN(out.actions.emplace_back(),
                     parameter_change(c, SetHint::Kind::kIndexParameters, parameters_of(method),
                                      s.relation->relname));
  }
  return Ddl(std::move(out));
}

// A table is always in the order of its primary key.
Result<AlterTable> DdlAnalyzer::cluster(const PgQuery__ClusterStmt& s) {
  for (const Node* n : std::span(s.params, s.n_params))
    if (const std::string option = n->def_elem->defname; option != "verbose")
      return a_.fail(sqlstate::kSyntaxError, "unrecognized CLUSTER option \"" + option + "\"",
                     n->def_elem->location);
  if (s.relation == nullptr) return a_.unsupported("CLUSTER without a table");
  const Result<TablePtr> found = a_.table_of(*s.relation);
  if (!found.ok()) return Status(found.status()).with_position(0);
  const TableDescriptor& table = **found;
  if (table.view)
    return a_.fail(sqlstate::kWrongObjectType,
                   "\"" + table.name + "\" is not a table or materialized view");
  if (table.partition_key) return a_.unsupported("CLUSTER of a partitioned table");
  std::string name = text_of(s.indexname);
  bool moves_rows = false;
  for (const IndexDescriptor& index : table.indexes) {
    if (name.empty() && index.hints.clustered) name = index.name;
    if (name != index.name || &index == table.indexes.data()) continue;
    if (!index.primary || !index.unique)
      return a_.unsupported("CLUSTER by another index than the primary key");
    moves_rows = true;
  }
  if (name.empty())
    return not_found("there is no previously clustered index for table \"" + table.name + "\"");
  AlterTable out = alteration_of(*a_.context().catalog, table);
  out.actions.emplace_back(SetHint{SetHint::Kind::kClustered, name, 0, {}});
  if (moves_rows) out.actions.emplace_back(RebuildTable());
  return out;
}

Result<Ddl> DdlAnalyzer::alter_relation(const PgQuery__AlterTableStmt& s) {
  const ObjectName name = name_of(*s.relation);
  const bool table = find_table(a_.context(), name.schema, name.name) != nullptr;
  const SequencePtr sequence = find_sequence(a_.context(), name.schema, name.name);
  const bool any = s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_TABLE && !table;
  if (s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE || (any && sequence)) {
    AlterSequence out{name, s.missing_ok != 0, {}};
    for (const Node* n : std::span(s.cmds, s.n_cmds)) {
      const PgQuery__AlterTableCmd& c = *n->alter_table_cmd;
      const bool changed = sequence && out.options.unlogged == !sequence->unlogged;
      out.options.unlogged = c.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetUnLogged;
      if (!*out.options.unlogged && c.subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_SetLogged)
        return wrong_action(c, name.name, "sequences");
      if (changed)
        return a_.fail(sqlstate::kFeatureNotSupported, "cannot change persistence setting twice");
    }
    return Ddl(std::move(out));
  }
  if (s.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_INDEX || any) {
    size_t at = 0;
    if (const auto owner = a_.table_of_index(*s.relation, &at); owner.ok())
      return alter_index(s, **owner);
    if (table || sequence)
      return a_.fail(sqlstate::kWrongObjectType, "\"" + name.name + "\" is not an index");
    if (!any)
      return Ddl(AlterTable{name, s.missing_ok != 0, {}});  // which reports that it is missing
  }
  ASSIGN_OR_RETURN(AlterTable out, alter_table(s));
  return Ddl(std::move(out));
}

}  // namespace quorate::sql
