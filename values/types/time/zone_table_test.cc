#include "values/types/time/zone_table.h"

#include <gtest/gtest.h>

#include "values/types/time/date_time.h"
#include "values/types/time/time_zone.h"

namespace quorate::sql {
namespace {

int64_t seconds(int64_t year, int month, int day, int hour = 0, int minute = 0) {
  return (days_from_civil(year, month, day) - days_from_civil(1970, 1, 1)) * 86400 + hour * 3600 +
         minute * 60;
}
int64_t micros(int64_t year, int month, int day, int hour, int minute = 0) {
  return seconds(year, month, day, hour, minute) * kMicrosPerSecond - kEpochMicros;
}

// A file of version 2 with one change, from "LMT" to "AAA" at 0, and a rule that follows.
Bytes zone_file(std::string_view rule) {
  const auto block = [](size_t time_bytes) {
    Bytes b = "TZif2";
    b.append(15, '\0');
    for (char n : {0, 0, 0, 1, 2, 8}) b.append({'\0', '\0', '\0', n});
    b.append(time_bytes, '\0');
    b.push_back('\1');
    b.append({'\0', '\0', '\0', '\x64', '\0', '\0'});
    b.append({'\0', '\0', '\x0e', '\x10', '\0', '\4'});
    b.append(BytesView("LMT\0AAA\0", 8));
    return b;
  };
  return block(4) + block(8) + "\n" + std::string(rule) + "\n";
}

TEST(ZoneTable, follows_its_rule_in_every_year) {
  std::optional<ZoneTable> t = ZoneTable::from_posix("EST5EDT,M3.2.0,M11.1.0");
  ASSERT_TRUE(t);
  for (int64_t year : {-4000, 1066, 2026, 2426, 9999, 200'026}) {
    EXPECT_EQ(t->at(seconds(year, 1, 15)).abbreviation, "EST") << year;
    EXPECT_EQ(t->at(seconds(year, 7, 15)).abbreviation, "EDT") << year;
  }
  EXPECT_EQ(t->at(seconds(2026, 3, 8, 7) - 1).seconds_east, -5 * 3600);
  EXPECT_EQ(t->at(seconds(2026, 3, 8, 7)).seconds_east, -4 * 3600);
  EXPECT_EQ(t->next_change(seconds(2026, 3, 8, 7)).time, seconds(2026, 11, 1, 6));
  EXPECT_FALSE(t->only_offset());
}

TEST(ZoneTable, takes_no_other_strings) {
  for (std::string_view text : {"", "EST", "EST5EDT,", "EST5EDT,M3.2.0", "EST5EDT,M13.2.0,M11.1.0",
                                "EST5EDT,M3.2.0,M11.1.0x", "<EST5", "EST999", "EST5:61"}) {
    EXPECT_FALSE(ZoneTable::from_posix(text)) << text;
  }
  EXPECT_EQ(ZoneTable::from_posix("<+02>-2")->only_offset(), 7200);
  EXPECT_EQ(ZoneTable::from_posix("+05:30")->only_offset(), -19800);
}

TEST(ZoneTable, reads_a_file_and_the_rule_at_its_end) {
  std::optional<ZoneTable> t = ZoneTable::from_file(zone_file("AAA-1BBB,J60/0,J300/0"));
  ASSERT_TRUE(t);
  EXPECT_EQ(t->at(-1).seconds_east, 100);
  EXPECT_EQ(t->at(0).abbreviation, "AAA");
  for (int64_t year : {1971, 2040, 2371, 2800})
    EXPECT_EQ(t->at(seconds(year, 7, 1)).abbreviation, "BBB") << year;
  // Without a rule of its own the last change counts for ever.
  EXPECT_EQ(ZoneTable::from_file(zone_file(""))->at(seconds(3000, 7, 1)).abbreviation, "AAA");
}

TEST(ZoneTable, damaged_files_are_none) {
  const Bytes whole = zone_file("AAA-1");
  for (size_t size = 0; size + 8 < whole.size(); ++size)
    EXPECT_FALSE(ZoneTable::from_file(whole.substr(0, size))) << size;
  for (size_t i = 0; i < whole.size(); ++i) {
    Bytes damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] ^ 0xff);
    std::optional<ZoneTable> t = ZoneTable::from_file(damaged);
    if (t) t->next_change(0);
  }
}

TEST(TimeZone, local_times_around_changes) {
  std::shared_ptr<const TimeZone> zone = find_time_zone("EST5EDT,M3.2.0,M11.1.0");
  ASSERT_NE(zone, nullptr);
  EXPECT_EQ(zone->offset_at_local(micros(2026, 3, 8, 2, 30)), -5 * 3600);   // left out
  EXPECT_EQ(zone->offset_at_local(micros(2026, 11, 1, 1, 30)), -5 * 3600);  // twice
  EXPECT_EQ(zone->offset_at_local(micros(2026, 11, 1, 0, 59)), -4 * 3600);
}

TEST(TimeZone, names_stay_inside_of_their_folder) {
  for (std::string_view name : {"../../../etc/passwd", "/etc/passwd", "Europe/../UTC", "Europe",
                                "Europe/", "", ".", "zone.tab"}) {
    EXPECT_EQ(find_time_zone(name), nullptr) << name;
  }
}

}  // namespace
}  // namespace quorate::sql
