// What a role may do with the objects of one version of the catalog.
#pragma once

#include "sql/catalog/role.h"
#include "values/types/acl_item.h"

namespace quorate::sql {

// Any object that has an owner.
struct Securable {
  Oid oid = 0;
  AclKind kind = AclKind::kTable;
  std::string noun, name;  // for messages: "view", "v"
  Oid schema = 0;          // 0: it is in none
  Ownership ownership;
  bool system = false;  // a system relation
  Acl acl() const;
};
std::optional<Securable> find_securable(const CatalogSnapshot& catalog, Oid oid);
// What the database holds, by oid.
std::vector<Securable> securables_in(const CatalogSnapshot& catalog, Oid database);
Securable system_securable(std::string_view schema, std::string_view name);

inline AclKind acl_kind_of(ObjectKind kind) {
  return kind == ObjectKind::kRoutine ? AclKind::kRoutine
         : kind == ObjectKind::kType  ? AclKind::kType
                                      : AclKind::kOther;
}
uint32_t all_privileges(AclKind kind);
Acl default_acl(AclKind kind, Oid owner);
void sort_acl(Acl* acl);
// Adds to the entry with the same grantee and grantor.
void add_grant(Acl* acl, const Grant& grant);
// Of a new object in `parent`, a schema or database: with the owner's default privileges.
Ownership new_ownership(const CatalogSnapshot& catalog, Oid parent, AclKind kind, Oid owner);

Status denied(std::string message);  // 42501
Status denied_for(const Securable& object);
// For AS OF SYSTEM TIME: the object is no longer what it was.
Status denied_in_past(const std::string& noun, const std::string& name);

class Rights {
 public:
  Rights() = default;  // a superuser's
  // Role 0 is PUBLIC. Keeps no reference to the catalog.
  Rights(const CatalogSnapshot& catalog, Oid database, Oid role);

  Oid role() const { return role_; }
  bool superuser() const { return superuser_; }
  const std::vector<Oid>& roles() const { return roles_; }  // empty for a superuser
  // Whether it has the privileges of that role.
  bool acts_as(Oid role) const;
  // Whether the table's policies decide which rows it sees.
  bool is_under_policies(const TableDescriptor& table) const;
  // The same for it and the partitioned tables above it.
  bool is_under_policies(const CatalogSnapshot& catalog, const TablePtr& table) const;
  // Whether it may read the column in every row.
  bool reads_all_of(const TableDescriptor& table, ColumnId column) const;

  // The privileges that it holds; with `options`, those that it may pass on.
  uint32_t held(const Securable& object, bool options = false) const;
  uint32_t held(const Acl& acl, bool options = false) const;
  uint32_t held_on_any_column(const TableDescriptor& table, bool options = false) const;
  // On the table or on the column.
  uint32_t held(const TableDescriptor& table, ColumnId column) const;

  // 42501 unless it holds one of the privileges. Objects that are not in the catalog pass.
  Status require(const CatalogSnapshot& catalog, Oid object, uint32_t privileges) const;
  Status require_owner(const CatalogSnapshot& catalog, Oid object) const;

 private:
  Oid role_ = kPostgresRole;
  bool superuser_ = true, bypasses_policies_ = false;
  std::vector<Oid> roles_;
};

// A session, as it stands behind IoContext::catalog.
class RightsSource {
 public:
  virtual ~RightsSource() = default;
  virtual Rights rights() const = 0;
  // Whether the current role may read the column now; `table` may be of the past.
  virtual bool may_read(const TableDescriptor& table, ColumnId column) const = 0;
};
// Those of the current role; a superuser's where there is no session.
Rights current_rights(const IoContext& io);
// Whether an error's detail may show a column's value. Column 0: an expression over the row.
bool may_show(const IoContext& io, const TableDescriptor& table, ColumnId column);

}  // namespace quorate::sql
