// Functions on transaction numbers and snapshots that need only their arguments.
#include <algorithm>

#include "values/functions/row_list.h"
#include "values/functions/type_calls.h"
#include "values/types/system/snapshots.h"

namespace quorate::sql {
namespace extended {
namespace {

template <auto kBound>
Result<Datum> snapshot_bound(EvalContext&, Args a) {
  return Datum::of_int(static_cast<int64_t>(SnapshotValue::open(a[0]).*kBound));
}

Result<std::unique_ptr<RowGenerator>> running_in_snapshot(EvalContext&, Args a) {
  const SnapshotValue s = SnapshotValue::open(a[0]);
  std::vector<Datum> rows;
  rows.reserve(s.running.size());
  for (const uint64_t xid : s.running) rows.push_back(Datum::of_int(static_cast<int64_t>(xid)));
  return std::make_unique<RowList>(std::move(rows));
}

Result<Datum> visible_in_snapshot(EvalContext&, Args a) {
  const auto xid = static_cast<uint64_t>(a[0].as_int());
  const SnapshotValue s = SnapshotValue::open(a[1]);
  return Datum::of_bool(xid < s.xmax && !std::ranges::binary_search(s.running, xid));
}

// Monitors ask for the age of the catalogs' frozen numbers. Those never age, since nothing wraps
// around.
Result<Datum> age_of_xid(EvalContext&, Args a) {
  constexpr int64_t kLastFrozenXid = 2;
  if (a[0].as_int() <= kLastFrozenXid) return Datum::of_int(0);
  return unimplemented("the age of a transaction").with_detail("The values of xmin have no order.");
}

constexpr FunctionInfo kXidFunctions[] = {
    // clang-format off
    pure(2945, "txid_snapshot_xmin", 20, {2970}, snapshot_bound<&SnapshotValue::xmin>),
    pure(2946, "txid_snapshot_xmax", 20, {2970}, snapshot_bound<&SnapshotValue::xmax>),
    {2947, "txid_snapshot_xip", 20, {2970}, Volatility::kImmutable, true, nullptr, running_in_snapshot},
    pure(2948, "txid_visible_in_snapshot", 16, {20, 2970}, visible_in_snapshot),
    pure(5062, "pg_snapshot_xmin", 5069, {5038}, snapshot_bound<&SnapshotValue::xmin>),
    pure(5063, "pg_snapshot_xmax", 5069, {5038}, snapshot_bound<&SnapshotValue::xmax>),
    {5064, "pg_snapshot_xip", 5069, {5038}, Volatility::kImmutable, true, nullptr, running_in_snapshot},
    pure(5065, "pg_visible_in_snapshot", 16, {5069, 5038}, visible_in_snapshot),
    {1181, "age", 23, {28}, Volatility::kStable, true, age_of_xid},
    {3939, "mxid_age", 23, {28}, Volatility::kStable, true, age_of_xid},
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> xid_functions() { return extended::kXidFunctions; }

}  // namespace quorate::sql
