// Inverted indexes: one entry for each term of a row. The bytes are frozen: they are on disk.
//
//   key     table / index / term (8 bytes, big-endian) / the primary key's columns
//   value   01
//
// The operator classes make the terms (values/functions/index/terms.h).
#pragma once

#include <span>

#include "sql/catalog/index_method.h"
#include "values/functions/index/terms.h"

namespace quorate::sql {

bool has_inverted_class(const IndexDescriptor& index);
bool has_extent_class(const IndexDescriptor& index);
// An index has one of three layouts, whatever method it declares. For this one see extent_index.h.
inline bool has_extents(const IndexDescriptor& index) {
  return index.excludes() || (!index.columns.empty() && index.columns[0].operator_class != 0 &&
                              has_extent_class(index));
}
inline bool is_gin(const IndexDescriptor& index) {
  return !index.columns.empty() && index.columns[0].operator_class != 0 &&
         has_inverted_class(index) && !has_extents(index);
}
inline bool is_btree(const IndexDescriptor& index) { return !is_gin(index) && !has_extents(index); }

using GinTerms = Terms;  // sorted, distinct

// `values` has one for each column of the index.
Result<GinTerms> gin_terms(const TableDescriptor& table, size_t index,
                           std::span<const Datum> values);

inline constexpr BytesView kGinValue = "\x01";
Bytes gin_prefix(const TableDescriptor& table, size_t index, uint64_t term);
Result<Bytes> gin_key(const TableDescriptor& table, size_t index, uint64_t term,
                      BytesView primary_key);

}  // namespace quorate::sql
