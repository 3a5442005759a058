// tests/e2e/random/random_settings.py compares the settings with PostgreSQL's. These tests cover
// what it cannot: values that release 0.3 stored must keep their meaning, also through a dump.
#include "sql/settings/settings.h"

#include <gtest/gtest.h>

namespace quorate::sql {
namespace {

TEST(StoredSettings, keep_the_meaning_that_they_had) {
  Settings settings;
  const auto stored = [&](std::string_view name, std::string_view value) {
    EXPECT_TRUE(settings.set(name, value, false, SettingInput::kCatalog).ok());
    return settings.show(name)->value;
  };
  EXPECT_EQ(stored("statement_timeout", "010s"), "10s");
  EXPECT_EQ(stored("lock_timeout", "0.001h"), "3600ms");
  EXPECT_EQ(stored("role", "NONE"), "none");
  stored("search_path", "Acme,b");
  EXPECT_EQ(settings.typed().search_path, (std::vector<std::string>{"acme", "b"}));
}

TEST(StoredSettings, are_read_and_shown_although_a_statement_may_no_longer_give_them) {
  Settings settings;
  const auto check = [&](const std::string& name, const std::string& old, const std::string& now) {
    EXPECT_EQ(stored_setting_text(name, old), name + "=" + now);
    const Result<Settings::Shown> read = settings.check(name, {&old, 1}, SettingInput::kCatalog);
    ASSERT_TRUE(read.ok()) << name;
    EXPECT_EQ(read->value, settings.check(name, {&now, 1})->value);
  };
  check("synchronous_commit", "F", "false");
  check("constraint_exclusion", "of", "off");
  check("default_tablespace", "PG_Default", "pg_default");
  check("TimeZone", "JST", "<+09>-09");
}

TEST(StoredSettings, are_respelled_only_where_the_catalog_would_misread_them) {
  Settings settings;
  const auto to_store = [&](std::string_view name, const std::string& value) {
    return settings.check_for_catalog(name, {&value, 1})->value;
  };
  EXPECT_EQ(to_store("statement_timeout", "1.5min"), "1.5min");
  EXPECT_EQ(to_store("statement_timeout", "010s"), "8s");
  EXPECT_EQ(to_store("work_mem", "0.1GB"), "102MB");
}

TEST(StoredSettings, are_shown_so_that_a_dump_means_the_same) {
  EXPECT_EQ(stored_setting_text("search_path", "Acme,\"B\""), "search_path=acme, \"B\"");
  EXPECT_EQ(stored_setting_text("search_path", ""), "search_path=\"\"");
  EXPECT_EQ(stored_setting_text("search_path", "a,\"B\""), "search_path=a,\"B\"");
  EXPECT_EQ(stored_setting_text("app.name", "Acme"), "app.name=Acme");
}

}  // namespace
}  // namespace quorate::sql
