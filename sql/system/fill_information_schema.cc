// information_schema, from the same descriptors as pg_catalog.
#include "sql/catalog/temporary_schema.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_view.h"
#include "sql/system/collations.h"
#include "sql/system/definitions.h"
#include "sql/system/rows.h"
#include "sql/system/type_precision.h"
#include "sql/system/views.h"

namespace quorate::sql::system {
namespace {

Datum yes_no(bool v) { return text(v ? "YES" : "NO"); }

struct Names {
  CatalogView view;
  Datum database;
  Rights rights;
  explicit Names(const Source& s)
      : view(s.catalog, s.database, s.path(), s.eval),
        database(text(s.database_name())),
        rights(rights_of(s.eval)) {}
  Datum schema(Oid oid) const { return text(view.schema_name(oid)); }
  bool owns(const Ownership& o) const { return rights.acts_as(o.owner); }
};

// Privileges that concern only the whole table, such as DELETE, do not list a column.
bool is_column_listed(const Source& s, const TableDescriptor& t, ColumnId column) {
  const Rights rights = rights_of(s.eval);
  return rights.acts_as(t.ownership.owner) || (rights.held(t, column) & privilege::kOfColumn) != 0;
}

// A table's constraints are not listed for a role that may only read it.
bool is_listed_beyond_select(const Source& s, const TableDescriptor& t) {
  const Rights rights = rights_of(s.eval);
  constexpr uint32_t kWanted = privilege::kOfTable & ~privilege::kSelect;
  return rights.acts_as(t.ownership.owner) || rights.require(s.catalog, t.oid, kWanted).ok() ||
         (rights.held_on_any_column(t) & kWanted) != 0;
}

void fill_catalog_name(const Source& s, Rows* out) { out->add({text(s.database_name())}); }
void fill_schemata(const Source& s, Rows* out) {
  const Names names(s);
  for (const SchemaName& n : names.view.schemas())
    if (is_listed(s, n.oid))
      out->add({names.database, text(n.name),
                text(role_name(s.catalog, ownership_of(s.catalog, n.oid).owner)), null(), null(),
                null(), null()});
}

void fill_tables(const Source& s, Rows* out) {
  const Names names(s);
  for (const Relation& r : names.view.relations())
    if ((r.kind == 'r' || r.kind == 'v') && !names.view.is_other_temporary(r.schema) &&
        is_listed(s, r.oid)) {
      const TablePtr type = r.table ? s.catalog.table(defining_object(r.table->of_type)) : nullptr;
      out->add({names.database, names.schema(r.schema), text(r.name),
                text(is_temporary_schema(s.catalog, r.schema) ? "LOCAL TEMPORARY"
                     : r.kind == 'r'                          ? "BASE TABLE"
                                                              : "VIEW"),
                null(), null(), type ? names.database : null(),
                type ? names.schema(type->schema) : null(), type ? text(type->name) : null(),
                yes_no(is_writable(s, r)), yes_no(type != nullptr), null()});
    }
}

// --- columns ---

// A type as the views name it.
struct DataType {
  Datum kind, schema, name;
  DataType(const Names& names, Oid type) {
    const TypeName user = name_of_type(names.view.catalog(), names.view.database(), type);
    kind = text(type_info(type).is_array()  ? "ARRAY"
                : user.schema != kPgCatalog ? "USER-DEFINED"
                                            : format_type(type));
    schema = user.schema != kPgCatalog ? names.schema(user.schema) : text("pg_catalog");
    name = text(user.name);
  }
};

// The database, schema and name of a column's collation, unless it is the default one.
std::array<Datum, 3> collation_columns(const Names& names, Oid type, std::string_view declared) {
  const Oid oid = collation_of(names.view.catalog(), type, declared);
  if (oid == 0 || oid == kDefaultCollation) return {null(), null(), null()};
  const auto [schema, name] = name_of_collation(names.view.catalog(), oid);
  return {names.database, names.schema(schema), text(name)};
}

void fill_domains(const Source& s, Rows* out) {
  const Names names(s);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database)) {
    if (!is_domain(t->oid)) continue;
    const DataType base(names, t->base.oid);
    const Precision p = precision_of(t->base);
    const Datum initial =
        t->default_sql.empty() ? null() : text(names.view.shown_expression(t->default_sql));
    const std::array<Datum, 3> collation = collation_columns(names, t->oid, {});
    out->add({names.database, names.schema(t->parent),
              text(t->name),  base.kind,
              p.length,       p.octets,
              null(),         null(),
              null(),         collation[0],
              collation[1],   collation[2],
              p.precision,    p.radix,
              p.scale,        p.datetime,
              p.interval,     null(),
              initial,        names.database,
              base.schema,    base.name,
              null(),         null(),
              null(),         null(),
              text("1")});
  }
}

void fill_user_defined_types(const Source& s, Rows* out) {
  const Names names(s);
  const Datum no = null();
  for (const TablePtr& t : s.catalog.tables(s.database))
    if (t->composite)
      out->add({names.database,
                names.schema(t->schema),
                text(t->name),
                text("STRUCTURED"),
                yes_no(true),
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no,
                no});
}

void fill_type_attributes(const Source& s, Rows* out) {
  const Names names(s);
  const Datum no = null();
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    for (const ColumnDescriptor& c : t->columns) {
      if (!t->composite || c.dropped) continue;
      const DataType type(names, c.type.oid);
      const Precision p = precision_of(base_type(c.type));
      out->add({names.database,
                names.schema(t->schema),
                text(t->name),
                text(c.name),
                num(c.id),
                no,
                yes_no(true),
                type.kind,
                p.length,
                p.octets,
                no,
                no,
                no,
                no,
                no,
                no,
                p.precision,
                p.radix,
                p.scale,
                p.datetime,
                p.interval,
                no,
                names.database,
                type.schema,
                type.name,
                no,
                no,
                no,
                no,
                text(std::to_string(c.id)),
                yes_no(false)});
    }
  }
}

void fill_domain_constraints(const Source& s, Rows* out) {
  const Names names(s);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    for (const CheckDescriptor& c : t->checks)
      out->add({names.database, names.schema(t->parent), text(c.name), names.database,
                names.schema(t->parent), text(t->name), yes_no(false), yes_no(false)});
}

struct Column {
  const Relation* relation = nullptr;
  std::string_view name;
  Type type;
  int64_t number = 0;
  bool not_null = false;
  std::string_view default_sql;
  Identity identity = Identity::kNone;
  SequencePtr sequence;  // of an identity column
  std::string_view collation = {};
  std::string_view generated_sql = {};
};

void add_column(const Names& names, const Column& c, Rows* out, bool writable = false) {
  const TypePtr domain =
      is_domain(c.type.oid) ? type_descriptor(names.view.catalog(), c.type.oid) : nullptr;
  const DataType type(names, domain ? domain->base.oid : c.type.oid);
  const Precision p = precision_of(domain ? domain->base : c.type);
  const bool identity = c.identity != Identity::kNone;
  const bool numbered = identity && c.sequence;
  const auto of_sequence = [&](int64_t v) { return text(std::to_string(v)); };
  const std::array<Datum, 3> collation = collation_columns(names, c.type.oid, c.collation);
  out->add({names.database,
            names.schema(c.relation->schema),
            text(c.relation->name),
            text(c.name),
            num(c.number),
            c.default_sql.empty() || identity ? null()
                                              : text(names.view.shown_expression(c.default_sql)),
            yes_no(!c.not_null && !(domain && domain->not_null)),
            type.kind,
            p.length,
            p.octets,
            p.precision,
            p.radix,
            p.scale,
            p.datetime,
            p.interval,
            null(),
            null(),
            null(),
            null(),
            collation[0],
            collation[1],
            collation[2],
            domain ? names.database : null(),
            domain ? names.schema(domain->parent) : null(),
            domain ? text(domain->name) : null(),
            names.database,
            type.schema,
            type.name,
            null(),
            null(),
            null(),
            null(),
            text(std::to_string(c.number)),
            yes_no(false),
            yes_no(identity),
            identity ? text(c.identity == Identity::kAlways ? "ALWAYS" : "BY DEFAULT") : null(),
            numbered ? of_sequence(c.sequence->start) : null(),
            numbered ? of_sequence(c.sequence->increment) : null(),
            numbered ? of_sequence(c.sequence->max) : null(),
            numbered ? of_sequence(c.sequence->min) : null(),
            yes_no(numbered && c.sequence->cycle),
            text(c.generated_sql.empty() ? "NEVER" : "ALWAYS"),
            c.generated_sql.empty()
                ? null()
                : text(names.view.shown_expression(c.generated_sql, {c.relation->table.get()})),
            yes_no(writable)});
}

void fill_columns(const Source& s, Rows* out) {
  const Names names(s);
  for (const Relation& r : names.view.relations()) {
    if (r.kind != 'r' && r.kind != 'v') continue;
    if (names.view.is_other_temporary(r.schema)) continue;
    if (r.table) {
      const std::vector<bool> writable = writable_columns(s, r);
      for (const ColumnDescriptor& c : r.table->columns)
        if (!c.dropped && is_column_listed(s, *r.table, c.id))
          add_column(names,
                     {&r, c.name, c.type, c.id, c.not_null, c.default_sql, c.identity,
                      s.catalog.sequence(c.owned_sequence), c.collation, c.generated_sql},
                     out, r.kind == 'r' || (!writable.empty() && writable[c.id - 1]));
      continue;
    }
    for (size_t i = 0; i < r.system->columns().size(); ++i)
      add_column(names,
                 {&r,
                  r.system->columns()[i].name,
                  r.system->columns()[i].type,
                  static_cast<int64_t>(i) + 1,
                  r.system->not_null(i),
                  {},
                  Identity::kNone,
                  nullptr},
                 out);
  }
}

// --- constraints ---

void fill_table_constraints(const Source& s, Rows* out) {
  const Names names(s);
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    const auto add = [&](std::string_view name, std::string_view type, bool nulls_distinct,
                         Deferrable deferrable = Deferrable::kNo) {
      out->add({names.database, names.schema(t->schema), text(name), names.database,
                names.schema(t->schema), text(t->name), text(type),
                yes_no(deferrable != Deferrable::kNo),
                yes_no(deferrable == Deferrable::kInitiallyDeferred), yes_no(true),
                type == "UNIQUE" ? yes_no(nulls_distinct) : null()});
    };
    if (names.view.is_other_temporary(t->schema) || !is_listed_beyond_select(s, *t)) continue;
    for (const CheckDescriptor& c : t->checks) add(c.name, "CHECK", false);
    for (const IndexDescriptor& i : t->indexes)
      if (i.constraint && i.oid != 0 && !i.excludes())
        add(i.name, i.primary ? "PRIMARY KEY" : "UNIQUE", !i.nulls_not_distinct, i.deferrable);
    for (const ForeignKeyDescriptor& k : t->foreign_keys)
      add(k.name, "FOREIGN KEY", false, k.deferrable);
    for (const ColumnDescriptor& c : t->columns)
      if (c.not_null && !c.dropped)
        add(std::to_string(t->schema) + "_" + std::to_string(t->oid) + "_" + std::to_string(c.id) +
                "_not_null",
            "CHECK", false);
  }
}

void fill_check_constraints(const Source& s, Rows* out) {
  const Names names(s);
  const auto clause = [&](const TableDescriptor& t, const CheckDescriptor& c) {
    return check_definition(names.view, t, c, Style::kPlain)
        .substr(std::string_view("CHECK ").size());
  };
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    for (const CheckDescriptor& c : t->checks)
      if (names.owns(t->ownership))
        out->add({names.database, names.schema(t->parent), text(c.name),
                  text(clause(*domain_row(t->base), c))});
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    if (!names.owns(t->ownership)) continue;
    for (const CheckDescriptor& c : t->checks)
      out->add({names.database, names.schema(t->schema), text(c.name), text(clause(*t, c))});
    for (const ColumnDescriptor& c : t->columns)
      if (c.not_null && !c.dropped)
        out->add({names.database, names.schema(t->schema),
                  text(std::to_string(t->schema) + "_" + std::to_string(t->oid) + "_" +
                       std::to_string(c.id) + "_not_null"),
                  text(c.name + " IS NOT NULL")});
  }
}

// The index that a foreign key refers to, with its table.
const IndexDescriptor* referenced_index(const ForeignKeyDescriptor& key, const TablePtr& target) {
  if (target)
    for (const IndexDescriptor& i : target->indexes)
      if (i.id == key.referenced_index) return &i;
  return nullptr;
}

int64_t place_of(const IndexDescriptor& index, ColumnId column) {
  for (size_t i = 0; i < index.columns.size(); ++i)
    if (index.columns[i].column == column) return static_cast<int64_t>(i) + 1;
  return 0;
}

void fill_key_column_usage(const Source& s, Rows* out) {
  const Names names(s);
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    if (names.view.is_other_temporary(t->schema)) continue;
    const auto add = [&](std::string_view name, ColumnId id, size_t position, Datum unique) {
      if (!is_column_listed(s, *t, id)) return;
      const ColumnDescriptor* c = t->column(id);
      out->add({names.database, names.schema(t->schema), text(name), names.database,
                names.schema(t->schema), text(t->name), c != nullptr ? text(c->name) : null(),
                num(static_cast<int64_t>(position) + 1), std::move(unique)});
    };
    for (const IndexDescriptor& i : t->indexes)
      if (i.constraint && i.oid != 0 && !i.excludes())
        for (size_t n = 0; n < i.columns.size(); ++n) add(i.name, i.columns[n].column, n, null());
    for (const ForeignKeyDescriptor& k : t->foreign_keys) {
      TablePtr target = s.catalog.table(k.referenced_table);
      const IndexDescriptor* index = referenced_index(k, target);
      for (size_t n = 0; n < k.columns.size(); ++n)
        add(k.name, k.columns[n], n,
            index != nullptr ? num(place_of(*index, k.referenced_columns[n])) : null());
    }
  }
}

std::string_view rule(ForeignKeyAction a) {
  switch (a) {
    case ForeignKeyAction::kNoAction:
      return "NO ACTION";
    case ForeignKeyAction::kRestrict:
      return "RESTRICT";
    case ForeignKeyAction::kCascade:
      return "CASCADE";
    case ForeignKeyAction::kSetNull:
      return "SET NULL";
    case ForeignKeyAction::kSetDefault:
      return "SET DEFAULT";
  }
  return {};
}

void fill_referential_constraints(const Source& s, Rows* out) {
  const Names names(s);
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const ForeignKeyDescriptor& k : t->foreign_keys) {
      if (!is_listed_beyond_select(s, *t)) break;
      TablePtr target = s.catalog.table(k.referenced_table);
      const IndexDescriptor* index = referenced_index(k, target);
      const bool constraint = index != nullptr && index->constraint;
      out->add({names.database, names.schema(t->schema), text(k.name),
                constraint ? names.database : null(),
                constraint ? names.schema(target->schema) : null(),
                constraint ? text(index->name) : null(), text(k.match_full ? "FULL" : "NONE"),
                text(rule(k.on_update)), text(rule(k.on_delete))});
    }
}

using Usage = std::function<void(const TableDescriptor& table, ColumnId column,
                                 const TableDescriptor& owner, std::string_view constraint)>;

// Columns that constraints use: of keys their own, of foreign keys the referenced ones.
void each_usage(const Source& s, const Usage& use) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    for (const IndexDescriptor& i : t->indexes)
      if (i.constraint && i.oid != 0 && !i.excludes())
        for (const IndexColumn& c : i.columns) use(*t, c.column, *t, i.name);
    for (const ForeignKeyDescriptor& k : t->foreign_keys)
      if (TablePtr target = s.catalog.table(k.referenced_table))
        for (ColumnId c : k.referenced_columns) use(*target, c, *t, k.name);
  }
}

void fill_constraint_column_usage(const Source& s, Rows* out) {
  const Names names(s);
  const auto add = [&](const TableDescriptor& table, ColumnId id, const TableDescriptor& owner,
                       std::string_view constraint) {
    if (!names.owns(table.ownership)) return;
    const ColumnDescriptor* c = table.column(id);
    out->add({names.database, names.schema(table.schema), text(table.name),
              c != nullptr ? text(c->name) : null(), names.database, names.schema(owner.schema),
              text(constraint)});
  };
  each_usage(s, add);
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const CheckDescriptor& check : t->checks)
      for (const ColumnId id : check_columns(*t, check.expression_sql)) add(*t, id, *t, check.name);
}

void fill_constraint_table_usage(const Source& s, Rows* out) {
  const Names names(s);
  std::set<std::pair<Oid, std::string>> done;
  each_usage(s, [&](const TableDescriptor& table, ColumnId, const TableDescriptor& owner,
                    std::string_view constraint) {
    if (!names.owns(table.ownership) || !done.emplace(owner.oid, constraint).second) return;
    out->add({names.database, names.schema(table.schema), text(table.name), names.database,
              names.schema(owner.schema), text(constraint)});
  });
}

void fill_sequences(const Source& s, Rows* out) {
  const Names names(s);
  for (const SequencePtr& q : s.catalog.sequences(s.database)) {
    if (!is_listed(s, q->oid)) continue;
    const Precision p = precision_of(Type{q->type, -1});
    const auto number = [](int64_t v) { return text(std::to_string(v)); };
    out->add({names.database, names.schema(q->schema), text(q->name), text(format_type(q->type)),
              p.precision, p.radix, p.scale, number(q->start), number(q->min), number(q->max),
              number(q->increment), yes_no(q->cycle)});
  }
}

void fill_views(const Source& s, Rows* out) {
  const Names names(s);
  for (const Relation& r : names.view.relations()) {
    if (r.kind != 'v' || names.view.is_other_temporary(r.schema) || !is_listed(s, r.oid)) continue;
    const Datum writable = yes_no(is_writable(s, r));
    const auto instead_of = [&](TriggerEvent event) {
      return yes_no(r.table && std::ranges::any_of(r.table->triggers, [&](const auto& t) {
                      return t.timing == TriggerTiming::kInstead && t.fires_on(event);
                    }));
    };
    out->add({names.database, names.schema(r.schema), text(r.name),
              names.owns(ownership_of(r)) ? view_definition(names.view, r) : null(),
              text(check_option_name(r)), writable, writable, instead_of(TriggerEvent::kUpdate),
              instead_of(TriggerEvent::kDelete), instead_of(TriggerEvent::kInsert)});
  }
}

constexpr SystemRelation kInformationSchemaTables[] = {
    {kInformationSchema, 13260, "attributes", 'v',
     "udt_catalog name, udt_schema name, udt_name name, attribute_name name, ordinal_position "
     "int4, attribute_default varchar, is_nullable yesno, data_type varchar, "
     "character_maximum_length int4, character_octet_length int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, collation_schema "
     "name, collation_name name, numeric_precision int4, numeric_precision_radix int4, "
     "numeric_scale int4, datetime_precision int4, interval_type varchar, interval_precision int4, "
     "attribute_udt_catalog name, attribute_udt_schema name, attribute_udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name, is_derived_reference_attribute yesno",
     fill_type_attributes},
    {kInformationSchema, 13228, "user_defined_types", 'v',
     "user_defined_type_catalog name, user_defined_type_schema name, "
     "user_defined_type_name name, user_defined_type_category varchar, "
     "is_instantiable yesno, is_final yesno, ordering_form varchar, "
     "ordering_category varchar, ordering_routine_catalog name, "
     "ordering_routine_schema name, ordering_routine_name name, reference_type varchar, "
     "data_type varchar, character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type varchar, interval_precision int4, "
     "source_dtd_identifier name, ref_dtd_identifier name",
     fill_user_defined_types},
    {kInformationSchema, 13211, "domains", 'v',
     "domain_catalog name, domain_schema name, domain_name name, data_type varchar, "
     "character_maximum_length int4, character_octet_length int4, "
     "character_set_catalog name, character_set_schema name, character_set_name name, "
     "collation_catalog name, collation_schema name, collation_name name, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "datetime_precision int4, interval_type varchar, interval_precision int4, "
     "domain_default varchar, udt_catalog name, udt_schema name, udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name",
     fill_domains},
    {kInformationSchema, 13210, "domain_constraints", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "domain_catalog name, domain_schema name, domain_name name, is_deferrable yesno, "
     "initially_deferred yesno",
     fill_domain_constraints},
    {kInformationSchema, 13200, "information_schema_catalog_name", 'v', "catalog_name name",
     fill_catalog_name},
    {kInformationSchema, 13218, "schemata", 'v',
     "catalog_name name, schema_name name, schema_owner name, "
     "default_character_set_catalog name, default_character_set_schema name, "
     "default_character_set_name name, sql_path varchar",
     fill_schemata},
    {kInformationSchema, 13224, "tables", 'v',
     "table_catalog name, table_schema name, table_name name, table_type varchar, "
     "self_referencing_column_name name, reference_generation varchar, "
     "user_defined_type_catalog name, user_defined_type_schema name, "
     "user_defined_type_name name, is_insertable_into yesno, is_typed yesno, "
     "commit_action varchar",
     fill_tables},
    {kInformationSchema, 13207, "columns", 'v',
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "ordinal_position int4, column_default varchar, is_nullable yesno, data_type varchar, "
     "character_maximum_length int4, character_octet_length int4, numeric_precision int4, "
     "numeric_precision_radix int4, numeric_scale int4, datetime_precision int4, "
     "interval_type varchar, interval_precision int4, character_set_catalog name, "
     "character_set_schema name, character_set_name name, collation_catalog name, "
     "collation_schema name, collation_name name, domain_catalog name, domain_schema name, "
     "domain_name name, udt_catalog name, udt_schema name, udt_name name, "
     "scope_catalog name, scope_schema name, scope_name name, maximum_cardinality int4, "
     "dtd_identifier name, is_self_referencing yesno, is_identity yesno, "
     "identity_generation varchar, identity_start varchar, identity_increment varchar, "
     "identity_maximum varchar, identity_minimum varchar, identity_cycle yesno, "
     "is_generated varchar, generation_expression varchar, is_updatable yesno",
     fill_columns},
    {kInformationSchema, 13221, "table_constraints", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "table_catalog name, table_schema name, table_name name, constraint_type varchar, "
     "is_deferrable yesno, initially_deferred yesno, enforced yesno, nulls_distinct yesno",
     fill_table_constraints},
    {kInformationSchema, 13203, "check_constraints", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "check_clause varchar",
     fill_check_constraints},
    {kInformationSchema, 13213, "key_column_usage", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "ordinal_position int4, position_in_unique_constraint int4",
     fill_key_column_usage},
    {kInformationSchema, 13215, "referential_constraints", 'v',
     "constraint_catalog name, constraint_schema name, constraint_name name, "
     "unique_constraint_catalog name, unique_constraint_schema name, "
     "unique_constraint_name name, match_option varchar, update_rule varchar, "
     "delete_rule varchar",
     fill_referential_constraints},
    {kInformationSchema, 13208, "constraint_column_usage", 'v',
     "table_catalog name, table_schema name, table_name name, column_name name, "
     "constraint_catalog name, constraint_schema name, constraint_name name",
     fill_constraint_column_usage},
    {kInformationSchema, 13209, "constraint_table_usage", 'v',
     "table_catalog name, table_schema name, table_name name, constraint_catalog name, "
     "constraint_schema name, constraint_name name",
     fill_constraint_table_usage},
    {kInformationSchema, 13219, "sequences", 'v',
     "sequence_catalog name, sequence_schema name, sequence_name name, data_type varchar, "
     "numeric_precision int4, numeric_precision_radix int4, numeric_scale int4, "
     "start_value varchar, minimum_value varchar, maximum_value varchar, "
     "increment varchar, cycle_option yesno",
     fill_sequences},
    {kInformationSchema, 13231, "views", 'v',
     "table_catalog name, table_schema name, table_name name, view_definition varchar, "
     "check_option varchar, is_updatable yesno, is_insertable_into yesno, "
     "is_trigger_updatable yesno, is_trigger_deletable yesno, "
     "is_trigger_insertable_into yesno",
     fill_views},
};

}  // namespace

std::span<const SystemRelation> information_schema_tables() { return kInformationSchemaTables; }

}  // namespace quorate::sql::system
