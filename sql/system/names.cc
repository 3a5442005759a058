#include "sql/system/names.h"

#include "sql/catalog/privileges.h"
#include "sql/catalog/types.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/extensions.h"
#include "sql/system/io_functions.h"
#include "sql/system/object_names.h"
#include "sql/system/rows.h"
#include "sql/system/system_tables.h"
#include "sql/system/text_search.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace system {
namespace {

ProcedureRef of(const FunctionInfo& f) {
  return {f.oid, f.name, f.result, &f.args, f.returns_set(), f.variadic};
}
ProcedureRef of(const AggregateInfo& a) { return {a.oid, a.name, a.result, &a.args, false, 0}; }
ProcedureRef of(const IoFunction& f) { return {f.oid, f.name, f.result, &f.args, false, 0}; }

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f'; }

Status syntax_error() { return invalid_argument("invalid name syntax", sqlstate::kInvalidName); }

}  // namespace

std::optional<ProcedureRef> find_procedure(Oid oid) {
  if (const FunctionInfo* f = find_function(oid)) return of(*f);
  if (const AggregateInfo* a = find_aggregate(oid)) return of(*a);
  if (const IoFunction* f = find_io_function(oid)) return of(*f);
  return std::nullopt;
}

std::vector<ProcedureRef> find_procedures(std::string_view name) {
  std::vector<ProcedureRef> out;
  for (const IoFunction& f : io_functions())
    if (f.name == name && find_function(f.oid) == nullptr) out.push_back(of(f));
  for (const FunctionInfo* f : all_functions())
    if (f->name == name) out.push_back(of(*f));
  for (const AggregateInfo& a : all_aggregates())
    if (a.name == name) out.push_back(of(a));
  return out;
}

std::string argument_list(const ProcedureRef& f, std::string_view separator) {
  std::string out;
  for (size_t i = 0; i < f.args->size(); ++i) {
    if (i > 0) out += separator;
    if (f.variadic != 0 && i + 1 == f.args->size()) out += "VARIADIC ";
    out += format_type((*f.args)[i]);
  }
  return out;
}

Result<std::vector<std::string>> split_name(std::string_view s) {
  // Far more than any object's name has. The rest of a longer part is left out of messages too.
  constexpr size_t kPartsMax = 64, kCharactersMax = 256;
  std::vector<std::string> parts;
  size_t i = 0;
  const auto skip = [&] {
    for (; i < s.size() && is_blank(s[i]); ++i) count_work(kByteWork);
  };
  while (true) {
    skip();
    std::string part;
    size_t characters = 0;
    const auto put = [&](char c) {
      count_work(kByteWork);
      characters += (c & 0xc0) != 0x80;
      if (characters <= kCharactersMax) part += c;
    };
    if (i < s.size() && s[i] == '"') {
      for (++i;; ++i) {
        if (i >= s.size()) return syntax_error();
        if (s[i] == '"' && (i + 1 >= s.size() || s[i + 1] != '"')) break;
        if (s[i] == '"') ++i;
        put(s[i]);
      }
      ++i;
    } else {
      for (; i < s.size() && s[i] != '.' && !is_blank(s[i]); ++i)
        put(s[i] >= 'A' && s[i] <= 'Z' ? static_cast<char>(s[i] + 32) : s[i]);
    }
    if (part.empty() || parts.size() == kPartsMax) return syntax_error();
    parts.push_back(std::move(part));
    skip();
    if (i == s.size()) return parts;
    if (s[i] != '.') return syntax_error();
    ++i;
  }
}

namespace {

std::string joined(const std::vector<std::string>& parts) {
  std::string out;
  for (const std::string& p : parts) out += (out.empty() ? "" : ".") + p;
  return out;
}

// A first part of three must be the database's own name.
Status check_qualifiers(const CatalogView& view, const std::vector<std::string>& parts,
                        bool relation) {
  if (parts.size() > 3)
    return invalid_argument(std::string("improper ") + (relation ? "relation" : "qualified") +
                                " name (too many dotted names): " + joined(parts),
                            sqlstate::kSyntaxError);
  if (parts.size() < 3) return {};
  const DatabaseDescriptor* named = view.catalog().database(parts[0]);
  if (named != nullptr && named->oid == view.database()) return {};
  const std::string quote = relation ? "\"" : "";
  return invalid_argument(
      "cross-database references are not implemented: " + quote + joined(parts) + quote,
      sqlstate::kFeatureNotSupported);
}

Result<Oid> resolve_relation(const CatalogView& view, const std::vector<std::string>& parts) {
  const Status missing = Status(StatusCode::kNotFound, sqlstate::kUndefinedTable,
                                "relation \"" + joined(parts) + "\" does not exist");
  std::optional<Relation> r;
  if (parts.size() == 1) {
    r = view.relation(parts[0]);
  } else {
    const std::string& schema_name = parts[parts.size() - 2];
    std::optional<SchemaName> schema = view.schema(schema_name);
    if (!schema) return missing;
    r = view.relation(schema->oid, parts.back());
  }
  if (!r) return missing;
  return r->oid;
}

std::vector<RoutinePtr> routines_named(const CatalogView& view,
                                       const std::vector<std::string>& parts) {
  return view.routines().find(parts.size() > 1 ? parts[parts.size() - 2] : "", parts.back());
}

// Built in, or of an extension.
std::vector<ProcedureRef> compiled_procedures(const CatalogView& view,
                                              const std::vector<std::string>& parts) {
  std::vector<ProcedureRef> out = find_procedures(parts.back());
  for (const FunctionInfo* f : functions_named(parts.back(), Visibility::of_all_extensions()))
    out.push_back(of(*f));
  for (const AggregateInfo* a : aggregates_named(parts.back(), Visibility::of_all_extensions()))
    out.push_back(of(*a));
  const ExtensionPath path = extension_path(view);
  std::erase_if(out, [&](const ProcedureRef& f) {
    if (parts.size() > 1) return !path.finds(parts[parts.size() - 2], f.oid);
    return !path.finds("", f.oid) || !path.qualifier(f.oid).empty();
  });
  return out;
}

Result<Oid> resolve_procedure(const CatalogView& view, const std::vector<std::string>& parts) {
  std::vector<ProcedureRef> found = compiled_procedures(view, parts);
  for (const RoutinePtr& r : routines_named(view, parts))
    if (parts.size() > 1 || view.routines().is_visible(*r)) found.emplace_back().oid = r->oid;
  if (found.empty())
    return Status(StatusCode::kNotFound, sqlstate::kUndefinedFunction,
                  "function \"" + joined(parts) + "\" does not exist");
  if (found.size() > 1)
    return Status(StatusCode::kInvalidArgument, sqlstate::kAmbiguousFunction,
                  "more than one function named \"" + joined(parts) + "\"");
  return found[0].oid;
}

// name(type, type)
Result<Oid> resolve_signature(const CatalogView& view, std::string_view text) {
  size_t shown = std::min<size_t>(text.size(), 16'384);
  while (shown < text.size() && (text[shown] & 0xc0) == 0x80) ++shown;
  const Status missing =
      Status(StatusCode::kNotFound, sqlstate::kUndefinedFunction,
             "function \"" + std::string(text.substr(0, shown)) + "\" does not exist");
  const size_t open = text.find('(');
  if (open == std::string_view::npos || !text.ends_with(')'))
    return Status(StatusCode::kInvalidArgument, sqlstate::kInvalidTextRepresentation,
                  "expected a left parenthesis");
  ASSIGN_OR_RETURN(std::vector<std::string> parts, split_name(text.substr(0, open)));
  std::vector<Oid> types;
  std::string_view list = text.substr(open + 1, text.size() - open - 2);
  while (!list.empty()) {
    const size_t comma = std::min(list.find(','), list.size());
    std::string_view one = list.substr(0, comma);
    for (; !one.empty() && is_blank(one.front()); one.remove_prefix(1)) count_work(kByteWork);
    for (; !one.empty() && is_blank(one.back()); one.remove_suffix(1)) count_work(kByteWork);
    list.remove_prefix(std::min(comma + 1, list.size()));
    ASSIGN_OR_RETURN(Type type, parse_type_name(one));
    types.push_back(type.oid);
  }
  for (const RoutinePtr& r : routines_named(view, parts))
    if (r->input_types() == types && (parts.size() > 1 || view.routines().is_visible(*r)))
      return r->oid;
  for (const ProcedureRef& f : compiled_procedures(view, parts))
    if (std::equal(f.args->begin(), f.args->end(), types.begin(), types.end())) return f.oid;
  return missing;
}

std::string procedure_name(const CatalogView& view, Oid oid) {
  std::optional<ProcedureRef> f = find_procedure(oid);
  if (!f) return {};
  const std::string name = quoted_identifier(f->name);
  const std::vector<ProcedureRef> found = compiled_procedures(view, {std::string(f->name)});
  if (found.size() == 1 && found[0].oid == oid) return name;
  const Oid schema = member_schema(view.catalog(), view.database(), oid);
  return schema == 0 ? "" : quoted_identifier(view.schema_name(schema)) + "." + name;
}

}  // namespace
}  // namespace system

Result<Oid> CatalogReader::resolve(Oid type, std::string_view name) const {
  const CatalogTypeScope types(&view_.catalog(), view_.database(), view_.path(), &system_tables());
  const bool signature = type == oid::kRegprocedure || type == oid::kRegoperator;
  ASSIGN_OR_RETURN(std::vector<std::string> parts,
                   system::split_name(signature ? name.substr(0, name.find('(')) : name));
  if (type != oid::kRegnamespace && type != oid::kRegrole)
    RETURN_IF_ERROR(system::check_qualifiers(view_, parts, type == oid::kRegclass));
  if (const auto in = parts.size() > 1 ? view_.schema(parts[parts.size() - 2]) : std::nullopt)
    RETURN_IF_ERROR(Rights(*catalog_, view_.database(), facts_.role)
                        .require(*catalog_, in->oid, privilege::kUsage));
  switch (type) {
    case oid::kRegprocedure:
      return system::resolve_signature(view_, name);
    case oid::kRegoper:
    case oid::kRegoperator:
      return system::operator_named(view_, parts, name, signature);
    case oid::kRegclass:
      return system::resolve_relation(view_, parts);
    case oid::kRegproc:
      return system::resolve_procedure(view_, parts);
    case oid::kRegconfig:
    case oid::kRegdictionary: {
      const std::string schema = parts.size() > 1 ? parts[parts.size() - 2] : "";
      ASSIGN_OR_RETURN(const SearchPtr found,
                       system::search_names(view_).find(type, schema, parts.back()));
      return found->oid;
    }
    case oid::kRegnamespace:
      if (parts.size() > 1) return system::syntax_error();
      if (std::optional<system::SchemaName> s = view_.schema(parts[0])) return s->oid;
      return Status(StatusCode::kNotFound, sqlstate::kInvalidSchemaName,
                    "schema \"" + parts[0] + "\" does not exist");
    case oid::kRegrole:
      if (parts.size() > 1) return system::syntax_error();
      return role_named(*catalog_, parts[0]);
    default:
      return unimplemented("names of type " + format_type(type));
  }
}

std::string CatalogReader::name_of(Oid type, Oid object) const {
  const CatalogTypeScope types(&view_.catalog(), view_.database(), view_.path(), &system_tables());
  switch (type) {
    case oid::kRegoper:
    case oid::kRegoperator:
      return system::name_of_operator(view_, object, type == oid::kRegoperator);
    case oid::kRegclass: {
      std::optional<system::Relation> r = view_.relation(object);
      return r ? view_.display_name(*r) : std::string();
    }
    case oid::kRegproc:
      if (const RoutinePtr r = find_routine(view_.catalog(), object)) {
        const Result<Oid> found = system::resolve_procedure(view_, {r->name});
        return (found.ok() && *found == object
                    ? ""
                    : quoted_identifier(view_.schema_name(r->parent)) + ".") +
               quoted_identifier(r->name);
      }
      return system::procedure_name(view_, object);
    case oid::kRegprocedure: {
      if (const RoutinePtr r = find_routine(view_.catalog(), object))
        return view_.routines().signature(*r);
      std::optional<system::ProcedureRef> f = system::find_procedure(object);
      return f ? system::extension_path(view_).qualifier(object) + quoted_identifier(f->name) +
                     "(" + system::argument_list(*f, ",") + ")"
               : std::string();
    }
    case oid::kRegconfig:
    case oid::kRegdictionary:
      return system::search_names(view_).shown(type, object);
    case oid::kRegnamespace:
      if (object == 99) return "pg_toast";
      return quoted_identifier(view_.schema_name(object)) == "\"\""
                 ? std::string()
                 : quoted_identifier(view_.schema_name(object));
    case oid::kRegrole:
      return find_role(*catalog_, object) ? quoted_identifier(role_name(*catalog_, object))
                                          : std::string();
    default:
      return {};
  }
}

}  // namespace quorate::sql
