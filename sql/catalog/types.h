// User-defined types in the catalog. Enums, domains and ranges have a descriptor of their own; a
// composite type is a TableDescriptor without rows. Array types are implied.
#pragma once

#include <functional>

#include "sql/catalog/catalog.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/system_table.h"
#include "values/types/user_type.h"

namespace quorate::sql {

struct TypeDescriptor : ObjectOf<TypeDescriptor, ObjectKind::kType> {
  Oid created = 0;  // an ordinary OID, for the order among other objects
  std::vector<EnumLabel> labels;
  // Of a domain:
  Type base;
  bool not_null = false;
  std::string default_sql;
  std::vector<CheckDescriptor> checks;  // over domain_row(); sorted by name
  // Of a range, which has format 2. They are only shown.
  Oid difference = 0, collation = 0;
  std::string domain_collation;  // as ColumnDescriptor::collation. Only with it the format is 3
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(created, labels, base, not_null, default_sql, checks);
    for (auto& c : checks) a(c.comment);
    if (format >= 2) a(difference, collation);
    if (format >= 3) a(domain_collation);
  }
};
using TypePtr = std::shared_ptr<const TypeDescriptor>;

inline TypePtr type_descriptor(const CatalogSnapshot& catalog, Oid type) {
  return object_as<TypeDescriptor>(catalog.object(type));
}
std::vector<TypePtr> enums_and_domains(const CatalogSnapshot& catalog, Oid database);
// The type that a multirange or a constructor was made with, and goes with. 0 for other objects.
Oid owning_type(const ObjectPtr& object);
// Array types are not found. 0: there is none.
Oid type_in_schema(const CatalogSnapshot& catalog, Oid schema, std::string_view name);

struct TypeName {
  Oid schema = 0;  // 0: there is no such user type
  std::string name;
};
TypeName name_of_type(const CatalogSnapshot& catalog, Oid type);
// Also of a built-in type or an extension's.
TypeName name_of_type(const CatalogSnapshot& catalog, Oid database, Oid type);

// The type below all domains.
Type base_type(const CatalogSnapshot& catalog, Type type);
// A table whose only column is VALUE.
// `schema` tells whose LC_CTYPE applies if a check is to be evaluated.
TablePtr domain_row(Type base, Oid schema = 0);
// The column's default, or its domain's. For a domain it is never empty: null must be checked too.
std::string effective_default(const CatalogSnapshot& catalog, const ColumnDescriptor& column);

// The row type of a relation such as pg_class, or its array. A routine's signature may name one. No
// stored value may have it, because the columns of these relations change between releases.
constexpr bool is_system_row_type(Oid type) {
  return is_user_type(type) && defining_object(type) < kFirstUserOid;
}

class CatalogTypes : public TypeCatalog {
 public:
  Oid find(std::string_view schema, std::string_view name) const override;
  Oid find_before_builtin(std::string_view name) const override;
  std::string name(Oid type) const override;
  EnumLabels labels(Oid type) const override { return labels_in(*catalog(), type); }
  std::optional<RowFields> fields(Oid type) const override;
  std::optional<Type> base(Oid domain) const override;
  std::string collation_name(Oid collation) const override;
  std::optional<CastInfo> cast(Oid source, Oid target) const override;
  std::shared_ptr<const search::Definition> search_definition(Oid object) const override;
  std::string with_routine_names(std::string_view stored_sql) const;

 protected:
  static EnumLabels labels_in(const CatalogSnapshot& catalog, Oid type);
  virtual CatalogPtr catalog() const = 0;
  virtual Oid database() const = 0;
  virtual std::vector<std::string> path() const = 0;
  virtual const SystemTables* system_relations() const = 0;  // null: they have no row types here

 private:
  const SystemTable* system_relation_of(Oid type) const;
};

// A TypeScope over a catalog and a search path that outlive it.
class CatalogTypeScope final : public CatalogTypes {
 public:
  CatalogTypeScope(const CatalogSnapshot* catalog, Oid database,
                   const std::vector<std::string>& path, const SystemTables* system = nullptr)
      : catalog_(catalog),
        database_(database),
        path_(path),
        system_(system),
        scope_(catalog ? this : nullptr) {}

  std::optional<CastInfo> cast(Oid source, Oid target) const override {
    std::optional<CastInfo> found = CatalogTypes::cast(source, target);
    return found && hides_cast && hides_cast(found->function) ? std::nullopt : found;
  }
  // Whether to ignore a user's cast that calls this function. May be empty.
  std::function<bool(Oid function)> hides_cast;

 private:
  CatalogPtr catalog() const override { return CatalogPtr(CatalogPtr(), catalog_); }
  Oid database() const override { return database_; }
  std::vector<std::string> path() const override { return path_; }
  const SystemTables* system_relations() const override { return system_; }

  const CatalogSnapshot* catalog_;
  Oid database_;
  const std::vector<std::string>& path_;
  const SystemTables* system_;
  TypeScope scope_;
};

}  // namespace quorate::sql
