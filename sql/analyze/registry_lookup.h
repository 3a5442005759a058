// Resolves names in the registry: among the built-in rows, and those of the extensions that a name's
// schema or the search path reaches. A view or a stored expression reaches what it did when it was made.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

struct AnalyzeContext;
struct ViewDefinition;

struct RegistryLookup {
  AnalyzeContext& context;
  bool stored;                  // the text comes from a descriptor
  const ViewDefinition* bound;  // of the text being read, or null
  ViewDefinition* recorded;     // being bound, or null
  std::string schema;           // as written, or empty
  int32_t location;

  // Where a function, aggregate or operator of this name may come from.
  Visibility visible(std::string_view name) const;

  Result<ResolvedFunction> function(std::string_view name, std::span<const Oid> args,
                                    bool variadic_call) const;
  Result<ResolvedAggregate> aggregate(std::string_view name, std::span<const Oid> args,
                                      bool star) const;
  Result<ResolvedOperator> operation(std::string_view name, Oid left, Oid right) const;
  // Checks the right to the schema, and records the member in a new view. The three above call it.
  Status use(Oid member, std::string_view name) const;

 private:
  bool reaches(Oid member) const;
  Status with_schema(const Status& error, std::string_view name) const;
};

// The same for a name in DDL.
inline Visibility visible_to(AnalyzeContext& context, const std::string& schema,
                             std::string_view name) {
  return RegistryLookup{context, false, nullptr, nullptr, schema, -1}.visible(name);
}

}  // namespace quorate::sql
