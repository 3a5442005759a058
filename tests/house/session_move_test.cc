// A session that changes reactors finds there the services that node/session_reactors.cc sets up. One
// that nobody thought of would be missing without a word, and only under load.
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <string>
#include <vector>

#include "base/testing/source_path.h"

namespace quorate {
namespace {

// Those at the class's own indentation.
std::vector<std::string> data_members(const std::string& header, const std::string& name) {
  const std::regex noise(R"(//.*|<[^(]*>(?=[ &*:])|<.*\)>| = [^,;]*|\{.*\})"),
      declared(R"((\w+)[,;])");
  const std::regex declaration(R"(  (?!using|friend|class|enum|struct|static)\w[^(]*; *)");
  std::ifstream in(source_path("sql/") + header);
  std::vector<std::string> members;
  bool inside = false;
  for (std::string line; std::getline(in, line);) {
    inside = line.starts_with(name + " ") || (inside && line != "};");
    line = std::regex_replace(line, noise, "");
    if (!inside || !std::regex_match(line, declaration)) continue;
    for (std::sregex_iterator it(line.begin(), line.end(), declared), end; it != end; ++it)
      members.push_back((*it)[1]);
  }
  return members;
}

void expect_named_in(const std::string& file, const std::vector<std::string>& members) {
  std::ifstream in(source_path("") + file);
  const std::string text(std::istreambuf_iterator<char>(in), {});
  EXPECT_GT(members.size(), 5u);
  for (const std::string& member : members) {
    EXPECT_TRUE(std::regex_search(text, std::regex("\\b" + member + "\\b")))
        << file << " must hand " << member << " to the other reactor, or say why it need not";
  }
}

TEST(SessionMove, every_service_of_a_reactor_is_accounted_for) {
  std::vector<std::string> members = data_members("context/node_context.h", "struct NodeContext");
  const auto services = data_members("services/node_services.h", "struct NodeServices");
  EXPECT_FALSE(services.empty());
  members.insert(members.end(), services.begin(), services.end());
  expect_named_in("node/session_reactors.cc", members);
}

}  // namespace
}  // namespace quorate
