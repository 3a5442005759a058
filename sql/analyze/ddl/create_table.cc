// CREATE TABLE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/coming_relations.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/ddl/inherits.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

namespace {

// A table under construction, so that expressions can be bound to its columns.
std::shared_ptr<TableDescriptor> shape_of(const std::vector<ColumnDefinition>& columns,
                                          const std::string& name) {
  auto t = std::make_shared<TableDescriptor>();
  t->name = name;
  for (const auto& c : columns) {
    ColumnDescriptor d;
    d.id = static_cast<ColumnId>(t->columns.size() + 1);
    d.name = c.name;
    d.type = c.type;
    d.collation = c.collation;
    t->columns.push_back(std::move(d));
  }
  return t;
}

}  // namespace

Result<TablePtr> DdlAnalyzer::composite_named(const PgQuery__TypeName& name) {
  const Result<Type> type = a_.type_name(name);
  if (!type.ok()) return Status(type.status()).with_position(0);
  const TablePtr row = a_.context().catalog->table(defining_object(type->oid));
  if (is_composite(type->oid) && row != nullptr && row->composite) return row;
  return a_.fail(sqlstate::kWrongObjectType,
                 "type " + format_type(type->oid) + " is not a composite type");
}

Status DdlAnalyzer::columns_from(const TableDescriptor& source, const PgQuery__CreateStmt& s,
                                 const Parts& parts, CreateTable* out) {
  const std::string kinds = source.composite ? "typed tables" : "partitions";
  for (const ColumnDescriptor& c : source.columns) {
    if (c.dropped) continue;
    ColumnDefinition& d = out->columns.emplace_back();
    d.name = c.name;
    d.type = c.type;
    d.collation = c.collation;
    d.not_null = c.not_null;
    d.generated_sql = c.generated_sql;
    if (c.identity == Identity::kNone) d.default_sql = c.default_sql;
  }
  std::set<std::string> named;
  for (const Node* n : std::span(s.table_elts, s.n_table_elts)) {
    if (n->node_case != PG_QUERY__NODE__NODE_COLUMN_DEF) continue;
    const PgQuery__ColumnDef& d = *n->column_def;
    const std::string name = text_of(d.colname);
    if (!named.insert(name).second)
      return a_.fail(sqlstate::kDuplicateColumn,
                     "column \"" + name + "\" specified more than once");
    const auto column = std::ranges::find(out->columns, name, &ColumnDefinition::name);
    if (column == out->columns.end())
      return a_.fail(sqlstate::kUndefinedColumn, "column \"" + name + "\" does not exist");
    for (size_t i = 0; i < d.n_constraints; ++i) {
      const PgQuery__Constraint& c = *d.constraints[i]->constraint;
      if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY)
        return a_.fail(sqlstate::kFeatureNotSupported,
                       "identity columns are not supported on " + kinds);
      if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED)
        return a_.fail(sqlstate::kFeatureNotSupported,
                       "generated columns are not supported on " + kinds);
      RETURN_IF_ERROR(column_constraint(c, static_cast<size_t>(column - out->columns.begin()),
                                        &*column, parts));
      RETURN_IF_ERROR(constraint_attributes(d, &i, parts));
    }
  }
  return {};
}

Result<CreateTable> DdlAnalyzer::create_table(const PgQuery__CreateStmt& s) {
  CreateTable out;
  for (size_t i = 0; i < s.n_inh_relations && s.partbound == nullptr; ++i) {
    if (s.partspec != nullptr)
      return a_.fail(sqlstate::kInvalidObjectDefinition,
                     "cannot create partitioned table as inheritance child");
    const Result<TablePtr> parent = a_.table_of(*s.inh_relations[i]->range_var);
    if (!parent.ok()) return Status(parent.status()).with_position(0);
    RETURN_IF_ERROR(check_can_be_parent(**parent, false));
    out.parents.push_back(*parent);
  }
  out.tablespace = text_of(s.tablespacename);
  if (!text_of(s.access_method).empty() && text_of(s.access_method) != "heap")
    return a_.unsupported("USING an access method");
  ASSIGN_OR_RETURN(out.hints.parameters,
                   read_parameters(std::span(s.options, s.n_options), ParametersOf::kNewTable));
  out.name = name_of(*s.relation);
  RETURN_IF_ERROR(place_table(a_.context(), *s.relation, s.oncommit, &out));
  out.if_not_exists = s.if_not_exists != 0;

  std::vector<std::pair<const PgQuery__Constraint*, std::string>> checks;
  std::vector<std::pair<const Node*, size_t>> defaults;
  Parts parts{&out.keys, &out.foreign_keys, &checks, &defaults};
  if (s.partbound != nullptr) RETURN_IF_ERROR(partition_of(s, parts, &out));
  if (s.of_typename != nullptr) {
    ASSIGN_OR_RETURN(const TablePtr type, composite_named(*s.of_typename));
    out.of_type = row_type_of(type->oid);
    RETURN_IF_ERROR(columns_from(*type, s, parts, &out));
  }
  for (size_t i = 0; i < s.n_table_elts; ++i) {
    const Node& e = *s.table_elts[i];
    if (e.node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
      if (out.partition_of || out.of_type != 0) continue;
      ASSIGN_OR_RETURN(auto c, column(*e.column_def, out.columns.size(), parts));
      for (const auto& other : out.columns)
        if (other.name == c.name)
          return Status(StatusCode::kInvalidArgument, sqlstate::kDuplicateColumn,
                        "column \"" + c.name + "\" specified more than once");
      out.columns.push_back(std::move(c));
    } else if (e.node_case == PG_QUERY__NODE__NODE_CONSTRAINT) {
      RETURN_IF_ERROR(constraint(*e.constraint, "", parts));
    } else {
      RETURN_IF_ERROR(like(*e.table_like_clause, &out));
    }
  }
  for (size_t i = 0; i < s.n_constraints; ++i)
    RETURN_IF_ERROR(constraint(*s.constraints[i]->constraint, "", parts));
  merge_equal_keys(&out.keys);
  if (!out.parents.empty()) RETURN_IF_ERROR(merge_inherited_columns(&defaults, &out));
  const auto shape = shape_of(out.columns, out.name.name);
  const ComingRelations coming(a_.context(), out.name.name);
  for (auto [node, index] : defaults) {
    RETURN_IF_ERROR(column_expression(node, shape, &out.columns[index]));
  }
  if (s.partspec != nullptr) RETURN_IF_ERROR(partition_by(*s.partspec, shape, &out));
  shape->partition_key = out.partition_key;
  for (const auto& [c, at] : checks) {
    if (c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION) {
      ASSIGN_OR_RETURN(out.keys.emplace_back(), exclusion(*c, shape));
      continue;
    }
    ASSIGN_OR_RETURN(auto d, check(*c, shape));
    out.checks.push_back(std::move(d));
  }
  if (!out.parents.empty()) RETURN_IF_ERROR(merge_inherited_checks(&out));
  for (ColumnDefinition& c : out.columns) coming.put_names(&c.default_sql);
  for (CheckDefinition& c : out.checks) coming.put_names(&c.expression_sql);
  return out;
}

}  // namespace quorate::sql
