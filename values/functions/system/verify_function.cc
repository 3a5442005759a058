#include "values/functions/system/verify_function.h"

namespace quorate::sql {
namespace {

constexpr OutColumn kFindingColumns[] = {
    {"problem", 25}, {"table_name", 25}, {"object_name", 25}, {"key", 25}, {"detail", 25}};

// Not strict: no rows would say that all is well.
Result<std::unique_ptr<RowGenerator>> verify_tables(EvalContext& ctx, std::span<const Datum> a) {
  if (!a.empty() && a[0].is_null())
    return invalid_argument("the table to verify must not be null", sqlstate::kNullValueNotAllowed);
  if (ctx.session == nullptr || ctx.session->routines == nullptr)
    return unimplemented("quorate.verify() in this place");
  std::vector<Datum> args(a.begin(), a.end());
  args.push_back(Datum::of_int(kVerifyRoutine));
  return ctx.session->routines->call_set(ctx, args);
}

constexpr FunctionInfo kVerifyFunctions[] = {
    // clang-format off
    {13941, kVerifyName, 2249, {}, Volatility::kVolatile, false, nullptr, verify_tables, 0, false, 0, kFindingColumns},
    {13942, kVerifyName, 2249, {2205}, Volatility::kVolatile, false, nullptr, verify_tables, 0, false, 0, kFindingColumns},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> verify_functions() { return kVerifyFunctions; }

}  // namespace quorate::sql
