// quorate.raft_log() and quorate.range_of(). The session answers them.
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/record.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

constexpr OutColumn kRaftLogColumns[] = {
    {"term", 20},        {"index", 20},         {"kind", 25},
    {"description", 25}, {"committed", 16},     {"replicas", 1016},
    {"transaction", 25}, {"proposed_at", 1184}, {"bytes", 20}};

// The session gives the values of all rows as one record.
Result<std::unique_ptr<RowGenerator>> raft_log(EvalContext& ctx, std::span<const Datum> a) {
  if (ctx.session == nullptr) return unavailable("a session's function");
  ASSIGN_OR_RETURN(const Datum all, ctx.session->catalog_function(13855, "quorate.raft_log", a));
  std::vector<Datum> values;
  for (const RecordField& field : open_record(all)) values.push_back(field.value.own());
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(values), std::size(kRaftLogColumns)));
}

// The session gets the key's values as text, and reads them as the columns' types.
Result<Datum> range_of_row(EvalContext& ctx, std::span<const Datum> a) {
  if (ctx.session == nullptr) return unavailable("a session's function");
  std::vector<Datum> args{a[0]};
  for (size_t i = 1; i < a.size(); ++i)
    args.push_back(Datum::of_bytes(to_text(ctx.arg_types[i], a[i], ctx.io)));
  return ctx.session->catalog_function(13856, "quorate.range_of", args);
}

constexpr FunctionInfo kConsensusFunctions[] = {
    // clang-format off
    {13855, "quorate.raft_log", 2249, {20}, Volatility::kVolatile, true, nullptr, raft_log, 0, false, 0, kRaftLogColumns},
    {13856, "quorate.range_of", 20, {2205, 2276}, Volatility::kVolatile, true, range_of_row, nullptr, 2276, true},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> consensus_functions() { return kConsensusFunctions; }

}  // namespace quorate::sql
