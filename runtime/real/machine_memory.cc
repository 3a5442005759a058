#include "runtime/real/machine_memory.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>

namespace quorate::runtime {
namespace {

// The number in a file; without one ("max", no such file) there is no limit.
uint64_t limit_in(const std::string& path) {
  std::ifstream in(path);
  uint64_t bytes = 0;
  return in >> bytes ? bytes : UINT64_MAX;
}

// The limits of `group` and of those above it, in the hierarchy at `root`.
uint64_t least_on_the_way(const std::string& root, std::string group, const std::string& file) {
  uint64_t least = limit_in(root + file);
  for (; group.size() > 1; group.resize(group.rfind('/')))
    least = std::min(least, limit_in(root + group + file));
  return least;
}

// Lines of /proc/self/cgroup: "0::/a/b" in version 2, "4:memory:/a/b" in version 1.
uint64_t cgroup_limit() {
  const std::string root = "/sys/fs/cgroup";
  uint64_t least = UINT64_MAX;
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const size_t path = line.find(":/");
    if (path == std::string::npos) continue;
    const std::string group = line.substr(path + 1);
    if (line.starts_with("0::"))
      least = std::min(least, least_on_the_way(root, group, "/memory.max"));
    else if (line.substr(0, path).ends_with(":memory"))
      least = std::min(least, least_on_the_way(root + "/memory", group, "/memory.limit_in_bytes"));
  }
  return least;
}

}  // namespace

uint64_t machine_memory() {
  const auto pages = static_cast<uint64_t>(std::max<long>(::sysconf(_SC_PHYS_PAGES), 0));
  const auto page = static_cast<uint64_t>(std::max<long>(::sysconf(_SC_PAGESIZE), 0));
  uint64_t bytes = std::min(pages * page, cgroup_limit());
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (::getrlimit(resource, &limit) == 0) bytes = std::min<uint64_t>(bytes, limit.rlim_cur);
  }
  return bytes;
}

}  // namespace quorate::runtime
