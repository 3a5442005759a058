#include "sql/catalog/extension.h"

#include "values/functions/quote.h"

namespace quorate::sql {
namespace {

// Where the function is called, outside of quotes.
size_t find_call(std::string_view sql, std::string_view name, size_t from = 0) {
  for (size_t i = from; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"')
      i = std::min(sql.find(sql[i], i + 1), sql.size());
    else if (sql.substr(i).starts_with(name) && sql.substr(i + name.size()).starts_with('(') &&
             (i == 0 ||
              !(std::isalnum(static_cast<unsigned char>(sql[i - 1])) || sql[i - 1] == '_')))
      return i;
  }
  return sql.npos;
}

}  // namespace

ObjectPtr installed_extension(const CatalogSnapshot& catalog, Oid database, std::string_view name) {
  for (const SchemaDescriptor* schema : catalog.schemas(database)) {
    const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kExtension, schema->oid, name);
    if (!found.empty()) return found[0];
  }
  return nullptr;
}

const FunctionInfo* called_function(const ExtensionInfo& extension, std::string_view sql) {
  for (const FunctionInfo& f : extension.functions)
    if (find_call(sql, f.name) != sql.npos) return &f;
  return nullptr;
}

std::string with_extension_schemas(std::string_view sql, const CatalogSnapshot& catalog,
                                   Oid database, const std::vector<std::string>& path) {
  std::string out(sql);
  if (sql.find(kExtensionPrefix) == sql.npos) return out;
  for (const ExtensionInfo& extension : available_extensions()) {
    const ObjectPtr installed = installed_extension(catalog, database, extension.name);
    if (installed == nullptr) continue;
    const std::string& schema = catalog.schema(installed->parent)->name;
    for (const FunctionInfo& f : extension.functions) {
      const bool visible = std::ranges::count(path, schema) > 0 &&
                           !is_function_name(f.name.substr(kExtensionPrefix.size()));
      const std::string prefix = visible ? "" : quoted_identifier(schema) + ".";
      for (size_t at = 0; (at = find_call(out, f.name, at)) != sql.npos; at += prefix.size())
        out.replace(at, kExtensionPrefix.size(), prefix);
    }
  }
  return out;
}

}  // namespace quorate::sql
