// The last version of the catalog that has changed what a session can name. Its plans hold until the
// next one, so the temporary tables of other sessions do not end them.
//
// A version that is too late costs only a new plan. It is kept in memory alone.
#pragma once

#include <map>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

class LastChanges {
 public:
  // `temporary_schema`: the session's, or empty.
  uint64_t seen_by(const CatalogSnapshot& catalog, Oid database,
                   std::string_view temporary_schema) const;

  // Call it with the catalog before the change, and with that after it.
  void note(const CatalogSnapshot& catalog, Oid changed, uint64_t version);
  void note_for_all(uint64_t version);

 private:
  uint64_t for_all_ = 0;
  std::map<Oid, uint64_t> temporary_;  // by schema
};

}  // namespace quorate::sql
