// How the expressions in descriptors refer to other objects, so that renames change no text:
//
//   '16385'::regclass          a relation
//   pg_routine_16390(x)        a call of a routine
//   (x)::pg_type.t1073807366   a user type
//   '01'::pg_type.t1073807366  a constant of one, as its stored bytes in hex
#pragma once

#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

inline constexpr std::string_view kStoredTypeSchema = "pg_type";

std::string stored_type_name(Oid type);
// The OID in the last part of such a name.
Oid stored_type_oid(std::string_view name);
std::string stored_constant(Oid type, const Datum& v);
Result<Datum> read_stored_constant(Oid type, std::string_view hex);

// The OIDs of all objects that the expression names.
std::vector<Oid> stored_references(std::string_view sql);
// With routines, user types and their constants as SQL writes them. Needs a TypeScope.
std::string with_type_names(std::string_view sql);

}  // namespace quorate::sql
