// How a function that reads the catalog is declared: by a row beside its code.
//
//     Result<Datum> owner_of(const CatalogReader& r, Args a);
//     catalog_function<owner_of>(13999, "quorate.owner_of", oid::kName, {oid::kRegclass}),
//
// It is strict. Overloads may share their code: a value tells whether it is an OID or a name.
#pragma once

#include "sql/catalog/types.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "values/functions/registry.h"

namespace quorate::sql::system {

// One a file; sql/services/services.cc registers them.
std::span<const FunctionInfo> comment_functions();
std::span<const FunctionInfo> definition_functions();
std::span<const FunctionInfo> extension_functions();
std::span<const FunctionInfo> index_functions();
std::span<const FunctionInfo> lookup_functions();
std::span<const FunctionInfo> partition_functions();
std::span<const FunctionInfo> precision_functions();
std::span<const FunctionInfo> privilege_functions();
std::span<const FunctionInfo> routine_functions();
std::span<const FunctionInfo> updatable_functions();
std::span<const FunctionInfo> visibility_functions();

using Args = std::span<const Datum>;

inline Oid oid_of(const Datum& v) { return static_cast<Oid>(v.as_int()); }
// About a kind of object that does not exist here.
inline Result<Datum> always_null(const CatalogReader&, Args) { return null(); }

template <auto kFunction>
auto call_with_catalog(EvalContext& context, Args args)
    -> decltype(kFunction(std::declval<CatalogReader>(), args)) {
  ASSIGN_OR_RETURN(const CatalogReader reader, CatalogSession::reader_of(context));
  const CatalogTypeScope types(&reader.view().catalog(), reader.view().database(),
                               reader.view().path(), &system_tables());
  return kFunction(reader, args);
}

template <auto kFunction>
constexpr FunctionInfo catalog_function(Oid oid, std::string_view name, Oid result, TypeList args,
                                        Volatility volatility = Volatility::kStable) {
  return {oid, name, result, args, volatility, true, call_with_catalog<kFunction>};
}

}  // namespace quorate::sql::system
