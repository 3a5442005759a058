// An installed extension. Its members are compiled in and have no descriptors: they are in the
// extension's schema, and what uses one depends on the extension.
#pragma once

#include "sql/catalog/catalog.h"
#include "values/functions/extension.h"

namespace quorate::sql {

struct ExtensionDescriptor : ObjectOf<ExtensionDescriptor, ObjectKind::kExtension> {
  std::string description(const std::string&) const override { return "extension " + name; }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
  }
};

// The type of a ViewConstant that holds the OID of an extension's member, or for an extension of
// release 0.2 the qualified name of its function.
inline constexpr Oid kExtensionCall = oid::kInternal;
// That member, or the extension's type that the constant has. 0 for other constants.
Oid member_named_by(const ViewConstant& constant);

ObjectPtr installed_extension(const CatalogSnapshot& catalog, Oid database, std::string_view name);
// The schema of something that is compiled in: pg_catalog, or that of its extension. 0 if the
// extension is not installed.
Oid member_schema(const CatalogSnapshot& catalog, Oid database, Oid member);
// The type of that name that an extension has in this schema, or 0.
Oid extension_type_in(const CatalogSnapshot& catalog, Oid schema, std::string_view name);

// Names of what is compiled in, for a reader with this search path.
struct ExtensionPath {
  const CatalogSnapshot& catalog;
  Oid database;
  const std::vector<std::string>& path;

  // Whether a name with this schema, or with none, can mean the member.
  bool finds(std::string_view schema, Oid member) const;
  // What must stand before its name: nothing, or a quoted schema and a dot.
  std::string qualifier(Oid member) const;
  // A stored expression, with these qualifiers in place of the stored ones.
  std::string shown(std::string_view sql) const;
};

// Stored expressions qualify functions and operators with a schema that stands for their extension,
// wherever it is: "pg_extension_14000", or "public" for an extension of release 0.2.
std::string stored_schema(const ExtensionInfo& extension);
// That schema and a dot. Empty for what is built in.
std::string stored_qualifier(Oid member);
// The functions and operators of extensions that a stored expression names; of overloads, the first.
std::vector<Oid> members_called(std::string_view sql);
// An operator as an expression writes it: "=", or "OPERATOR(public.=)".
std::string qualified_operator(std::string_view qualifier, std::string_view name);

}  // namespace quorate::sql
