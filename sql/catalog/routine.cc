#include "sql/catalog/routine.h"

#include <algorithm>
#include <charconv>

#include "sql/catalog/extension_members.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "values/functions/extension.h"
#include "values/functions/registry.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {

std::vector<std::string_view> stored_routine_names(std::string_view sql) {
  std::vector<std::string_view> out;
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] == '\'' || sql[i] == '"') {
      i = std::min(sql.find(sql[i], i + 1), sql.size());
    } else if (sql.substr(i).starts_with(kStoredRoutinePrefix)) {
      const size_t end = sql.find_first_not_of("0123456789", i + kStoredRoutinePrefix.size());
      if (end != sql.npos && sql[end] == '(') out.push_back(sql.substr(i, end - i));
    }
  }
  return out;
}

std::string RoutineDescriptor::library() const {
  return std::string("$libdir/").append(extension_of(implementation)->name);
}

std::vector<Oid> RoutineDescriptor::input_types() const {
  std::vector<Oid> out;
  for (const RoutineParameter& p : parameters)
    if (p.is_input()) out.push_back(p.type);
  return out;
}

std::string RoutineDescriptor::description(const std::string& shown) const {
  if (is_class()) return "operator class " + shown + " for access method hash";
  if (is_cast())
    return fmt::format("cast from {} to {}", format_type(parameters[0].type), format_type(result));
  if (is_operator())
    return fmt::format("operator {}({}{})", name, parameters.size() == 1 ? "NONE," : "",
                       type_list(input_types(), ","));
  return "function " + shown + "(" + type_list(input_types(), ",") + ")";
}

bool RoutineDescriptor::returns_outputs() const {
  return std::ranges::count_if(parameters, &RoutineParameter::is_output) > (is_procedure() ? 0 : 1);
}

std::string cast_name(Oid source, Oid target) { return fmt::format("{} {}", source, target); }

RoutinePtr find_user_cast(const CatalogSnapshot& catalog, Oid source, Oid target) {
  if (source == target || !(is_user_type(source) || is_user_type(target))) return nullptr;
  const SchemaDescriptor* schema =
      catalog.schema(name_of_type(catalog, is_user_type(source) ? source : target).schema);
  if (schema == nullptr) return nullptr;
  const auto found =
      catalog.objects(ObjectKind::kRoutine, schema->database, cast_name(source, target));
  return found.empty() ? nullptr : object_as<RoutineDescriptor>(found[0]);
}

std::vector<RoutinePtr> RoutinePath::find(std::string_view schema, std::string_view name,
                                          bool operators) const {
  std::vector<RoutinePtr> out;
  std::vector<Oid> earlier;  // schemas, whose extensions' members hide what comes later
  const auto is_hidden = [&](const RoutineDescriptor& r) {
    return std::ranges::any_of(earlier, [&](Oid s) { return has_member_like(catalog, s, r); });
  };
  const auto add = [&](std::string_view in) {
    const SchemaDescriptor* s = catalog.schema(database, in);
    if (s == nullptr) return;
    for (const ObjectPtr& o : catalog.objects(ObjectKind::kRoutine, s->oid, name))
      if (RoutinePtr r = object_as<RoutineDescriptor>(o);
          !r->is_class() && r->is_operator() == operators && std::ranges::count(out, r) == 0 &&
          !is_hidden(*r))
        out.push_back(std::move(r));
    earlier.push_back(s->oid);
  };
  if (!schema.empty()) add(schema);
  for (const std::string& s : schemas)
    if (is_temporary_schema(s) ? schema == kTemporaryAlias : schema.empty()) add(s);
  return out;
}

RoutinePtr RoutinePath::find_class(std::string_view schema, std::string_view name) const {
  const std::vector<std::string> named{std::string(resolve_schema_name(schemas, schema))};
  for (const std::string& in : schema.empty() ? schemas : named) {
    const SchemaDescriptor* s = catalog.schema(database, in);
    if (s == nullptr) continue;
    for (const ObjectPtr& o : catalog.objects(ObjectKind::kRoutine, s->oid, name))
      if (RoutinePtr r = object_as<RoutineDescriptor>(o); r->is_class()) return r;
  }
  return nullptr;
}

bool RoutinePath::is_visible(const RoutineDescriptor& r) const {
  if (r.is_class()) return find_class("", r.name) == find_routine(catalog, r.oid);
  const std::vector<Oid> types = r.input_types();
  const SchemaDescriptor* s = catalog.schema(r.parent);
  if (s == nullptr || std::ranges::count(before_pg_catalog(schemas), s->name) == 0)
    for (const FunctionInfo* f : functions_named(r.name))
      if (std::ranges::equal(f->args, types)) return false;
  for (const RoutinePtr& other : find("", r.name, r.is_operator()))
    if (other->input_types() == types) return other->oid == r.oid;
  return false;
}

std::string RoutinePath::name(const RoutineDescriptor& r) const {
  const SchemaDescriptor* s = catalog.schema(r.parent);
  if (r.is_operator())
    return is_visible(r) ? r.name
                         : fmt::format("OPERATOR({}.{})", quoted_identifier(s->name), r.name);
  return (s == nullptr || is_visible(r) ? "" : quoted_identifier(s->name) + ".") +
         quoted_identifier(r.name);
}

std::string RoutinePath::signature(const RoutineDescriptor& r) const {
  return name(r) + "(" + type_list(r.input_types(), ",") + ")";
}

std::string RoutinePath::shown(std::string_view sql) const {
  std::string out;
  const char* done = sql.data();
  for (const std::string_view stored : stored_routine_names(sql)) {
    const RoutinePtr r = find_routine(catalog, stored_routine(stored));
    if (r == nullptr) continue;
    out.append(done, stored.data()).append(name(*r));
    done = stored.data() + stored.size();
  }
  return out.append(done, sql.data() + sql.size());
}

std::string type_list(std::span<const Oid> types, std::string_view separator) {
  std::string out;
  for (Oid type : types) out.append(out.empty() ? "" : separator).append(format_type(type));
  return out;
}

Oid stored_routine(std::string_view name) {
  if (!name.starts_with(kStoredRoutinePrefix)) return 0;
  Oid oid = 0;
  const char* end = name.data() + name.size();
  return std::from_chars(name.data() + kStoredRoutinePrefix.size(), end, oid).ptr == end ? oid : 0;
}

std::vector<Oid> routines_called(std::string_view stored_sql) {
  std::vector<Oid> out;
  for (const std::string_view name : stored_routine_names(stored_sql))
    out.push_back(stored_routine(name));
  return out;
}

}  // namespace quorate::sql
