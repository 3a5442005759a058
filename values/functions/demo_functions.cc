#include "values/functions/demo_functions.h"

#include <algorithm>

namespace quorate::sql {
namespace {

template <Oid kOid>
Result<Datum> control_demo(EvalContext& ctx, std::span<const Datum> args) {
  return ctx.session->catalog_function(kOid, find_function(kOid)->name, args);
}

constexpr FunctionInfo kDemoFunctions[] = {
    {13860, "quorate.kill", 25, {20}, Volatility::kVolatile, true, control_demo<13860>},
    {13861, "quorate.start", 25, {20}, Volatility::kVolatile, true, control_demo<13861>},
    {13862, "quorate.pause", 25, {20}, Volatility::kVolatile, true, control_demo<13862>},
    {13863, "quorate.resume", 25, {20}, Volatility::kVolatile, true, control_demo<13863>},
    {13864, "quorate.cut", 25, {20, 20}, Volatility::kVolatile, true, control_demo<13864>},
    {13865, "quorate.cut", 25, {20, 20, 25}, Volatility::kVolatile, true, control_demo<13865>},
    {13866, "quorate.isolate", 25, {20}, Volatility::kVolatile, true, control_demo<13866>},
    {13867, "quorate.delay", 25, {20, 20, 1186}, Volatility::kVolatile, true, control_demo<13867>},
    {13868, "quorate.clock", 25, {20, 1186}, Volatility::kVolatile, true, control_demo<13868>},
    {13869, "quorate.fill", 25, {20}, Volatility::kVolatile, true, control_demo<13869>},
    {13870, "quorate.unfill", 25, {20}, Volatility::kVolatile, true, control_demo<13870>},
    {13871, "quorate.heal", 25, {}, Volatility::kVolatile, true, control_demo<13871>},
    {13872, "quorate.heal", 25, {20, 20}, Volatility::kVolatile, true, control_demo<13872>},
    {13873, "quorate.add", 25, {}, Volatility::kVolatile, true, control_demo<13873>},
    {13874, "quorate.drain", 25, {20}, Volatility::kVolatile, true, control_demo<13874>},
    {13875, "quorate.status", 25, {}, Volatility::kVolatile, true, control_demo<13875>},
    {13876, "quorate.state", 114, {}, Volatility::kVolatile, true, control_demo<13876>},
};

}  // namespace

std::span<const FunctionInfo> demo_functions() { return kDemoFunctions; }

bool is_demo_function(std::string_view name) {
  return name.starts_with("quorate.") &&
         std::ranges::count(kDemoFunctions, name, &FunctionInfo::name) > 0;
}

}  // namespace quorate::sql
