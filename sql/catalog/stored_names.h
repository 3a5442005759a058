// How the expressions in descriptors refer to other objects, so that renames change no text:
//
//   '16385'::regclass          a relation; likewise the other reg* types and their arrays
//   pg_routine_16390(x)        a call of a routine
//   COLLATE pg_collation_16391 a collation
//   (x)::pg_type.t1073807366   a user type
//   '01'::pg_type.t1073807366  a constant of one, as its stored bytes in hex
#pragma once

#include <vector>

#include "values/types/io_context.h"
#include "values/types/type.h"

namespace quorate::sql {

class CatalogSnapshot;

inline constexpr std::string_view kStoredTypeSchema = "pg_type";

std::string stored_type_name(Oid type);
// The OID in the last part of such a name.
Oid stored_type_oid(std::string_view name);
std::string stored_constant(Oid type, const Datum& v);
Result<Datum> read_stored_constant(Oid type, std::string_view hex);

// The text of a constant of a built-in type. With the default `io` it means the same everywhere.
std::string stored_literal(Type type, const Datum& v, const IoContext& io = {});
// What stored_constant() or stored_literal() gave, as SQL writes it. Needs a TypeScope.
std::string shown_literal(Oid type, std::string_view stored, const CatalogNames* names);
// The object that a constant of this type depends on, or 0.
Oid object_named_by(Oid type, Oid value);
// Whether it is a relation, schema, type or routine of this catalog.
bool has_object(const CatalogSnapshot& catalog, Oid object);

// Whether it is one of the reg* types, or an array of one.
bool holds_object_ids(Oid type);
// A cast to a user type, or a constant of a reg* type.
struct StoredName {
  Oid type = 0;
  size_t begin = 0, end = 0;                // of the cast
  size_t literal = std::string_view::npos;  // where the constant before the cast begins
  std::string_view constant(std::string_view sql) const {
    return sql.substr(literal + 1, begin - literal - 2);
  }
};
std::vector<StoredName> scan_stored_names(std::string_view sql);
// The OIDs of all objects that the expression names.
std::vector<Oid> stored_references(std::string_view sql);
// With routines, user types and their constants as SQL writes them. Needs a TypeScope.
// Without `names`, other objects keep their numbers.
std::string with_type_names(std::string_view sql, const CatalogNames* names = nullptr);

}  // namespace quorate::sql
