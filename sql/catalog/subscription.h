// What a subscription asks of its publisher. How far it has come is in
// sql/jobs/subscription_state.h, which no backup holds.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr Oid kSubscriptionClass = 6100;
inline constexpr ColumnId kSubscriptionConnectionColumn = 11;  // pg_subscription.subconninfo

// Its parent is its database. Frozen: on disk.
struct SubscriptionDescriptor : ObjectOf<SubscriptionDescriptor, ObjectKind::kSubscription> {
  std::string connection;  // for superusers' eyes only
  std::vector<std::string> publications;
  bool binary = false, disable_on_error = false;
  std::string synchronous_commit = "off";  // every commit is durable
  // origin = none: it skips transactions that were replicated to the publisher. Since format 2.
  bool skips_replicated = false;
  std::string description(const std::string& shown) const override {
    return "subscription " + shown;
  }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(connection, publications, binary, disable_on_error, synchronous_commit);
    if (format >= 2) a(skips_replicated);
  }
};
using SubscriptionPtr = std::shared_ptr<const SubscriptionDescriptor>;

// Null: there is none.
SubscriptionPtr find_subscription(const CatalogSnapshot& catalog, Oid database,
                                  std::string_view name);
// By OID. Database 0: all.
std::vector<SubscriptionPtr> subscriptions_in(const CatalogSnapshot& catalog, Oid database);
Status check_subscription_name_free(const CatalogSnapshot& catalog, Oid database,
                                    const std::string& name);
// 42501 if the object is a subscription, and the role no superuser.
Status check_subscription_owner(const CatalogSnapshot& catalog, Oid object, Oid role);
// The table for the publisher's of that name. 3F000, 42P01, or 42809 for a view.
Result<TablePtr> subscribed_table(const CatalogSnapshot& catalog, Oid database,
                                  const std::string& schema, const std::string& name);

}  // namespace quorate::sql
