// Catalog objects that are no relations: types, routines, roles and the like. The catalog stores
// and finds them all alike; each kind has a struct derived from ObjectDescriptor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/archive.h"
#include "values/types/acl_item.h"
#include "values/types/type.h"

namespace quorate::sql {

inline constexpr Oid kPostgresRole = 10, kDatabaseOwnerRole = 6171;

// One entry of an access control list. The bits are PostgreSQL's.
struct Grant {
  Oid grantee = 0;  // 0: PUBLIC
  Oid grantor = 0;
  uint32_t privileges = 0, grant_options = 0;
  friend bool operator==(const Grant&, const Grant&) = default;
  template <class A>
  void serialize(A& a) {
    a(grantee, grantor, privileges, grant_options);
  }
};

// Who owns an object and who may use it.
struct Ownership {
  Oid owner = kPostgresRole;
  std::optional<std::vector<Grant>> acl;  // none: the default of the object's kind
  template <class A>
  void serialize(A& a) {
    a(owner, acl);
  }
};

// Of the schema public in a new database: USAGE for all, and CREATE for the database's owner.
inline Ownership public_schema_ownership() {
  return {kDatabaseOwnerRole, std::vector<Grant>{{kDatabaseOwnerRole, kDatabaseOwnerRole,
                                                  privilege::kUsage | privilege::kCreate, 0},
                                                 {0, kDatabaseOwnerRole, privilege::kUsage, 0}}};
}

// Names and values that a session starts with.
using StoredSettings = std::vector<std::pair<std::string, std::string>>;

// The first byte of a stored descriptor. Frozen: on disk. 'd', 'n', 'r' and 'S' are taken.
enum class ObjectKind : char {
  kType = 't',
  kRoutine = 'f',
  kPublication = 'p',
  kRole = 'u',
  kExtension = 'x',
  kSubscription = 'B',
  kLanguage = 'l',
  kTablespace = 'b',
  kTextSearch = 'F',
  kCollation = 'c',
};

struct ObjectDescriptor {
  ObjectDescriptor() = default;
  ObjectDescriptor(const ObjectDescriptor&) = default;
  ObjectDescriptor& operator=(const ObjectDescriptor&) = default;
  virtual ~ObjectDescriptor() = default;
  virtual ObjectKind kind() const = 0;
  virtual Bytes encoded() const = 0;
  // As messages name it: "function f(integer)". `shown` is its name as SQL writes it.
  virtual std::string description(const std::string& shown) const { return shown; }
  virtual std::unique_ptr<ObjectDescriptor> clone() const = 0;

  uint8_t format = 1;
  Oid oid = 0;
  Oid parent = 0;  // its schema or database; 0: it belongs to the cluster
  std::string name;
  Ownership ownership;
  std::string comment;
  std::vector<Oid> depends_on;  // objects and user types; dropping one needs CASCADE
  // A derived struct calls this first.
  template <class A>
  void serialize_object(A& a) {
    a(format, oid, parent, name, ownership, comment, depends_on);
  }
};
using ObjectPtr = std::shared_ptr<const ObjectDescriptor>;

// The base of each kind's struct D, which catalog_store::decode_descriptor must know.
template <class D, ObjectKind K>
struct ObjectOf : ObjectDescriptor {
  static constexpr ObjectKind kKind = K;
  ObjectKind kind() const final { return K; }
  Bytes encoded() const final { return encode(static_cast<const D&>(*this)); }
  std::unique_ptr<ObjectDescriptor> clone() const final {
    return std::make_unique<D>(static_cast<const D&>(*this));
  }
};

// Null if the object is null or of another kind.
template <class D>
std::shared_ptr<const D> object_as(const ObjectPtr& object) {
  if (object == nullptr || object->kind() != D::kKind) return nullptr;
  return std::static_pointer_cast<const D>(object);
}

}  // namespace quorate::sql
