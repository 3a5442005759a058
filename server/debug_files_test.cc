// What the log in a bug report may hold.
#include "server/debug_files.h"

#include <gmock/gmock.h>

namespace quorate::server {
namespace {

TEST(DebugFiles, the_log_has_no_statements_and_no_values) {
  for (const char* line :
       {"session 7: statement: SELECT secret", "audit: statement role=secret",
        "defect: x; in: SELECT secret; stack: y", "job 1: invalid input \"a\"secret\"b\" here",
        "job 1: Key (id)=(secret) exists", "job 1: Failing row contains (secret)",
        "job 1: value \"secret\nsecret\"", "job 1: \"secret", "job 1: \"a\"secret=(\"",
        "job 1 is held up: SQLSTATE P0001: \"card secret\\nsecret\"",
        "r5: recovered as r5 [\\x10secret, \\x11) gen 2", "upkeep: no range for key secret"})
    EXPECT_THAT(without_user_data(line), testing::Not(testing::HasSubstr("secret"))) << line;
  EXPECT_EQ(without_user_data("r1: n3 leads in term 8"), "r1: n3 leads in term 8");
  EXPECT_EQ(without_user_data("could not open \"x\": gone"), "could not open \"...\": gone");
}

TEST(DebugFiles, the_log_keeps_its_last_megabyte_and_passes_all_on) {
  struct Counting : LogSink {
    void write(LogLevel, std::string_view, std::string_view) override { ++lines; }
    int lines = 0;
  } next;
  RecentLog log(next);
  for (int i = 0; i < 2000; ++i)
    log.write(LogLevel::kInfo, "", fmt::format("line {} {}", i, std::string(1000, 'x')));
  EXPECT_EQ(next.lines, 2000);
  EXPECT_LE(log.text().size(), 1u << 20);
  EXPECT_THAT(log.text(), testing::HasSubstr("INFO [] line 1999 "));
}

}  // namespace
}  // namespace quorate::server
