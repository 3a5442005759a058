#include "sql/context/unseen_changes.h"

#include "base/mark.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/inheritance.h"

namespace quorate::sql {
namespace {

bool has_newer_partitions(const CatalogData& data, Oid oid, Timestamp snapshot) {
  if (data.stored_at(oid) <= snapshot) return false;
  const TablePtr table = data.table(oid);
  return table != nullptr && takes_members(*table) && data.dates(oid).shape > snapshot;
}

Status partitions_changed() {
  return concurrent_schema_change().with_detail(
      "A partition was attached to or detached from a table that the transaction has used.");
}

}  // namespace

void UnseenChanges::note_parents(const CatalogSnapshot& catalog, const TableUses& tables,
                                 Timestamp known) {
  for (const TableUse& use : tables) {
    const TablePtr table = catalog.table(use.table);
    if (table == nullptr || !takes_members(*table)) continue;
    Parent& parent = parents_.try_emplace(use.table, Parent{known, table->detaching}).first->second;
    parent.known = std::min(parent.known, known);
  }
}

bool UnseenChanges::had_detaching_partition(const TableDescriptor& parent) const {
  if (parent.detaching == 0) return false;
  const auto used = parents_.find(parent.oid);
  return used != parents_.end() && used->second.detaching != parent.detaching;
}

// Each node has read the claim on a partitioned table before it is granted (ClaimRequest).
bool UnseenChanges::may_lack_partition(const CatalogManager& catalog,
                                       const locks::Holder& holder) const {
  const auto is_parent = [this](const TableUse& use) { return parents_.contains(use.table); };
  return std::ranges::any_of(catalog.claims()->list, [&](const locks::Claim& claim) {
    return claim.owner != holder.owner && std::ranges::any_of(claim.tables, is_parent);
  });
}

Status UnseenChanges::check_parents(const CatalogManager& catalog, Timestamp snapshot) const {
  // It would also find a partition that the snapshot has moved past.
  const PlantedBugs& planted = catalog.client().planted;
  if (planted.has<"old_partitions_trusted">() || planted.has<"new_partition_unseen">()) return {};
  const CatalogData& newest = *catalog.newest();
  for (const auto& [parent, use] : parents_) {
    const Timestamp known = use.known;
    if (snapshot <= known || !has_newer_partitions(newest, parent, known)) continue;
    const TablePtr table = newest.table(parent);
    if (had_detaching_partition(*table) && newest.dates(parent).shape <= snapshot)
      return partitions_changed();
    for (const Oid partition : table->partition_key ? table->partitions : table->children) {
      const CatalogData::Dates dates = newest.dates(partition);
      if (dates.shape <= known || dates.attached_from > snapshot) continue;
      MARK("sql: a snapshot has a partition that its statement lacked");
      return partitions_changed();
    }
  }
  return {};
}

void UnseenChanges::note_use_in_savepoint(const TableUses& tables) {
  for (const TableUse& use : tables) used_.try_emplace(use.table);
}

void UnseenChanges::note_release(const CatalogManager& catalog, const locks::Holder& holder,
                                 size_t mark) {
  const CatalogData& newest = *catalog.newest();
  for (size_t i = mark; i < holder.entries.size(); ++i)
    for (const TableUse& use : *holder.entries[i].tables)
      if (const auto used = used_.find(use.table);
          used != used_.end() && !used->second && newest.table(use.table) != nullptr)
        used->second = newest.stored_at(use.table);
}

TableUses UnseenChanges::released() const {
  TableUses out;
  for (const auto& [oid, stored] : used_)
    if (stored) out.push_back({oid, TableMode::kAccessShare});
  return out;
}

Status UnseenChanges::check(const CatalogManager& catalog, const locks::Holder& holder, size_t mark,
                            Timestamp snapshot) const {
  const CatalogData& newest = *catalog.newest();
  for (size_t i = 0; newest.published_at() > snapshot && i < std::min(mark, holder.entries.size());
       ++i)
    for (const TableUse& use : *holder.entries[i].tables)
      if (is_weak(use.mode) && has_newer_partitions(newest, use.table, snapshot) &&
          !catalog.client().planted.has<"new_partition_unseen">())
        return partitions_changed();
  if (used_.empty()) return {};
  const TableUses tables = released();
  const auto has_changed = [&](const TableUse& use) {
    return newest.table(use.table) == nullptr || newest.stored_at(use.table) != used_.at(use.table);
  };
  // Its owner may have committed a moment ago.
  const auto may_change = [&](const locks::Claim& claim) {
    return claim.owner != holder.owner && !holder.blocks(claim) &&
           conflict(tables, claim.tables) != 0;
  };
  if (std::ranges::none_of(tables, has_changed) &&
      std::ranges::none_of(catalog.claims()->list, may_change))
    return {};
  return concurrent_schema_change().with_detail(
      "Its table was used before a rollback to a savepoint.");
}

Status UnseenChanges::check_commit(const CatalogManager& catalog, locks::TransactionLocks* held,
                                   Timestamp snapshot) const {
  if (TableUses tables = released();
      !tables.empty() && !held->try_lock(std::make_shared<const TableUses>(std::move(tables))))
    return concurrent_schema_change();
  return check(catalog, held->holder(), held->mark(), snapshot);
}

}  // namespace quorate::sql
