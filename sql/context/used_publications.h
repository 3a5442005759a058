// The definitions that decide how a transaction's changes are published, as they were when it made
// each change (safety: published-as-changed). These are the publications of its database, and the
// tables that it writes with their ancestors.
//
// Publications change beside open writers. A stream decodes a change record by the catalog at its
// commit, so the record must carry the definitions that others have replaced since.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <memory>
#include <vector>

#include "sql/catalog/catalog_data.h"

namespace quorate::sql {

class UsedPublications {
 public:
  using Catalog = std::shared_ptr<const CatalogData>;
  // Encoded descriptors by OID. An empty one stands for an object that was dropped.
  using Descriptors = std::vector<std::pair<Oid, Bytes>>;

  // Before a change of the table. Gives the definitions that have changed since their last use.
  Descriptors use(const Catalog& newest, Oid database, Oid table);
  // After a rollback, which may have cut off what use() has given.
  void repeat_changes();

  // Whether all definitions are still as at their first use.
  bool are_unchanged(const CatalogData& newest) const;
  // Each as it was at its first use.
  Descriptors first_definitions() const;

 private:
  struct Use {
    Catalog first;    // null for a publication that is younger than the first change
    Timestamp known;  // the time of the descriptor that holds for the last change
    bool is_publication = false;
  };
  void use_object(const Catalog& newest, Oid oid, bool is_publication, Descriptors* changed);

  absl::flat_hash_map<Oid, Use> uses_;
  uint64_t version_ = 0;  // of the catalog in which the publications were last looked up
  bool has_begun_ = false, has_changed_ = false;
};

}  // namespace quorate::sql
