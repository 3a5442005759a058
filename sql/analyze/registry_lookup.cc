#include "sql/analyze/registry_lookup.h"

#include "sql/analyze/analyzer.h"
#include "sql/analyze/routines.h"
#include "sql/catalog/extension.h"

namespace quorate::sql {
namespace {

// Where ViewDefinition::constants says that the view names members of this extension with a schema,
// or without one. Not every operator has a place in the text. No other key is near these.
int32_t reach_key(const ExtensionInfo& extension, bool qualified) {
  return INT32_MIN / 2 + static_cast<int32_t>(2 * extension.first_oid) + (qualified ? 1 : 0);
}

}  // namespace

bool RegistryLookup::reaches(Oid member) const {
  const ExtensionInfo& extension = *extension_of(member);
  // NULLIF and IS DISTINCT FROM have no place for the schema of their operator.
  if (stored)
    return schema.empty() ? find_operator(member) != nullptr : schema == stored_schema(extension);
  if (bound != nullptr) {
    const auto found = bound->constants.find(
        extension.released() ? location : reach_key(extension, !schema.empty()));
    return found != bound->constants.end() && found->second.type == kExtensionCall;
  }
  if (context.catalog == nullptr) return false;
  // A body that was stored unbound says public.f() wherever the extension is now.
  const Variables* variables = context.variables;
  const bool is_unbound_body =
      variables != nullptr && variables->standard_body != nullptr && variables->new_body == nullptr;
  if (is_unbound_body && extension.released() && schema == stored_schema(extension))
    return member_schema(*context.catalog, context.database, member) != 0;
  return ExtensionPath{*context.catalog, context.database, context.search_path}.finds(schema,
                                                                                      member);
}

Visibility RegistryLookup::visible(std::string_view name) const {
  Visibility out{.builtin = schema.empty() || schema == "pg_catalog"};
  const auto add = [&](const auto& rows) {
    for (const auto* row : rows)
      if (!out.sees(row->oid) && reaches(row->oid)) out.add(*extension_of(row->oid));
  };
  add(functions_named(name, Visibility::of_all_extensions()));
  add(aggregates_named(name, Visibility::of_all_extensions()));
  add(operators_named(name, Visibility::of_all_extensions()));
  return out;
}

Status RegistryLookup::use(Oid member, std::string_view name) const {
  const ExtensionInfo* extension = extension_of(member);
  if (extension == nullptr || stored || bound != nullptr) return {};
  if (!schema.empty() && context.catalog != nullptr)
    RETURN_IF_ERROR(require_privilege(
        context, member_schema(*context.catalog, context.database, member), privilege::kUsage));
  if (recorded == nullptr) return {};
  ViewConstant constant{kExtensionCall, std::to_string(member)};
  if (extension->released())
    constant.text =
        ExtensionPath{*context.catalog, context.database, {}}.qualifier(member).append(name);
  else
    recorded->constants[reach_key(*extension, !schema.empty())] = constant;
  if (location >= 0) recorded->constants.emplace(location, std::move(constant));
  return {};
}

// The registry's messages lack it.
Status RegistryLookup::with_schema(const Status& error, std::string_view name) const {
  std::string message(error.message());
  const size_t at = message.find(" " + std::string(name));
  if (schema.empty() || schema == "pg_catalog" || at == message.npos ||
      error.sqlstate() != sqlstate::kUndefinedFunction)
    return error;
  return not_found(message.insert(at + 1, schema + "."), error.sqlstate())
      .with_hint(error.fields().hint);
}

Result<ResolvedFunction> RegistryLookup::function(std::string_view name, std::span<const Oid> args,
                                                  bool variadic_call) const {
  Result<ResolvedFunction> r = resolve_function(name, args, variadic_call, visible(name));
  if (!r.ok()) return with_schema(r.status(), name);
  RETURN_IF_ERROR(use(r->is_cast ? r->result : r->function->oid, name));
  return r;
}

Result<ResolvedAggregate> RegistryLookup::aggregate(std::string_view name,
                                                    std::span<const Oid> args, bool star) const {
  Result<ResolvedAggregate> r = resolve_aggregate(name, args, star, visible(name));
  if (!r.ok()) return with_schema(r.status(), name);
  RETURN_IF_ERROR(use(r->aggregate->oid, name));
  return r;
}

Result<ResolvedOperator> RegistryLookup::operation(std::string_view name, Oid left,
                                                   Oid right) const {
  Result<ResolvedOperator> r = resolve_operator(name, left, right, visible(name));
  if (!r.ok()) return with_schema(r.status(), name);
  RETURN_IF_ERROR(use(r->op->oid, name));
  return r;
}

}  // namespace quorate::sql
