// The program that `./dev demo` builds for a first prompt. It leaves out the commands `sim`,
// `check` and `bench` of quorate_main.cc, which take a sixth of the time to build.
#include <fmt/format.h>

#include <string_view>

#include "runtime/real/memory_reserve.h"
#include "runtime/real/open_files.h"
#include "server/cli.h"

int main(int argc, char** argv) {
  using namespace quorate;
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command == "sim" || command == "check" || command == "bench") {
    fmt::print(stderr,
               "quorate: the demo's build has no command \"{}\"\n"
               "hint: `./dev build --preset release quorate` makes build/quorate, which has it.\n",
               command);
    return 2;
  }
  runtime::raise_open_file_limit();
  runtime::keep_memory_reserve();
  runtime::ensure_thread_stacks();
  return server::run_command_line(argc, argv);
}
