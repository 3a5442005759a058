// The views of information_schema that tell what uses what, and those of character sets.
#include "sql/catalog/dependency_graph.h"
#include "sql/system/access/access.h"
#include "sql/system/collations.h"
#include "sql/system/routines.h"
#include "sql/system/user_types.h"

namespace quorate::sql::system {
namespace {

// Catalog, schema and name.
Row full_name(const Source& s, Oid schema, std::string_view name) {
  const SchemaDescriptor* own = s.catalog.schema(schema);
  return {text(s.database_name()), text(own != nullptr ? own->name : "pg_catalog"), text(name)};
}
Row full_name(const Source& s, const TableDescriptor& t) { return full_name(s, t.schema, t.name); }
Row specific_name(const Source& s, const RoutineDescriptor& r) {
  return full_name(s, r.parent, fmt::format("{}_{}", r.name, r.oid));
}
Row full_type_name(const Source& s, Oid type) {
  const TypeName name = name_of_type(s.catalog, s.database, type);
  return full_name(s, name.schema, name.name);
}

void add_joined(std::initializer_list<Row> parts, Rows* out) {
  Row row;
  for (const Row& part : parts) row.insert(row.end(), part.begin(), part.end());
  out->add_row(std::move(row));
}

// These views list the uses of what the role owns.
bool is_own(const Source& s, const Ownership& o) { return rights_of(s.eval).acts_as(o.owner); }

// --- by views, routines and checks ---

enum class Used : uint8_t { kTable, kColumn, kSequence, kRoutine };

// Empty: it is of another kind, or another role's.
Row used_name(const Source& s, Used kind, Oid object, ColumnId column) {
  if (kind == Used::kRoutine) {
    const RoutinePtr r = find_routine(s.catalog, object);
    return r && catalog_of(r) == kProcClass && is_own(s, r->ownership) ? specific_name(s, *r)
                                                                       : Row();
  }
  if (kind == Used::kSequence) {
    const SequencePtr q = s.catalog.sequence(object);
    return q && is_own(s, q->ownership) ? full_name(s, q->schema, q->name) : Row();
  }
  const TablePtr t = s.catalog.table(object);
  if (!t || t->composite || t->materialized || !is_own(s, t->ownership)) return {};
  Row name = full_name(s, *t);
  if (kind == Used::kTable) return name;
  if (t->column(column) == nullptr) return {};
  name.push_back(text(t->column(column)->name));
  return name;
}

void add_uses(const Source& s, const Row& user, const std::vector<Dependency>& all, Used kind,
              Rows* out) {
  std::set<std::pair<Oid, ColumnId>> distinct;
  for (const Dependency& d : all)
    if (d.dependent.kind == ObjectPart::Kind::kWhole)
      distinct.emplace(d.on, kind == Used::kColumn ? d.column : 0);
  for (const auto& [object, column] : distinct)
    if (const Row used = used_name(s, kind, object, column); !used.empty())
      add_joined({user, used}, out);
}

template <Used kKind>
void fill_view_usage(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    if (t->view) add_uses(s, full_name(s, *t), dependencies_of(s.catalog, *t), kKind, out);
}

template <Used kKind>
void fill_routine_usage(const Source& s, Rows* out) {
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    Row user = specific_name(s, *r);
    if (kKind != Used::kRoutine)
      std::ranges::copy(full_name(s, r->parent, r->name), std::back_inserter(user));
    add_uses(s, user, dependencies_of(s.catalog, r), kKind, out);
  }
}

void fill_check_routine_usage(const Source& s, Rows* out) {
  const auto add = [&](Oid schema, const CheckDescriptor& c) {
    std::vector<Dependency> called;
    for (Oid routine : routines_called(c.expression_sql)) called.emplace_back().on = routine;
    add_uses(s, full_name(s, schema, c.name), called, Used::kRoutine, out);
  };
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const CheckDescriptor& c : t->checks) add(t->schema, c);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    for (const CheckDescriptor& c : t->checks) add(t->parent, c);
}

// --- by columns ---

template <auto kAdd>
void fill_by_column(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const ColumnDescriptor& c : t->columns)
      if (!c.dropped && !t->composite && !t->materialized) kAdd(s, *t, c, out);
}

void add_generated_from(const Source& s, const TableDescriptor& t, const ColumnDescriptor& c,
                        Rows* out) {
  if (c.generated_sql.empty() || !is_own(s, t.ownership)) return;
  for (ColumnId id : check_columns(t, c.generated_sql))
    if (const ColumnDescriptor* used = t.column(id))
      add_joined({full_name(s, t), {text(used->name), text(c.name)}}, out);
}

template <bool kDomains>
void add_column_type(const Source& s, const TableDescriptor& t, const ColumnDescriptor& c,
                     Rows* out) {
  Oid type = c.type.oid;
  if (kDomains && !is_domain(type)) return;
  if (!kDomains && is_domain(type)) type = type_descriptor(s.catalog, type)->base.oid;
  if (is_own(s, type_ownership(s.catalog, type)))
    add_joined({full_type_name(s, type), full_name(s, t), {text(c.name)}}, out);
}

void add_triggers_of_column(const Source& s, const TableDescriptor& t, const ColumnDescriptor& c,
                            Rows* out) {
  for (const TriggerDescriptor& g : t.triggers)
    if (std::ranges::count(g.columns, c.id) > 0 &&
        (rights_of(s.eval).held(t, c.id) & ~privilege::kSelect) != 0)
      add_joined({full_name(s, t.schema, g.name), full_name(s, t), {text(c.name)}}, out);
}

// --- types ---

void fill_domain_types(const Source& s, Rows* out) {
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    if (is_domain(t->oid) && is_own(s, type_ownership(s.catalog, t->base.oid)))
      add_joined({full_type_name(s, t->base.oid), full_name(s, t->parent, t->name)}, out);
}

// Calls `kAdd` for each place that has a type: its object's name and kind, and its number there.
template <auto kAdd>
void fill_by_typed_place(const Source& s, Rows* out) {
  const auto add = [&](Row place, std::string_view kind, size_t number, Oid type) {
    place.insert(place.end(), {text(kind), text(std::to_string(number))});
    kAdd(s, place, type, out);
  };
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const ColumnDescriptor& c : t->columns)
      if (!c.dropped && !t->materialized && is_listed(s, t->oid, c.id))
        add(full_name(s, *t), t->composite ? "USER-DEFINED TYPE" : "TABLE", c.id, c.type.oid);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    if (is_domain(t->oid)) add(full_name(s, t->parent, t->name), "DOMAIN", 1, t->base.oid);
  for (const RoutinePtr& r : routines_in(s.catalog, s.database)) {
    if (!is_listed(s, r->oid)) continue;
    if (!r->is_procedure()) add(specific_name(s, *r), "ROUTINE", 0, r->result);
    for (size_t i = 0; i < r->parameters.size(); ++i)
      add(specific_name(s, *r), "ROUTINE", i + 1, r->parameters[i].type);
  }
}

void add_typed_place(const Source&, const Row& place, Oid, Rows* out) { out->add_row(place); }

void add_element_type(const Source& s, const Row& place, Oid type, Rows* out) {
  const Oid element = is_domain(type) ? 0 : element_type(type);
  if (element == 0) return;
  const Row name = full_type_name(s, element);
  const Datum kind =
      text(name[1].as_bytes() == "pg_catalog" ? format_type(element) : "USER-DEFINED");
  const Datum identifier = text("a" + std::string(place.back().as_bytes()));
  add_joined({place, {kind}, Row(15), name, Row(4), {identifier}}, out);
}

// --- character sets ---

void fill_character_sets(const Source& s, Rows* out) {
  add_joined(
      {{null(), null(), text("UTF8"), text("UCS"), text("UTF8")}, full_name(s, kPgCatalog, "C")},
      out);
}

void fill_information_collations(const Source& s, Rows* out) {
  for (const Collation& c : all_collations())
    add_joined({full_name(s, kPgCatalog, c.name()), {text("NO PAD")}}, out);
  for (const CollationPtr& d : collations_in(s.catalog, s.database))
    add_joined({full_name(s, d->parent, d->name), {text("NO PAD")}}, out);
}

void fill_collation_character_sets(const Source& s, Rows* out) {
  for (const Collation& c : all_collations())
    add_joined({full_name(s, kPgCatalog, c.name()), {null(), null(), text("UTF8")}}, out);
  for (const CollationPtr& d : collations_in(s.catalog, s.database))
    add_joined({full_name(s, d->parent, d->name), {null(), null(), text("UTF8")}}, out);
}

constexpr SystemRelation kInformationUsageTables[] = {
    {kInformationSchema, 13230, "view_table_usage", 'v',
     "view_catalog name, view_schema name, view_name name, table_catalog name, table_schema name, "
     "table_name name",
     fill_view_usage<Used::kTable>},
    {kInformationSchema, 13229, "view_column_usage", 'v',
     "view_catalog name, view_schema name, view_name name, table_catalog name, table_schema name, "
     "table_name name, column_name name",
     fill_view_usage<Used::kColumn>},
    {kInformationSchema, 13300, "view_routine_usage", 'v',
     "table_catalog name, table_schema name, table_name name, specific_catalog name, "
     "specific_schema name, specific_name name",
     fill_view_usage<Used::kRoutine>},
    {kInformationSchema, 13301, "routine_table_usage", 'v',
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, table_catalog name, table_schema name, table_name "
     "name",
     fill_routine_usage<Used::kTable>},
    {kInformationSchema, 13302, "routine_column_usage", 'v',
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, table_catalog name, table_schema name, table_name "
     "name, column_name name",
     fill_routine_usage<Used::kColumn>},
    {kInformationSchema, 13303, "routine_sequence_usage", 'v',
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name, sequence_catalog name, sequence_schema name, "
     "sequence_name name",
     fill_routine_usage<Used::kSequence>},
    {kInformationSchema, 13304, "routine_routine_usage", 'v',
     "specific_catalog name, specific_schema name, specific_name name, routine_catalog name, "
     "routine_schema name, routine_name name",
     fill_routine_usage<Used::kRoutine>},
    {kInformationSchema, 13305, "check_constraint_routine_usage", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, specific_catalog "
     "name, specific_schema name, specific_name name",
     fill_check_routine_usage},
    {kInformationSchema, 13306, "column_column_usage", 'v',
     "table_catalog name, table_schema name, table_name name, column_name name, dependent_column "
     "name",
     fill_by_column<add_generated_from>},
    {kInformationSchema, 13205, "column_domain_usage", 'v',
     "domain_catalog name, domain_schema name, domain_name name, table_catalog name, table_schema "
     "name, table_name name, column_name name",
     fill_by_column<add_column_type<true>>},
    {kInformationSchema, 13307, "column_udt_usage", 'v',
     "udt_catalog name, udt_schema name, udt_name name, table_catalog name, table_schema name, "
     "table_name name, column_name name",
     fill_by_column<add_column_type<false>>},
    {kInformationSchema, 13308, "triggered_update_columns", 'v',
     "trigger_catalog name, trigger_schema name, trigger_name name, event_object_catalog name, "
     "event_object_schema name, event_object_table name, event_object_column name",
     fill_by_column<add_triggers_of_column>},
    {kInformationSchema, 13309, "domain_udt_usage", 'v',
     "udt_catalog name, udt_schema name, udt_name name, domain_catalog name, domain_schema name, "
     "domain_name name",
     fill_domain_types},
    {kInformationSchema, 13310, "data_type_privileges", 'v',
     "object_catalog name, object_schema name, object_name name, object_type varchar, "
     "dtd_identifier name",
     fill_by_typed_place<add_typed_place>},
    {kInformationSchema, 13232, "element_types", 'v',
     "object_catalog name, object_schema name, object_name name, object_type varchar, "
     "collection_type_identifier name, data_type varchar, character_maximum_length int4, "
     "character_octet_length int4, character_set_catalog name, character_set_schema name, "
     "character_set_name name, collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, datetime_precision "
     "int4, interval_type varchar, interval_precision int4, domain_default varchar, udt_catalog "
     "name, udt_schema name, udt_name name, scope_catalog name, scope_schema name, scope_name "
     "name, maximum_cardinality int4, dtd_identifier name",
     fill_by_typed_place<add_element_type>},
    {kInformationSchema, 13202, "character_sets", 'v',
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "character_repertoire name, form_of_use name, default_collate_catalog name, "
     "default_collate_schema name, default_collate_name name",
     fill_character_sets},
    {kInformationSchema, 13204, "collations", 'v',
     "collation_catalog name, collation_schema name, collation_name name, pad_attribute varchar",
     fill_information_collations},
    {kInformationSchema, 13311, "collation_character_set_applicability", 'v',
     "collation_catalog name, collation_schema name, collation_name name, character_set_catalog "
     "name, character_set_schema name, character_set_name name",
     fill_collation_character_sets},
};

}  // namespace

std::span<const SystemRelation> information_usage_tables() { return kInformationUsageTables; }

}  // namespace quorate::sql::system
