// A zone as it stands in a date's text or as an argument of a function.
#pragma once

#include <optional>

#include "values/types/time/time_zone.h"

namespace quorate::sql {

// Unlike in SET TIME ZONE an abbreviation of PostgreSQL's set "Default" comes first ("CET" is +01 all
// the year), and only then a zone's name.
class ZoneText {
 public:
  // Nothing where neither is known.
  static std::optional<ZoneText> find(std::string_view text);
  // Only abbreviations.
  static std::optional<ZoneText> find_abbreviation(std::string_view text);

  ZoneOffset at_utc(int64_t micros) const;
  int32_t offset_at_utc(int64_t micros) const { return at_utc(micros).seconds_east; }
  int32_t offset_at_local(int64_t micros) const;
  const std::optional<int32_t>& fixed() const { return fixed_; }
  bool is_dst() const { return is_dst_; }  // of a fixed one: "CEST"
  // Null where the offset is fixed.
  const std::shared_ptr<const TimeZone>& zone() const { return zone_; }

 private:
  std::optional<int32_t> fixed_;  // seconds east
  bool is_dst_ = false;
  std::string abbreviation_;  // one whose meaning has changed over time: upper case
  std::shared_ptr<const TimeZone> zone_;
};

// The offset, where the zone has never had another.
std::optional<int32_t> only_offset(const TimeZone& zone);

// The offset of a numeric zone ("+02" is east of Greenwich), an abbreviation or a zone's name at a
// local time, as in a date's text.
Result<int32_t> literal_zone_offset(std::string_view zone, int64_t local);

}  // namespace quorate::sql
