// The definitions of routines and triggers as PostgreSQL prints them.
#include <fmt/ranges.h>

#include "sql/analyze/normal/normal_form.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/name_list.h"
#include "sql/catalog/released_values.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/definitions.h"
#include "sql/system/io_functions.h"
#include "sql/system/names.h"
#include "sql/system/routines.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {
namespace {

using normal::plain_literal;

std::string parameters_text(const CatalogView& view, const RoutineDescriptor& r, bool of_table,
                            bool defaults) {
  using enum ParameterMode;
  std::string out;
  for (const RoutineParameter& p : r.parameters) {
    if ((p.mode == kTable) != of_table) continue;
    if (!out.empty()) out += ", ";
    out += p.mode == kOut        ? "OUT "
           : p.mode == kInOut    ? "INOUT "
           : p.mode == kVariadic ? "VARIADIC "
           : r.is_procedure()    ? "IN "
                                 : "";
    if (!p.name.empty()) out += quoted_identifier(p.name) + " ";
    out += format_type(p.type);
    if (defaults && !p.default_sql.empty())
      out.append(" DEFAULT ").append(view.shown_expression(p.default_sql));
  }
  return out;
}

std::string result_text(const CatalogView& view, const RoutineDescriptor& r) {
  const std::string table = parameters_text(view, r, true, false);
  return !table.empty() ? "TABLE(" + table + ")"
                        : fmt::format("{}{}", r.returns_set ? "SETOF " : "", format_type(r.result));
}

std::string body_text(const CatalogView& view, const RoutineDescriptor& r) {
  if (r.form != RoutineDescriptor::Form::kQuoted) return standard_body(view, r);
  std::string quote = fmt::format("${}", r.noun());
  while (r.body.find(quote) != std::string::npos) quote += 'x';
  const std::string library = r.language == Language::kC ? "'" + r.library() + "', " : "";
  return fmt::format("AS {2}{0}${1}{0}$", quote, r.body, library);
}

// The elements of search_path are quoted one by one.
std::string setting_text(const std::string& name, const std::string& value) {
  auto names = is_name_list_setting(name) ? split_identifiers(value) : std::nullopt;
  if (!names || names->empty()) return plain_literal(value);
  for (std::string& one : *names) one = plain_literal(one);
  return fmt::format("{}", fmt::join(*names, ", "));
}

Status no_function_text(std::string_view aggregate) {
  return invalid_argument(fmt::format("\"{}\" is an aggregate function", aggregate),
                          sqlstate::kWrongObjectType);
}

// As pg_proc describes it.
Result<Datum> builtin_definition(const CatalogView& view, const ProcedureRef& p) {
  const Oid home = member_schema(view.catalog(), view.database(), p.oid);
  if (home == 0) return null();
  if (find_aggregate(p.oid) != nullptr) return no_function_text(p.name);
  const FunctionInfo* f = find_function(p.oid);
  const auto is = [&](Volatility v, char letter) {
    return f != nullptr ? f->volatility == v : find_io_function(p.oid)->volatility == letter;
  };
  const std::string name = p.name.find('.') != p.name.npos
                               ? std::string(p.name)
                               : fmt::format("{}.{}", quoted_identifier(view.schema_name(home)),
                                             quoted_identifier(p.name));
  return text(fmt::format(
      "CREATE OR REPLACE FUNCTION {}({})\n RETURNS {}{}\n LANGUAGE internal\n"
      "{} PARALLEL SAFE{}\nAS $function${}$function$\n",
      name, argument_list(p, ", "), p.returns_set ? "SETOF " : "", format_type(p.result),
      is(Volatility::kImmutable, 'i') ? " IMMUTABLE"
      : is(Volatility::kStable, 's')  ? " STABLE"
                                      : "",
      f == nullptr || f->strict ? " STRICT" : "", p.name));
}

Result<Datum> routine_definition(const CatalogView& view, const RoutineDescriptor& r) {
  if (r.is_aggregate()) return no_function_text(r.name);
  std::string out =
      fmt::format("CREATE OR REPLACE {} {}.{}({})\n", r.is_procedure() ? "PROCEDURE" : "FUNCTION",
                  quoted_identifier(view.schema_name(r.parent)), quoted_identifier(r.name),
                  parameters_text(view, r, false, true));
  if (!r.is_procedure()) out += fmt::format(" RETURNS {}\n", result_text(view, r));
  out += r.language == Language::kSql ? " LANGUAGE sql\n"
         : r.language == Language::kC ? " LANGUAGE c\n"
         : r.is_constructor()         ? " LANGUAGE internal\n"
                                      : " LANGUAGE plpgsql\n";
  if (r.volatility != 'v') out += r.volatility == 'i' ? " IMMUTABLE" : " STABLE";
  if (r.parallel != 'u') out += r.parallel == 's' ? " PARALLEL SAFE" : " PARALLEL RESTRICTED";
  if (r.strict) out += " STRICT";
  if (r.security_definer) out += " SECURITY DEFINER";
  if (r.leakproof) out += " LEAKPROOF";
  if (r.cost != (r.language == Language::kC ? "1" : "100")) out += " COST " + r.cost;
  if (r.rows != "1000") out += " ROWS " + r.rows;
  if (out.back() != '\n') out += '\n';
  for (const auto& [name, value] : r.settings)
    out += fmt::format(" SET {} TO {}\n", quoted_identifier(name),
                       setting_text(name, respelled_setting(name, value)));
  return text(out + body_text(view, r) + "\n");
}

std::string trigger_definition(const CatalogView& view, const TableDescriptor& table,
                               const TriggerDescriptor& t, bool pretty) {
  std::vector<std::string> events, columns;
  for (ColumnId id : t.columns) columns.push_back(quoted_identifier(table.column(id)->name));
  for (const TriggerEvent e : kTriggerEvents)
    if (t.fires_on(e))
      events.push_back(e == TriggerEvent::kUpdate && !columns.empty()
                           ? fmt::format("UPDATE OF {}", fmt::join(columns, ", "))
                           : keyword_of(e));
  const Relation relation = *view.relation(table.oid);
  std::string out =
      fmt::format("CREATE {}TRIGGER {} {} {} ON {} ", t.constraint ? "CONSTRAINT " : "",
                  quoted_identifier(t.name), keyword_of(t.timing), fmt::join(events, " OR "),
                  pretty ? view.display_name(relation) : view.qualified_name(relation));
  if (view.catalog().table(t.referenced_table))
    out += fmt::format("FROM {} ", view.display_name(*view.relation(t.referenced_table)));
  if (t.constraint)
    out += fmt::format("{}DEFERRABLE INITIALLY {} ", t.deferrable ? "" : "NOT ",
                       t.initially_deferred ? "DEFERRED" : "IMMEDIATE");
  if (!t.old_table.empty() || !t.new_table.empty()) out += "REFERENCING ";
  if (!t.old_table.empty()) out += fmt::format("OLD TABLE AS {} ", quoted_identifier(t.old_table));
  if (!t.new_table.empty()) out += fmt::format("NEW TABLE AS {} ", quoted_identifier(t.new_table));
  out += t.for_each_row ? "FOR EACH ROW " : "FOR EACH STATEMENT ";
  if (!t.when_sql.empty())
    out +=
        fmt::format("WHEN ({}) ", view.shown_expression(t.when_sql, normal::trigger_of(table),
                                                        pretty ? Style::kPretty : Style::kPlain));
  return out + trigger_action(view, t);
}

}  // namespace

std::string trigger_action(const CatalogView& view, const TriggerDescriptor& t) {
  std::vector<std::string> arguments;
  for (const std::string& a : t.arguments) arguments.push_back(plain_literal(a));
  std::string name(builtin_trigger_name(t.function));
  if (find_trigger_function(t.function) != nullptr) {
    const RoutinePath path = view.routines();
    name = ExtensionPath{path.catalog, path.database, path.schemas}
               .qualifier(t.function)
               .append(find_function(t.function)->name);
  } else if (name.empty()) {
    name = view.routines().name(*find_routine(view.catalog(), t.function));
  }
  return fmt::format("EXECUTE FUNCTION {}({})", name, fmt::join(arguments, ", "));
}

namespace {

Result<Datum> get_trigger_definition(const CatalogReader& reader, Args a) {
  if (const TablePtr table = reader.view().table_of_part(oid_of(a[0])))
    for (const TriggerDescriptor& t : table->triggers)
      if (t.oid == oid_of(a[0]))
        return text(trigger_definition(reader.view(), *table, t, a.size() > 1 && a[1].as_bool()));
  return null();
}

RoutinePtr routine_asked_for(const CatalogReader& reader, Args a) {
  return find_routine(reader.view().catalog(), oid_of(a[0]));
}

Result<Datum> get_function_body(const CatalogReader& reader, Args a) {
  const RoutinePtr r = routine_asked_for(reader, a);
  if (!r || r->form == RoutineDescriptor::Form::kQuoted) return null();
  return text(body_text(reader.view(), *r));
}

Result<Datum> get_argument_default(const CatalogReader& reader, Args a) {
  const RoutinePtr r = routine_asked_for(reader, a);
  const int64_t at = a[1].as_int() - 1;
  if (!r || at < 0 || at >= std::ssize(r->parameters) || r->parameters[at].default_sql.empty())
    return null();
  return text(reader.view().shown_expression(r->parameters[at].default_sql));
}

Result<Datum> get_function_definition(const CatalogReader& reader, Args a) {
  if (const auto p = find_procedure(oid_of(a[0]))) return builtin_definition(reader.view(), *p);
  const RoutinePtr r = routine_asked_for(reader, a);
  return r ? routine_definition(reader.view(), *r) : null();
}

template <bool kDefaults>
Result<Datum> get_function_arguments(const CatalogReader& reader, Args a) {
  if (const RoutinePtr r = routine_asked_for(reader, a))
    return text(parameters_text(reader.view(), *r, false, kDefaults));
  const std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  return f ? text(argument_list(*f, ", ")) : null();
}

Result<Datum> get_function_result(const CatalogReader& reader, Args a) {
  if (const RoutinePtr r = routine_asked_for(reader, a))
    return r->is_procedure() ? null() : text(result_text(reader.view(), *r));
  const std::optional<ProcedureRef> f = find_procedure(oid_of(a[0]));
  return f ? text((f->returns_set ? "SETOF " : "") + format_type(f->result)) : null();
}

constexpr FunctionInfo kRoutineFunctions[] = {
    // clang-format off
    catalog_function<get_argument_default>(3808, "pg_get_function_arg_default", oid::kText, {oid::kOid, oid::kInt4}),
    catalog_function<get_function_arguments<true>>(2162, "pg_get_function_arguments", oid::kText, {oid::kOid}),
    catalog_function<get_function_arguments<false>>(2232, "pg_get_function_identity_arguments", oid::kText, {oid::kOid}),
    catalog_function<get_function_result>(2165, "pg_get_function_result", oid::kText, {oid::kOid}),
    catalog_function<get_function_body>(6197, "pg_get_function_sqlbody", oid::kText, {oid::kOid}),
    catalog_function<get_function_definition>(2098, "pg_get_functiondef", oid::kText, {oid::kOid}),
    catalog_function<get_trigger_definition>(1662, "pg_get_triggerdef", oid::kText, {oid::kOid}),
    catalog_function<get_trigger_definition>(2730, "pg_get_triggerdef", oid::kText, {oid::kOid, oid::kBool}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> routine_functions() { return kRoutineFunctions; }

}  // namespace quorate::sql::system
