#include "runtime/real/machine_cores.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <string>

namespace quorate::runtime {
namespace {

cpu_set_t allowed_cores() {
  cpu_set_t set;
  CPU_ZERO(&set);
  (void)::sched_getaffinity(0, sizeof set, &set);
  return set;
}

// Of one cgroup, in version 2 or 1.
int64_t quota_cores(const std::string& group) {
  const std::string root = "/sys/fs/cgroup";
  int64_t quota = 0, period = 0;
  if (!(std::ifstream(root + group + "/cpu.max") >> quota >> period)) {
    std::ifstream(root + "/cpu" + group + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(root + "/cpu" + group + "/cpu.cfs_period_us") >> period;
  }
  return quota > 0 && period > 0 ? quota / period : INT64_MAX;
}

}  // namespace

uint32_t machine_cores() {
  const cpu_set_t set = allowed_cores();
  int64_t cores = std::min<int64_t>(CPU_COUNT(&set), quota_cores(""));
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const size_t path = line.find(":/");
    const bool of_cpu =
        line.starts_with("0::") || line.find(":cpu,") < path || line.find(":cpu:") < path;
    if (path == std::string::npos || !of_cpu) continue;
    for (std::string group = line.substr(path + 1); group.size() > 1;
         group.resize(group.rfind('/')))
      cores = std::min(cores, quota_cores(group));
  }
  return static_cast<uint32_t>(std::max<int64_t>(cores, 1));
}

std::vector<int> allowed_cpus() {
  const cpu_set_t set = allowed_cores();
  std::vector<int> cpus;
  for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
    if (CPU_ISSET(cpu, &set)) cpus.push_back(cpu);
  }
  return cpus;
}

double idle_seconds(const std::vector<int>& cpus) {
  std::ifstream statistics("/proc/stat");
  double ticks = 0;
  for (std::string line; std::getline(statistics, line) && line.starts_with("cpu");) {
    int cpu = 0;
    double idle = 0, waiting_for_disk = 0;
    if (line[3] != ' ' &&
        std::sscanf(line.c_str(), "cpu%d %*f %*f %*f %lf %lf", &cpu, &idle, &waiting_for_disk) ==
            3 &&
        std::ranges::binary_search(cpus, cpu))
      ticks += idle + waiting_for_disk;
  }
  return ticks / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace quorate::runtime
