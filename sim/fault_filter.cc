#include "sim/fault_filter.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "runtime/sim/sim_fault_points.h"

namespace quorate::sim {

namespace {

constexpr FaultKind kKinds[] = {
    {"cut", "links cut in one or both directions, a host isolated, a partition; also flapping"},
    {"clog", "some links stall and then deliver in a burst"},
    {"links", "messages on all links are temporarily dropped, duplicated, delayed and reordered"},
    {"crash", "a node loses its power or its process, perhaps several times in a row"},
    {"crash-in-sync", "power fails during a disk write"},
    {"crash-most", "all nodes but one crash"},
    {"crash-all", "all nodes lose their power"},
    {"wipe", "a node loses its disks (once per run, while all others are up to date)"},
    {"slow-disk", "disk syncs are slow"},
    {"fail-sync", "a sync fails"},
    {"clock", "a clock jumps, in some seeds beyond the maximum offset"},
    {"pause", "a node is paused"},
    {"split", "a range is split"},
    {"transfer", "a lease is transferred, possibly several times in a row"},
    {"drain", "a node is drained and restarted"},
    {"move", "one or two replicas of a range move to other nodes at once"},
    {"depose", "a leaseholder is isolated, then the next candidate's messages are dropped"},
    {"slow-links", "some links temporarily have high latency or low bandwidth"},
    {"roll", "rolling restart of all nodes"},
    {"fill-disk", "a disk is nearly full for a while, or for long"},
    {"rot", "bits flip in the log of a stopped node (once per run)"},
    {"rot-checkpoint", "checkpoint rows of a stopped node are corrupted (once per run)"},
    {"far-clock",
     "one clock temporarily exceeds the maximum offset, possibly while its node is paused"},
    {"damage-store", "a checkpoint becomes unreadable (once per run)"},
    {"stall-checkpoint", "the checkpoints of a follower fail for seconds, while its log goes on"},
    {"rot-tail", "a follower's last log batch is damaged, and its leader stays (once per run)"},
    {"lose-answers", "a node misses answers and is then isolated, perhaps while a range splits"},
    {"newcomer", "a store misses a split, is asked for its vote in the child, and restarts"},
    {"pause-past-lease", "a node that a schema change waits for is paused past its catalog lease"},
    {"delay-commit", "requests of a node that a schema change waits for arrive after it gave up"},
    {"transfer-to-slow",
     "a lease goes to a node whose clock is slow and that has just heard nothing"},
    {"merge", "two ranges merge, often with a fault at one of the steps, and may split again"},
    {"decommission", "nodes are decommissioned and join again, or are recommissioned"},
    {"zone-outage", "all nodes of a zone crash or are cut off together"},
    {"policy", "some keys get other numbers of replicas, nodes or leases"},
    {"witness", "a leaseholder crashes while only a witness has its newest entries"},
    {"old-copy", "a node starts from a backup or a snapshot of its disks (once per run)"},
    {"spread", "splits and lease transfers before anything breaks", true},
    {"lossy", "messages are dropped, duplicated and delayed throughout the run", true},
    {"skew", "clocks differ and drift from the start", true},
    {"wrong-time", "after the healing, any clocks jump by any amount, also across restarts", true},
};

bool known(std::string_view name) {
  return std::any_of(fault_kinds().begin(), fault_kinds().end(),
                     [&](const FaultKind& k) { return k.name == name; });
}

std::vector<std::string> parts_of(const std::string& list) {
  std::vector<std::string> out;
  for (size_t at = 0; at < list.size();) {
    const size_t end = std::min(list.find(',', at), list.size());
    if (end > at) out.push_back(list.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

bool parse_number(std::string_view text, size_t* out) {
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *out);
  return error == std::errc() && end == text.data() + text.size() && *out > 0;
}

// "7" or "5-9".
bool parse_numbers(std::string_view text, std::set<size_t>* out) {
  const size_t dash = text.find('-');
  size_t first = 0, last = 0;
  if (!parse_number(text.substr(0, dash), &first)) return false;
  last = first;
  if (dash != std::string_view::npos && !parse_number(text.substr(dash + 1), &last)) return false;
  if (last < first || last - first > 1'000'000) return false;
  for (size_t n = first; n <= last; ++n) out->insert(n);
  return true;
}

std::string numbers_text(const std::set<size_t>& numbers) {
  std::string out;
  for (auto it = numbers.begin(); it != numbers.end();) {
    const size_t first = *it;
    size_t last = first;
    while (++it != numbers.end() && *it == last + 1) last = *it;
    out += out.empty() ? "" : ",";
    out += first == last ? fmt::format("{}", first) : fmt::format("{}-{}", first, last);
  }
  return out;
}

}  // namespace

std::span<const FaultKind> fault_kinds() {
  static const std::vector<FaultKind> all = [] {
    std::vector<FaultKind> out(std::begin(kKinds), std::end(kKinds));
    for (const runtime::FaultPointInfo& p : runtime::fault_point_infos())
      out.push_back({p.name, p.what, true});
    return out;
  }();
  return all;
}

Result<FaultFilter> FaultFilter::parse(const std::string& only, const std::string& without) {
  FaultFilter out;
  for (const std::string& name : parts_of(only)) {
    if (!known(name)) return invalid_argument("unknown fault: " + name);
    out.only_.insert(name);
  }
  for (const std::string& part : parts_of(without)) {
    if (known(part))
      out.without_names_.insert(part);
    else if (!parse_numbers(part, &out.without_))
      return invalid_argument("unknown fault: " + part);
  }
  return out;
}

bool FaultFilter::allows(std::string_view name) const {
  return (only_.empty() || only_.contains(name)) && !without_names_.contains(name);
}

std::string FaultFilter::flags() const {
  std::string out;
  if (!only_.empty()) out += fmt::format(" --faults {}", fmt::join(only_, ","));
  std::string without = numbers_text(without_);
  for (const std::string& name : without_names_) without += (without.empty() ? "" : ",") + name;
  if (!without.empty()) out += " --without " + without;
  return out;
}

}  // namespace quorate::sim
