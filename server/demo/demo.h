// `quorate demo`: a cluster in one process to play with (docs/demo.md). Each node is an object on
// its own thread and directory; they talk over loopback like any others.
//
//   quorate demo cut 1 3 ──► control_socket ─┐
//   SELECT quorate.cut(1, 3), the page ──────┴─► dispatcher ─► commands ─► demo_cluster ─► demo_node
//                                                                                │             │
//                                                                            FaultBoard ◄─ faulty_env
#pragma once

#include <map>
#include <string>
#include <vector>

namespace quorate::server {

inline constexpr size_t kDemoNodesMax = 25;

struct DemoFlags {
  int nodes = 3;
  int port = 26257;
  std::string data;
  std::vector<std::string> regions;
  std::map<std::string, std::string> settings;  // defaults of sessions
  double cpu_limit = 0;
  bool no_psql = false, verbose = false, secure = false;
};

// These return the process's exit code.
int run_demo(const DemoFlags& flags);
int send_demo_command(int port, const std::vector<std::string>& words);

std::string demo_commands_help();
// " --port N" for a command line; empty for the default port.
std::string port_flag(int port);

}  // namespace quorate::server
