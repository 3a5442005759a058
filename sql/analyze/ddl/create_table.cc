// CREATE TABLE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "values/types/collation.h"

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

Result<CreateTable> DdlAnalyzer::create_table(const PgQuery__CreateStmt& s) {
  CreateTable out;
  if (s.n_inh_relations > 0 && s.partbound == nullptr)
    return s.partspec == nullptr ? a_.unsupported("INHERITS")
                                 : a_.fail(sqlstate::kInvalidObjectDefinition,
                                           "cannot create partitioned table as inheritance child");
  if (s.of_typename != nullptr) return a_.unsupported("CREATE TABLE ... OF");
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
  for (size_t i = 0; i < s.n_table_elts; ++i) {
    const Node& e = *s.table_elts[i];
    if (e.node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
      if (out.partition_of) continue;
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
  const auto shape = shape_of(out.columns, out.name.name);
  for (auto [node, index] : defaults) {
    RETURN_IF_ERROR(column_expression(node, shape, &out.columns[index]));
  }
  if (s.partspec != nullptr) RETURN_IF_ERROR(partition_by(*s.partspec, shape, &out));
  shape->partition_key = out.partition_key;
  for (const auto& [c, at] : checks) {
    ASSIGN_OR_RETURN(auto d, check(*c, shape));
    out.checks.push_back(std::move(d));
  }
  return out;
}

}  // namespace quorate::sql
