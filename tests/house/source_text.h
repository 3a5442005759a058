// Reads files of the repository for the tests of this folder.
#pragma once

#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <vector>

namespace quorate {

inline std::string read_file(const std::filesystem::path& path) {
  std::ifstream in(path);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

// The first group of each match.
inline std::vector<std::string> all_of(const std::string& text, const std::string& pattern) {
  const std::regex regex(pattern);
  std::vector<std::string> out;
  for (std::sregex_iterator m(text.begin(), text.end(), regex), end; m != end; ++m)
    out.push_back((*m)[1]);
  return out;
}

}  // namespace quorate
