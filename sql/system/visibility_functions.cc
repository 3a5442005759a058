// pg_table_is_visible() and its like: what the search path finds.
#include "sql/catalog/extension.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/extensions.h"
#include "sql/system/names.h"
#include "values/functions/text/quote.h"
#include "values/types/btree_classes.h"

namespace quorate::sql::system {
namespace {

Result<Datum> table_is_visible(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  return relation ? flag(r.view().visible(*relation)) : null();
}
// Built-in types, functions and operators all stand in pg_catalog, which every search path holds.
Result<Datum> type_is_visible(const CatalogReader& r, Args a) {
  if (const Oid type = oid_of(a[0]) & ~Oid{1}; is_user_type(type) || is_extension_type(type)) {
    const TypeName name = name_of_type(r.view().catalog(), r.view().database(), type);
    return name.schema == 0 ? null() : flag(format_type(type) == quoted_identifier(name.name));
  }
  const TypeInfo* builtin = find_type(oid_of(a[0]));
  if (builtin == nullptr) return null();
  return flag(std::ranges::none_of(before_pg_catalog(r.view().path()), [&](const std::string& in) {
    const SchemaDescriptor* s = r.view().catalog().schema(r.view().database(), in);
    return s != nullptr && type_in_schema(r.view().catalog(), s->oid, builtin->name) != 0;
  }));
}
Result<Datum> function_is_visible(const CatalogReader& r, Args a) {
  if (const RoutinePtr routine = find_routine(r.view().catalog(), oid_of(a[0])))
    return flag(r.view().routines().is_visible(*routine));
  const std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  return f ? flag(extension_path(r.view()).qualifier(f->oid).empty() &&
                  !f->name.starts_with("quorate.") && !f->name.starts_with("information_schema."))
           : null();
}
Result<Datum> operator_is_visible(const CatalogReader& r, Args a) {
  if (const RoutinePtr routine = find_routine(r.view().catalog(), oid_of(a[0])))
    return flag(r.view().routines().is_visible(*routine));
  return find_operator(oid_of(a[0])) != nullptr
             ? flag(extension_path(r.view()).finds("", oid_of(a[0])))
             : null();
}
Datum class_is_visible(const CatalogView& view, Oid number) {
  if (member_schema(view.catalog(), view.database(), number) == 0) return null();
  return flag(ExtensionPath{view.catalog(), view.database(), view.path()}.finds("", number));
}
Result<Datum> opclass_is_visible(const CatalogReader& r, Args a) {
  const Oid number = oid_of(a[0]);
  const bool known = find_index_class(number) != nullptr || find_btree_class(number) != nullptr;
  return known ? class_is_visible(r.view(), number) : null();
}
Result<Datum> opfamily_is_visible(const CatalogReader& r, Args a) {
  for (const IndexClass& c : index_classes())
    if (c.family == oid_of(a[0])) return class_is_visible(r.view(), c.oid);
  for (const BtreeClass& c : btree_classes())
    if (c.family == oid_of(a[0])) return class_is_visible(r.view(), c.oid);
  return null();
}

Result<Datum> my_temporary_schema(const CatalogReader& r, Args) {
  const std::optional<SchemaName> schema = r.view().schema(kTemporaryAlias);
  return num(schema ? schema->oid : 0);
}

Result<Datum> other_temporary_schema(const CatalogReader& r, Args a) {
  return flag(r.view().is_other_temporary(oid_of(a[0])));
}

constexpr FunctionInfo kVisibilityFunctions[] = {
    // clang-format off
    catalog_function<always_null>(2093, "pg_conversion_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<function_is_visible>(2081, "pg_function_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<other_temporary_schema>(2855, "pg_is_other_temp_schema", oid::kBool, {oid::kOid}),
    catalog_function<my_temporary_schema>(2854, "pg_my_temp_schema", oid::kOid, {}),
    catalog_function<opclass_is_visible>(2083, "pg_opclass_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<operator_is_visible>(2082, "pg_operator_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<opfamily_is_visible>(3829, "pg_opfamily_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<table_is_visible>(2079, "pg_table_is_visible", oid::kBool, {oid::kOid}),
    catalog_function<type_is_visible>(2080, "pg_type_is_visible", oid::kBool, {oid::kOid}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> visibility_functions() { return kVisibilityFunctions; }

}  // namespace quorate::sql::system
