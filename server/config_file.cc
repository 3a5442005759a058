#include "server/config_file.h"

#define TOML_HEADER_ONLY 0
#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <numeric>

namespace quorate::server {
namespace {

Result<toml::table> parse_toml_file(const std::string& path) {
  // Also bounds the depth of dotted keys, which the parser follows by recursion.
  constexpr size_t kBytesMax = 32 << 10;
  std::string text(kBytesMax + 1, 0);
  std::ifstream in(path, std::ios::binary);
  in.read(text.data(), kBytesMax + 1);
  if (!in.eof() || in.bad())
    return invalid_argument(path + ": " + (in ? "larger than 32 KiB" : std::strerror(errno)));
  text.resize(static_cast<size_t>(in.gcount()));
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& e) {
    return invalid_argument(fmt::format("{}:{}: {}", path, e.source().begin.line, e.description()));
  }
}

Status add_config_value(const toml::node& value, ConfigEntry& entry) {
  if (const auto* text = value.as_string()) {
    if (text->get().empty() || text->get().find('\0') != std::string::npos)
      return invalid_argument(
          fmt::format("{}: \"{}\" is empty or has a zero byte", entry.place, entry.key));
    entry.values.push_back(text->get());
  } else if (const auto* number = value.as_integer()) {
    entry.values.push_back(std::to_string(number->get()));
  } else if (const auto* boolean = value.as_boolean()) {
    entry.values.emplace_back(boolean->get() ? "true" : "false");
  } else {
    return invalid_argument(fmt::format("{}: \"{}\" {}", entry.place, entry.key,
                                        value.is_table()
                                            ? "is a table; all keys belong at the top level"
                                            : "must be a string, an integer or a boolean"));
  }
  return {};
}

size_t key_distance(const std::string& a, const std::string& b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char c : a) {
    size_t diagonal = row[0]++;
    for (size_t j = 1; j < row.size(); ++j) {
      const size_t replaced = diagonal + (c == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({replaced, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row.back();
}

}  // namespace

Result<std::vector<ConfigEntry>> read_config_file(const std::string& path) {
  ASSIGN_OR_RETURN(const toml::table table, parse_toml_file(path));
  std::vector<ConfigEntry> entries;
  for (const auto& [key, value] : table) {
    ConfigEntry entry{.key = std::string(key.str()),
                      .is_boolean = value.is_boolean(),
                      .is_array = value.is_array(),
                      .place = fmt::format("{}:{}", path, key.source().begin.line)};
    if (entry.is_array) {
      for (const toml::node& element : *value.as_array()) {
        RETURN_IF_ERROR(add_config_value(element, entry));
      }
    } else {
      RETURN_IF_ERROR(add_config_value(value, entry));
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::string nearest_key(const std::string& key, const std::vector<std::string>& known) {
  return std::ranges::min(known, {}, [&key](const std::string& k) { return key_distance(key, k); });
}

std::vector<std::string> misspelt_variables(const char* const* environment,
                                            const std::vector<std::string>& known) {
  constexpr size_t kMistakesMax = 2;
  std::vector<std::string> warnings;
  for (; *environment != nullptr; ++environment) {
    const std::string name(*environment, std::strcspn(*environment, "="));
    if (!name.starts_with("QUORATE_") || name == "QUORATE_PORT") continue;
    const std::string nearest = nearest_key(name, known);
    if (nearest != name && key_distance(name, nearest) <= kMistakesMax)
      warnings.push_back(
          fmt::format("the unknown variable {} is ignored; did you mean {}?", name, nearest));
  }
  return warnings;
}

}  // namespace quorate::server
