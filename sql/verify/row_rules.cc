#include "sql/verify/row_rules.h"

#include "runtime/fiber.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/types.h"
#include "sql/plan/table_expressions.h"

namespace quorate::sql::verify {

Status RowRules::compile() {
  const TableDescriptor& t = *table_.table;
  for (uint32_t i = 0; i < t.columns.size(); ++i) {
    if (t.columns[i].dropped) continue;
    if (t.columns[i].not_null) not_null_.insert(i);
    RETURN_IF_ERROR(add_domains(i));
  }
  for (const CheckDescriptor& check : t.checks)
    RETURN_IF_ERROR(add_condition(check, table_.table, std::nullopt));
  const std::vector<TablePtr> path = with_ancestors(*v_.catalog, table_.table);
  for (size_t i = path.size(); i-- > 1;) {
    const TableDescriptor& child = *path[i - 1];
    const std::vector<Oid> alone{child.oid};
    const std::vector<Oid>& partitions = child.bound.is_default ? path[i]->partitions : alone;
    ASSIGN_OR_RETURN(PartitionLevel level,
                     PartitionLevel::build(v_.catalog, path[i], partitions, table_.table));
    bounds_.push_back({std::move(level), child.oid});
  }
  return {};
}

Status RowRules::add_domains(uint32_t column) {
  for (Oid type = table_.table->columns[column].type.oid; is_domain(type);) {
    const TypePtr domain = type_descriptor(*v_.catalog, type);
    if (domain == nullptr)
      return invalid_argument("type with OID " + std::to_string(type) + " does not exist");
    if (domain->not_null) not_null_.insert(column);
    for (const CheckDescriptor& check : domain->checks)
      RETURN_IF_ERROR(add_condition(check, domain_row(domain->base, domain->parent), column));
    type = domain->base.oid;
  }
  return {};
}

Status RowRules::add_condition(const CheckDescriptor& check, const TablePtr& over,
                               std::optional<uint32_t> column) {
  if (!check.validated) return {};
  ASSIGN_OR_RETURN(const ExprPtr e, bind_stored(check.expression_sql, over, v_.catalog));
  ASSIGN_OR_RETURN(CompiledExpr compiled, compile_over_row(*e));
  conditions_.push_back({check.name, std::move(compiled), column});
  return {};
}

Status RowRules::check(BytesView key, std::span<const Datum> row) {
  for (uint32_t at : not_null_)
    RETURN_IF_ERROR(
        judge(!row[at].is_null(), problem::kNotNull, table_.table->columns[at].name, key, row));
  for (const Condition& condition : conditions_)
    RETURN_IF_ERROR(judge(satisfies(condition, row), problem::kCheck, condition.name, key, row));
  for (const Bound& bound : bounds_) {
    const Result<bool> inside = fits(bound, row);
    // The key of a lower level may fail for rows that don't belong there.
    if (!inside.ok() || !*inside)
      return judge(inside, problem::kWrongPartition, bound.level.table().name, key, row);
  }
  return {};
}

Result<bool> RowRules::satisfies(const Condition& condition, std::span<const Datum> row) const {
  if (condition.column) row = row.subspan(*condition.column, 1);
  ASSIGN_OR_RETURN(const Datum value, condition.holds.value_for(row, v_.eval()));
  return value.is_null() || value.as_bool();
}

// The key's expressions are code of the partitioned table's owner.
Result<bool> RowRules::fits(const Bound& bound, std::span<const Datum> row) const {
  bool inside = false;
  const auto route = [&]() -> Status {
    ASSIGN_OR_RETURN(const std::vector<Datum> key, bound.level.key_of(row, v_.eval()));
    inside = bound.level.find(key) == bound.partition;
    return {};
  };
  const Oid owner = bound.level.table().ownership.owner;
  RETURN_IF_ERROR(owner == table_.table->ownership.owner ? route()
                                                         : v_.host.as_owner(owner, route));
  return inside;
}

Status RowRules::judge(const Result<bool>& holds, std::string_view problem, const std::string& rule,
                       BytesView key, std::span<const Datum> row) {
  if (holds.ok() && *holds) return {};
  std::string detail = table_.failing_row(row);
  if (!holds.ok()) {
    if (!is_fault_of_row(holds.status())) return holds.status();
    detail += " " + error_detail(holds.status());
  }
  v_.report(problem, table_, rule, key, std::move(detail));
  return {};
}

}  // namespace quorate::sql::verify
