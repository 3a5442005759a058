// The catalog's part of the statements on subscriptions (sql/commands/subscription.cc).
#pragma once

#include "sql/schema/changes.h"

namespace quorate::sql {

Status replace_subscription(CatalogWriter& w, const ReplaceSubscription& s);
// Only DROP SUBSCRIPTION frees the publisher's slot. So these refuse to take one along.
Status check_no_subscription_in(const CatalogSnapshot& catalog, const DatabaseDescriptor& database);
Status check_no_subscription_of(const CatalogSnapshot& catalog, Oid database, Oid owner);

}  // namespace quorate::sql
