#include "sql/catalog/large_objects.h"

#include "sql/catalog/privileges.h"
#include "values/types/array.h"

namespace quorate::sql {

LargeObjectTables large_object_tables(const CatalogSnapshot& catalog, Oid database) {
  const SchemaDescriptor* schema = catalog.schema(database, kLargeObjectSchemaKey);
  if (schema == nullptr) return {};
  return {catalog.table(schema->oid, LargeObjectTables::kObjects),
          catalog.table(schema->oid, LargeObjectTables::kPages),
          catalog.table(schema->oid, LargeObjectTables::kComments),
          catalog.sequence(schema->oid, LargeObjectTables::kNumbers)};
}

bool is_large_object_schema(const CatalogSnapshot& catalog, Oid schema) {
  const SchemaDescriptor* found = catalog.schema(schema);
  return found != nullptr && found->name == kLargeObjectSchema;
}

// An entry of the ACL takes two elements of each array.
void put_large_object_ownership(const Ownership& ownership, std::span<Datum> columns) {
  columns[0] = Datum::of_int(ownership.owner);
  columns[1] = columns[2] = Datum::null();
  if (!ownership.acl) return;
  std::vector<Datum> roles, bits;
  for (const Grant& g : *ownership.acl) {
    roles.insert(roles.end(), {Datum::of_int(g.grantee), Datum::of_int(g.grantor)});
    bits.insert(bits.end(), {Datum::of_int(g.privileges), Datum::of_int(g.grant_options)});
  }
  columns[1] = Array::of(oid::kRegrole, std::move(roles)).to_datum();
  columns[2] = Array::of(oid::kInt4, std::move(bits)).to_datum();
}

Ownership large_object_ownership(std::span<const Datum> columns,
                                 const std::function<bool(Oid)>& role_exists) {
  const auto number = [](const Datum& d) { return static_cast<uint32_t>(d.as_int()); };
  const Oid stored_owner = number(columns[0]);
  Ownership out{role_exists(stored_owner) ? stored_owner : kPostgresRole, std::nullopt};
  if (columns[1].is_null()) return out;
  const Array roles = Array::open(columns[1]), bits = Array::open(columns[2]);
  CHECK(roles.values.size() == bits.values.size());
  out.acl.emplace();
  for (size_t i = 0; i + 1 < roles.values.size(); i += 2) {
    Grant g{number(roles.values[i]), number(roles.values[i + 1]), number(bits.values[i]),
            number(bits.values[i + 1])};
    if (g.grantee == stored_owner) g.grantee = out.owner;
    if (!role_exists(g.grantor)) g.grantor = out.owner;
    if (g.grantee == 0 || role_exists(g.grantee)) add_grant(&*out.acl, g);
  }
  return out;
}

}  // namespace quorate::sql
