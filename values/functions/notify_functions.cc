// The functions of LISTEN and NOTIFY. The session answers them.
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

template <Oid kOid>
Result<Datum> from_channels(EvalContext& ctx, std::span<const Datum> a) {
  if (ctx.session == nullptr) return unavailable("a session's function");
  return ctx.session->catalog_function(kOid, find_function(kOid)->name, a);
}

Result<std::unique_ptr<RowGenerator>> listening_channels(EvalContext& ctx,
                                                         std::span<const Datum> a) {
  ASSIGN_OR_RETURN(const Datum list, from_channels<3035>(ctx, a));
  std::vector<Datum> names = Array::open(list).values;
  for (Datum& name : names) name = name.own();
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(names), 1));
}

constexpr FunctionInfo kNotifyFunctions[] = {
    // clang-format off
    {3035, "pg_listening_channels", 25, {}, Volatility::kStable, true, nullptr, listening_channels},
    {3296, "pg_notification_queue_usage", 701, {}, Volatility::kVolatile, true, from_channels<3296>},
    {3036, "pg_notify", 2278, {25, 25}, Volatility::kVolatile, false, from_channels<3036>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> notify_functions() { return kNotifyFunctions; }

}  // namespace quorate::sql
