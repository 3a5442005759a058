#include "sim/workloads/shown_backups.h"

#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>

namespace quorate::sim {

namespace {
constexpr char kShownTime[] = "%Y-%m-%d %H:%M:%E*S%Ez";
}  // namespace

int64_t shown_micros(const std::string& time) {
  absl::Time parsed;
  CHECK(absl::ParseTime(kShownTime, time, &parsed, nullptr));
  return absl::ToUnixMicros(parsed);
}

std::string shown_time(int64_t micros) {
  return absl::FormatTime(kShownTime, absl::FromUnixMicros(micros), absl::UTCTimeZone());
}

ShownBackups shown_backups(const check::SqlAnswer& answer) {
  ShownBackups out;
  for (const auto& row : answer.rows)
    out.push_back({*row.at(2), shown_micros(*row.at(3)), shown_micros(*row.at(4))});
  std::ranges::stable_sort(out, {}, &ShownBackup::to);
  return out;
}

std::string broken_promise(const ShownBackups& listed, std::span<const ShownBackup> promised,
                           int64_t retention) {
  const auto full = std::ranges::find(listed, "full", &ShownBackup::kind);
  if (full == listed.end() || std::ranges::min(listed, {}, &ShownBackup::from).from < full->from)
    return "the list does not begin with a full backup";
  const bool may_expire = retention > 0 && listed.back().to - full->from >= retention;
  for (const ShownBackup& promise : promised) {
    const int64_t from = may_expire ? std::max(promise.from, full->from) : promise.from;
    const auto covers = [&](const ShownBackup& b) { return b.from <= from && promise.to <= b.to; };
    if (from <= promise.to && std::ranges::none_of(listed, covers))
      return fmt::format("the {} backup from {} to {} was promised and is not listed", promise.kind,
                         shown_time(from), shown_time(promise.to));
  }
  return {};
}

}  // namespace quorate::sim
