#include "sql/schema/large_objects.h"

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/large_objects.h"
#include "sql/schema/changes.h"

namespace quorate::sql {
namespace {

using NamedTypes = std::initializer_list<std::pair<const char*, Oid>>;

// The first `key_columns` are the primary key.
Status put_large_object_table(CatalogWriter& w, Oid schema, std::string_view name,
                              size_t key_columns, NamedTypes columns) {
  TableDescriptor t;
  t.schema = schema;
  t.name = name;
  ASSIGN_OR_RETURN(t.oid, w.allocate_oid());
  t.storage = TableId(t.oid);
  IndexDescriptor& key = t.indexes.emplace_back();
  key.id = t.next_index;
  t.next_index = t.next_index.next();
  ASSIGN_OR_RETURN(key.oid, w.allocate_oid());
  key.name = t.name + "_pkey";
  key.unique = key.primary = key.constraint = true;
  for (const auto& [column_name, type] : columns) {
    ColumnDescriptor& column = t.columns.emplace_back();
    column.id = t.next_column++;
    column.name = column_name;
    column.type = Type{type, -1};
    column.not_null = t.columns.size() <= key_columns;
    if (column.not_null) key.columns.push_back({column.id, false, false});
  }
  return w.put(std::move(t));
}

Status put_large_object_tables(CatalogWriter& w, Oid database) {
  if (w.data().database(database) == nullptr) return concurrent_schema_change();
  if (large_object_tables(w.data(), database)) return {};
  w.set_creator(std::nullopt);  // no default privileges
  SchemaDescriptor schema;
  schema.database = database;
  schema.name = kLargeObjectSchema;
  ASSIGN_OR_RETURN(schema.oid, w.allocate_oid());
  RETURN_IF_ERROR(w.put(schema));
  RETURN_IF_ERROR(put_large_object_table(w, schema.oid, LargeObjectTables::kObjects, 1,
                                         {{"oid", oid::kOid},
                                          {"owner", oid::kRegrole},
                                          {"acl_roles", array_type(oid::kRegrole)},
                                          {"acl_bits", array_type(oid::kInt4)},
                                          {"size", oid::kInt8},
                                          {"stamp", oid::kInt8}}));
  RETURN_IF_ERROR(
      put_large_object_table(w, schema.oid, LargeObjectTables::kPages, 2,
                             {{"loid", oid::kOid}, {"pageno", oid::kInt4}, {"data", oid::kBytea}}));
  RETURN_IF_ERROR(put_large_object_table(w, schema.oid, LargeObjectTables::kComments, 1,
                                         {{"loid", oid::kOid}, {"description", oid::kText}}));
  SequenceDescriptor numbers;
  numbers.schema = schema.oid;
  numbers.name = LargeObjectTables::kNumbers;
  numbers.min = numbers.start = kFirstUserOid;
  numbers.max = UINT32_MAX;
  numbers.cycle = true;
  numbers.cache = 32;  // the order does not matter, so each node takes blocks
  ASSIGN_OR_RETURN(numbers.oid, w.allocate_oid());
  return w.restart(numbers, numbers.start);
}

}  // namespace

runtime::Task<Status> create_large_object_tables(DdlContext* context) {
  CatalogStep step = [database = context->database](CatalogWriter& w) {
    return put_large_object_tables(w, database);
  };
  CO_ASSIGN_OR_RETURN(const uint64_t version, co_await publish(context, std::move(step)));
  CO_RETURN_IF_ERROR(co_await context->manager->catch_up(context->cancel));
  co_return co_await context->manager->wait_until_known(version, context->cancel);
}

}  // namespace quorate::sql
