#include "sql/schema/subscriptions.h"

#include "sql/catalog/subscription.h"
#include "sql/schema/names.h"

namespace quorate::sql {

Status replace_subscription(CatalogWriter& w, const ReplaceSubscription& s) {
  if (s.before != nullptr) {
    const ObjectPtr now = w.data().object(s.before->oid);
    if (now == nullptr || now->encoded() != s.before->encoded()) return changed_since_analysis();
    if (s.after == nullptr) return w.remove(now->oid);
  }
  const std::unique_ptr<ObjectDescriptor> d = s.after->clone();
  if (!find_role(w.data(), d->ownership.owner)) return changed_since_analysis();
  if (s.before == nullptr || s.before->name != d->name)
    RETURN_IF_ERROR(check_subscription_name_free(w.data(), d->parent, d->name));
  if (s.before == nullptr) {
    ASSIGN_OR_RETURN(d->oid, w.allocate_oid());
  }
  return w.put(*d);
}

Status check_no_subscription_in(const CatalogSnapshot& catalog,
                                const DatabaseDescriptor& database) {
  const size_t count = subscriptions_in(catalog, database.oid).size();
  if (count == 0) return Status();
  return ddl_error(
             sqlstate::kObjectInUse,
             "database \"" + database.name + "\" is being used by logical replication subscription")
      .with_detail(count == 1 ? "There is 1 subscription."
                              : fmt::format("There are {} subscriptions.", count));
}

Status check_no_subscription_of(const CatalogSnapshot& catalog, Oid database, Oid owner) {
  for (const SubscriptionPtr& s : subscriptions_in(catalog, database))
    if (s->ownership.owner == owner)
      return unimplemented("DROP OWNED of subscription \"" + s->name + "\"")
          .with_hint("Use DROP SUBSCRIPTION or REASSIGN OWNED first.");
  return Status();
}

}  // namespace quorate::sql
