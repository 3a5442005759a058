#include "sql/system/partitions.h"

#include <fmt/format.h>

#include "sql/analyze/partition_condition.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/routine.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/collations.h"
#include "values/functions/row_list.h"
#include "values/types/btree_classes.h"

namespace quorate::sql::system {
namespace {

// The relation and its ancestors; nothing if it is in no tree.
std::vector<Oid> partition_path(const CatalogReader& r, const Datum& relation) {
  std::vector<Oid> out;
  auto at = r.view().relation(static_cast<Oid>(relation.as_int()));
  for (; at && (partition_parent(*at) != 0 || relkind(*at) != at->kind);
       at = r.view().relation(partition_parent(*at))) {
    out.push_back(at->oid);
    if (partition_parent(*at) == 0) break;
  }
  return out;
}

}  // namespace

char relkind(const Relation& r) {
  return !r.table || !r.table->partition_key ? r.kind : r.index != nullptr ? 'I' : 'p';
}

Oid partition_parent(const Relation& r) {
  return r.index != nullptr ? r.index->parent : r.table ? r.table->partition_of : 0;
}

Datum partition_bound(const Source& s, const Relation& r) {
  if (r.index != nullptr || partition_parent(r) == 0) return null();
  const PartitionBound& bound = r.table->bound;
  const auto list = [&](const std::vector<BoundValue>& values) {
    return bound_values_text(*s.catalog.table(r.table->partition_of)->partition_key, values,
                             s.eval != nullptr ? s.eval->io : IoContext());
  };
  if (bound.is_default) return text("DEFAULT");
  if (bound.modulus != 0)
    return text(
        fmt::format("FOR VALUES WITH (modulus {}, remainder {})", bound.modulus, bound.remainder));
  if (!bound.values.empty()) return text(fmt::format("FOR VALUES IN {}", list(bound.values)));
  return text(fmt::format("FOR VALUES FROM {} TO {}", list(bound.lower), list(bound.upper)));
}

void fill_inherits(const Source& s, Rows* out) {
  for (const Relation& r : CatalogView(s.catalog, s.database).own_relations())
    if (const Oid parent = partition_parent(r)) {
      const bool pending = r.index == nullptr && s.catalog.table(parent)->detaching == r.oid;
      out->add({num(r.oid), num(parent), num(1), flag(pending)});
    }
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (size_t i = 0; i < t->parents.size(); ++i)
      out->add({num(t->oid), num(t->parents[i]), num(static_cast<int64_t>(i) + 1), flag(false)});
}

void fill_partitioned_table(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    if (!t->partition_key) continue;
    std::vector<Oid> columns, classes, collations;
    std::string expressions;
    for (const PartitionColumn& c : t->partition_key->columns) {
      const BtreeClass* usual = btree_class_of(c.type.oid);
      columns.push_back(c.column);
      classes.push_back(c.operator_class != 0 || usual == nullptr ? c.operator_class : usual->oid);
      collations.push_back(c.collation != 0
                               ? c.collation
                               : collation_of(s.catalog, c.type.oid,
                                              c.column != 0 ? t->column(c.column)->collation : ""));
      if (c.column == 0) expressions += (expressions.empty() ? "" : ", ") + c.expression_sql;
    }
    const TablePtr rest = default_partition(s.catalog, *t);
    out->add({num(t->oid), letter(static_cast<char>(t->partition_key->strategy)),
              num(std::ssize(columns)), num(rest ? rest->oid : 0), int2vector(columns),
              oidvector(classes), oidvector(collations),
              expressions.empty() ? null() : text(expressions)});
  }
}

namespace {

Result<Datum> partition_key_definition(const CatalogReader& r, Args args) {
  const TablePtr t = r.view().catalog().table(static_cast<Oid>(args[0].as_int()));
  if (!t || !t->partition_key) return null();
  std::vector<std::string> columns;
  for (const PartitionColumn& c : t->partition_key->columns) {
    std::string& column = columns.emplace_back(
        c.column != 0 ? partition_column_text(*t, c, false)
                      : r.view().shown_expression(c.expression_sql, normal::key_of(*t)));
    if (c.collation != 0) column += " COLLATE " + collation_names(r.view()).shown(c.collation);
    if (const RoutinePtr own = find_routine(r.view().catalog(), c.operator_class))
      column +=
          " " + RoutinePath{r.view().catalog(), r.view().database(), r.view().path()}.name(*own);
    else if (c.operator_class != 0)
      column += fmt::format(" {}", find_btree_class(c.operator_class)->name);
  }
  const PartitionStrategy by = t->partition_key->strategy;
  return text(fmt::format("{} ({})",
                          by == PartitionStrategy::kRange  ? "RANGE"
                          : by == PartitionStrategy::kList ? "LIST"
                                                           : "HASH",
                          fmt::join(columns, ", ")));
}

Result<Datum> partition_constraint_definition(const CatalogReader& r, Args args) {
  const CatalogSnapshot& catalog = r.view().catalog();
  const TablePtr table = catalog.table(static_cast<Oid>(args[0].as_int()));
  const std::string condition = partition_condition(catalog, table);
  return condition.empty() ? null() : text(r.view().shown_expression(condition, {table.get()}));
}

Result<Datum> partition_root(const CatalogReader& r, Args args) {
  const std::vector<Oid> path = partition_path(r, args[0]);
  return path.empty() ? null() : num(path.back());
}

constexpr OutColumn kAncestorColumns[] = {{"relid", oid::kRegclass}};
Result<std::unique_ptr<RowGenerator>> partition_ancestors(const CatalogReader& r, Args args) {
  Row values;
  for (Oid oid : partition_path(r, args[0])) values.push_back(num(oid));
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values)));
}

constexpr OutColumn kTreeColumns[] = {{"relid", oid::kRegclass},
                                      {"parentrelid", oid::kRegclass},
                                      {"isleaf", oid::kBool},
                                      {"level", oid::kInt4}};
Result<std::unique_ptr<RowGenerator>> partition_tree(const CatalogReader& r, Args args) {
  const std::vector<Oid> path = partition_path(r, args[0]);
  if (path.empty()) return std::unique_ptr<RowGenerator>(std::make_unique<NoRows>());
  Row values;
  std::map<Oid, int64_t> levels;
  const auto add = [&](Oid relation, Oid parent, const TableDescriptor& table) {
    if (relation != path[0] && !levels.contains(parent)) return;
    const int64_t level = relation == path[0] ? 0 : levels[parent] + 1;
    levels[relation] = level;
    values.insert(values.end(), {num(relation), parent != 0 ? num(parent) : null(),
                                 flag(!table.partition_key), num(level)});
  };
  for (const TablePtr& t : with_partitions(r.view().catalog(), r.view().relation(path[0])->table)) {
    add(t->oid, t->partition_of, *t);
    for (const IndexDescriptor& index : t->indexes) add(index.oid, index.parent, *t);
  }
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(values), std::size(kTreeColumns)));
}

constexpr FunctionInfo kPartitionFunctions[] = {
    // clang-format off
    catalog_function<partition_constraint_definition>(3408, "pg_get_partition_constraintdef", oid::kText, {oid::kOid}),
    catalog_function<partition_key_definition>(3352, "pg_get_partkeydef", oid::kText, {oid::kOid}),
    catalog_function<partition_root>(3424, "pg_partition_root", oid::kRegclass, {oid::kRegclass}),
    {.oid = 3425, .name = "pg_partition_ancestors", .result = oid::kRegclass, .args = {oid::kRegclass},
     .volatility = Volatility::kVolatile, .set_fn = call_with_catalog<partition_ancestors>, .columns = kAncestorColumns},
    {.oid = 3423, .name = "pg_partition_tree", .result = oid::kRecord, .args = {oid::kRegclass},
     .volatility = Volatility::kVolatile, .set_fn = call_with_catalog<partition_tree>, .columns = kTreeColumns},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> partition_functions() { return kPartitionFunctions; }

}  // namespace quorate::sql::system
