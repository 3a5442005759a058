// The scripts of range/testdata/plan: one state, and the orders for it. Rewrite with
// QUORATE_REWRITE=1. Each `plan [paused] [nodes=N]` starts from N plain nodes, and has a line for each
// other node, range and running order:
//
//   n1 [zone=a ...] [returned|down|dead] [leaving] [closed] [busy:RECENT[/STEADY]] [used:PERCENT]
//      [unmeasured] [witness]
//   r1 1 2! 3+ 4++ [want:N] [system] [mib:N] [load:RECENT[/STEADY]] [gateway:NODE/PERCENT] [rests]
//      [failed:NODE] [held] [changing] [small] [may_split] [absorbs:RANGE] [group:N] [indivisible]
//      [home:NODE] [slice_border] [index_border]
//   tablespace [replicas:N] [nodes:LIST] [survive:KIND] [leases:LIST] [read_replicas:LIST] | unknown
//   running r1 add|promote|remove|lease [from:NODE] [to:NODE] [reported]
//
// A `tablespace` comes last. It holds r1 to r8, and half of r9, unless they are `system`.
// The first replica has the lease. `!` has failed, `+` is a learner, `++` one that has caught up.
// `r+` and `r` are the same for a read replica.
// A `reported` order was given at the generation before. Loads are in per cent of a core.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "base/testing/datadriven.h"
#include "base/testing/source_path.h"
#include "range/keys.h"
#include "range/placement/plan.h"
#include "range/placement/policy_chooser.h"

namespace quorate::range::placement {
namespace {

constexpr uint64_t kScriptDiskBytes = uint64_t{100} << 30;
constexpr const char* kKindNames[] = {"add",   "promote", "remove", "lease",
                                      "split", "merge",   "read"};

struct Word {
  explicit Word(const std::string& text) : name(text.substr(0, text.find(':'))) {
    if (name == text) return;
    first = std::stod(text.substr(name.size() + 1));
    second = text.find('/') != text.npos ? std::stod(text.substr(text.find('/') + 1)) : first;
  }
  uint64_t number() const { return static_cast<uint64_t>(first); }
  Load load() const { return {first / 100, second / 100}; }

  std::string name;
  double first = 0, second = 0;
};

void read_word(const Word& w, NodeState& node) {
  if (w.name.find('=') != w.name.npos) return node.locality.push_back(w.name);
  if (w.name == "returned") {
    node.status = NodeStatus::kReturned;
  } else if (w.name == "down") {
    node.status = NodeStatus::kDown;
  } else if (w.name == "dead") {
    node.status = NodeStatus::kDead;
  } else if (w.name == "leaving") {
    node.leaving = true;
  } else if (w.name == "closed") {
    node.closed = true;
  } else if (w.name == "witness") {
    node.witness = true;
  } else if (w.name == "unmeasured") {
    node.disk_bytes = 0;
  } else if (w.name == "busy") {
    node.own_load = w.load();
  } else {
    EXPECT_EQ(w.name, "used");
    node.other_bytes = kScriptDiskBytes / 100 * w.number();
  }
}

void read_word(const Word& w, RangeState& range) {
  if (std::isdigit(w.name[0]) != 0) {
    range.replicas.push_back({NodeId(std::stoul(w.name)),
                              static_cast<ReplicaState::Role>(std::ranges::count(w.name, '+')),
                              w.name.ends_with('!')});
    if (w.name.ends_with("r+")) range.replicas.back().role = ReplicaState::Role::kNonVoter;
    if (w.name.ends_with('r')) range.replicas.back().role = ReplicaState::Role::kNonVoterCaughtUp;
    range.leaseholder = range.replicas.front().node;
  } else if (w.name == "want") {
    range.voters_wanted = w.number();
  } else if (w.name == "system") {
    range.system = true;
  } else if (w.name == "held") {
    range.held = true;
  } else if (w.name == "changing") {
    range.changing = true;
  } else if (w.name == "small") {
    range.small = true;
  } else if (w.name == "may_split") {
    range.may_split = true;
  } else if (w.name == "absorbs") {
    range.may_absorb = RangeId(w.number());
  } else if (w.name == "group") {
    range.group = RangeId(w.number());
  } else if (w.name == "indivisible") {
    range.indivisible = true;
  } else if (w.name == "home") {
    range.home = NodeId(w.number());
  } else if (w.name == "slice_border") {
    range.slice_border = "k";
  } else if (w.name == "index_border") {
    range.index_border = "k";
  } else if (w.name == "mib") {
    range.bytes = w.number() << 20;
  } else if (w.name == "load") {
    range.lease_load = w.load();
  } else if (w.name == "failed") {
    range.failed_targets.emplace_back(w.number());
  } else if (w.name == "gateway") {
    range.gateway = NodeId(w.number());
    range.gateway_share = w.second / 100;
  } else {
    EXPECT_EQ(w.name, "rests");
    range.since_move = kRangeRest - std::chrono::seconds(1);
  }
}

void read_word(const Word& w, Order& order) {
  if (const auto* kind = std::ranges::find(kKindNames, w.name); kind != std::end(kKindNames)) {
    order.kind = static_cast<Order::Kind>(kind - kKindNames);
  } else if (w.name == "from") {
    order.from = NodeId(w.number());
  } else if (w.name == "to") {
    order.to = NodeId(w.number());
  } else if (w.name == "reported") {
    --order.generation;
  } else {
    order.range = RangeId(std::stoul(w.name.substr(1)));
  }
}

void read_tablespace(std::istream& words, ClusterState& state) {
  const auto key = [](uint64_t n) { return keys::table_prefix(TableId(1000 + n)); };
  std::vector<PolicyMap::Entry> entries(1);
  entries[0].span = {key(2), key(19)};
  std::string word;
  while (words >> word && word != "unknown") {
    const size_t colon = word.find(':');
    EXPECT_TRUE(entries[0].policy.set(word.substr(0, colon), word.substr(colon + 1)).ok()) << word;
  }
  state.policies = word == "unknown" ? nullptr : std::make_shared<PolicyMap>(entries, Policy());
  const PolicyChooser chooser(state, Policy::kUsualReplicas);
  for (RangeState& range : state.ranges) {
    const KeySpan own{key(2 * range.id.value), key(2 * range.id.value + 2)};
    chooser.choose(range.system ? KeySpan::prefix(keys::system_key("")) : own, range);
  }
}

void read_line(const std::string& line, ClusterState& state) {
  std::istringstream words(line);
  std::string head;
  words >> head;
  const auto read_rest = [&](auto& into) {
    for (std::string word; words >> word;) read_word(Word(word), into);
  };
  if (head == "tablespace") {
    read_tablespace(words, state);
  } else if (head == "running") {
    Order& order = state.running.emplace_back();
    order.generation = 1;
    order.reason = "as ordered";
    read_rest(order);
  } else if (head.starts_with('n')) {
    NodeState& node = state.nodes.emplace_back();
    node.id = NodeId(std::stoul(head.substr(1)));
    node.disk_bytes = kScriptDiskBytes;
    read_rest(node);
  } else {
    RangeState& range = state.ranges.emplace_back();
    range.id = RangeId(std::stoul(head.substr(1)));
    range.generation = 1;
    read_rest(range);
  }
}

std::string plan_of_script(const testing::Command& command) {
  ClusterState state;
  state.balance_paused = command.has("paused");
  for (uint64_t n = 1; n <= command.get_u64("nodes", 0); ++n)
    read_line(fmt::format("n{}", n), state);
  std::istringstream lines(command.input);
  for (std::string line; std::getline(lines, line);) read_line(line, state);
  std::string out;
  for (const Order& o : plan(state)) {
    out += fmt::format("r{} {}", o.range.value, kKindNames[static_cast<size_t>(o.kind)]);
    if (o.from) out += fmt::format(" from n{}", o.from.value);
    if (o.to) out += fmt::format(" to n{}", o.to.value);
    out += fmt::format("{}: {}\n", o.with_lease ? " with the lease" : "", o.reason);
  }
  return out.empty() ? "nothing\n" : out;
}

TEST(Plan, scripts) {
  testing::run_scripts(source_path("range/testdata/plan"), [] { return plan_of_script; });
}

}  // namespace
}  // namespace quorate::range::placement
