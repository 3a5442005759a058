#include "server/demo/demo.h"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "runtime/real/machine_memory.h"
#include "runtime/real/memory_watch.h"
#include "runtime/real/signals.h"
#include "server/demo/control_socket.h"

namespace quorate::server {
namespace {

// psql in the foreground; gives when it ends. False when there is no psql.
bool run_psql(const std::string& port, const std::string& database) {
  const pid_t child = ::fork();
  if (child == 0) {
    runtime::Signals::restore_for_child();
    ::execlp("psql", "psql", "-h", "127.0.0.1", "-p", port.c_str(), "-U", "postgres",
             database.c_str(), nullptr);
    ::_exit(127);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  return !WIFEXITED(status) || WEXITSTATUS(status) != 127;
}

void print_banner(DemoCluster& cluster, const DemoFlags& flags) {
  const std::vector<DemoNode*> nodes = cluster.nodes();
  const std::string database =
      fmt::format("{0}{1}{0}", flags.secure ? "\"" : "", cluster.database());
  std::string banner;
  const auto line = [&banner](const std::string& what, const std::string& effect) {
    banner += fmt::format("  {:<50}  {}\n", what, effect);
  };
  line(cluster.page_url(*nodes[0]), "shows the cluster live");
  line(fmt::format("psql -h 127.0.0.1 -p {} -U postgres {}", flags.port, database),
       fmt::format("connects (any node: ports {} to {})", flags.port,
                   cluster.sql_port(*nodes.back())));
  line("SELECT * FROM quorate.ranges;", "shows where the data is");
  line("SELECT quorate.kill(2);  SELECT quorate.heal();", "more faults: quorate demo --help");
  line(fmt::format("{} learn{}", program_invocation_name, port_flag(flags.port)),
       "short lessons; from psql with \\! before it");
  fmt::print(stderr, "\n{}\n", banner);
}

}  // namespace

int run_demo(const DemoFlags& flags) {
  std::atomic<int> stops{0};
  std::atomic<bool> in_psql{false};  // where Ctrl-C cancels a statement
  runtime::Signals signals(
      [&](int) {
        if (in_psql) return;
        if (++stops > 2) std::_Exit(1);
        stops.notify_all();
      },
      [] {});  // at SIGHUP there is nothing to reload
  const runtime::MemoryWatch memory_watch(runtime::machine_memory() / 4);
  DemoCluster cluster(flags);
  DemoDispatcher dispatcher(cluster);
  if (Status started = cluster.start_all(&dispatcher); !started.ok()) {
    fmt::print(stderr, "\nquorate: {}\n", started.message());
    return 1;
  }
  ControlSocket socket(dispatcher, flags.port);
  if (Status listening = socket.listen(); !listening.ok())
    fmt::print(stderr, "quorate: warning: {}\n", listening.message());
  print_banner(cluster, flags);
  if (stops == 0 && !flags.no_psql && ::isatty(0) && ::isatty(1)) {
    in_psql = true;
    const bool ran = run_psql(std::to_string(flags.port), cluster.database());
    in_psql = false;
    if (ran) return 0;
    fmt::print(stderr, "psql is not installed; the cluster runs until Ctrl-C\n");
  }
  stops.wait(0);
  return 0;
}

int send_demo_command(int port, const std::vector<std::string>& words) {
  const Result<std::string> answer = ask_demo(port, words);
  if (answer.ok())
    fmt::print("{}\n", *answer);
  else
    fmt::print(stderr, "quorate: {}\n", answer.status().message());
  return answer.ok() ? 0 : 1;
}

std::string port_flag(int port) {
  return port == DemoFlags().port ? "" : fmt::format(" --port {}", port);
}

}  // namespace quorate::server
