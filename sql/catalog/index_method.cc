#include "sql/catalog/index_method.h"

#include <fmt/format.h>

#include "sql/catalog/extension.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

constexpr Oid kArrayOps = 10064, kJsonbOps = 10090, kJsonbPathOps = 10091;

}  // namespace

IndexMethod index_method(const IndexDescriptor& index) {
  const Oid first = index.columns.empty() ? 0 : index.columns[0].operator_class;
  if (first == 0) return IndexMethod::kBtree;
  if (const IndexMethodInfo* info = find_index_method(first)) return info->method;
  const IndexClass* c = find_index_class(first);
  return c != nullptr ? c->method : IndexMethod::kBtree;
}

Oid indexed_type(const TableDescriptor& table, const IndexColumn& key) {
  if (key.column == kRowidColumn) return table.rowid_type().oid;
  return key.column == 0 ? key.type.oid : table.column(key.column)->type.oid;
}

Type key_type(const TableDescriptor& table, const IndexColumn& key) {
  if (key.column == kRowidColumn) return table.rowid_type();
  Type type = key.column == 0 ? key.type : table.column(key.column)->type;
  type.order = collation_of_order(key.order);
  return type;
}

const Collation* key_equality(const IndexColumn& key) {
  return key.order.is_bytewise() ? nullptr : collation_of_order(key.order)->equality();
}

const IndexClass* class_of(const TableDescriptor& table, const IndexColumn& key) {
  if (key.operator_class != kDefaultGinClass) return find_index_class(key.operator_class);
  return find_index_class(stored_as(indexed_type(table, key)) == oid::kJsonb ? kJsonbOps
                                                                             : kArrayOps);
}

const IndexClass* default_class(const CatalogSnapshot& catalog, Oid database, IndexMethod method,
                                Oid type) {
  const IndexClass* best = nullptr;
  ClassFit best_fit = ClassFit::kNone;
  for (const IndexClass& c : index_classes()) {
    if (c.method != method || !c.is_default) continue;
    const ClassFit fit = class_fit(c, type);
    if (fit <= best_fit || member_schema(catalog, database, c.oid) == 0) continue;
    best = &c;
    best_fit = fit;
  }
  return best;
}

Status no_such_class(std::string_view name, IndexMethod method) {
  return Status(StatusCode::kNotFound, sqlstate::kUndefinedObject,
                fmt::format(R"(operator class "{}" does not exist for access method "{}")", name,
                            method_info(method).name));
}

bool is_released_class(const IndexClass& c) {
  return c.oid == kArrayOps || c.oid == kJsonbOps || c.oid == kJsonbPathOps;
}

bool has_unreleased_class(const TableDescriptor& table) {
  for (const IndexDescriptor& index : table.indexes) {
    for (const IndexColumn& key : index.columns) {
      const IndexClass* c = find_index_class(key.operator_class);
      if (c != nullptr && !is_released_class(*c)) return true;
    }
  }
  return false;
}

void forget_default_classes(IndexDescriptor* index) {
  for (IndexColumn& key : index->columns) {
    const IndexClass* c = find_index_class(key.operator_class);
    if (c != nullptr && c->is_default && key.class_options.empty())
      key.operator_class = method_oid(c->method);
  }
}

}  // namespace quorate::sql
