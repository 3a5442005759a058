// Random patterns and texts with what PostgreSQL 15 answered (testdata/regex.tsv): the place and
// text of the match, then each group, ~ for one that took no part. Blanks stand as in COPY's text
// format.
#include "values/functions/regex/regex.h"

#include <gtest/gtest.h>

#include <fstream>

#include "base/memory.h"
#include "base/testing/source_path.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scalar_io.h"

namespace quorate::sql {
namespace {

std::vector<std::string> regex_cells(const std::string& line) {
  std::vector<std::string> out(1);
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\t') {
      out.emplace_back();
    } else if (line[i] == '\\') {
      const char c = line[++i];
      out.back().push_back(c == 'n' ? '\n' : c == 't' ? '\t' : c);
    } else {
      out.back().push_back(line[i]);
    }
  }
  return out;
}

std::string answer(std::string_view pattern, std::string_view text) {
  auto regex = Regex::compile(pattern, {});
  if (!regex.ok()) {
    const std::string& message = regex.status().message();
    return "!" + message.substr(message.find(": ") + 2);
  }
  std::vector<RegexSpan> spans((*regex)->captures() + 1);
  const bool found = (*regex)->find(text, 0, spans);
  EXPECT_EQ((*regex)->matches(text), found);
  if (!found) return "none";
  std::string out = fmt::format("{}:", utf8_length(text.substr(0, spans[0].begin)) + 1);
  for (const RegexSpan& s : spans)
    out += (&s == spans.data() ? "" : "|") + (s.matched() ? std::string(s.in(text)) : "~");
  return out;
}

// Ends the work after so many units.
struct CancelAfter final : WorkMeter {
  explicit CancelAfter(int64_t units) { left = units; }
  int64_t look() override { throw Refusal(cancelled("cancelled")); }
  void run_apart(absl::AnyInvocable<void()> work) override { work(); }
  void discard(absl::AnyInvocable<void()>) override {}
};

TEST(Regex, is_still_usable_after_a_cancel_at_any_point) {
  const std::string_view text = "xaabbc";
  int cancels = 0;
  for (int64_t units = 0;; units += 8, ++cancels) {
    auto regex = Regex::compile("(a{1,3})((b|d)*)(?=c)", {});
    std::vector<RegexSpan> spans((*regex)->captures() + 1);
    CancelAfter meter(units);
    const Result<bool> first = interruptibly([&]() -> Result<bool> {
      const Metered metered(&meter);
      return (*regex)->find(text, 0, spans);
    });
    ASSERT_TRUE((*regex)->find(text, 0, spans));
    ASSERT_EQ(spans[1].in(text), "aa");
    ASSERT_EQ(spans[2].in(text), "bb");
    if (first.ok()) break;
  }
  EXPECT_GT(cancels, 10);
}

TEST(Regex, matches_as_postgresql_does) {
  std::ifstream in(source_path("values/functions/testdata/regex.tsv"));
  int count = 0;
  for (std::string line; std::getline(in, line); ++count) {
    const std::vector<std::string> c = regex_cells(line);
    ASSERT_EQ(c.size(), 3u) << line;
    EXPECT_EQ(answer(c[0], c[1]), c[2]) << line;
  }
  EXPECT_GT(count, 400);
}

TEST(Regex, what_it_cannot_do_is_refused_by_name) {
  for (const char* pattern : {"[[.hyphen.]]"}) {
    auto regex = Regex::compile(pattern, {});
    ASSERT_FALSE(regex.ok()) << pattern;
    EXPECT_EQ(regex.status().sqlstate(), sqlstate::kFeatureNotSupported) << pattern;
  }
}

TEST(Regex, a_huge_pattern_is_refused_before_its_tree_is_built) {
  std::string pattern;
  for (int i = 0; i < 500'000; ++i) pattern += "(a)|";
  RegexOptions options;
  EXPECT_EQ(parse_regex(pattern, &options).status().sqlstate(),
            sqlstate::kInvalidRegularExpression);
}

TEST(Regex, patterns_that_grow_beyond_all_bounds_are_errors) {
  const std::string deep = std::string(100'000, '(') + std::string(100'000, ')');
  std::string wide;
  for (int i = 0; i < 100'000; ++i) wide += "()";
  for (const std::string& pattern : {std::string("((a{255}){255}){255}"), deep, wide}) {
    auto regex = within_limits(SIZE_MAX, [&] { return Regex::compile(pattern, {}); });
    ASSERT_FALSE(regex.ok());
#ifdef __SANITIZE_ADDRESS__
    // Its frames are larger, so the stack ends first.
    if (regex.status().sqlstate() == too_deep().sqlstate()) continue;
#endif
    EXPECT_EQ(regex.status().message(),
              "invalid regular expression: regular expression is too complex");
  }
}

// Where each state is forgotten soon after it was made, answers stay the same.
TEST(Regex, forgets_states_without_forgetting_matches) {
  auto regex = Regex::compile("(a|b)*a(a|b){14}c", {});
  ASSERT_TRUE(regex.ok());
  std::string text;
  for (uint32_t i = 0, x = 1; i < 50'000; ++i) {
    x = x * 1664525 + 1013904223;
    text.push_back((x >> 30 & 1) != 0 ? 'a' : 'b');
  }
  EXPECT_FALSE((*regex)->matches(text));
  text[text.size() - 15] = 'a';
  EXPECT_TRUE((*regex)->matches(text + "c"));
  text[text.size() - 15] = 'b';
  EXPECT_FALSE((*regex)->matches(text + "c"));
}

}  // namespace
}  // namespace quorate::sql
