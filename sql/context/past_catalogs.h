// The versions of the catalog by which a reactor's sessions have lately read the past.
#pragma once

#include <deque>

#include "sql/catalog/catalog_data.h"

namespace quorate::sql {

class PastCatalogs {
 public:
  // Null: it is not kept.
  CatalogPtr find(uint64_t version) const;
  CatalogPtr keep(CatalogData data);
  CatalogPtr copy_of(const CatalogData& data);
  // From this time until the node's `newest` version, only temporary objects have changed.
  Timestamp unchanged_since(const CatalogData& newest);

 private:
  std::deque<CatalogPtr> kept_;
  uint64_t last_change_ = 0;
  Timestamp changed_by_;
};

}  // namespace quorate::sql
