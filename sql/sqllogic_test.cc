// Runs the scripts of tests/sqllogic: statements with the answers that PostgreSQL 15 gave.
// tests/sqllogic/freeze.py writes the answers and describes the format.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/testing/source_path.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

const std::string kScriptFolder = source_path("tests/sqllogic");

struct Block {
  std::string sql, expected;
  size_t line = 0;
};

std::vector<Block> read_script(const std::filesystem::path& path) {
  std::ifstream in(path);
  std::vector<Block> out;
  Block b;
  bool answer = false;
  size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.empty()) {
      if (!b.sql.empty()) out.push_back(std::move(b));
      b = {};
      answer = false;
    } else if (answer) {
      b.expected += line + "\n";
    } else if (line == "----") {
      answer = true;
    } else if (line[0] != '#' && !(b.sql.empty() && line.starts_with("--"))) {
      if (b.sql.empty()) b.line = number;
      b.sql += (b.sql.empty() ? "" : "\n") + line;
    }
  }
  if (!b.sql.empty()) out.push_back(std::move(b));
  return out;
}

bool has_order(std::string sql) {
  std::transform(sql.begin(), sql.end(), sql.begin(), [](unsigned char c) { return tolower(c); });
  return sql.find("order by") != std::string::npos;
}

// `share`: what a sort or hash table may hold in memory.
void run_script(const std::string& name, size_t share) {
  SessionNode node(share);
  ClientSession session(node);
  const std::vector<Block> blocks = read_script(std::filesystem::path(kScriptFolder) / name);
  ASSERT_FALSE(blocks.empty());
  for (const Block& b : blocks) {
    const Answer answer = session.run(b.sql);
    const std::string text =
        name.ends_with(".slt") ? answer.short_text() : answer.full_text(!has_order(b.sql));
    EXPECT_EQ(text, b.expected) << name << ":" << b.line << ": " << b.sql << "\n"
                                << (answer.columns ? session.explain(b.sql) : "");
  }
}

std::vector<std::string> scripts(std::string_view extension) {
  std::vector<std::string> out;
  for (const auto& f : std::filesystem::directory_iterator(kScriptFolder)) {
    if (f.path().extension() == extension) out.push_back(f.path().filename().string());
  }
  std::sort(out.begin(), out.end());
  return out;
}

std::string script_stem(const testing::TestParamInfo<std::string>& script) {
  return script.param.substr(0, script.param.find('.'));
}

class SqlLogic : public testing::TestWithParam<std::string> {};
TEST_P(SqlLogic, answers_as_postgresql) { run_script(GetParam(), SIZE_MAX); }
INSTANTIATE_TEST_SUITE_P(Full, SqlLogic, testing::ValuesIn(scripts(".txt")), script_stem);
INSTANTIATE_TEST_SUITE_P(Short, SqlLogic, testing::ValuesIn(scripts(".slt")), script_stem);

// Spilling changes the order of unordered rows, which only the full notation sorts.
class SqlLogicFromDisk : public SqlLogic {};
TEST_P(SqlLogicFromDisk, answers_as_postgresql) { run_script(GetParam(), 100); }
INSTANTIATE_TEST_SUITE_P(Full, SqlLogicFromDisk, testing::ValuesIn(scripts(".txt")), script_stem);

}  // namespace
}  // namespace quorate::sql
