#include "server/process_metrics.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <fstream>

#include "base/memory_budget.h"
#include "runtime/real/machine_memory.h"
#include "runtime/real/tls.h"
#include "runtime/sync.h"
#include "server/cli.h"

namespace quorate::server {
namespace {

constexpr runtime::Duration kProcessReportInterval = std::chrono::seconds(5);

void report_disk(Metrics& metrics, const std::string& directory) {
  struct statvfs disk{};
  if (::statvfs(directory.c_str(), &disk) != 0) return;
  metrics.counter("quorate_disk_size_bytes", "Size of the data directory's file system")
      .set(disk.f_blocks * disk.f_frsize);
  metrics.counter("quorate_disk_free_bytes", "Free space in the data directory's file system")
      .set(disk.f_bavail * disk.f_frsize);
}

// Mapped pages of the store are left out, because the kernel takes those back when it needs room.
void report_memory(Metrics& metrics) {
  uint64_t size = 0, resident = 0, of_files = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> of_files;
  metrics.counter("quorate_memory_bytes", "Resident memory of the process, without mapped files")
      .set((resident - of_files) * ::sysconf(_SC_PAGESIZE));
}

void report_budget(Metrics& metrics) {
  const MemoryBudget& budget = memory_budget();
  const MemoryBudget::Counts counts = budget.counts();
  metrics.counter("quorate_sql_memory_bytes", "Memory that is charged to sessions")
      .set(budget.used());
  metrics
      .counter("quorate_sql_memory_limit_bytes",
               "Memory of all sessions above which the largest user gets 53200")
      .set(budget.limit());
  metrics.counter("quorate_sql_memory_waits_total", "Times that a statement waited for memory")
      .set(counts.waits);
  metrics
      .counter("quorate_sql_memory_refusals_total",
               "Times that a session was refused memory because the node was short of it")
      .set(counts.refusals);
}

void report_certificates(Metrics& metrics, runtime::Certificates* certificates) {
  std::map<std::string, uint64_t> ends;
  if (certificates != nullptr) {
    const runtime::Certificates::Expiry expiry = certificates->expiry();
    ends[Metrics::label("certificate", "node")] = expiry.node;
    if (expiry.authority != 0) ends[Metrics::label("certificate", "ca")] = expiry.authority;
  }
  metrics.set_series("quorate_certificate_expiry_timestamp_seconds",
                     "Unix time at which a loaded certificate expires; the label certificate is "
                     "node or ca",
                     ends);
}

}  // namespace

runtime::Task<void> report_process(runtime::Env* env, const runtime::RealEnvOptions* options) {
  Metrics& metrics = *env->metrics;
  metrics.set_series("quorate_build_info", "Always 1; the label release is the program's version",
                     {{Metrics::label("release", kVersion), 1}});
  metrics
      .counter("quorate_memory_limit_bytes",
               "The machine's memory, or the process's cgroup limit or ulimit if that is less")
      .set(runtime::machine_memory());
  for (;;) {
    report_disk(metrics, options->data_directory);
    report_memory(metrics);
    report_budget(metrics);
    report_certificates(metrics, options->certificates.get());
    const Status slept = co_await runtime::sleep_for(*env->executor, kProcessReportInterval);
    if (!slept.ok()) co_return;
  }
}

}  // namespace quorate::server
