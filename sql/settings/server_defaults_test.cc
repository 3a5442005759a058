#include "sql/settings/server_defaults.h"

#include "base/testing/golden.h"

namespace quorate::sql {
namespace {

TEST(ServerDefaults, the_row_is_frozen) {
  expect_golden(SystemSettings{.reloaded_at = 3, .values = {{"a.b", "c"}}}, "01060103612e620163");
}

TEST(ServerDefaults, keep_the_later_row_and_pass_over_what_is_invalid) {
  ServerDefaults defaults;
  defaults.learn(
      Timestamp(2),
      encode(SystemSettings{.values = {{"work_mem", "2MB"}, {"TimeZone", "Nowhere/Land"}}}));
  defaults.learn(Timestamp(1), encode(SystemSettings{.values = {{"work_mem", "1MB"}}}));
  Settings settings;
  defaults.apply_to(&settings);
  EXPECT_EQ(settings.find("work_mem"), "2MB");
  EXPECT_EQ(settings.find("TimeZone"), "UTC");
  defaults.learn(Timestamp(3), "damaged");
  defaults.apply_to(&settings);
  EXPECT_EQ(settings.source("work_mem"), SettingSource::kDefault);
}

TEST(ServerDefaults, no_setting_is_in_both_tables) {
  for (const SettingInfo& info : unused_settings())
    EXPECT_EQ(find_setting(info.name), &info) << info.name;
}

}  // namespace
}  // namespace quorate::sql
