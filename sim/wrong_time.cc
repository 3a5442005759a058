#include "sim/wrong_time.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>

#include "range/keys.h"
#include "sim/checkers/placement.h"

namespace quorate::sim {
namespace {

constexpr auto kBackInService = std::chrono::seconds(10);

runtime::Task<void> write_until_done(node::KvNode* node, std::shared_ptr<bool> done) {
  const Bytes key = range::keys::system_key("wrong-time/" + node->id().to_string());
  for (;;) {
    const Result<range::SystemKv::Entry> old = co_await node->system().get(key);
    if (old.ok()) {
      const Status written = co_await node->system().put(key, Bytes("x"), old->version);
      if (written.ok()) break;
    }
    const Status slept =
        co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(50));
    if (!slept.ok()) co_return;
  }
  *done = true;
}

// A seed's leases, and the wait of a start for its clock, may be longer than the product's.
runtime::Duration slower_than_default(const node::KvNodeOptions& options) {
  const range::Liveness::Options usual;
  const runtime::Duration none(0);
  return std::max(options.liveness.support - usual.support, none) +
         std::max(options.liveness.clock_horizon - usual.clock_horizon, none);
}

}  // namespace

bool WrongTime::suits(std::string_view workload) {
  return workload == "register" || workload == "append" || workload == "bank" ||
         workload == "sql-append" || workload == "sql-counter";
}

std::string WrongTime::run() {
  if (!still_leaving(cluster_).empty()) return {};
  for (size_t i = 0; i < cluster_.size(); ++i)
    usual_.push_back(cluster_.machine(i).clock().offset_micros());
  // The faults before may have left a jump that only some of the nodes have adopted so far.
  std::string wrong = any_wrong_wall_time().empty() ? "" : await_service();
  for (size_t errors = 1 + random_.below(2); errors > 0 && wrong.empty(); --errors)
    wrong = run_error();
  return wrong;
}

std::string WrongTime::run_error() {
  const runtime::Instant began = world_.now();
  node::KvNode* const any = cluster_.any();
  if (any == nullptr) return {};
  const Timestamp written = any->clock().peek();
  const size_t restarts_before = restarts_;

  Hosts wrong = draw_hosts();
  std::optional<size_t> cut;
  if (random_.chance(0.4)) cut = draw_leaseholder();
  if (cut && random_.chance(0.7)) {
    // Either it or all the others have the wrong time.
    wrong.resize(cluster_.size());
    std::iota(wrong.begin(), wrong.end(), 0);
    const bool alone = random_.chance(0.3);
    std::erase_if(wrong, [&](size_t i) { return (i == *cut) != alone; });
  }
  const bool alike = random_.chance(0.8);
  const int64_t common = draw_error();
  for (const size_t i : wrong) {
    const int64_t error = alike ? common : draw_error();
    world_.line(fmt::format("{}: {} by {} ms", kKind, cluster_.host(i), error / 1'000));
    cluster_.machine(i).clock().step(error);
  }
  if (cut) world_.network().isolate(cluster_.host(*cut));
  if (random_.chance(0.4)) restart(wrong);

  const runtime::Duration brief = std::chrono::milliseconds(random_.between(50, 4'000));
  world_.run_for(brief);
  if (const std::string shown = any_wrong_wall_time();
      restarts_ == restarts_before && !shown.empty())
    return "a jump is followed at once: " + shown;
  if (random_.chance(0.3)) restart(draw_hosts());
  // Long enough to be adopted, and for a node that starts alone to give up waiting.
  if (random_.chance(0.6)) world_.run_for(std::chrono::milliseconds(random_.between(2'000, 9'000)));
  if (cut && random_.chance(0.15)) world_.run_for(std::chrono::seconds(32));

  world_.line(fmt::format("{}: the clocks are right again", kKind));
  for (const size_t i : wrong) cluster_.machine(i).clock().set_offset(usual_[i]);
  world_.network().heal_all();
  if (random_.chance(0.4)) restart(draw_hosts());
  const std::string missing = await_service();
  return missing.empty() ? aged_early(written, began) : missing;
}

// From just too much to a century, each order of magnitude about as often.
int64_t WrongTime::draw_error() {
  constexpr int64_t kYear = int64_t{365} * 86'400'000'000;
  const int64_t least = 2 * cluster_.options().node.max_clock_offset_micros;
  const int64_t size = least + random_.between(0, (100 * kYear) >> random_.below(34));
  return random_.chance(0.5) ? size : -std::min(size, 55 * kYear);
}

WrongTime::Hosts WrongTime::draw_hosts() {
  const bool all = random_.chance(0.4);
  Hosts hosts;
  for (size_t i = 0; i < cluster_.size(); ++i)
    if (all || random_.chance(0.6)) hosts.push_back(i);
  return hosts;
}

size_t WrongTime::draw_leaseholder() {
  Hosts holders;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.node(i) == nullptr) continue;
    for (const auto& [id, replica] : cluster_.node(i)->store().replicas()) {
      if (id > RangeId(2) && replica->started() && replica->look_at_lease(Timestamp()).held)
        holders.push_back(i);
    }
  }
  return holders.empty() ? 0 : holders[random_.below(holders.size())];
}

void WrongTime::restart(const Hosts& hosts) {
  world_.line(fmt::format("{}: hosts {} restart", kKind, fmt::join(hosts, ", ")));
  for (const size_t i : hosts) {
    const bool power = random_.chance(0.3);
    if (cluster_.up(i))
      cluster_.kill(i, power ? runtime::SimCrash::kPower : runtime::SimCrash::kProcess);
    ++restarts_;
  }
  for (const size_t i : hosts) cluster_.start(i);
}

std::string WrongTime::wrong_wall_time(size_t host) {
  node::KvNode* const node = cluster_.node(host);
  if (node == nullptr) return {};
  const runtime::SimClock& clock = cluster_.machine(host).clock();
  const int64_t right =
      static_cast<int64_t>(clock.wall_micros()) - clock.offset_micros() + usual_[host];
  const int64_t error = node->clock().adopted_wall_micros() - right;
  if (std::abs(error) <= node->clock().max_offset_micros()) return {};
  return fmt::format("the time of {} is wrong by {} ms", cluster_.host(host), error / 1'000);
}

std::string WrongTime::any_wrong_wall_time() {
  for (size_t i = 0; i < cluster_.size(); ++i)
    if (std::string shown = wrong_wall_time(i); !shown.empty()) return shown;
  return {};
}

std::string WrongTime::await_service() {
  const runtime::Instant end =
      world_.now() + kBackInService + slower_than_default(cluster_.options().node);
  std::vector<std::shared_ptr<bool>> written(cluster_.size());
  std::vector<uint64_t> asked_in(cluster_.size());
  for (;; world_.run_for(std::chrono::milliseconds(50))) {
    std::string missing;
    for (size_t i = 0; i < cluster_.size(); ++i) {
      node::KvNode* const node = cluster_.node(i);
      if (node != nullptr &&
          std::exchange(asked_in[i], cluster_.incarnation(i)) != cluster_.incarnation(i)) {
        written[i] = std::make_shared<bool>(false);
        cluster_.spawn(i, write_until_done(node, written[i]));
      }
      if (node == nullptr)
        missing = cluster_.host(i) + " has not started";
      else if (!*written[i] || !node->clock().trusted())
        missing = cluster_.host(i) + " does not commit";
      else if (std::string shown = wrong_wall_time(i); !shown.empty())
        missing = std::move(shown);
    }
    if (missing.empty()) return missing;
    if (world_.now() >= end) return "ten seconds after the clocks were corrected, " + missing;
  }
}

// A start may take timestamps forward by ten seconds without recording it as a leap.
std::string WrongTime::aged_early(Timestamp written, runtime::Instant at) {
  const runtime::Duration margin = std::chrono::seconds(10) * static_cast<int64_t>(1 + restarts_);
  const int64_t age = (world_.now() - at + margin) / std::chrono::microseconds(1);
  for (size_t i = 0; i < cluster_.size(); ++i) {
    const runtime::Hlc& clock = cluster_.node(i)->clock();
    if (clock.offsets()->running_for(age, clock.peek()) > written)
      return "a wrong time has made the history older on " + cluster_.host(i);
  }
  return {};
}

}  // namespace quorate::sim
