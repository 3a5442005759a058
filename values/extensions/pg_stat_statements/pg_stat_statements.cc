// pg_stat_statements. The views and the function are built in. The extension adds their names to its
// schema.
#include "values/extensions/available.h"

namespace quorate::sql {
namespace {

Result<Datum> reset_statements(EvalContext& ctx, std::span<const Datum> a) {
  return find_function(13790)->fn(ctx, a);
}

// clang-format off
constexpr FunctionInfo kStatStatements[] = {
    {13791, "pg_stat_statements_reset", 2278, {26, 26, 20}, Volatility::kVolatile, true, reset_statements, nullptr, 0, false, 3, {}, true},
};
// clang-format on

}  // namespace

ExtensionInfo pg_stat_statements_extension() {
  return {.name = "pg_stat_statements",
          .version = "1.10",
          .comment = "track planning and execution statistics of all SQL statements executed",
          .first_oid = 13791,
          .last_oid = 13791,
          .functions = kStatStatements,
          .absent_functions = "pg_stat_statements"};
}

}  // namespace quorate::sql
