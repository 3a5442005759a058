#include "sql/catalog/subscription.h"

#include "sql/catalog/privileges.h"

namespace quorate::sql {

SubscriptionPtr find_subscription(const CatalogSnapshot& catalog, Oid database,
                                  std::string_view name) {
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kSubscription, database, name);
  return found.empty() ? nullptr : object_as<SubscriptionDescriptor>(found[0]);
}

std::vector<SubscriptionPtr> subscriptions_in(const CatalogSnapshot& catalog, Oid database) {
  std::vector<SubscriptionPtr> out;
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kSubscription))
    if (database == 0 || object->parent == database)
      out.push_back(object_as<SubscriptionDescriptor>(object));
  return out;
}

Status check_subscription_name_free(const CatalogSnapshot& catalog, Oid database,
                                    const std::string& name) {
  if (find_subscription(catalog, database, name) == nullptr) return Status();
  return invalid_argument("subscription \"" + name + "\" already exists",
                          sqlstate::kDuplicateObject);
}

Status check_subscription_owner(const CatalogSnapshot& catalog, Oid object, Oid role) {
  const SubscriptionPtr s = object_as<SubscriptionDescriptor>(catalog.object(object));
  if (s == nullptr || Rights(catalog, s->parent, role).superuser()) return Status();
  return denied("permission denied to change owner of subscription \"" + s->name + "\"")
      .with_hint("The owner of a subscription must be a superuser.");
}

Result<TablePtr> subscribed_table(const CatalogSnapshot& catalog, Oid database,
                                  const std::string& schema, const std::string& name) {
  const SchemaDescriptor* const home = catalog.schema(database, schema);
  if (home == nullptr)
    return not_found("schema \"" + schema + "\" does not exist", sqlstate::kInvalidSchemaName);
  TablePtr table = catalog.table(home->oid, name);
  if (table != nullptr && !table->query() && !table->composite) return table;
  const std::string relation = "relation \"" + schema + "." + name + "\"";
  if (table == nullptr) return not_found(relation + " does not exist", sqlstate::kUndefinedTable);
  return invalid_argument("cannot use " + relation + " as logical replication target",
                          sqlstate::kWrongObjectType);
}

}  // namespace quorate::sql
