#include "sql/analyze/ddl/inherits.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <fmt/format.h>

#include <algorithm>

#include "sql/catalog/collation.h"
#include "values/types/user_type.h"

namespace quorate::sql {
namespace {

Status merge_error(SqlState state, std::string message) {
  return invalid_argument(std::move(message), state);
}

Status merge_notice(std::string message) {
  return failed_precondition(std::move(message), sqlstate::kSuccess);
}

// `what`: "column" or "inherited column".
Status check_same_type(const ColumnDefinition& first, const ColumnDefinition& second,
                       std::string_view what) {
  if (first.type != second.type)
    return merge_error(sqlstate::kDatatypeMismatch,
                       fmt::format("{} \"{}\" has a type conflict", what, first.name))
        .with_detail(format_type(first.type) + " versus " + format_type(second.type));
  if (first.collation == second.collation) return {};
  const auto shown = [](const std::string& name) -> std::string {
    if (const Oid own = stored_collation(name); own != 0 && TypeScope::current() != nullptr)
      return TypeScope::current()->collation_name(own);
    return name.empty() ? "default" : name;
  };
  return merge_error(sqlstate::kCollationMismatch,
                     fmt::format("{} \"{}\" has a collation conflict", what, first.name))
      .with_detail(
          fmt::format("\"{}\" versus \"{}\"", shown(first.collation), shown(second.collation)));
}

// An identity is not inherited, but its NOT NULL is.
ColumnDefinition inherited_definition(const ColumnDescriptor& c) {
  ColumnDefinition d;
  d.name = c.name;
  d.type = c.type;
  d.collation = c.collation;
  d.not_null = c.not_null;
  d.generated_sql = c.generated_sql;
  if (c.identity == Identity::kNone) d.default_sql = c.default_sql;
  d.local = false;
  return d;
}

class ColumnMerger {
 public:
  explicit ColumnMerger(std::vector<Status>* notices) : notices_(notices) {}

  Status add_inherited(ColumnDefinition d) {
    const auto first = std::ranges::find(columns, d.name, &ColumnDefinition::name);
    if (first == columns.end()) {
      columns.push_back(std::move(d));
      return {};
    }
    notices_->push_back(
        merge_notice("merging multiple inherited definitions of column \"" + d.name + "\""));
    RETURN_IF_ERROR(check_same_type(*first, d, "inherited column"));
    if (first->generated_sql.empty() != d.generated_sql.empty())
      return merge_error(sqlstate::kDatatypeMismatch,
                         "inherited column \"" + d.name + "\" has a generation conflict");
    first->not_null |= d.not_null;
    if (first->default_sql.empty()) first->default_sql = d.default_sql;
    if (first->generated_sql != d.generated_sql ||
        (!d.default_sql.empty() && first->default_sql != d.default_sql))
      conflicting_.insert(d.name);
    return {};
  }

  // `expression`: its default or generation clause, or null. Gives the column's new position.
  Result<size_t> add_own(ColumnDefinition d, size_t position, const Node* expression) {
    const auto inherited = std::ranges::find(columns, d.name, &ColumnDefinition::name);
    const auto at = static_cast<size_t>(inherited - columns.begin());
    if (inherited == columns.end()) {
      columns.push_back(std::move(d));
      return at;
    }
    const std::string column = "column \"" + d.name + "\"";
    notices_->push_back(
        at == position
            ? merge_notice("merging " + column + " with inherited definition")
            : merge_notice("moving and merging " + column + " with inherited definition")
                  .with_detail(
                      "User-specified column moved to the position of the inherited column."));
    RETURN_IF_ERROR(check_same_type(*inherited, d, "column"));
    const bool generated =
        !d.generated_sql.empty() ||
        (expression != nullptr && expression->node_case == PG_QUERY__NODE__NODE_CONSTRAINT);
    const bool has_value = generated || expression != nullptr || d.serial || !d.default_sql.empty();
    if (!inherited->generated_sql.empty()) {
      if (generated)
        return merge_error(sqlstate::kInvalidColumnDefinition,
                           "child " + column + " specifies generation expression")
            .with_hint(
                "Omit the generation expression in the definition of the child table column to "
                "inherit the generation expression from the parent table.");
      if (has_value || d.identity != Identity::kNone)
        return merge_error(sqlstate::kInvalidColumnDefinition,
                           column + " inherits from generated column but specifies " +
                               (has_value ? "default" : "identity"));
      d.generated_sql = inherited->generated_sql;
    }
    d.not_null |= inherited->not_null;
    if (has_value)
      conflicting_.erase(d.name);
    else
      d.default_sql = inherited->default_sql;
    *inherited = std::move(d);
    return at;
  }

  Status check_no_conflict() const {
    for (const ColumnDefinition& d : columns) {
      if (!conflicting_.contains(d.name)) continue;
      const std::string start = "column \"" + d.name + "\" inherits conflicting ";
      if (!d.generated_sql.empty())
        return merge_error(sqlstate::kInvalidColumnDefinition, start + "generation expressions");
      return merge_error(sqlstate::kInvalidColumnDefinition, start + "default values")
          .with_hint("To resolve the conflict, specify a default explicitly.");
    }
    return {};
  }

  std::vector<ColumnDefinition> columns;

 private:
  std::vector<Status>* const notices_;
  std::set<std::string> conflicting_;  // columns whose parents disagree on their values
};

}  // namespace

Status check_can_be_parent(const TableDescriptor& parent, bool altering) {
  const std::string name = "\"" + parent.name + "\"";
  const auto wrong = [](std::string message) {
    return merge_error(sqlstate::kWrongObjectType, std::move(message));
  };
  if (parent.partition_key) return wrong("cannot inherit from partitioned table " + name);
  if (parent.partition_of != 0)
    return wrong(altering ? "cannot inherit from a partition"
                          : "cannot inherit from partition " + name);
  if (parent.query() || parent.composite)
    return wrong("inherited relation " + name + " is not a table or foreign table");
  // ALTER TYPE would not reach its children.
  return parent.of_type != 0 ? unimplemented("inheriting from a typed table") : Status();
}

Status merge_inherited_columns(std::vector<std::pair<const Node*, size_t>>* defaults,
                               CreateTable* out) {
  ColumnMerger merger(&out->notices);
  for (const TablePtr& parent : out->parents)
    for (const ColumnDescriptor& c : parent->columns)
      if (!c.dropped) RETURN_IF_ERROR(merger.add_inherited(inherited_definition(c)));
  std::vector<size_t> moved_to;
  for (size_t i = 0; i < out->columns.size(); ++i) {
    const auto given = std::ranges::find(*defaults, i, &std::pair<const Node*, size_t>::second);
    ASSIGN_OR_RETURN(moved_to.emplace_back(),
                     merger.add_own(std::move(out->columns[i]), i,
                                    given != defaults->end() ? given->first : nullptr));
  }
  for (auto& [expression, position] : *defaults) position = moved_to[position];
  RETURN_IF_ERROR(merger.check_no_conflict());
  out->columns = std::move(merger.columns);
  return {};
}

Status merge_inherited_checks(CreateTable* out) {
  std::vector<CheckDefinition> merged;
  for (const TablePtr& parent : out->parents) {
    for (const CheckDescriptor& c : parent->checks) {
      if (c.no_inherit) continue;
      const auto first = std::ranges::find(merged, c.name, &CheckDefinition::name);
      if (first == merged.end())
        merged.push_back({c.name, c.expression_sql, {}, false, false});
      else if (first->expression_sql != c.expression_sql)
        return merge_error(sqlstate::kDuplicateObject,
                           "check constraint name \"" + c.name +
                               "\" appears multiple times but with different expressions");
    }
  }
  for (CheckDefinition& own : out->checks) {
    const auto inherited = std::ranges::find(merged, own.name, &CheckDefinition::name);
    // Another check of the same name is refused when it is added.
    if (inherited == merged.end() || inherited->local ||
        inherited->expression_sql != own.expression_sql) {
      merged.push_back(std::move(own));
      continue;
    }
    if (own.no_inherit)
      return merge_error(
          sqlstate::kInvalidObjectDefinition,
          fmt::format("constraint \"{}\" conflicts with inherited constraint on relation \"{}\"",
                      own.name, out->name.name));
    out->notices.push_back(
        merge_notice("merging constraint \"" + own.name + "\" with inherited definition"));
    inherited->local = true;
  }
  out->checks = std::move(merged);
  return {};
}

}  // namespace quorate::sql
