// A type that an extension defines. By its OID it works like a built-in one. Only the catalog finds it
// by name, in the schema where the extension is installed.
#pragma once

#include "values/types/btree_classes.h"
#include "values/types/cast.h"
#include "values/types/text/letters.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

struct ExtensionType {
  TypeInfo info, array;
  TypeOps ops;
  std::span<const CastInfo> casts = {};  // from and to it
  std::span<const BtreeClass> classes = {};
  // Of a collatable type: the text that is ordered by a collation, and hashed, in place of the value.
  Bytes (*collated_text)(const Datum&, Alphabet) = nullptr;
  // `value[key]` with a text as key and as result: the function that reads it, and how it is assigned.
  // Any argument but the key may be null.
  Oid subscript = 0;
  Result<Datum> (*assign)(const Datum& value, BytesView key, const Datum& element) = nullptr;
  // Whether bytes from a backup are such a value. Null for a string type.
  bool (*is_valid)(BytesView) = nullptr;
};

// The row of the array type over `element`.
constexpr TypeInfo array_row(const TypeInfo& element, std::string_view name) {
  return {.oid = element.array,
          .name = name,
          .sql_name = name,
          .element = element.oid,
          .category = 'A',
          .storage = 'x',
          .collation = element.collation,
          .io_stem = "array_"};
}

// Those of all extensions. Defined with their list, in values/extensions/available.cc.
std::span<const ExtensionType* const> extension_types();

// Null for any other type, also for an array or a domain over one.
inline const ExtensionType* find_extension_type(Oid type) {
  if (!is_extension_type(type)) return nullptr;
  for (const ExtensionType* t : extension_types())
    if (t->info.oid == type) return t;
  return nullptr;
}

// Null also for a type without `collated_text`.
inline const ExtensionType* find_collated_extension_type(Oid type) {
  const ExtensionType* own = find_extension_type(stored_as(type));
  return own != nullptr && own->collated_text != nullptr ? own : nullptr;
}

}  // namespace quorate::sql
