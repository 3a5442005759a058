#include "sql/catalog/extension.h"

#include "fmt/format.h"
#include "sql/catalog/catalog_store.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

constexpr std::string_view kReleasedSchema = "public", kStoredSchemaStem = "pg_extension_",
                           kOperatorWord = "OPERATOR(";

// In a stored expression: the qualifier of a function, or all of OPERATOR(...).
struct MemberName {
  size_t begin = 0, end = 0;
  Oid member = 0;
};

template <class Rows>
Oid member_with(std::string_view qualifier, const Rows& rows) {
  for (const auto* row : rows)
    if (stored_qualifier(row->oid) == qualifier) return row->oid;
  return 0;
}

// Its `member` is 0 if no stored qualifier begins here.
MemberName member_name_at(std::string_view sql, size_t at) {
  const std::string_view rest = sql.substr(at);
  if (!rest.starts_with(kReleasedSchema) && !rest.starts_with(kStoredSchemaStem)) return {};
  const size_t dot = rest.find_first_of(".( )");
  if (dot == rest.npos || rest[dot] != '.') return {};
  const size_t end = rest.find_first_of("( )", dot);
  if (end == rest.npos) return {};
  const std::string_view qualifier = rest.substr(0, dot + 1);
  std::string_view name = rest.substr(dot + 1, end - dot - 1);
  constexpr Visibility kAll = Visibility::of_all_extensions();
  if (sql.substr(0, at).ends_with(kOperatorWord))
    return {at - kOperatorWord.size(), at + end + 1,
            member_with(qualifier, operators_named(name, kAll))};
  if (rest[end] != '(') return {};
  if (name.starts_with('"')) name = name.substr(1, name.size() - 2);
  const Oid function = member_with(qualifier, functions_named(name, kAll));
  return {at, at + qualifier.size(),
          function != 0 ? function : member_with(qualifier, aggregates_named(name, kAll))};
}

std::vector<MemberName> scan_member_names(std::string_view sql) {
  std::vector<MemberName> out;
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"') {
      i = std::min(sql.find(sql[i], i + 1), sql.size());
    } else if (i == 0 ||
               !(std::isalnum(static_cast<unsigned char>(sql[i - 1])) || sql[i - 1] == '_')) {
      if (const MemberName name = member_name_at(sql, i); name.member != 0) out.push_back(name);
    }
  }
  return out;
}

bool is_hidden_by_builtin(Oid member) {
  const FunctionInfo* own = find_function(member);
  return own != nullptr &&
         std::ranges::count(functions_named(own->name), own->args, &FunctionInfo::args) > 0;
}

}  // namespace

Oid member_named_by(const ViewConstant& constant) {
  if (constant.type != kExtensionCall) return is_extension_type(constant.type) ? constant.type : 0;
  const size_t dot = constant.text.rfind('.');
  if (dot == std::string::npos)
    return static_cast<Oid>(std::strtoul(constant.text.c_str(), nullptr, 10));
  return member_with(
      fmt::format("{}.", kReleasedSchema),
      functions_named(constant.text.substr(dot + 1), Visibility::of_all_extensions()));
}

ObjectPtr installed_extension(const CatalogSnapshot& catalog, Oid database, std::string_view name) {
  for (const ObjectPtr& extension : catalog.objects_of_kind(ObjectKind::kExtension)) {
    const SchemaDescriptor* schema =
        extension->name == name ? catalog.schema(extension->parent) : nullptr;
    if (schema != nullptr && schema->database == database) return extension;
  }
  return nullptr;
}

Oid member_schema(const CatalogSnapshot& catalog, Oid database, Oid member) {
  const ExtensionInfo* extension = extension_of(member);
  if (extension == nullptr) return kPgCatalogSchema;
  const ObjectPtr installed = installed_extension(catalog, database, extension->name);
  return installed != nullptr ? installed->parent : 0;
}

Oid extension_type_in(const CatalogSnapshot& catalog, Oid schema, std::string_view name) {
  for (const ExtensionType* own : extension_types())
    for (const TypeInfo* t : {&own->info, &own->array})
      if (t->name == name &&
          !catalog.objects(ObjectKind::kExtension, schema, extension_of(t->oid)->name).empty())
        return t->oid;
  return 0;
}

bool ExtensionPath::finds(std::string_view schema, Oid member) const {
  const ExtensionInfo* extension = extension_of(member);
  if (extension == nullptr) return schema.empty() || schema == "pg_catalog";
  const auto holds = [&](std::string_view name) {
    const SchemaDescriptor* s = catalog.schema(database, name);
    return s != nullptr &&
           !catalog.objects(ObjectKind::kExtension, s->oid, extension->name).empty();
  };
  return schema.empty() ? std::ranges::any_of(path, holds) : holds(schema);
}

std::string ExtensionPath::qualifier(Oid member) const {
  if (extension_of(member) == nullptr || (finds("", member) && !is_hidden_by_builtin(member)))
    return "";
  const SchemaDescriptor* home = catalog.schema(member_schema(catalog, database, member));
  return home != nullptr ? quoted_identifier(home->name) + "." : "";
}

std::string ExtensionPath::shown(std::string_view sql) const {
  std::string out;
  size_t done = 0;
  for (const MemberName& name : scan_member_names(sql)) {
    const OperatorInfo* op = find_operator(name.member);
    out += sql.substr(done, name.begin - done);
    out += op != nullptr ? qualified_operator(qualifier(name.member), op->name)
                         : qualifier(name.member);
    done = name.end;
  }
  return out.append(sql.substr(done));
}

std::string stored_schema(const ExtensionInfo& extension) {
  return extension.released() ? std::string(kReleasedSchema)
                              : fmt::format("{}{}", kStoredSchemaStem, extension.first_oid);
}

std::string stored_qualifier(Oid member) {
  const ExtensionInfo* extension = extension_of(member);
  return extension != nullptr ? stored_schema(*extension) + "." : "";
}

std::vector<Oid> members_called(std::string_view sql) {
  std::vector<Oid> out;
  for (const MemberName& name : scan_member_names(sql)) out.push_back(name.member);
  return out;
}

std::string qualified_operator(std::string_view qualifier, std::string_view name) {
  return qualifier.empty() ? std::string(name)
                           : fmt::format("{}{}{})", kOperatorWord, qualifier, name);
}

}  // namespace quorate::sql
