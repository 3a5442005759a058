// Where the options of `quorate start` come from. Each has an environment variable.
// `--config FILE`: a file gives the options that neither the command line nor the environment has.
// Inline, so that CLI11 is compiled in cli.cc only.
#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>

#include "server/config_file.h"

namespace quorate::server {

inline void apply_config_entry(const ConfigEntry& entry, CLI::Option* option) {
  const auto refusal = [&entry](const char* why) {
    return CLI::ConfigError(entry.place + ": \"" + entry.key + "\" " + why);
  };
  const bool is_switch = option->get_expected_min() == 0;
  if (is_switch != entry.is_boolean)
    throw refusal(is_switch ? "must be true or false" : "takes a value, not true or false");
  if (entry.is_array && option->get_expected_max() <= 1) throw refusal("takes one value");
  if (entry.values.empty() || (is_switch && entry.values[0] == "false")) return;
  try {
    option->add_result(entry.values)->run_callback();
  } catch (const CLI::ParseError& e) {
    throw CLI::ConfigError(entry.place + ": " + e.what());
  }
}

inline void apply_config_file(const std::string& path, CLI::App* command) {
  const Result<std::vector<ConfigEntry>> entries = read_config_file(path);
  if (!entries.ok()) throw CLI::ConfigError(entries.status().message());
  std::vector<std::string> known;
  std::set<std::string> given;
  for (const CLI::Option* option : command->get_options()) {
    if (option->get_configurable()) known.push_back(option->get_single_name());
    if (option->count() > 0) given.insert(option->get_single_name());
  }
  // These two are one choice.
  if (given.contains("single") || given.contains("join")) given.insert({"single", "join"});
  for (const ConfigEntry& entry : *entries) {
    if (std::ranges::find(known, entry.key) == known.end())
      throw CLI::ConfigError(entry.place + ": unknown key \"" + entry.key + "\"; did you mean \"" +
                             nearest_key(entry.key, known) + "\"?");
    if (!given.contains(entry.key))
      apply_config_entry(entry, command->get_option("--" + entry.key));
  }
}

// CLI11 calls back after it has read the environment and before it checks for required options.
inline void add_config_option(CLI::App* command) {
  command
      ->add_option_function<std::string>(
          "--config", [command](const std::string& path) { apply_config_file(path, command); },
          "TOML file whose keys are the names of these flags; flags override it")
      ->type_name("FILE")
      ->configurable(false);
}

// --sql-memory becomes QUORATE_SQL_MEMORY. Call it after the last option has been added.
inline void add_environment_variables(CLI::App* command) {
  for (CLI::Option* option : command->get_options()) {
    if (option == command->get_help_ptr()) continue;
    std::string name = "QUORATE_" + option->get_single_name();
    for (char& c : name) c = c == '-' ? '_' : static_cast<char>(std::toupper(c));
    option->envname(name);
  }
}

inline std::vector<std::string> environment_variables(const CLI::App* command) {
  std::vector<std::string> names;
  for (const CLI::Option* option : command->get_options()) {
    if (!option->get_envname().empty()) names.push_back(option->get_envname());
  }
  return names;
}

// One a line, from whichever source. No option's value is a secret: those are in files.
inline std::string given_options(const CLI::App* command) {
  std::string out;
  for (const CLI::Option* option : command->get_options()) {
    if (option->count() == 0) continue;
    out += "--" + option->get_single_name() + "=" + CLI::detail::join(option->results()) + "\n";
  }
  return out;
}

}  // namespace quorate::server
