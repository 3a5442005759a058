// Docs that name what is not there mislead. Links between pages lead somewhere, files that pages name
// exist, and each safety rule that a comment cites is told in docs/dev/safety.md.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "base/testing/source_path.h"
#include "tests/house/source_text.h"

namespace quorate {
namespace {

namespace fs = std::filesystem;

const fs::path kTop = source_directory();
constexpr const char* kRooms[] = {
    "base", "runtime", "storage", "raft", "range", "txn",   "values",  "sql",    "pgwire",
    "node", "check",   "server",  "sim",  "bench", "tests", "objects", "backup", "replication"};

std::vector<fs::path> pages() {
  std::vector<fs::path> out = {kTop / "README.md", kTop / "CONTRIBUTING.md", kTop / "CHANGELOG.md"};
  for (const auto& entry : fs::recursive_directory_iterator(kTop / "docs"))
    if (entry.path().extension() == ".md") out.push_back(entry.path());
  for (const char* room : kRooms)
    for (const auto& entry : fs::recursive_directory_iterator(kTop / room))
      if (entry.path().extension() == ".md") out.push_back(entry.path());
  return out;
}

// The anchor that a heading gets on a rendered page.
std::string anchor_of(const std::string& heading) {
  std::string out;
  for (char c : heading) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_')
      out.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
    else if (c == ' ')
      out.push_back('-');
  }
  return out;
}

TEST(Docs, links_lead_somewhere) {
  int seen = 0;
  for (const fs::path& page : pages()) {
    for (const std::string& link : all_of(read_file(page), R"rx(\]\(([^)\s]+)\))rx")) {
      if (link.starts_with("http")) continue;
      ++seen;
      const size_t hash = link.find('#');
      const fs::path target =
          hash == 0 ? page : page.parent_path() / link.substr(0, std::min(hash, link.size()));
      EXPECT_TRUE(fs::exists(target)) << page << " links to " << link;
      if (hash == std::string::npos || !fs::exists(target)) continue;
      std::set<std::string> anchors;
      for (const std::string& h : all_of(read_file(target), R"rx((?:^|\n)#+ ([^\n]+))rx"))
        anchors.insert(anchor_of(h));
      EXPECT_TRUE(anchors.contains(link.substr(hash + 1))) << page << " links to " << link;
    }
  }
  EXPECT_GT(seen, 20);
}

// `room/file`, with or without its ending; a folder, or a file's beginning as in `txn/transaction`.
TEST(Docs, files_that_are_named_exist) {
  int seen = 0;
  for (const fs::path& page : pages()) {
    for (const std::string& name : all_of(read_file(page), R"rx(`([a-z]+/[a-z0-9_/.]+)`)rx")) {
      const std::string room = name.substr(0, name.find('/'));
      if (std::find(std::begin(kRooms), std::end(kRooms), room) == std::end(kRooms)) continue;
      ++seen;
      const fs::path path = kTop / name;
      bool there = fs::exists(path) || fs::exists(page.parent_path() / name);
      for (const char* ending : {".h", ".cc", "_test.cc", ".txt"})
        there = there || fs::exists(path.string() + ending);
      EXPECT_TRUE(there) << page << " names " << name;
    }
  }
  EXPECT_GT(seen, 50);
}

TEST(Docs, safety_rules_that_comments_cite_are_told) {
  const std::vector<std::string> told =
      all_of(read_file(kTop / "docs/dev/safety.md"), R"rx(\n\| ([a-z]+(?:-[a-z]+)*) \|)rx");
  const std::set<std::string> rules(told.begin(), told.end());
  EXPECT_GT(rules.size(), 30u);
  std::set<std::string> cited;
  for (const char* room : kRooms) {
    for (const auto& entry : fs::recursive_directory_iterator(kTop / room)) {
      const fs::path& path = entry.path();
      if (path.extension() != ".h" && path.extension() != ".cc") continue;
      for (const std::string& rule :
           all_of(read_file(path), R"rx(\(safety:(?:\s|//)+([a-z]+(?:-[a-z]+)+|[a-z]+\)))rx"))
        cited.insert(rule.substr(0, rule.find(')')));
      for (const std::string& rule : all_of(read_file(path), R"rx(CHECK_RULE\(\s*"([^"]*)")rx"))
        cited.insert(rule);
    }
  }
  EXPECT_GT(cited.size(), 20u);
  for (const std::string& rule : cited)
    EXPECT_TRUE(rules.contains(rule)) << "docs/dev/safety.md does not tell " << rule;
}

}  // namespace
}  // namespace quorate
