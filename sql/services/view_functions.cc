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
  std::ranges::find(system::server_tables(), kView, &system::SystemRelation::oid)
      ->fill({*catalog, session.state.database, nullptr, &session.eval, &services}, &rows);
  std::vector<Datum> values;
  for (const system::Row& row : rows.take()) values.insert(values.end(), row.begin(), row.end());
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), kWidth));
}

template <Oid kView, size_t kWidth>
constexpr FunctionInfo view_function(Oid oid, std::string_view name,
                                     const OutColumn (&columns)[kWidth]) {
  return session_function<rows_of_view<kView, kWidth>>(
      oid, name, oid::kRecord, {}, {.volatility = Volatility::kStable, .columns = columns});
}

constexpr OutColumn kSettingColumns[] = {
    {"name", oid::kText},       {"setting", oid::kText},        {"unit", oid::kText},
    {"category", oid::kText},   {"short_desc", oid::kText},     {"extra_desc", oid::kText},
    {"context", oid::kText},    {"vartype", oid::kText},        {"source", oid::kText},
    {"min_val", oid::kText},    {"max_val", oid::kText},        {"enumvals", oid::kTextArray},
    {"boot_val", oid::kText},   {"reset_val", oid::kText},      {"sourcefile", oid::kText},
    {"sourceline", oid::kInt4}, {"pending_restart", oid::kBool}};
constexpr OutColumn kZoneNameColumns[] = {{"name", oid::kText},
                                          {"abbrev", oid::kText},
                                          {"utc_offset", oid::kInterval},
                                          {"is_dst", oid::kBool}};
constexpr OutColumn kZoneAbbreviationColumns[] = {
    {"abbrev", oid::kText}, {"utc_offset", oid::kInterval}, {"is_dst", oid::kBool}};

constexpr OutColumn kSequenceParameterColumns[] = {
    {"start_value", oid::kInt8}, {"minimum_value", oid::kInt8}, {"maximum_value", oid::kInt8},
    {"increment", oid::kInt8},   {"cycle_option", oid::kBool},  {"cache_size", oid::kInt8},
    {"data_type", oid::kOid}};

RowsResult sequence_parameters(SessionServices& services, Args args) {
  const SessionContext& session = services.session;
  const CatalogPtr catalog = session.present();
  const SequencePtr s = DatabaseCatalog(*catalog, session.state.database)
                            .sequence(static_cast<Oid>(args[0].as_int()));
  if (s == nullptr)
    return not_found(fmt::format("sequence with OID {} does not exist", args[0].as_int()),
                     sqlstate::kUndefinedTable);
  RETURN_IF_ERROR(
      session.require(s->oid, privilege::kSelect | privilege::kUpdate | privilege::kUsage));
  using system::num;
  const system::Row row{num(s->start),          num(s->min),   num(s->max), num(s->increment),
                        system::flag(s->cycle), num(s->cache), num(s->type)};
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(row, row.size()));
}

constexpr FunctionInfo kViewFunctions[] = {
    session_function<sequence_parameters>(
        3078, "pg_sequence_parameters", oid::kRecord, {oid::kOid},
        {.volatility = Volatility::kStable, .columns = kSequenceParameterColumns}),
    view_function<12021>(2084, "pg_show_all_settings", kSettingColumns),
    view_function<12025>(2856, "pg_timezone_names", kZoneNameColumns),
    view_function<12024>(2599, "pg_timezone_abbrevs", kZoneAbbreviationColumns),
};

}  // namespace

std::span<const FunctionInfo> view_functions() { return kViewFunctions; }

}  // namespace quorate::sql
