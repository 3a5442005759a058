// pg_relation_size() and its like: estimates of the bytes that this node stores.
#include "sql/catalog/privileges.h"
#include "sql/catalog/tablespace.h"
#include "sql/system/catalog_functions.h"

namespace quorate::sql::system {
namespace {

enum class Part : uint8_t { kTable, kIndexes, kAll };

std::optional<int64_t> bytes_of(const CatalogReader& r, const Relation& relation, Part part) {
  if (!r.facts().index_bytes) return std::nullopt;
  if (!relation.table || relation.kind == 'v') return 0;
  if (relation.index != nullptr) return r.facts().index_bytes(*relation.table, *relation.index);
  int64_t sum = 0;
  const auto& indexes = relation.table->indexes;
  for (size_t i = 0; i < indexes.size(); ++i) {
    // The primary index is the table itself.
    const bool wanted = part == Part::kAll || (i == 0) == (part == Part::kTable);
    if (!wanted) continue;
    std::optional<int64_t> bytes = r.facts().index_bytes(*relation.table, indexes[i]);
    if (!bytes) return std::nullopt;
    sum += *bytes;
  }
  return sum;
}

template <Part kPart>
Result<Datum> relation_size(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation) return null();
  std::optional<int64_t> bytes = bytes_of(r, *relation, kPart);
  return bytes ? num(*bytes) : null();
}

Datum database_bytes(const CatalogReader& r, Oid database) {
  int64_t sum = 0;
  for (const TablePtr& t : r.view().catalog().tables(database)) {
    Relation relation;
    relation.table = t;
    std::optional<int64_t> bytes = bytes_of(r, relation, Part::kAll);
    if (!bytes) return null();
    sum += *bytes;
  }
  return num(sum);
}

Result<Datum> database_size(const CatalogReader& r, Args a) {
  Oid oid = 0;
  for (const DatabaseDescriptor* d : r.view().catalog().databases())
    if (a[0].holds_int() ? d->oid == oid_of(a[0]) : d->name == a[0].as_bytes()) oid = d->oid;
  if (oid == 0) {
    if (a[0].holds_int()) return null();
    return invalid_argument("database \"" + std::string(a[0].as_bytes()) + "\" does not exist",
                            sqlstate::kInvalidCatalogName);
  }
  const Rights rights(r.view().catalog(), r.view().database(), r.facts().role);
  if (!rights.acts_as(kReadAllStatsRole))
    RETURN_IF_ERROR(rights.require(r.view().catalog(), oid, privilege::kConnect));
  return database_bytes(r, oid);
}

Result<Datum> tablespace_size(const CatalogReader& r, Args a) {
  const CatalogSnapshot& catalog = r.view().catalog();
  ASSIGN_OR_RETURN(const TablespacePtr space,
                   a[0].holds_int() ? Result<TablespacePtr>(find_tablespace(catalog, oid_of(a[0])))
                                    : tablespace_named(catalog, a[0].as_bytes()));
  if (space == nullptr) return null();
  const Rights rights(catalog, r.view().database(), r.facts().role);
  if (space->oid > kGlobalTablespace && !rights.acts_as(kReadAllStatsRole) &&
      space->oid != tablespace_of_database(catalog, r.view().database()))
    RETURN_IF_ERROR(rights.require(catalog, space->oid, privilege::kCreate));
  int64_t sum = 0;
  for (const DatabaseDescriptor* d : catalog.databases()) {
    const Oid of_database = tablespace_of_database(catalog, d->oid);
    for (const TablePtr& t : catalog.tables(d->oid)) {
      const Oid of_table = t->tablespace != 0 ? t->tablespace : of_database;
      for (const IndexDescriptor& index : t->indexes) {
        if ((index.tablespace != 0 ? index.tablespace : of_table) != space->oid) continue;
        const std::optional<int64_t> bytes = bytes_of(r, {.table = t, .index = &index}, Part::kAll);
        if (!bytes) return null();
        sum += *bytes;
      }
    }
  }
  return num(sum);
}

constexpr FunctionInfo kSizeFunctions[] = {
    // clang-format off
    catalog_function<database_size>(2168, "pg_database_size", oid::kInt8, {oid::kName}, Volatility::kVolatile),
    catalog_function<database_size>(2324, "pg_database_size", oid::kInt8, {oid::kOid}, Volatility::kVolatile),
    catalog_function<relation_size<Part::kIndexes>>(2998, "pg_indexes_size", oid::kInt8, {oid::kRegclass}, Volatility::kVolatile),
    catalog_function<relation_size<Part::kTable>>(2325, "pg_relation_size", oid::kInt8, {oid::kRegclass}, Volatility::kVolatile),
    catalog_function<relation_size<Part::kTable>>(2332, "pg_relation_size", oid::kInt8, {oid::kRegclass, oid::kText}, Volatility::kVolatile),
    catalog_function<relation_size<Part::kTable>>(2997, "pg_table_size", oid::kInt8, {oid::kRegclass}, Volatility::kVolatile),
    catalog_function<tablespace_size>(2322, "pg_tablespace_size", oid::kInt8, {oid::kOid}, Volatility::kVolatile),
    catalog_function<tablespace_size>(2323, "pg_tablespace_size", oid::kInt8, {oid::kName}, Volatility::kVolatile),
    catalog_function<relation_size<Part::kAll>>(2286, "pg_total_relation_size", oid::kInt8, {oid::kRegclass}, Volatility::kVolatile),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> size_functions() { return kSizeFunctions; }

}  // namespace quorate::sql::system
