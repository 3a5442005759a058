#include "sql/catalog/extension.h"

namespace quorate::sql {
namespace {

// Where the function is called, outside of quotes.
size_t find_call(std::string_view sql, std::string_view name) {
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"')
      i = std::min(sql.find(sql[i], i + 1), sql.size());
    else if (sql.substr(i).starts_with(name) && sql.substr(i + name.size()).starts_with('('))
      return i;
  }
  return sql.npos;
}

}  // namespace

ObjectPtr installed_extension(const CatalogSnapshot& catalog, Oid database, std::string_view name) {
  const SchemaDescriptor* schema = catalog.schema(database, "public");
  if (schema == nullptr) return nullptr;
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kExtension, schema->oid, name);
  return found.empty() ? nullptr : found[0];
}

const FunctionInfo* called_function(const ExtensionInfo& extension, std::string_view sql) {
  for (const FunctionInfo& f : extension.functions)
    if (find_call(sql, f.name) != sql.npos) return &f;
  return nullptr;
}

std::string without_extension_schema(std::string_view sql) {
  std::string out(sql);
  if (sql.find(kExtensionPrefix) == sql.npos) return out;
  for (const ExtensionInfo& extension : available_extensions()) {
    for (const FunctionInfo& f : extension.functions) {
      if (is_function_name(f.name.substr(kExtensionPrefix.size())))
        continue;  // a built-in hides it
      for (size_t at; (at = find_call(out, f.name)) != sql.npos;)
        out.erase(at, kExtensionPrefix.size());
    }
  }
  return out;
}

}  // namespace quorate::sql
