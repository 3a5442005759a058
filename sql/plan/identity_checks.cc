#include "sql/plan/identity_checks.h"

#include "sql/catalog/publication.h"

namespace quorate::sql {

Status add_identity_checks(const CatalogSnapshot& catalog, const Query& query, TableWrite* write) {
  const auto does = [write](TriggerEvent event) {
    return (write->events & static_cast<uint8_t>(event)) != 0;
  };
  write->published = is_published(catalog, write->table);
  for (const auto& other : write->others) other->published = is_published(catalog, other->table);
  if (!does(TriggerEvent::kUpdate) && !does(TriggerEvent::kDelete)) return {};
  const auto check = [&](TableWrite* w) {
    w->may_update = check_identity_for(publishes::kUpdate, catalog, w->table);
    w->may_delete = check_identity_for(publishes::kDelete, catalog, w->table);
  };
  check(write);
  for (const auto& other : write->others) check(other.get());

  const auto refusal = [&](const TableWrite* w) {
    if (does(TriggerEvent::kUpdate) && !w->may_update.ok()) return w->may_update;
    return does(TriggerEvent::kDelete) ? w->may_delete : Status();
  };
  if (query.where != nullptr && is_constant(*query.where)) return refusal(write);  // WHERE false
  const bool reaches_all = query.where == nullptr && query.command != Command::kInsert &&
                           query.command != Command::kMerge;
  if (reaches_all || std::ranges::none_of(write->leaves, &Status::ok, refusal))
    for (const TableWrite* leaf : write->leaves) RETURN_IF_ERROR(refusal(leaf));
  return refusal(write);
}

}  // namespace quorate::sql
