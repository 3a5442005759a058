// tsm_system_rows: TABLESAMPLE system_rows (n), which takes n rows.
#include "values/extensions/available.h"

namespace quorate::sql {
namespace tsm_system_rows {
namespace {

Result<Datum> sample_size(EvalContext&, std::span<const Datum> a) {
  if (!a[0].is_null() && a[0].as_int() >= 0) return a[0];
  return invalid_argument(
      a[0].is_null() ? "TABLESAMPLE parameter cannot be null" : "sample size must not be negative",
      sqlstate::kInvalidTablesampleArgument);
}

// Volatile, so that a bad size fails only when the sample is taken.
constexpr FunctionInfo kFunctions[] = {
    {15760, "system_rows", oid::kInt8, {oid::kInt8}, Volatility::kVolatile, false, sample_size}};
constexpr SampleMethod kMethods[] = {{15760, kFunctions}};

}  // namespace
}  // namespace tsm_system_rows

ExtensionInfo tsm_system_rows_extension() {
  return {.name = "tsm_system_rows",
          .version = "1.0",
          .comment = "TABLESAMPLE method which accepts number of rows as a limit",
          .first_oid = 15760,
          .last_oid = 15769,
          .functions = tsm_system_rows::kFunctions,
          .sample_methods = tsm_system_rows::kMethods,
          .absent_functions = "system_rows"};
}

}  // namespace quorate::sql
