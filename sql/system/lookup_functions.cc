// to_regclass() and its like: objects by their names, and single facts about them.
#include "sql/catalog/extension_members.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/types.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/extensions.h"
#include "sql/system/names.h"
#include "sql/system/object_names.h"

namespace quorate::sql::system {
namespace {

Result<Datum> user_by_id(const CatalogReader& r, Args a) {
  const Oid oid = oid_of(a[0]);
  if (const RolePtr role = find_role(r.view().catalog(), oid)) return text(role->name);
  return text("unknown (OID=" + std::to_string(oid) + ")");
}

Result<Datum> serial_sequence(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(Oid oid, r.resolve(oid::kRegclass, a[0].as_bytes()));
  std::optional<Relation> relation = r.view().relation(oid);
  if (relation && relation->system != nullptr)
    for (const SystemColumn& c : relation->system->columns())
      if (c.name == a[1].as_bytes()) return null();
  const ColumnDescriptor* column = relation && relation->table && relation->index == nullptr
                                       ? relation->table->column(std::string_view(a[1].as_bytes()))
                                       : nullptr;
  if (column == nullptr)
    return invalid_argument("column \"" + std::string(a[1].as_bytes()) + "\" of relation \"" +
                                std::string(relation ? relation->name : a[0].as_bytes()) +
                                "\" does not exist",
                            sqlstate::kUndefinedColumn);
  std::optional<Relation> sequence =
      column->owned_sequence != 0 ? r.view().relation(column->owned_sequence) : std::nullopt;
  if (!sequence) sequence = r.view().relation(r.view().catalog().owned_sequence(oid, column->id));
  return sequence ? text(r.view().qualified_name(*sequence)) : null();
}

Result<Datum> object_in_words(const CatalogReader& r, Args a) {
  const Oid catalog = oid_of(a[0]), object = oid_of(a[1]);
  if (const ExtensionMember m = find_member(object, extension_path(r.view()));
      m.oid != 0 && m.catalog == catalog)
    return text(m.description);
  ASSIGN_OR_RETURN(const std::string words, describe_object(r, catalog, object, a[2].as_int()));
  return words.empty() ? null() : text(words);
}

template <Oid kType>
Result<Datum> to_reg(const CatalogReader& r, Args a) {
  Result<Oid> oid = r.resolve(kType, a[0].as_bytes());
  if (oid.ok()) return num(*oid);
  // What isn't there is null; a malformed or forbidden name stays an error.
  for (const SqlState stays :
       {sqlstate::kInvalidName, sqlstate::kSyntaxError, sqlstate::kInvalidTextRepresentation,
        sqlstate::kFeatureNotSupported, sqlstate::kInsufficientPrivilege})
    if (oid.status().sqlstate() == stays) return oid.status();
  return null();
}
Result<Datum> to_regtype(const CatalogReader&, Args a) {
  Result<Type> type = parse_type_name(a[0].as_bytes());
  return type.ok() ? num(type->oid) : null();
}

Result<Datum> start_time(const CatalogReader& r, Args) { return num(r.facts().node_start); }

Result<Datum> filenode(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  return relation && relation->kind != 'v' ? num(relation->oid) : null();
}

Result<Datum> always_false(const CatalogReader&, Args) { return flag(false); }
Result<Datum> no_location(const CatalogReader&, Args) { return text(""); }

constexpr FunctionInfo kLookupFunctions[] = {
    // clang-format off
    catalog_function<object_in_words>(3537, "pg_describe_object", oid::kText, {oid::kOid, oid::kOid, oid::kInt4}),
    catalog_function<serial_sequence>(1665, "pg_get_serial_sequence", oid::kText, {oid::kText, oid::kText}),
    catalog_function<user_by_id>(1642, "pg_get_userbyid", oid::kName, {oid::kOid}),
    catalog_function<always_false>(3810, "pg_is_in_recovery", oid::kBool, {}, Volatility::kVolatile),
    catalog_function<always_false>(315, "pg_jit_available", oid::kBool, {}, Volatility::kVolatile),
    catalog_function<always_null>(3034, "pg_relation_filepath", oid::kText, {oid::kRegclass}),
    catalog_function<start_time>(2560, "pg_postmaster_start_time", oid::kTimestamptz, {}),
    catalog_function<filenode>(2999, "pg_relation_filenode", oid::kOid, {oid::kRegclass}),
    catalog_function<no_location>(3778, "pg_tablespace_location", oid::kText, {oid::kOid}),
    catalog_function<to_reg<oid::kRegclass>>(3495, "to_regclass", oid::kRegclass, {oid::kText}),
    catalog_function<to_reg<oid::kRegnamespace>>(4086, "to_regnamespace", oid::kRegnamespace, {oid::kText}),
    catalog_function<to_reg<oid::kRegoper>>(3492, "to_regoper", oid::kRegoper, {oid::kText}),
    catalog_function<to_reg<oid::kRegoperator>>(3476, "to_regoperator", oid::kRegoperator, {oid::kText}),
    catalog_function<to_reg<oid::kRegproc>>(3494, "to_regproc", oid::kRegproc, {oid::kText}),
    catalog_function<to_reg<oid::kRegprocedure>>(3479, "to_regprocedure", oid::kRegprocedure, {oid::kText}),
    catalog_function<to_reg<oid::kRegrole>>(4093, "to_regrole", oid::kRegrole, {oid::kText}),
    catalog_function<to_regtype>(3493, "to_regtype", oid::kRegtype, {oid::kText}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> lookup_functions() { return kLookupFunctions; }

}  // namespace quorate::sql::system
