// The command line: `quorate start | init | demo | node | cluster | inspect | version`. A command gives the
// process's exit code: 0, 1 for a failure that was told on stderr, and the parser's own code for a
// wrong command line.
#pragma once

namespace quorate::server {

int run_command_line(int argc, char** argv);

inline constexpr const char* kVersion = "0.5.0-dev";
inline constexpr const char* kDefaultSqlAddress = "127.0.0.1:26257";
inline constexpr const char* kDefaultRpcAddress = "127.0.0.1:26357";

}  // namespace quorate::server
