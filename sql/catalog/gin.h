// GIN indexes: one entry for each term of a row. The bytes are frozen: they are on disk.
//
//   key     table / index / term (8 bytes, big-endian) / the primary key's columns
//   value   01
//
// A term is the 64-bit FNV-1a hash of the index column's position (one byte), followed by:
//
//   array_ops        an element that is not null, in its key encoding
//   jsonb_path_ops   a scalar in canonical form behind the keys that lead to it: "a":"b":1.5
//   jsonb_ops        the same, or a key of the outermost object: "a"
//
// A row that has the terms of a search need not match, so the condition is checked on the row.
#pragma once

#include <span>

#include "sql/catalog/descriptor.h"

namespace quorate::sql {

inline constexpr Oid kGinAm = 2742;
// In IndexColumn::operator_class: the GIN class that is the default for the column's type.
inline constexpr Oid kDefaultGinClass = kGinAm;

struct GinClass {
  Oid oid;
  std::string_view name;  // also of its family
  Oid family, type, key_type;
  bool is_default;
};
std::span<const GinClass> gin_classes();
const GinClass* find_gin_class(Oid oid);
const GinClass* default_gin_class(Oid type);  // null if there is none

inline bool is_gin(const IndexDescriptor& index) {
  const Oid first = index.columns.empty() ? 0 : index.columns[0].operator_class;
  return first != 0 && (first == kDefaultGinClass || find_gin_class(first) != nullptr);
}

enum class GinOperator : uint8_t {
  kArrayContains,
  kArrayOverlaps,
  kJsonContains,
  kHasKey,
  kHasAnyKey,
  kHasAllKeys
};
// What an operator of pg_operator searches for in its left operand.
std::optional<GinOperator> gin_operator(Oid op);
bool gin_supports(const IndexColumn& column, GinOperator op);

using GinTerms = std::vector<uint64_t>;  // sorted, distinct

// `values` has one for each column of the index.
Result<GinTerms> gin_terms(const TableDescriptor& table, size_t index,
                           std::span<const Datum> values);

// A matching row has all of the terms, or any. All of none is every row; any of none is no row.
struct GinQuery {
  bool all = false;
  GinTerms terms;
};
GinQuery gin_query(const IndexDescriptor& index, size_t column, GinOperator op, const Datum& value);

inline constexpr BytesView kGinValue = "\x01";
Bytes gin_prefix(const TableDescriptor& table, size_t index, uint64_t term);
Result<Bytes> gin_key(const TableDescriptor& table, size_t index, uint64_t term,
                      BytesView primary_key);

}  // namespace quorate::sql
