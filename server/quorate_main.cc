// The one binary. `bench`, `sim` and `check` are programs of their own rooms under one name.
#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "bench/bench_cli.h"
#include "check/check.h"
#include "runtime/real/memory_reserve.h"
#include "runtime/real/real_env.h"
#include "runtime/real/signals.h"
#include "runtime/real/tls_client.h"
#include "server/cli.h"
#include "sim/sim_cli.h"

namespace {

using namespace quorate;

runtime::Task<void> run_check(runtime::RealEnv* env, check::CheckOptions options,
                              runtime::CancelToken cancel, int* code) {
  runtime::Task<int> running = check::run_check(env->env(), std::move(options), std::move(cancel));
  *code = co_await running;
  env->stop();
}

// Over real sockets. The environment wants a directory, in which nothing is kept.
int check_main(int argc, char** argv) {
  check::CheckCommand command = check::parse_check(argc, argv);
  if (command.exit) return *command.exit;
  check::SqlLogin& login = command.options.login;
  if (const char* password = std::getenv("PGPASSWORD")) login.password = password;
  if (const std::string ca = command.options.ca_file; !ca.empty()) {
    login.encrypt = [ca](std::unique_ptr<runtime::Stream> plain, runtime::CancelToken token) {
      return runtime::encrypt_stream(std::move(plain), ca, std::move(token));
    };
  }
  const std::filesystem::path directory =
      std::filesystem::temp_directory_path() / fmt::format("quorate-check-{}", ::getpid());
  int code = 2;
  {
    auto opened = runtime::RealEnv::open({.data_directory = directory, .helper_threads = 1});
    if (!opened.ok()) {
      fmt::print(stderr, "quorate check: {}\n", opened.status().message());
      return 2;
    }
    runtime::RealEnv& env = **opened;
    runtime::CancelSource cancel;
    runtime::Signals signals([&](int count) {
      if (count > 1) std::_Exit(130);
      env.env().executor->post([&cancel] { cancel.cancel(cancelled()); });
    });
    runtime::TaskScope scope(*env.env().executor);
    scope.spawn(run_check(&env, std::move(command.options), cancel.token(), &code));
    env.run();
  }
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  return code;
}

// The usual soft limit of 1,024 is less than a node's clients may take.
void raise_open_file_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min<rlim_t>(limit.rlim_max, 65'536));
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

int main(int argc, char** argv) {
  raise_open_file_limit();
  if (argc > 1 && std::strcmp(argv[1], "bench") == 0) return bench::bench_main(argc - 1, argv + 1);
  if (argc > 1 && std::strcmp(argv[1], "sim") == 0) return sim::sim_main(argc - 1, argv + 1);
  if (argc > 1 && std::strcmp(argv[1], "check") == 0) return check_main(argc - 1, argv + 1);
  runtime::keep_memory_reserve();
  runtime::ensure_thread_stacks();
  return server::run_command_line(argc, argv);
}
