// What the function tables of this folder share.
#pragma once

#include "base/work_meter.h"
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/functions/type_calls.h"
#include "values/search/functions.h"
#include "values/types/array.h"
#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

using extended::Args;
using RowsResult = Result<std::unique_ptr<RowGenerator>>;
using oid::kBool, oid::kInt4, oid::kText, oid::kTextArray, oid::kTsquery, oid::kTsvector;

// The row of a strict function.
template <ScalarFn kFn>
constexpr FunctionInfo scalar(Oid oid, std::string_view name, Oid result, TypeList args,
                              Volatility volatility = Volatility::kImmutable) {
  return {oid, name, result, args, volatility, true, catching<kFn>};
}
template <SetFn kFn>
constexpr FunctionInfo table(Oid oid, std::string_view name, std::span<const OutColumn> columns,
                             TypeList args, Volatility volatility = Volatility::kImmutable) {
  FunctionInfo f{oid, name, oid::kRecord, args, volatility, true, nullptr, catching<kFn>};
  f.columns = columns;
  return f;
}
// For a function that calls read_query().
constexpr FunctionInfo running_queries(FunctionInfo f) {
  f.volatility = Volatility::kVolatile;
  f.runs_queries = true;
  return f;
}

inline Status read_query(EvalContext& context, const Datum& sql, const std::vector<Oid>& types,
                         const Status& mismatch, const RoutineCalls::RowReader& read) {
  if (context.session == nullptr || context.session->routines == nullptr)
    return unimplemented("a function that runs a query in this place");
  const auto check = [&](std::span<const Type> columns) {
    const auto stored = [](Type t) { return stored_as(t.oid); };
    return std::ranges::equal(columns, types, {}, stored) ? Status() : mismatch;
  };
  return context.session->routines->read_query(sql.as_bytes(), check, read);
}

inline RowsResult rows_of(std::vector<Datum> values, std::span<const OutColumn> columns) {
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(values), columns.size()));
}

}  // namespace quorate::sql::search
