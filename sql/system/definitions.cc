#include "sql/system/definitions.h"

#include "sql/analyze/normal/normal_form.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/stored_names.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {
namespace {

// PostgreSQL has these views only in the schema of their extension. Empty for other relations.
std::string extension_view_qualifier(const CatalogView& view, const Relation& r) {
  constexpr std::string_view kExtension = "pg_stat_statements";
  if (r.schema != kPgCatalog || !r.name.starts_with(kExtension)) return "";
  return ExtensionPath{view.catalog(), view.database(), view.path()}.qualifier(
      find_extension(kExtension)->first_oid);
}

struct DefinitionReader : normal::Reader {
  DefinitionReader(const CatalogView& view, Style style) : names(view) {
    if (view.session() != nullptr) io = view.session()->io;
    io.catalog = &names;
    io.types = nullptr;  // no check of a domain runs for a reader
    context.catalog = CatalogPtr(CatalogPtr(), &view.catalog());  // borrowed
    context.system_tables = &system_tables();
    context.database = view.database();
    context.search_path = view.path();
    context.io = &io;
    pretty = style == Style::kPretty;
    name_of = [&view](Oid oid, bool qualified) {
      const std::optional<Relation> named = view.relation(oid);
      if (!named) return std::string();
      if (std::string in = extension_view_qualifier(view, *named); !in.empty())
        return in += named->name;
      return qualified ? view.qualified_name(*named) : view.display_name(*named);
    };
  }
  DefinitionReader(const DefinitionReader&) = delete;

  const CatalogReader names;
  IoContext io;
};

}  // namespace

std::string CatalogView::shown_expression(std::string_view sql, const normal::Subject& subject,
                                          Style style) const {
  if (sql.empty()) return "";
  const DefinitionReader reader(*this, style);
  if (auto shown = normal::stored_expression(reader, sql, subject)) return std::move(*shown);
  const std::string stored = with_type_names(sql, &reader.names);
  return subject.use == normal::Subject::Use::kKey ? "(" + stored + ")" : stored;
}

Datum view_definition(const CatalogView& catalog, const Relation& r, Style style, int wrap_column) {
  if (!r.table || !r.table->query() || r.index != nullptr) return null();
  DefinitionReader reader(catalog, style);
  reader.wrap_column = wrap_column;
  if (const auto shown = normal::view_query(reader, *r.table)) return text(*shown + ";");
  return text(fmt::format(
      " {};", shown_view_query(*r.table, catalog.catalog(), reader.name_of, reader.names)));
}

std::string standard_body(const CatalogView& catalog, const RoutineDescriptor& r) {
  if (r.body.empty()) return "BEGIN ATOMIC\nEND";
  const DefinitionReader reader(catalog, Style::kPlain);
  if (auto shown = normal::routine_body(reader, r)) return std::move(*shown);
  const std::string body = shown_routine_body(r, catalog.catalog(), reader.name_of, reader.names);
  return r.form == RoutineDescriptor::Form::kReturn ? "RETURN " + body
                                                    : "BEGIN ATOMIC\n " + body + "\nEND";
}

Datum policy_condition(const CatalogView& catalog, const TableDescriptor& table,
                       const std::optional<ViewDefinition>& condition, Style style) {
  if (!condition) return null();
  const DefinitionReader reader(catalog, style);
  if (const auto shown = normal::table_condition(reader, *condition)) return text(*shown);
  TableDescriptor as_view;
  as_view.view = condition;
  const std::string query =
      shown_view_query(as_view, catalog.catalog(), reader.name_of, reader.names);
  constexpr std::string_view kFrom = "SELECT FROM ", kWhere = " WHERE ";
  const std::string name = reader.name_of(table.oid, false);
  const std::string rest = query.substr(query.find(name, kFrom.size()) + name.size());
  if (rest.starts_with(kWhere)) return text(rest.substr(kWhere.size()));
  // It needs its aliases for what has been renamed.
  return text(
      fmt::format("(EXISTS ({}(SELECT {}.*){}))", kFrom, quoted_identifier(table.name), rest));
}

Datum condition_handle(const PolicyDescriptor& policy,
                       const std::optional<ViewDefinition>& condition) {
  if (!condition) return null();
  return text(fmt::format("{}{} {}}}", kConditionHandle, policy.oid,
                          &condition == &policy.filter ? "USING" : "CHECK"));
}

}  // namespace quorate::sql::system
