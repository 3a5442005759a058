#include "server/demo/commands.h"

#include <fmt/format.h>

#include <charconv>
#include <climits>
#include <sstream>

#include "range/locality.h"
#include "server/demo/report.h"

namespace quorate::server {
namespace {

using Answer = Result<std::string>;
using NodeState = DemoNode::State;

constexpr int kMillisecondsMax = 60'000;

// A command's checked arguments.
struct Order {
  DemoCluster& cluster;
  const DemoNode::Caller& caller;
  DemoNode *a = nullptr, *b = nullptr;
  int ms = 0;
  std::string locality{}, url{};

  // {0} and {1} are the nodes, {2} the milliseconds.
  std::string say(std::string_view text) const {
    return fmt::format(fmt::runtime(text), a->view().id, b != nullptr ? b->view().id : 0, ms);
  }
};

Answer kill_node(const Order& o) {
  if (o.a->view().state == NodeState::kKilled) return o.say("node {0} is down already");
  const std::string answer = o.say("node {0} is killed; `quorate demo start {0}` brings it back");
  o.a->kill(o.caller, answer);
  return answer;
}

Answer lose_locality(const Order& o) {
  std::vector<DemoNode*> lost;
  std::vector<uint64_t> ids;
  for (DemoNode* node : o.cluster.nodes()) {
    if (!o.cluster.localities().is_in(node->slot(), o.locality)) continue;
    lost.push_back(node);
    ids.push_back(node->view().id);
  }
  if (lost.empty()) return invalid_argument("no node is in " + o.locality);
  const std::string answer =
      fmt::format("{} is lost, with node{} {}; `quorate demo heal` brings it back", o.locality,
                  ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
  for (DemoNode* node : lost) {
    if (node->view().state == NodeState::kKilled) continue;
    o.cluster.record(fmt::format("kill {}", node->view().id));
    node->kill(o.caller, answer);
  }
  return answer;
}

Answer start_node(const Order& o) {
  const DemoNode::View view = o.a->view();
  if (view.state == NodeState::kPaused)
    return failed_precondition(o.say("node {0} is paused; use `resume {0}`"));
  if (view.state == NodeState::kRunning && view.serving) return o.say("node {0} is up");
  RETURN_IF_ERROR(o.cluster.start(*o.a));
  ASSIGN_OR_RETURN(const bool serving, o.cluster.wait_serving(*o.a));
  return o.say(serving ? "node {0} serves again"
                       : "node {0} is started; it serves once it has a quorum and the right time");
}

Status check_alive(const Order& o) {
  if (o.a->view().state != NodeState::kKilled) return {};
  return failed_precondition(o.say("node {0} is down; use `start {0}`"));
}

Answer pause_node(const Order& o) {
  RETURN_IF_ERROR(check_alive(o));
  const std::string answer = o.say("node {0} is paused; `quorate demo resume {0}` lets it go on");
  o.a->pause(o.caller, answer);
  return answer;
}

Answer resume_node(const Order& o) {
  RETURN_IF_ERROR(check_alive(o));
  o.a->resume();
  return o.say("node {0} runs");
}

Answer cut_link(const Order& o) {
  o.cluster.link(*o.a, *o.b).cut = o.cluster.link(*o.b, *o.a).cut = true;
  return o.say("the link between nodes {0} and {1} is cut");
}

Answer cut_one_way(const Order& o) {
  o.cluster.link(*o.a, *o.b).cut = true;
  return o.say("messages from node {0} to node {1} are lost");
}

Answer isolate_node(const Order& o) {
  for (const DemoNode* other : o.cluster.nodes())
    if (other != o.a) o.cluster.link(*o.a, *other).cut = o.cluster.link(*other, *o.a).cut = true;
  return o.say("node {0} is cut off from the others; clients still reach it");
}

Answer delay_link(const Order& o) {
  o.cluster.link(*o.a, *o.b).delay_ms = o.cluster.link(*o.b, *o.a).delay_ms = o.ms;
  return o.say("messages between nodes {0} and {1} take {2} ms each way");
}

Answer set_clock(const Order& o) {
  o.cluster.host(*o.a).clock_ms = o.ms;
  return o.say(o.ms == 0 ? "the clock of node {0} is right"
                         : "the clock of node {0} is off by {2:+} ms");
}

Answer fill_disk(const Order& o) {
  o.cluster.host(*o.a).disk_full = true;
  return o.say("the disk of node {0} is full");
}

Answer unfill_disk(const Order& o) {
  o.cluster.host(*o.a).disk_full = false;
  return o.say("the disk of node {0} has space");
}

Answer heal_all(const Order& o) {
  RETURN_IF_ERROR(o.cluster.heal());
  return std::string("all faults are healed");
}

Answer heal_one_link(const Order& o) {
  o.cluster.heal_link(*o.a, *o.b);
  return o.say("the link between nodes {0} and {1} is healed");
}

template <bool kWitness>
Answer add_node(const Order& o) {
  ASSIGN_OR_RETURN(const DemoNode* node, o.cluster.add(o.locality, kWitness));
  return fmt::format("node {} serves at {}", node->view().id, o.cluster.sql_address(*node));
}

Answer drain_node(const Order& o) {
  const auto takes_leases = [&o](const DemoNode* other) {
    const DemoNode::View view = other->view();
    return other != o.a && view.state == NodeState::kRunning && !view.drained;
  };
  if (std::ranges::none_of(o.cluster.nodes(), takes_leases))
    return failed_precondition(o.say("no other node can take the leases of node {0}"));
  RETURN_IF_ERROR(o.a->drain());
  return o.say("node {0} is drained; it holds no leases");
}

Answer rebuild_cluster(const Order& o) {
  RETURN_IF_ERROR(o.cluster.rebuild(o.url, o.caller));
  return "all disks are lost; a new cluster has restored " + o.url;
}

Answer show_status(const Order& o) { return demo_status(o.cluster); }
Answer show_state(const Order& o) { return demo_state(o.cluster); }

struct DemoCommand {
  std::string_view usage;  // N, A and B are nodes; MS are milliseconds
  Answer (*run)(const Order&);
  std::string_view help;
};

constexpr DemoCommand kDemoCommands[] = {
    {"kill N", kill_node, "stop node N without warning"},
    {"start N", start_node, "start it again"},
    {"lose LOCALITY", lose_locality, "kill all nodes there, as in: lose zone=b"},
    {"pause N", pause_node, "freeze node N"},
    {"resume N", resume_node, "let it go on"},
    {"cut A B", cut_link, "lose all messages between nodes A and B"},
    {"cut A B one-way", cut_one_way, "lose those from A to B"},
    {"isolate N", isolate_node, "cut all links of node N"},
    {"delay A B MS", delay_link, "delay each direction by MS milliseconds"},
    {"clock N MS", set_clock, "set the clock of node N ahead, or behind if MS is negative"},
    {"fill N", fill_disk, "fill the disk of node N"},
    {"unfill N", unfill_disk, "give the space back"},
    {"heal", heal_all, "end all faults and start all nodes"},
    {"heal A B", heal_one_link, "end the faults of one link"},
    {"add", add_node<false>, "add a node"},
    {"add LOCALITY", add_node<false>, "add it there, as in: add region=us,zone=us-b"},
    {"witness LOCALITY", add_node<true>, "add a witness there, which votes but keeps no rows"},
    {"drain N", drain_node, "move all leases away from node N"},
    {"rebuild URL", rebuild_cluster, "lose all disks, and make a new cluster from that backup"},
    {"status", show_status, "show nodes and links"},
    {"state", show_state, "the same as JSON, with the latest faults"},
};

bool is_argument(const std::string& word) { return word[0] >= 'A' && word[0] <= 'Z'; }

Result<const DemoCommand*> find_command(const Words& words) {
  const auto fits = [](const std::string& wanted, const std::string& given) {
    return is_argument(wanted) || wanted == given;
  };
  std::vector<std::string_view> similar, all;
  for (const DemoCommand& command : kDemoCommands) {
    const Words usage = split_words(command.usage);
    if (std::ranges::equal(usage, words, fits)) return &command;
    if (!words.empty() && usage[0] == words[0]) similar.push_back(command.usage);
    all.push_back(command.usage);
  }
  return invalid_argument(
      fmt::format("usage: {}", fmt::join(similar.empty() ? all : similar, " | ")));
}

}  // namespace

Result<std::string> run_demo_command(DemoCluster& cluster, const Words& words,
                                     const DemoNode::Caller& caller) {
  ASSIGN_OR_RETURN(const DemoCommand* command, find_command(words));
  Order order{cluster, caller};
  Words usage = split_words(command->usage);
  for (size_t i = 1; i < usage.size(); ++i) {
    if (usage[i] == "MS") {
      const int least = command->run == set_clock ? -kMillisecondsMax : 0;
      ASSIGN_OR_RETURN(order.ms, parse_number(words[i], "milliseconds", least, kMillisecondsMax));
      usage[i] = std::to_string(order.ms);
    } else if (usage[i] == "LOCALITY") {
      if (words[i].empty()) return invalid_argument("the locality is empty");
      RETURN_IF_ERROR(range::check_locality(words[i]));
      usage[i] = order.locality = words[i];
    } else if (usage[i] == "URL") {
      if (!words[i].starts_with("file://"))
        return invalid_argument("a demo's backups are at file://FOLDER");
      usage[i] = order.url = words[i];
    } else if (is_argument(usage[i])) {
      const Result<int> id = parse_number(words[i], "", 0, INT_MAX);
      if (!id.ok()) return invalid_argument("\"" + words[i] + "\" is not a node's number");
      ASSIGN_OR_RETURN(DemoNode* const node, cluster.find(static_cast<uint64_t>(*id)));
      if (node == order.a) return invalid_argument("a link needs two different nodes");
      (order.a == nullptr ? order.a : order.b) = node;
      usage[i] = std::to_string(*id);
    }
  }
  if (command->run == show_status || command->run == show_state) return command->run(order);
  // Recorded first: on a timeline a fault must stand before its effects.
  const int64_t recorded = cluster.record(join_words(usage));
  Answer answer = command->run(order);
  if (!answer.ok() && command->run != heal_all) cluster.forget(recorded);
  return answer;
}

std::string demo_commands_help() {
  std::string out = "Commands for a running demo:";
  for (const DemoCommand& c : kDemoCommands) out += fmt::format("\n  {:<18}{}", c.usage, c.help);
  return out;
}

Words split_words(std::string_view line) {
  std::istringstream in{std::string(line)};
  Words words;
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

std::string join_words(const Words& words) { return fmt::format("{}", fmt::join(words, " ")); }

Result<int> parse_number(std::string_view word, std::string_view what, int least, int most) {
  if (word.starts_with('+')) word.remove_prefix(1);
  int value = 0;
  const char* const end = word.data() + word.size();
  const std::from_chars_result read = std::from_chars(word.data(), end, value);
  if (read.ec == std::errc() && read.ptr == end && value >= least && value <= most) return value;
  return invalid_argument(
      fmt::format("{} must be a whole number from {} to {}", what, least, most));
}

}  // namespace quorate::server
