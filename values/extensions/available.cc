#include "values/extensions/available.h"

namespace quorate::sql {

std::span<const ExtensionInfo> available_extensions() {
  static const std::array all = {
      btree_gin_extension(),
      btree_gist_extension(),
      citext_extension(),
      cube_extension(),
      earthdistance_extension(),
      fuzzystrmatch_extension(),
      hstore_extension(),
      intarray_extension(),
      lo_extension(),
      ltree_extension(),
      moddatetime_extension(),
      pg_stat_statements_extension(),
      pg_trgm_extension(),
      pgcrypto_extension(),
      ExtensionInfo{"plpgsql", "1.0", "PL/pgSQL procedural language"},
      tablefunc_extension(),
      tsm_system_rows_extension(),
      unaccent_extension(),
      uuid_ossp_extension(),
  };
  static_assert(all.size() <= 8 * sizeof(Visibility::extensions));
  return all;
}

std::span<const ExtensionType* const> extension_types() {
  static const std::vector<const ExtensionType*> all = [] {
    std::vector<const ExtensionType*> types;
    for (const ExtensionInfo& e : available_extensions())
      for (const ExtensionType& t : e.types) types.push_back(&t);
    return types;
  }();
  return all;
}

}  // namespace quorate::sql
