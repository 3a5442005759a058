// pg_proc and pg_aggregate for the routines of users, pg_trigger, and their information_schema views.
#include "sql/analyze/routines.h"
#include "sql/catalog/name_list.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/routines.h"
#include "sql/system/system_tables.h"

namespace quorate::sql::system {
namespace {

Datum text_if_any(const std::string& value) { return value.empty() ? null() : text(value); }

Datum array_if(bool wanted, Oid element, std::vector<Datum> values) {
  return wanted ? Array::of(element, std::move(values)).to_datum() : null();
}

// The views of information_schema are wide and mostly null.
using NamedValues = std::map<std::string_view, Datum>;

void add_named(std::string_view view, NamedValues values, Rows* out) {
  Row row;
  for (const SystemColumn& c : system_tables().find("information_schema", view)->columns())
    row.push_back(values[c.name]);
  out->add_row(std::move(row));
}

// The columns that `routines` and `parameters` share.
NamedValues about_routine(const Source& s, const RoutineDescriptor& r, Oid type, bool of_result) {
  NamedValues out{{"specific_catalog", text(s.database_name())},
                  {"specific_schema", text(s.catalog.schema(r.parent)->name)},
                  {"specific_name", text(fmt::format("{}_{}", r.name, r.oid))},
                  {"as_locator", text("NO")}};
  if (of_result && r.is_procedure()) return out;
  const bool user = is_user_type(type) || is_extension_type(type);
  TypeName name = name_of_type(s.catalog, s.database, type);
  const SchemaDescriptor* schema = s.catalog.schema(name.schema);
  std::string_view schema_name = "pg_catalog";
  if (user && schema != nullptr) schema_name = schema->name;
  if (const ShapedTable* relation =
          is_system_row_type(type) ? find_system_table(defining_object(type)) : nullptr) {
    schema_name = relation->schema();
    name.name = fmt::format("{}{}", is_user_array(type) ? "_" : "", relation->name());
  }
  out["data_type"] = text(type_info(type).is_array()    ? "ARRAY"
                          : schema_name != "pg_catalog" ? "USER-DEFINED"
                                                        : format_type(type));
  out[of_result ? "type_udt_catalog" : "udt_catalog"] = text(s.database_name());
  out[of_result ? "type_udt_schema" : "udt_schema"] = text(schema_name);
  out[of_result ? "type_udt_name" : "udt_name"] =
      user ? text(name.name) : text(type_info(type).name);
  return out;
}

Rights reader_rights(const Source& s) {
  return s.eval != nullptr ? current_rights(s.eval->io) : Rights();
}

void fill_information_routines(const Source& s, Rows* out) {
  const Rights rights = reader_rights(s);
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    if (!rights.require(s.catalog, r->oid, privilege::kExecute).ok()) continue;
    NamedValues row = about_routine(s, *r, r->result, true);
    const bool sql = r->language == Language::kSql;
    row.insert({{"routine_catalog", row["specific_catalog"]},
                {"routine_schema", row["specific_schema"]},
                {"routine_name", text(r->name)},
                {"routine_type", r->is_aggregate() ? null() : text(upper_keyword(r->noun()))},
                {"dtd_identifier", r->is_procedure() ? null() : text("0")},
                {"routine_body", text(sql ? "SQL" : "EXTERNAL")},
                {"routine_definition",
                 rights.acts_as(r->ownership.owner)
                     ? text(r->form == RoutineDescriptor::Form::kQuoted ? r->body : "")
                     : null()},
                {"external_language", text(sql                                  ? "SQL"
                                           : r->language == Language::kInternal ? "INTERNAL"
                                           : r->language == Language::kC        ? "C"
                                                                                : "PLPGSQL")},
                {"parameter_style", text("GENERAL")},
                {"is_deterministic", text(r->volatility == 'i' ? "YES" : "NO")},
                {"sql_data_access", text("MODIFIES")},
                {"is_null_call", r->is_procedure() ? null() : text(r->strict ? "YES" : "NO")},
                {"schema_level_routine", text("YES")},
                {"max_dynamic_result_sets", num(0)},
                {"security_type", text(r->security_definer ? "DEFINER" : "INVOKER")},
                {"is_udt_dependent", text("NO")}});
    add_named("routines", std::move(row), out);
  }
}

void fill_information_parameters(const Source& s, Rows* out) {
  const Rights rights = reader_rights(s);
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    if (!rights.require(s.catalog, r->oid, privilege::kExecute).ok()) continue;
    int64_t position = 0;
    for (const RoutineParameter& p : r->parameters) {
      NamedValues row = about_routine(s, *r, p.type, false);
      ++position;
      row.insert({{"ordinal_position", num(position)},
                  {"dtd_identifier", text(std::to_string(position))},
                  {"parameter_mode", text(!p.is_input()   ? "OUT"
                                          : p.is_output() ? "INOUT"
                                                          : "IN")},
                  {"is_result", text("NO")},
                  {"parameter_name", text_if_any(p.name)},
                  {"parameter_default", text_if_any(view.shown_expression(p.default_sql))}});
      add_named("parameters", std::move(row), out);
    }
  }
}

void fill_information_triggers(const Source& s, Rows* out) {
  const Rights rights = reader_rights(s);
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const TablePtr& table : s.catalog.tables(s.database)) {
    if (table->triggers.empty() ||
        !rights.require(s.catalog, table->oid, privilege::kOfTable & ~privilege::kSelect).ok())
      continue;
    const Datum database = text(s.database_name()), schema = text(view.schema_name(table->schema));
    std::map<std::tuple<TriggerEvent, TriggerTiming, bool>, int64_t> order;
    for (const TriggerDescriptor& t : table->triggers)
      for (const TriggerEvent e : kTriggerEvents)
        if (t.fires_on(e) && e != TriggerEvent::kTruncate)
          out->add({database, schema, text(t.name), text(keyword_of(e)), database, schema,
                    text(table->name), num(++order[{e, t.timing, t.for_each_row}]),
                    text_if_any(view.shown_expression(t.when_sql, normal::trigger_of(*table))),
                    text(trigger_action(view, t)), text(t.for_each_row ? "ROW" : "STATEMENT"),
                    text(keyword_of(t.timing)), text_if_any(t.old_table), text_if_any(t.new_table),
                    null(), null(), null()});
  }
}

void fill_trigger(const Source& s, Rows* out) {
  for (const TablePtr& table : s.catalog.tables(s.database)) {
    for (const TriggerDescriptor& t : table->triggers) {
      std::string arguments;
      for (const std::string& a : t.arguments) arguments += a + '\0';
      out->add({num(t.oid), num(table->oid), num(t.parent), text(t.name), num(t.function),
                num(t.for_each_row + static_cast<int>(t.timing) + t.events),
                letter(static_cast<char>(t.mode)), flag(false), num(t.referenced_table), num(0),
                num(t.constraint ? t.oid : 0), flag(t.deferrable), flag(t.initially_deferred),
                num(std::ssize(t.arguments)), int2vector(t.columns), text(arguments),
                text_if_any(t.when_sql), text_if_any(t.old_table), text_if_any(t.new_table)});
    }
  }
}

constexpr SystemRelation kRoutineTables[] = {
    {kPgCatalog, 2620, "pg_trigger", 'r',
     "oid oid!, tgrelid oid!, tgparentid oid!, tgname name!, tgfoid oid!, tgtype int2!, "
     "tgenabled char!, tgisinternal bool!, tgconstrrelid oid!, tgconstrindid oid!, "
     "tgconstraint oid!, tgdeferrable bool!, tginitdeferred bool!, tgnargs int2!, "
     "tgattr int2vector!, tgargs bytea!, tgqual pg_node_tree, tgoldtable name, "
     "tgnewtable name",
     fill_trigger},
};
constexpr SystemRelation kRoutineInformationTables[] = {
    {kInformationSchema, 13217, "routines", 'v',
     "specific_catalog name, specific_schema name, specific_name name, "
     "routine_catalog name, routine_schema name, routine_name name, routine_type varchar, "
     "module_catalog name, module_schema name, module_name name, udt_catalog name, "
     "udt_schema name, udt_name name, data_type varchar, character_maximum_length int4, "
     "character_octet_length int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, "
     "collation_name name, numeric_precision int4, numeric_precision_radix int4, "
     "numeric_scale int4, datetime_precision int4, interval_type varchar, "
     "interval_precision int4, type_udt_catalog name, type_udt_schema name, "
     "type_udt_name name, scope_catalog name, scope_schema name, scope_name name, "
     "maximum_cardinality int4, dtd_identifier name, routine_body varchar, "
     "routine_definition varchar, external_name varchar, external_language varchar, "
     "parameter_style varchar, is_deterministic yesno, sql_data_access varchar, "
     "is_null_call yesno, sql_path varchar, schema_level_routine yesno, "
     "max_dynamic_result_sets int4, is_user_defined_cast yesno, "
     "is_implicitly_invocable yesno, security_type varchar, to_sql_specific_catalog name, "
     "to_sql_specific_schema name, to_sql_specific_name name, as_locator yesno, "
     "created timestamptz, last_altered timestamptz, new_savepoint_level yesno, "
     "is_udt_dependent yesno, result_cast_from_data_type varchar, "
     "result_cast_as_locator yesno, result_cast_char_max_length int4, "
     "result_cast_char_octet_length int4, result_cast_char_set_catalog name, "
     "result_cast_char_set_schema name, result_cast_char_set_name name, "
     "result_cast_collation_catalog name, result_cast_collation_schema name, "
     "result_cast_collation_name name, result_cast_numeric_precision int4, "
     "result_cast_numeric_precision_radix int4, result_cast_numeric_scale int4, "
     "result_cast_datetime_precision int4, result_cast_interval_type varchar, "
     "result_cast_interval_precision int4, result_cast_type_udt_catalog name, "
     "result_cast_type_udt_schema name, result_cast_type_udt_name name, "
     "result_cast_scope_catalog name, result_cast_scope_schema name, "
     "result_cast_scope_name name, result_cast_maximum_cardinality int4, "
     "result_cast_dtd_identifier name",
     fill_information_routines},
    {kInformationSchema, 13214, "parameters", 'v',
     "specific_catalog name, specific_schema name, specific_name name, "
     "ordinal_position int4, parameter_mode varchar, is_result yesno, as_locator yesno, "
     "parameter_name name, data_type varchar, character_maximum_length int4, "
     "character_octet_length int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, "
     "collation_name name, numeric_precision int4, numeric_precision_radix int4, "
     "numeric_scale int4, datetime_precision int4, interval_type varchar, "
     "interval_precision int4, udt_catalog name, udt_schema name, udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name, parameter_default varchar",
     fill_information_parameters},
    {kInformationSchema, 13225, "triggers", 'v',
     "trigger_catalog name, trigger_schema name, trigger_name name, "
     "event_manipulation varchar, event_object_catalog name, event_object_schema name, "
     "event_object_table name, action_order int4, action_condition varchar, "
     "action_statement varchar, action_orientation varchar, action_timing varchar, "
     "action_reference_old_table name, action_reference_new_table name, "
     "action_reference_old_row name, action_reference_new_row name, created timestamptz",
     fill_information_triggers},
};

}  // namespace

std::span<const SystemRelation> routine_tables() { return kRoutineTables; }
std::span<const SystemRelation> routine_information_tables() { return kRoutineInformationTables; }

Oid catalog_of(const RoutinePtr& r) {
  return r && r->is_operator() ? kUserOperatorClass
         : r && r->is_class()  ? kUserOpclassClass
         : r && r->is_cast()   ? kUserCastClass
                               : kProcClass;
}

std::vector<RoutinePtr> routines_in(const CatalogSnapshot& catalog, Oid database, Oid listed_in) {
  std::vector<RoutinePtr> out;
  for (const auto& [oid, object] : catalog.objects()) {
    const SchemaDescriptor* schema = catalog.schema(object->parent);
    if (RoutinePtr r = object_as<RoutineDescriptor>(object);
        r && (schema ? schema->database : r->parent) == database &&
        (listed_in == 0 || catalog_of(r) == listed_in))
      out.push_back(std::move(r));
  }
  return out;
}

void add_user_procedures(const Source& s, Rows* out) {
  constexpr Oid kInternalLanguage = 12, kCLanguage = 13, kSqlLanguage = 14;
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    std::vector<Datum> types, modes, names, settings;
    std::string defaults;
    bool has_modes = false, has_names = false;
    int64_t with_default = 0;
    Oid variadic = 0;
    for (const RoutineParameter& p : r->parameters) {
      types.push_back(num(p.type));
      modes.push_back(letter(static_cast<char>(p.mode)));
      names.push_back(text(p.name));
      has_modes |= p.mode != ParameterMode::kIn;
      has_names |= !p.name.empty();
      if (p.mode == ParameterMode::kVariadic) variadic = variadic_element(p.type);
      if (!p.default_sql.empty()) defaults += (with_default++ > 0 ? ", " : "") + p.default_sql;
    }
    for (const auto& [name, value] : r->settings)
      settings.push_back(text(stored_setting_text(name, value)));
    const bool quoted = r->form == RoutineDescriptor::Form::kQuoted;
    out->add({num(r->oid),
              text(r->name),
              num(r->parent),
              num(r->ownership.owner),
              num(r->language == Language::kSql        ? kSqlLanguage
                  : r->language == Language::kInternal ? kInternalLanguage
                  : r->language == Language::kC        ? kCLanguage
                                                       : kPlpgsqlLanguage),
              real(static_cast<float>(std::stod(r->cost))),
              real(r->returns_set ? static_cast<float>(std::stod(r->rows)) : 0),
              num(variadic),
              num(0),
              letter(static_cast<char>(r->routine_kind)),
              flag(r->security_definer),
              flag(r->leakproof),
              flag(r->strict),
              flag(r->returns_set),
              letter(r->volatility),
              letter(r->parallel),
              num(std::ssize(r->input_types())),
              num(with_default),
              num(r->result),
              oidvector(r->input_types()),
              array_if(has_modes, oid::kOid, types),
              array_if(has_modes, oid::kChar, modes),
              array_if(has_names, oid::kText, names),
              text_if_any(defaults),
              null(),
              text(quoted ? r->body : ""),
              r->language == Language::kC ? text(r->library()) : null(),
              quoted ? null() : text(r->body),
              array_if(!settings.empty(), oid::kText, settings),
              acl_datum(s.catalog, r->ownership.acl)});
  }
}

void add_user_aggregates(const Source& s, Rows* out) {
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    const AggregateDefinition& a = r->aggregate;
    if (!r->is_aggregate()) continue;
    out->add({num(r->oid),
              letter('n'),
              num(0),
              num(a.transition),
              num(a.final_function),
              num(a.combine),
              num(0),
              num(0),
              num(0),
              num(0),
              num(0),
              flag(a.final_extra),
              flag(false),
              letter('r'),
              letter('r'),
              num(0),
              num(a.state_type),
              num(0),
              num(0),
              num(0),
              a.initial ? text(*a.initial) : null(),
              null()});
  }
}

}  // namespace quorate::sql::system
