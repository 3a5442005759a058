// The functions behind some of PostgreSQL's system views. Here the view comes first.
#include "sql/services/functions.h"
#include "sql/system/rows.h"
#include "values/functions/row_list.h"

namespace quorate::sql {
namespace {

template <Oid kView, size_t kWidth>
RowsResult rows_of_view(SessionServices& services, Args) {
  SessionContext& session = services.session;
  const CatalogPtr catalog = session.present();
  system::Rows rows(kWidth);
  std::ranges::find(system::server_tables(), kView, &system::SystemRelation::oid)->fill({*catalog, session.state.database, nullptr, &session.eval, &services}, &rows);
  std::vector<Datum> values;
  for (const system::Row& row : rows.take()) values.insert(values.end(), row.begin(), row.end());
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), kWidth));
}

template <Oid kView, size_t kWidth>
constexpr FunctionInfo view_function(Oid oid, std::string_view name, const OutColumn (&columns)[kWidth]) {
  return session_function<rows_of_view<kView, kWidth>>(oid, name, oid::kRecord, {}, {.volatility = Volatility::kStable, .columns = columns});
}

constexpr OutColumn kSettingColumns[] = {{"name", oid::kText}, {"setting", oid::kText}, {"unit", oid::kText}, {"category", oid::kText}, {"short_desc", oid::kText}, {"extra_desc", oid::kText}, {"context", oid::kText}, {"vartype", oid::kText}, {"source", oid::kText}, {"min_val", oid::kText}, {"max_val", oid::kText}, {"enumvals", oid::kTextArray}, {"boot_val", oid::kText}, {"reset_val", oid::kText}, {"sourcefile", oid::kText}, {"sourceline", oid::kInt4}, {"pending_restart", oid::kBool}};
constexpr OutColumn kZoneNameColumns[] = {{"name", oid::kText}, {"abbrev", oid::kText}, {"utc_offset", oid::kInterval}, {"is_dst", oid::kBool}};
constexpr OutColumn kZoneAbbreviationColumns[] = {{"abbrev", oid::kText}, {"utc_offset", oid::kInterval}, {"is_dst", oid::kBool}};

constexpr FunctionInfo kViewFunctions[] = {
    view_function<12021>(2084, "pg_show_all_settings", kSettingColumns),
    view_function<12025>(2856, "pg_timezone_names", kZoneNameColumns),
    view_function<12024>(2599, "pg_timezone_abbrevs", kZoneAbbreviationColumns),
};

}  // namespace

std::span<const FunctionInfo> view_functions() { return kViewFunctions; }

}  // namespace quorate::sql
