#include "values/types/system/snapshots.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "base/work_meter.h"

namespace quorate::sql {
namespace {

SnapshotValue take_snapshot(WireReader& in) {
  uint64_t count = in.number(4);
  SnapshotValue s{in.number(8), in.number(8), {}};
  for (; count > 0 && !in.overrun; --count) {
    count_work(kItemWork);
    s.running.push_back(in.number(8));
  }
  return s;
}

// None if it is no snapshot.
std::optional<Datum> snapshot_datum(SnapshotValue s) {
  const auto is_number = [](uint64_t xid) { return static_cast<uint32_t>(xid) != 0; };
  if (!is_number(s.xmin) || !is_number(s.xmax) || s.xmax < s.xmin ||
      !std::ranges::is_sorted(s.running) ||
      (!s.running.empty() && (s.running.front() < s.xmin || s.running.back() >= s.xmax)))
    return std::nullopt;
  s.running.erase(std::unique(s.running.begin(), s.running.end()), s.running.end());
  return s.datum();
}

Result<Datum> snapshot_input(Type, std::string_view text, const IoContext&) {
  TextReader in{text};
  const auto take = [&in](uint64_t* xid) {
    count_work(kItemWork);
    return !in.at_end() && in.take_number(10, xid);
  };
  SnapshotValue s;
  bool read = take(&s.xmin) && in.take(':') && take(&s.xmax) && in.take(':');
  while (read && !in.rest.empty())
    read = take(&s.running.emplace_back()) && (in.take(',') || in.rest.empty());
  const std::optional<Datum> v = read ? snapshot_datum(std::move(s)) : std::nullopt;
  if (!v) return invalid_syntax(oid::kPgSnapshot, text);
  return *v;
}

void snapshot_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  const SnapshotValue s = SnapshotValue::open(v);
  out += fmt::format("{}:{}:", s.xmin, s.xmax);
  for (const uint64_t xid : s.running) {
    count_work(kItemWork);
    const fmt::format_int digits(xid);
    out.append(digits.data(), digits.size()).push_back(',');
  }
  if (!s.running.empty()) out.pop_back();
}

Result<Datum> snapshot_receive(Type, WireReader& in, const IoContext&) {
  const std::optional<Datum> v = snapshot_datum(take_snapshot(in));
  if (!v) return invalid_binary("invalid external pg_snapshot data");
  return *v;
}

}  // namespace

SnapshotValue SnapshotValue::open(const Datum& v) {
  WireReader in{v.as_bytes()};
  return take_snapshot(in);
}

Datum SnapshotValue::datum() const {
  Bytes out = big_endian(running.size(), 4) + big_endian(xmin, 8) + big_endian(xmax, 8);
  for (const uint64_t xid : running) {
    count_work(kItemWork);
    out += big_endian(xid, 8);
  }
  return Datum::of_bytes(std::move(out));
}

const TypeOps kSnapshotOps = {snapshot_input, snapshot_output, snapshot_receive, nullptr, false};

}  // namespace quorate::sql
