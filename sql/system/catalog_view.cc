#include "sql/system/catalog_view.h"

#include "sql/catalog/extension.h"
#include "sql/catalog/extent_index.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/collations.h"
#include "sql/system/extensions.h"
#include "sql/system/hints.h"
#include "sql/system/rows.h"
#include "values/functions/text/quote.h"
#include "values/types/btree_classes.h"

namespace quorate::sql::system {
namespace {

Relation of_table(const TablePtr& t) {
  Relation r;
  r.oid = t->oid;
  r.schema = t->schema;
  r.name = t->name;
  r.table = t;
  if (t->view) r.kind = 'v';
  if (t->materialized) r.kind = 'm';
  if (t->composite) r.kind = 'c';
  return r;
}
Relation of_index(const TablePtr& t, const IndexDescriptor& index) {
  Relation r = of_table(t);
  r.oid = index.oid;
  r.name = index.name;
  r.kind = 'i';
  r.index = &index;
  return r;
}
Relation of_sequence(const SequencePtr& s) {
  Relation r;
  r.oid = s->oid;
  r.schema = s->schema;
  r.name = s->name;
  r.kind = 'S';
  r.sequence = s;
  return r;
}
Relation of_system(const ShapedTable* t) {
  Relation r;
  r.oid = t->oid();
  r.schema = system_schema_oid(t->schema());
  r.name = t->name();
  r.kind = t->kind();
  r.system = t;
  return r;
}

std::string column_list(const TableDescriptor& table, const std::vector<ColumnId>& columns) {
  std::string out = "(";
  for (ColumnId id : columns) {
    if (out.size() > 1) out += ", ";
    const ColumnDescriptor* c = table.column(id);
    out += c != nullptr ? quoted_identifier(c->name) : "?";
  }
  return out + ")";
}

std::string include_clause(const TableDescriptor& table, const IndexDescriptor& index) {
  return index.included.empty() ? "" : " INCLUDE " + column_list(table, index.included);
}

const char* deferrable_clause(Deferrable d) {
  if (d == Deferrable::kNo) return "";
  return d == Deferrable::kInitiallyDeferred ? " DEFERRABLE INITIALLY DEFERRED" : " DEFERRABLE";
}

std::string_view action_words(ForeignKeyAction action) {
  switch (action) {
    case ForeignKeyAction::kRestrict:
      return "RESTRICT";
    case ForeignKeyAction::kCascade:
      return "CASCADE";
    case ForeignKeyAction::kSetNull:
      return "SET NULL";
    case ForeignKeyAction::kSetDefault:
      return "SET DEFAULT";
    case ForeignKeyAction::kNoAction:
      break;
  }
  return {};
}

}  // namespace

std::vector<SchemaName> CatalogView::schemas() const {
  std::vector<SchemaName> out;
  for (std::string_view name : {"pg_catalog", "information_schema", "quorate"})
    out.push_back({system_schema_oid(name), name});
  for (const SchemaDescriptor* s : catalog_.schemas(database_)) out.push_back({s->oid, s->name});
  return out;
}
std::optional<SchemaName> CatalogView::schema(std::string_view name) const {
  if (is_system_schema(name)) return SchemaName{system_schema_oid(name), name};
  if (name == kTemporaryAlias) name = own_temporary_schema(path_);
  const SchemaDescriptor* s = catalog_.schema(database_, name);
  if (s == nullptr) return std::nullopt;
  return SchemaName{s->oid, s->name};
}
std::string_view CatalogView::schema_name(Oid oid) const {
  if (oid == kPgCatalog) return "pg_catalog";
  if (const SchemaDescriptor* s = catalog_.schema(oid)) return s->name;
  for (const SchemaName& s : schemas())
    if (s.oid == oid) return s.name;
  return {};
}

std::vector<Relation> CatalogView::own_relations() const {
  std::vector<Relation> out;
  for (const TablePtr& t : catalog_.tables(database_)) {
    out.push_back(of_table(t));
    for (const IndexDescriptor& i : t->indexes)
      if (i.oid != 0) out.push_back(of_index(t, i));
  }
  for (const SequencePtr& s : catalog_.sequences(database_)) out.push_back(of_sequence(s));
  return out;
}
std::vector<Relation> CatalogView::relations() const {
  std::vector<Relation> out = own_relations();
  for (const ShapedTable* t : shaped_tables()) out.push_back(of_system(t));
  return out;
}

std::optional<Relation> CatalogView::relation(Oid oid) const {
  if (const ShapedTable* t = find_system_table(oid)) return of_system(t);
  if (TablePtr t = catalog_.table(oid)) return of_table(t);
  if (SequencePtr s = catalog_.sequence(oid)) return of_sequence(s);
  if (const TablePtr t = table_of_part(oid))
    for (const IndexDescriptor& i : t->indexes)
      if (i.oid == oid) return of_index(t, i);
  return std::nullopt;
}

std::optional<Relation> CatalogView::relation(Oid schema, std::string_view name) const {
  const std::string_view schema_text = schema_name(schema);
  if (is_system_schema(schema_text)) {
    const SystemTable* t = system_tables().find(schema_text, name);
    if (t == nullptr) return std::nullopt;
    return of_system(static_cast<const ShapedTable*>(t));
  }
  if (TablePtr t = catalog_.table(schema, name)) return of_table(t);
  if (SequencePtr s = catalog_.sequence(schema, name)) return of_sequence(s);
  size_t at = 0;
  if (const TablePtr t = catalog_.table_of_index(schema, name, &at); t && t->indexes[at].oid != 0)
    return of_index(t, t->indexes[at]);
  return std::nullopt;
}

std::optional<Relation> CatalogView::relation(std::string_view name) const {
  for (const std::string& s : path_)
    if (std::optional<SchemaName> found = schema(s))
      if (std::optional<Relation> r = relation(found->oid, name)) return r;
  return std::nullopt;
}

bool CatalogView::is_other_temporary(Oid schema) const {
  const SchemaDescriptor* s = catalog_.schema(schema);
  return s != nullptr && is_other_temporary_schema(path_, s->name);
}

bool CatalogView::visible(const Relation& r) const {
  std::optional<Relation> first = relation(r.name);
  return first && first->oid == r.oid;
}
std::string CatalogView::qualified_name(const Relation& r) const {
  return quoted_identifier(schema_name(r.schema)) + "." + quoted_identifier(r.name);
}
std::string CatalogView::display_name(const Relation& r) const {
  return visible(r) ? quoted_identifier(r.name) : qualified_name(r);
}

std::string index_column_definition(const CatalogView& view, const TableDescriptor& table,
                                    const IndexDescriptor& index, size_t column, Style style) {
  if (column <= index.columns.size()) {
    const IndexColumn& key = index.columns[column - 1];
    return key.column != 0
               ? index_key_text(table, key, false)
               : view.shown_expression(key.expression_sql, normal::key_of(table), style);
  }
  return quoted_identifier(table.column(index.included[column - 1 - index.columns.size()])->name);
}

std::string class_clause(const CatalogView& view, const TableDescriptor& table,
                         const IndexColumn& key) {
  const ExtensionPath path{view.catalog(), view.database(), view.path()};
  if (const BtreeClass* named = find_btree_class(key.operator_class))
    return " " + path.qualifier(named->oid) + std::string(named->name);
  const IndexClass* c = class_of(table, key);
  if (c == nullptr) return "";
  if (key.class_options.empty() &&
      c == default_class(view.catalog(), view.database(), c->method, indexed_type(table, key)))
    return "";
  const std::string out = " " + path.qualifier(c->oid) + std::string(c->name);
  const std::string options = parameter_clause(key.class_options);
  return options.empty() ? out : out + options.substr(options.find(" ("));
}

static std::string exclusion_operator_text(const CatalogView& view, const TableDescriptor& table,
                                           const IndexColumn& key) {
  const std::string schema = ExtensionPath{view.catalog(), view.database(), view.path()}.qualifier(
      exclusion_operator(table, key)->oid);
  return schema.empty() ? key.excluded_by : "OPERATOR(" + schema + key.excluded_by + ")";
}

// From USING on.
static std::string index_clauses(const CatalogView& view, const TableDescriptor& table,
                                 const IndexDescriptor& index, Style style, bool as_constraint) {
  std::string out = " USING ";
  out.append(method_info(index_method(index)).name).append(" (");
  for (size_t i = 0; i < index.columns.size(); ++i) {
    const IndexColumn& c = index.columns[i];
    if (i > 0) out += ", ";
    out += index_column_definition(view, table, index, i + 1, style);
    if (!c.collation.empty())
      out += " COLLATE " + collation_names(view).shown(collation_oid(c.collation));
    out += class_clause(view, table, c);
    if (c.descending) out += " DESC";
    if (c.nulls_first != c.descending) out += c.nulls_first ? " NULLS FIRST" : " NULLS LAST";
    if (as_constraint) out += " WITH " + exclusion_operator_text(view, table, c);
  }
  out += ")" + include_clause(table, index);
  if (index.nulls_not_distinct) out += " NULLS NOT DISTINCT";
  out += parameter_clause(index.hints.parameters);
  if (!index.partial()) return out;
  const std::string predicate = view.shown_expression(index.predicate_sql, {&table}, style);
  return out + " WHERE " + (as_constraint ? "(" + predicate + ")" : predicate);
}

std::string index_definition(const CatalogView& view, const TableDescriptor& table,
                             const IndexDescriptor& index, std::string_view relation, Style style) {
  std::string out = index.declared_unique() ? "CREATE UNIQUE INDEX " : "CREATE INDEX ";
  out += quoted_identifier(index.name) + (table.partition_key ? " ON ONLY " : " ON ");
  return out.append(relation) + index_clauses(view, table, index, style, false);
}

std::string exclusion_definition(const CatalogView& view, const TableDescriptor& table,
                                 const IndexDescriptor& index, Style style) {
  return "EXCLUDE" + index_clauses(view, table, index, style, true) +
         deferrable_clause(index.deferrable);
}

std::string key_definition(const TableDescriptor& table, const IndexDescriptor& index) {
  std::vector<ColumnId> columns;
  for (const IndexColumn& c : index.columns) columns.push_back(c.column);
  const char* unique = index.nulls_not_distinct ? "UNIQUE NULLS NOT DISTINCT " : "UNIQUE ";
  return (index.primary ? "PRIMARY KEY " : unique) + column_list(table, columns) +
         include_clause(table, index) + deferrable_clause(index.deferrable);
}

std::string check_definition(const CatalogView& view, const TableDescriptor& table,
                             const CheckDescriptor& check, Style style) {
  return "CHECK (" + view.shown_expression(check.expression_sql, {&table}, style) + ")" +
         (check.no_inherit ? " NO INHERIT" : "") + (check.validated ? "" : " NOT VALID");
}

std::string foreign_key_definition(const CatalogView& view, const TableDescriptor& table,
                                   const ForeignKeyDescriptor& key) {
  const std::optional<Relation> target = view.relation(key.referenced_table);
  if (!target || !target->table) return foreign_key_definition(table, key, nullptr, "");
  return foreign_key_definition(table, key, &*target->table, view.display_name(*target));
}

std::string foreign_key_definition(const TableDescriptor& table, const ForeignKeyDescriptor& key,
                                   const TableDescriptor* target, const std::string& target_name) {
  std::string out = "FOREIGN KEY " + column_list(table, key.columns) + " REFERENCES ";
  if (target != nullptr) out += target_name + column_list(*target, key.referenced_columns);
  if (key.match_full) out += " MATCH FULL";
  if (auto words = action_words(key.on_update); !words.empty())
    out.append(" ON UPDATE ").append(words);
  if (auto words = action_words(key.on_delete); !words.empty())
    out.append(" ON DELETE ").append(words);
  if (!key.set_on_delete.empty()) out += " " + column_list(table, key.set_on_delete);
  out += deferrable_clause(key.deferrable);
  if (!key.validated) out += " NOT VALID";
  return out;
}

}  // namespace quorate::sql::system
