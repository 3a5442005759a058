#include "sim/sim_cli.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cstdio>

#include "sim/campaign.h"
#include "sim/mark_tally.h"

namespace quorate::sim {
namespace {

bool parse_number(const std::string& text, uint64_t& out) {
  char* end = nullptr;
  out = std::strtoull(text.c_str(), &end, 10);
  return !text.empty() && *end == '\0';
}

bool parse_seeds(const Flags& flags, uint64_t& from, uint64_t& to) {
  if (flags.seed) {
    from = to = *flags.seed;
    return true;
  }
  const size_t dots = flags.seeds.find("..");
  const std::string first = dots == std::string::npos ? "1" : flags.seeds.substr(0, dots);
  const std::string last = dots == std::string::npos ? flags.seeds : flags.seeds.substr(dots + 2);
  return parse_number(first, from) && parse_number(last, to) && from <= to;
}

// True when it was asked for one.
bool print_lists(const Flags& flags) {
  if (flags.list_workloads) {
    for (const WorkloadKind& kind : all_workload_kinds()) fmt::print("{}\n", kind.name);
  }
  if (flags.list_faults) {
    for (const FaultKind& kind : fault_kinds()) fmt::print("{:22} {}\n", kind.name, kind.what);
  }
  if (flags.list_plants) {
    for (std::string_view name : PlantedBugs::names()) fmt::print("{}\n", name);
  }
  return flags.list_workloads || flags.list_faults || flags.list_plants;
}

}  // namespace

int sim_main(int argc, char** argv) {
  CLI::App app{"Simulates clusters under faults and checks the results."};
  Flags flags;
  app.add_option("--seed", flags.seed, "one seed, in this process");
  app.add_option("--seeds", flags.seeds, "a range of seeds: A..B, or N for 1..N");
  app.add_option("--jobs", flags.jobs, "number of parallel runs")->check(CLI::Range(1, 256));
  app.add_option("--timeout", flags.timeout_s, "CPU time limit per run, in seconds");
  app.add_option("--scenario", flags.scenario, "workload name, or all");
  app.add_option("--inject-bug,--plant", flags.plant,
                 "enable a planted bug (needs a build of the preset `planted`)");
  app.add_flag("--first", flags.first, "stop at the first violation");
  app.add_flag("--trace", flags.trace, "print every line of the trace");
  app.add_option("--faults", flags.faults, "only these kinds of faults (--list-faults): cut,crash");
  app.add_option("--without", flags.without, "skip these faults, by number or kind: 3,7-9,lossy");
  app.add_option("--favor-fault,--often", flags.often,
                 "make every second fault one of this kind, e.g. rot");
  app.add_option("--checkpoint", flags.checkpoint,
                 "use real LMDB or its model; default: chosen by the seed")
      ->check(CLI::IsMember({"lmdb", "model"}));
  app.add_option("--until", flags.until_s, "stop injecting faults after this many virtual seconds")
      ->check(CLI::NonNegativeNumber);
  app.add_option("--sessions", flags.sessions_max,
                 "maximum concurrent clients (per node for key-value workloads, in total for SQL)");
  app.add_option("--timeline", flags.timeline,
                 "write an HTML timeline of the run; written by default on a violation");
  app.add_flag("--no-timeline", flags.no_timeline, "do not write timelines for violations");
  app.add_flag("--shorten", flags.shorten,
               "minimize a failing run and print the command that replays it");
  app.add_option("--shorten-limit", flags.shorten_limit_s, "time limit for --shorten, in seconds");
  app.add_flag("--list-workloads", flags.list_workloads, "print the workloads' names");
  app.add_flag("--list-faults", flags.list_faults, "print the kinds of faults");
  app.add_flag("--marks", flags.marks, "print coverage marks, unreached ones first");
  app.add_flag("--list-bugs,--list-plants", flags.list_plants,
               "print the planted bugs available in this build");
  CLI11_PARSE(app, argc, argv);
  if (print_lists(flags)) return 0;
  std::vector<WorkloadKind> workloads;
  for (const WorkloadKind& kind : all_workload_kinds()) {
    if (flags.scenario == "all" || flags.scenario == kind.name) workloads.push_back(kind);
  }
  uint64_t from = 0, to = 0;
  PlantedBugs bugs;
  if (workloads.empty() || !parse_seeds(flags, from, to) || !plant(flags.plant, bugs)) {
    fmt::print(stderr,
               "quorate sim: specify --seed or --seeds A..B, a known --scenario, and only planted "
               "bugs available in this build\n");
    return 2;
  }
  const Result<Cut> cut = cut_of(flags);
  if (!cut.ok()) {
    fmt::print(stderr, "quorate sim: {}\n", cut.status().message());
    return 2;
  }
  std::vector<Job> jobs;
  for (uint64_t seed = from; seed <= to; ++seed) {
    for (const WorkloadKind& workload : workloads) jobs.push_back({seed, workload});
  }
  if (!flags.timeline.empty() && jobs.size() != 1) {
    fmt::print(stderr,
               "quorate sim: --timeline needs a single run: specify --seed and --scenario\n");
    return 2;
  }
  if (!flags.seed) return run_campaign(jobs, flags, *cut);
  int code = 0;
  MarkTally marks;
  for (const Job& job : jobs) {
    if (!run_alone(job, flags, *cut)) code = 1;
    marks.add_run();
  }
  if (flags.marks) marks.print(jobs.size());
  return code;
}

}  // namespace quorate::sim
