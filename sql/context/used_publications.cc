#include "sql/context/used_publications.h"

#include "sql/catalog/catalog_store.h"

namespace quorate::sql {
namespace {

Bytes encoded_definition(const CatalogData& catalog, Oid oid) {
  if (const TablePtr table = catalog.table(oid)) return catalog_store::encode_descriptor(*table);
  const ObjectPtr object = catalog.object(oid);
  return object != nullptr ? catalog_store::encode_descriptor(*object) : Bytes();
}

}  // namespace

void UsedPublications::use_object(const Catalog& newest, Oid oid, bool is_publication,
                                  Descriptors* changed) {
  const Timestamp stored = newest->stored_at(oid);
  const auto [found, is_new] = uses_.try_emplace(oid, Use{nullptr, Timestamp(), is_publication});
  Use& use = found->second;
  if (is_new && !(is_publication && has_begun_)) {
    use.first = newest;
  } else if (use.known != stored) {
    changed->emplace_back(oid, encoded_definition(*newest, oid));
    has_changed_ = true;
  }
  use.known = stored;
}

UsedPublications::Descriptors UsedPublications::use(const Catalog& newest, Oid database,
                                                    Oid table) {
  Descriptors changed;
  if (version_ != newest->version()) {
    version_ = newest->version();
    for (const auto& [oid, use] : uses_)
      if (use.is_publication && newest->object(oid) == nullptr)
        use_object(newest, oid, true, &changed);
    for (const Oid oid : newest->publications())
      if (newest->object(oid)->parent == database) use_object(newest, oid, true, &changed);
    has_begun_ = true;
  }
  for (TablePtr t = newest->table(table); t != nullptr; t = newest->table(t->partition_of))
    use_object(newest, t->oid, false, &changed);
  std::ranges::sort(changed);
  return changed;
}

void UsedPublications::repeat_changes() {
  if (!has_changed_) return;
  version_ = 0;
  for (auto& [oid, use] : uses_) use.known = Timestamp::max();
}

bool UsedPublications::are_unchanged(const CatalogData& newest) const {
  return !has_changed_ && std::ranges::all_of(uses_, [&](const auto& entry) {
    const auto& [oid, use] = entry;
    return use.first->version() == newest.version() || use.known == newest.stored_at(oid);
  });
}

UsedPublications::Descriptors UsedPublications::first_definitions() const {
  Descriptors out;
  for (const auto& [oid, use] : uses_)
    if (use.first != nullptr) out.emplace_back(oid, encoded_definition(*use.first, oid));
  std::ranges::sort(out);
  return out;
}

}  // namespace quorate::sql
