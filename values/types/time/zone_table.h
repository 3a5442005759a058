// When a time zone's offset changes: the content of a TZif file (RFC 8536) or of a POSIX TZ string.
// Times are seconds since 1970-01-01 UTC.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace quorate::sql {

// What counts between two changes.
struct ZonePeriod {
  int32_t seconds_east = 0;
  bool is_dst = false;
  std::string abbreviation;  // "CET"
  // False where the file has it only as the end of a longer one ("HST" of "AHST"): PostgreSQL does
  // not find such an abbreviation when it looks for its meaning.
  bool findable = true;
};

class ZoneTable {
 public:
  // The rule at the file's end is followed for all later years. Nothing where the file is none, or
  // counts leap seconds.
  static std::optional<ZoneTable> from_file(BytesView content);
  // "EST5EDT,M3.2.0,M11.1.0", "<+02>-2", "UTC+3": offsets count westward. Without rules summer time
  // has those of the United States.
  static std::optional<ZoneTable> from_posix(std::string_view text);

  const ZonePeriod& at(int64_t time) const;
  // The first change after a time; `after` is null where none follows.
  struct Change {
    const ZonePeriod* before = nullptr;
    const ZonePeriod* after = nullptr;
    int64_t time = 0;
  };
  Change next_change(int64_t time) const;
  // The period with this abbreviation (upper case) that counted at the time or last before it, else
  // the first later one; null where the zone never had it.
  const ZonePeriod* meaning_of(std::string_view abbreviation, int64_t time) const;
  // The offset, where the zone has never had another.
  std::optional<int32_t> only_offset() const;

 private:
  size_t add_period(ZonePeriod period);
  void extend(const ZoneTable& rule);
  // Brings a time into the table's span where its changes repeat, and says by how much.
  int64_t fold(int64_t* time) const;
  // How many changes are not later than a time.
  size_t changes_until(int64_t time) const;
  const ZonePeriod& first_standard() const;

  std::vector<ZonePeriod> periods_;
  std::vector<int64_t> times_;  // of the changes, ascending
  std::vector<uint8_t> types_;  // what counts from each of them on: an index of periods_
  uint8_t initial_ = 0;         // what counts before the first
  bool repeats_back_ = false, repeats_ahead_ = false;  // every 400 years, beyond the table
};

}  // namespace quorate::sql
