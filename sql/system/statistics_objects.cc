#include "sql/system/statistics_objects.h"

#include <fmt/ranges.h>

#include "sql/catalog/expression_text.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::system {
namespace {

void fill_statistic_ext(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    for (const StatisticsHint& h : t->hints.statistics) {
      std::vector<Datum> kinds;
      for (const char kind : h.kinds) kinds.push_back(letter(kind));
      out->add({num(h.oid), num(t->oid), text(h.name), num(t->schema), num(t->ownership.owner),
                num(h.target), int2vector(h.columns),
                Array::of(oid::kChar, std::move(kinds)).to_datum(),
                h.expressions.empty() ? null()
                                      : text(fmt::format("{}", fmt::join(h.expressions, ", ")))});
    }
  }
}

Datum statistics_keys(const CatalogReader& r, const TableDescriptor& t, const StatisticsHint& h) {
  std::vector<std::string> keys;
  for (const ColumnId id : h.columns) keys.push_back(quoted_identifier(t.column(id)->name));
  for (const std::string& sql : h.expressions)
    keys.push_back(r.view().shown_expression(sql, normal::key_of(t), Style::kPretty));
  return text(fmt::format("{}", fmt::join(keys, ", ")));
}

Datum statistics_definition(const CatalogReader& r, const TableDescriptor& t,
                            const StatisticsHint& h) {
  std::vector<std::string_view> kinds;
  for (const char kind : h.kinds)
    if (kind != 'e')
      kinds.emplace_back(kind == 'd' ? "ndistinct" : kind == 'm' ? "mcv" : "dependencies");
  const bool listed = !kinds.empty() && !h.kinds.starts_with("dfm");
  const Datum keys = statistics_keys(r, t, h);
  return text(fmt::format(
      "CREATE STATISTICS {}.{}{} ON {} FROM {}", quoted_identifier(r.view().schema_name(t.schema)),
      quoted_identifier(h.name), listed ? fmt::format(" ({})", fmt::join(kinds, ", ")) : "",
      keys.as_bytes(), r.name_of(oid::kRegclass, t.oid)));
}

Datum statistics_visible(const CatalogReader& r, const TableDescriptor& t, const StatisticsHint&) {
  return flag(std::ranges::count(r.view().path(), r.view().schema_name(t.schema)) > 0);
}

template <auto kDescribe>
Result<Datum> of_statistics(const CatalogReader& r, Args args) {
  for (const TablePtr& t : r.view().catalog().tables(r.view().database()))
    for (const StatisticsHint& h : t->hints.statistics)
      if (h.oid == oid_of(args[0])) return kDescribe(r, *t, h);
  return null();
}

constexpr SystemRelation kStatisticsObjectTables[] = {
    {kPgCatalog, kStatisticsClass, "pg_statistic_ext", 'r',
     "oid oid!, stxrelid oid!, stxname name!, stxnamespace oid!, stxowner oid!, "
     "stxstattarget int4!, stxkeys int2vector!, stxkind _char!, stxexprs pg_node_tree",
     fill_statistic_ext},
};

constexpr FunctionInfo kStatisticsObjectFunctions[] = {
    catalog_function<of_statistics<statistics_definition>>(3415, "pg_get_statisticsobjdef",
                                                           oid::kText, {oid::kOid}),
    catalog_function<of_statistics<statistics_keys>>(6174, "pg_get_statisticsobjdef_columns",
                                                     oid::kText, {oid::kOid}),
    catalog_function<of_statistics<statistics_visible>>(3403, "pg_statistics_obj_is_visible",
                                                        oid::kBool, {oid::kOid}),
};

}  // namespace

std::span<const SystemRelation> statistics_object_tables() { return kStatisticsObjectTables; }
std::span<const FunctionInfo> statistics_object_functions() { return kStatisticsObjectFunctions; }

}  // namespace quorate::sql::system
