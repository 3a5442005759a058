#include "sql/context/past_catalogs.h"

namespace quorate::sql {

namespace {
constexpr size_t kPastCatalogsMax = 4;
}

CatalogPtr PastCatalogs::find(uint64_t version) const {
  for (const CatalogPtr& catalog : kept_)
    if (catalog->version() == version) return catalog;
  return nullptr;
}

CatalogPtr PastCatalogs::keep(CatalogData data) {
  data.set_lease(nullptr);
  kept_.push_back(std::make_shared<const CatalogData>(std::move(data)));
  if (kept_.size() > kPastCatalogsMax) kept_.pop_front();
  return kept_.back();
}

CatalogPtr PastCatalogs::copy_of(const CatalogData& data) {
  const CatalogPtr kept = find(data.version());
  return kept != nullptr ? kept : keep(data);
}

Timestamp PastCatalogs::unchanged_since(const CatalogData& newest) {
  const uint64_t change = newest.last_changes().seen_by(newest, 0, {});
  if (std::exchange(last_change_, change) != change || !changed_by_)
    changed_by_ = newest.published_at();
  return changed_by_;
}

}  // namespace quorate::sql
