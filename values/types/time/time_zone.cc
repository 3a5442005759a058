#include "values/types/time/time_zone.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "base/zone_files.h"
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/time/date_time.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/time/zone_abbreviations.h"
#include "values/types/time/zone_table.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql {
namespace {

constexpr int64_t kEpochSeconds = kEpochMicros / kMicrosPerSecond;
constexpr int64_t kDaySeconds = 86400;
// More than the database has. What comes later (POSIX strings) is made each time.
constexpr size_t kZonesMax = 1024;
constexpr size_t kZoneNameBytesMax = 255;  // as in PostgreSQL

int64_t unix_seconds(int64_t micros) {
  const int64_t s = micros / kMicrosPerSecond;
  return (micros % kMicrosPerSecond < 0 ? s - 1 : s) + kEpochSeconds;
}

// All zones are tables.
class TableZone final : public TimeZone {
 public:
  TableZone(std::string name, ZoneTable table) : name_(std::move(name)), table_(std::move(table)) {}

  const std::string& name() const override { return name_; }
  const ZoneTable& table() const { return table_; }
  ZoneOffset at_utc(int64_t micros) const override {
    const ZonePeriod& p = table_.at(unix_seconds(micros));
    return {p.seconds_east, p.abbreviation, p.is_dst};
  }
  int32_t offset_at_local(int64_t micros) const override {
    return resolve_local(micros).seconds_east;
  }

  // What an abbreviation of this zone meant at a time. Where the zone does not know it, the zone's
  // own offset.
  ZoneOffset abbreviated_at_utc(std::string_view abbreviation, int64_t micros) const {
    const ZonePeriod* p = table_.meaning_of(abbreviation, unix_seconds(micros));
    return p != nullptr ? ZoneOffset{p->seconds_east, p->abbreviation, p->is_dst} : at_utc(micros);
  }
  int32_t abbreviated_at_local(std::string_view abbreviation, int64_t micros) const {
    const Resolved own = resolve_local(micros);
    const ZonePeriod* p = table_.meaning_of(abbreviation, own.unix_seconds);
    return p != nullptr ? p->seconds_east : own.seconds_east;
  }

 private:
  struct Resolved {
    int32_t seconds_east;
    int64_t unix_seconds;
  };
  Resolved resolve_local(int64_t micros) const {
    // Offsets are less than a day and changes further apart than two: the first change after the
    // day before is the only one that can matter.
    const int64_t local = unix_seconds(micros);
    const ZoneTable::Change change = table_.next_change(local - kDaySeconds);
    const Resolved before{change.before->seconds_east, local - change.before->seconds_east};
    if (change.after == nullptr) return before;
    const Resolved after{change.after->seconds_east, local - change.after->seconds_east};
    if (before.unix_seconds < change.time && after.unix_seconds < change.time) return before;
    if (before.unix_seconds > change.time && after.unix_seconds >= change.time) return after;
    return before.unix_seconds > after.unix_seconds ? before : after;
  }

  std::string name_;
  ZoneTable table_;
};

const TableZone& table_zone(const TimeZone& zone) { return static_cast<const TableZone&>(zone); }

std::shared_ptr<const TimeZone> load_time_zone(std::string_view name) {
  if (name.size() > kZoneNameBytesMax) return nullptr;
  // GMT needs no file.
  if (!equals_ignoring_case(name, "gmt")) {
    if (std::optional<ZoneFile> file = read_zone_file(name)) {
      if (std::optional<ZoneTable> table = ZoneTable::from_file(file->content))
        return std::make_shared<TableZone>(std::move(file->name), std::move(*table));
    }
  }
  std::string posix = ascii_upper(name);
  std::optional<ZoneTable> table = ZoneTable::from_posix(posix == "GMT" ? "GMT0" : posix);
  // A host without the database still knows UTC.
  if (!table && posix == "UTC") table = ZoneTable::from_posix("UTC0");
  if (!table) return nullptr;
  return std::make_shared<TableZone>(std::move(posix), std::move(*table));
}

const ZoneAbbreviation* known_abbreviation(std::string_view text) {
  if (text.size() > kZoneNameBytesMax) return nullptr;
  const std::string word = ascii_lower(text);
  const auto* end = std::end(kZoneAbbreviations);
  const auto* it =
      std::lower_bound(std::begin(kZoneAbbreviations), end, word,
                       [](const ZoneAbbreviation& a, const std::string& w) { return a.name < w; });
  return it != end && it->name == word ? it : nullptr;
}

}  // namespace

std::shared_ptr<const TimeZone> fixed_time_zone(int32_t seconds_east) {
  const int32_t a = std::abs(seconds_east);
  std::string text = fmt::format("{:02}", a / 3600);
  if (a % 3600 != 0) text += fmt::format(":{:02}", a / 60 % 60);
  if (a % 60 != 0) text += fmt::format(":{:02}", a % 60);
  return find_time_zone(seconds_east < 0 ? fmt::format("<-{}>+{}", text, text)
                                         : fmt::format("<+{}>-{}", text, text));
}

std::shared_ptr<const TimeZone> find_time_zone(std::string_view name) {
  // AT TIME ZONE asks row by row, and a zone is a file.
  thread_local std::map<std::string, std::shared_ptr<const TimeZone>, std::less<>> known;
  if (auto it = known.find(name); it != known.end()) return it->second;
  std::shared_ptr<const TimeZone> zone = load_time_zone(name);
  if (zone == nullptr) return nullptr;
  if (known.size() >= kZonesMax) known.clear();
  known.emplace(name, zone);
  return zone;
}

std::optional<ZoneText> ZoneText::find_abbreviation(std::string_view text) {
  const ZoneAbbreviation* a = known_abbreviation(text);
  if (a == nullptr) return std::nullopt;
  ZoneText out;
  if (a->zone.empty()) {
    out.fixed_ = a->seconds_east;
    out.is_dst_ = a->is_dst;
    return out;
  }
  out.abbreviation_ = ascii_upper(text);
  out.zone_ = find_time_zone(a->zone);
  if (out.zone_ == nullptr) return std::nullopt;
  return out;
}

std::optional<ZoneText> ZoneText::find(std::string_view text) {
  if (std::optional<ZoneText> known = find_abbreviation(text)) return known;
  ZoneText out;
  out.zone_ = find_time_zone(text);
  if (out.zone_ == nullptr) return std::nullopt;
  return out;
}

ZoneOffset ZoneText::at_utc(int64_t micros) const {
  if (fixed_) return {*fixed_, {}, is_dst_};
  return abbreviation_.empty() ? zone_->at_utc(micros)
                               : table_zone(*zone_).abbreviated_at_utc(abbreviation_, micros);
}

int32_t ZoneText::offset_at_local(int64_t micros) const {
  if (fixed_) return *fixed_;
  return abbreviation_.empty() ? zone_->offset_at_local(micros)
                               : table_zone(*zone_).abbreviated_at_local(abbreviation_, micros);
}

std::optional<int32_t> only_offset(const TimeZone& zone) {
  return table_zone(zone).table().only_offset();
}

ZoneOffset zone_offset_at_utc(const TimeZone* zone, int64_t micros) {
  return zone == nullptr ? ZoneOffset{0, "UTC", false} : zone->at_utc(micros);
}
int32_t zone_offset_at_local(const TimeZone* zone, int64_t micros) {
  return zone == nullptr ? 0 : zone->offset_at_local(micros);
}

}  // namespace quorate::sql
