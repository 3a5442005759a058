// The method that an index declares, and the operator classes of its columns.
//
// IndexColumn::operator_class tells both. With btree it is 0 or a btree class. With another method
// it is an IndexClass, or the method's own OID for "the default for the column's type". bind_index()
// replaces that by the class, but for GIN on arrays and jsonb, which release 0.2 stores so.
#pragma once

#include "sql/catalog/descriptor.h"
#include "values/functions/index/index_class.h"

namespace quorate::sql {

class CatalogSnapshot;

inline constexpr Oid kDefaultGinClass = method_oid(IndexMethod::kGin);

IndexMethod index_method(const IndexDescriptor& index);
Oid indexed_type(const TableDescriptor& table, const IndexColumn& key);
// The same with the key's order, as encode_key() takes it.
Type key_type(const TableDescriptor& table, const IndexColumn& key);
// Null if two texts are the same key only where their bytes are equal.
const Collation* key_equality(const IndexColumn& key);
// Of a bound index. Null with btree.
const IndexClass* class_of(const TableDescriptor& table, const IndexColumn& key);

// Null if there is none.
const IndexClass* default_class(const CatalogSnapshot& catalog, Oid database, IndexMethod method,
                                Oid type);
Status no_such_class(std::string_view name, IndexMethod method);
// Whether release 0.2 knows it.
bool is_released_class(const IndexClass& c);
bool has_unreleased_class(const TableDescriptor& table);
// Unbinds default classes, so that they follow a change of the column's type.
void forget_default_classes(IndexDescriptor* index);

}  // namespace quorate::sql
