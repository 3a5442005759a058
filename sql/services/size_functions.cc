// pg_relation_size() and its like: estimates of the bytes of one replica, in whole pages for each
// index.
#include <absl/hash/hash.h>

#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_objects.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/pages.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/tablespace.h"
#include "sql/services/functions.h"
#include "sql/system/catalog_functions.h"
#include "values/functions/row_list.h"

namespace quorate::sql {
namespace {

using system::oid_of;

// The prefixes of an object's indexes. None: there is no such object.
using Prefixes = std::optional<std::vector<Bytes>>;
enum class SizeOf : uint8_t { kTable, kIndexes, kAll };

void add_prefixes(const TableDescriptor& table, SizeOf part, std::vector<Bytes>* out) {
  if (table.view) return;
  for (size_t i = 0; i < table.indexes.size(); ++i) {
    // The primary index is the table itself.
    if (part == SizeOf::kAll || (i == 0) == (part == SizeOf::kTable))
      out->push_back(index_prefix(table, table.indexes[i]));
  }
  if (part != SizeOf::kIndexes && !table.indexes.empty())
    out->push_back(large_values_prefix(table));
}

// With those that hold its large objects.
std::vector<TablePtr> all_tables_of(const CatalogSnapshot& catalog, Oid database) {
  std::vector<TablePtr> out = catalog.tables(database);
  if (const LargeObjectTables hidden = large_object_tables(catalog, database);
      hidden && std::ranges::count(out, hidden.pages) == 0)
    out.insert(out.end(), {hidden.objects, hidden.pages, hidden.comments});
  return out;
}

template <SizeOf kPart>
Result<Prefixes> relation_prefixes(const CatalogReader& r, Args a) {
  const std::optional<system::Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation) return Prefixes();
  std::vector<Bytes> out;
  if (relation->table && relation->index != nullptr)
    out.push_back(index_prefix(*relation->table, *relation->index));
  else if (relation->table)
    add_prefixes(*relation->table, kPart, &out);
  const LargeObjectTables hidden = large_object_tables(r.view().catalog(), r.view().database());
  if (hidden && relation->oid == kLargeObjectClass) add_prefixes(*hidden.pages, kPart, &out);
  if (hidden && relation->oid == kLargeObjectMetadataClass)
    add_prefixes(*hidden.objects, kPart, &out);
  return Prefixes(std::move(out));
}

Result<Prefixes> database_prefixes(const CatalogReader& r, Args a) {
  Oid oid = 0;
  for (const DatabaseDescriptor* d : r.view().catalog().databases())
    if (a[0].holds_int() ? d->oid == oid_of(a[0]) : d->name == a[0].as_bytes()) oid = d->oid;
  if (oid == 0) {
    if (a[0].holds_int()) return Prefixes();
    return invalid_argument("database \"" + std::string(a[0].as_bytes()) + "\" does not exist",
                            sqlstate::kInvalidCatalogName);
  }
  const Rights rights(r.view().catalog(), r.view().database(), r.facts().role);
  if (!rights.acts_as(kReadAllStatsRole))
    RETURN_IF_ERROR(rights.require(r.view().catalog(), oid, privilege::kConnect));
  std::vector<Bytes> out;
  for (const TablePtr& t : all_tables_of(r.view().catalog(), oid))
    add_prefixes(*t, SizeOf::kAll, &out);
  return Prefixes(std::move(out));
}

void add_prefixes_in(const CatalogSnapshot& catalog, Oid database, Oid tablespace,
                     std::vector<Bytes>* out) {
  const Oid of_database = tablespace_of_database(catalog, database);
  for (const TablePtr& t : all_tables_of(catalog, database)) {
    const Oid of_table = t->tablespace != 0 ? t->tablespace : of_database;
    for (const IndexDescriptor& index : t->indexes) {
      if ((index.tablespace != 0 ? index.tablespace : of_table) != tablespace) continue;
      out->push_back(index_prefix(*t, index));
    }
  }
}

RowsResult tablespace_databases(SessionServices& services, Args a) {
  const CatalogPtr catalog = services.session.present();
  std::vector<Datum> out;
  for (const DatabaseDescriptor* d : catalog->databases()) {
    std::vector<Bytes> there;
    add_prefixes_in(*catalog, d->oid, oid_of(a[0]), &there);
    if (!there.empty() || tablespace_of_database(*catalog, d->oid) == oid_of(a[0]))
      out.push_back(Datum::of_int(d->oid));
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(out)));
}

Result<Prefixes> tablespace_prefixes(const CatalogReader& r, Args a) {
  const CatalogSnapshot& catalog = r.view().catalog();
  ASSIGN_OR_RETURN(const TablespacePtr space,
                   a[0].holds_int() ? Result<TablespacePtr>(find_tablespace(catalog, oid_of(a[0])))
                                    : tablespace_named(catalog, a[0].as_bytes()));
  if (space == nullptr) return Prefixes();
  const Rights rights(catalog, r.view().database(), r.facts().role);
  if (space->oid > kGlobalTablespace && !rights.acts_as(kReadAllStatsRole) &&
      space->oid != tablespace_of_database(catalog, r.view().database()))
    RETURN_IF_ERROR(rights.require(catalog, space->oid, privilege::kCreate));
  std::vector<Bytes> out;
  for (const DatabaseDescriptor* d : catalog.databases()) {
    add_prefixes_in(catalog, d->oid, space->oid, &out);
  }
  return Prefixes(std::move(out));
}

// An estimate misses the transaction's own rows, and those that the replica has not applied yet.
runtime::Task<Result<bool>> sees_a_row(txn::Transaction* txn, Bytes prefix) {
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    options.columns = 0;
    options.rows_max = 1;
    options.keys_only = true;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(std::move(options), &rest));
    if (rows.size() > 0) co_return true;
  }
  co_return false;
}

// `rows` is the prefix of a table whose size may be 0 only if it is empty, or else nothing.
runtime::Task<Result<Datum>> sum_of_sizes(SessionContext* session, std::vector<Bytes> prefixes,
                                          Bytes rows) {
  auto asking = session->node.server->index_bytes(std::move(prefixes), session->cancel);
  CO_ASSIGN_OR_RETURN(uint64_t bytes, co_await asking);
  if (bytes == 0 && !rows.empty() && session->transaction.txn != nullptr) {
    CO_ASSIGN_OR_RETURN(const bool has_rows,
                        co_await sees_a_row(session->transaction.txn.get(), rows));
    if (has_rows) bytes = kPageBytes;
  }
  co_return Datum::of_int(static_cast<int64_t>(bytes));
}

// The prefix of the rows of the table that the first argument names. Empty if it stores none.
Bytes stored_rows(const SessionContext& session, Args args) {
  const TablePtr table = session.present()->table(oid_of(args[0]));
  return table != nullptr && has_storage(*table) ? primary_prefix(*table) : Bytes();
}

template <auto kPrefixes>
Result<Datum> stored_size(SessionServices& services, Args args) {
  SessionContext& session = services.session;
  ASSIGN_OR_RETURN(Prefixes prefixes, system::call_with_catalog<kPrefixes>(session.eval, args));
  if (!prefixes) return Datum::null();
  const Bytes rows =
      kPrefixes == &relation_prefixes<SizeOf::kTable> ? stored_rows(session, args) : Bytes();
  uint64_t sum = 0;
  for (const Bytes& prefix : *prefixes) {
    const std::optional<uint64_t> here = session.node.server->local_bytes(prefix);
    if (!here || (*here == 0 && !rows.empty()))
      return session.await(sum_of_sizes(&session, *prefixes, rows));
    sum += in_whole_pages(*here);
  }
  return Datum::of_int(static_cast<int64_t>(sum));
}

template <auto kPrefixes>
constexpr FunctionInfo size_function(Oid oid, std::string_view name, TypeList args) {
  return waiting_function<stored_size<kPrefixes>>(oid, name, oid::kInt8, args);
}

constexpr FunctionInfo kSizeFunctions[] = {
    session_function<tablespace_databases>(2556, "pg_tablespace_databases", oid::kOid, {oid::kOid}),
    size_function<database_prefixes>(2168, "pg_database_size", {oid::kName}),
    size_function<database_prefixes>(2324, "pg_database_size", {oid::kOid}),
    size_function<relation_prefixes<SizeOf::kIndexes>>(2998, "pg_indexes_size", {oid::kRegclass}),
    size_function<relation_prefixes<SizeOf::kTable>>(2325, "pg_relation_size", {oid::kRegclass}),
    size_function<relation_prefixes<SizeOf::kTable>>(2332, "pg_relation_size",
                                                     {oid::kRegclass, oid::kText}),
    size_function<relation_prefixes<SizeOf::kTable>>(2997, "pg_table_size", {oid::kRegclass}),
    size_function<tablespace_prefixes>(2322, "pg_tablespace_size", {oid::kOid}),
    size_function<tablespace_prefixes>(2323, "pg_tablespace_size", {oid::kName}),
    size_function<relation_prefixes<SizeOf::kAll>>(2286, "pg_total_relation_size",
                                                   {oid::kRegclass}),
};

}  // namespace

std::span<const FunctionInfo> size_functions() { return kSizeFunctions; }

}  // namespace quorate::sql
