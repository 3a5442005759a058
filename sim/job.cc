#include "sim/job.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "sim/timeline/timeline.h"
#include "sim/wrong_time.h"

namespace quorate::sim {

namespace {

bool write_file(const std::string& name, const std::string& text) {
  std::FILE* file = std::fopen(name.c_str(), "wb");
  bool ok = file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
  if (file != nullptr) ok = std::fclose(file) == 0 && ok;
  if (!ok) fmt::print(stderr, "quorate sim: {} cannot be written\n", name);
  return ok;
}

}  // namespace

bool plant(const std::string& name, PlantedBugs& bugs) {
  if (name.empty()) return true;
  if (!std::ranges::binary_search(PlantedBugs::names(), std::string_view(name))) return false;
  bugs = PlantedBugs::only(name);
  return true;
}

std::string Cut::flags() const {
  std::string out = filter.flags();
  if (until_s > 0) out += fmt::format(" --until {}", until_s);
  if (sessions_max > 0) out += fmt::format(" --sessions {}", sessions_max);
  return out;
}

Result<Cut> cut_of(const Flags& flags) {
  Result<FaultFilter> filter = FaultFilter::parse(flags.faults, flags.without);
  if (!filter.ok()) return filter.status();
  const auto kinds = fault_kinds();
  if (!flags.often.empty() && std::none_of(kinds.begin(), kinds.end(), [&](const FaultKind& k) {
        return k.name == flags.often && (!k.from_start || k.name == WrongTime::kKind);
      }))
    return invalid_argument("unknown recurring fault: " + flags.often);
  return Cut{*filter, flags.until_s, flags.sessions_max};
}

ScenarioOptions options_of(const Job& job, const Flags& flags, const Cut& cut,
                           const FaultPlan* plan) {
  ScenarioOptions options;
  options.seed = job.seed;
  options.workload = job.workload;
  options.print_lines = flags.trace;
  (void)plant(flags.plant, options.planted);
  options.often = flags.often;
  options.checkpoint = flags.checkpoint;
  if (!cut.filter.all()) {
    options.plan = plan;
    options.filter = cut.filter;
  }
  if (cut.until_s > 0)
    options.until = std::chrono::milliseconds(static_cast<int64_t>(cut.until_s * 1e3));
  if (cut.sessions_max > 0) options.sessions_max = cut.sessions_max;
  return options;
}

std::string replay_line(const Job& job, const Flags& flags, const Cut& cut) {
  std::string line =
      fmt::format("quorate sim --seed {} --scenario {}", job.seed, job.workload.name);
  if (!flags.plant.empty()) line += " --inject-bug " + flags.plant;
  if (!flags.often.empty()) line += " --favor-fault " + flags.often;
  if (!flags.checkpoint.empty()) line += " --checkpoint " + flags.checkpoint;
  return line + cut.flags();
}

void print_outcome(const Job& job, const Flags& flags, const Cut& cut, const ScenarioOutcome& out) {
  std::string faults;
  for (const auto& [name, count] : out.faults) faults += fmt::format(" {} {}", name, count);
  const double seconds = std::chrono::duration<double>(out.virtual_time).count();
  fmt::print(
      "{} seed {}: {} · {:.1f} virtual seconds, {} events, {} committed, {} failed, "
      "{} unknown, {} ranges, trace {:016x};{}\n",
      job.workload.name, job.seed, out.violation.empty() ? "ok" : "VIOLATION", seconds, out.events,
      out.committed, out.failed, out.unknown, out.ranges, out.trace_hash, faults);
  if (out.violation.empty()) return;
  if (!flags.trace) {
    for (const std::string& line : out.last_lines) fmt::print("    {}\n", line);
  }
  fmt::print("  violation: {}\n  replay:    {} --trace\n", out.violation,
             replay_line(job, flags, cut));
  std::fflush(stdout);
}

std::string timeline_name(const Job& job) {
  return fmt::format("quorate-sim-{}-{}.html", job.workload.name, job.seed);
}

ScenarioOutcome draw_job(const Job& job, const Flags& flags, const Cut& cut, const FaultPlan* plan,
                         const std::string& file) {
  EventLog log;
  RunFacts facts;
  facts.seed = job.seed;
  facts.workload = job.workload.name;
  facts.planted = flags.plant;
  facts.replay = replay_line(job, flags, cut);
  const auto write = [&] {
    if (!write_file(file, timeline_page(timeline_json(log, facts)))) return;
    fmt::print("  timeline:  {}\n", file);
    std::fflush(stdout);
  };
  log.on_check = [&] {
    facts.violation = "assertion failed; see stderr";
    write();
  };
  ScenarioOptions options = options_of(job, flags, cut, plan);
  options.log = &log;
  const ScenarioOutcome out = run_scenario(options);
  facts.violation = out.violation;
  facts.trace_hash = out.trace_hash;
  facts.committed = out.committed;
  facts.failed = out.failed;
  facts.unknown = out.unknown;
  write();
  return out;
}

}  // namespace quorate::sim
