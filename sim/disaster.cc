#include "sim/disaster.h"

#include <fmt/format.h>

#include "range/keys.h"
#include "range/recovery/coordinator.h"

namespace quorate::sim {
namespace {

// A node that starts alone waits 30 s for another clock.
constexpr auto kLoneStartLimit = std::chrono::seconds(45);
constexpr auto kRecoveryLimit = std::chrono::seconds(90);
constexpr auto kDisasterLook = std::chrono::milliseconds(5);

runtime::Task<void> run_recovery(node::KvNode* node, std::vector<NodeId> lost,
                                 std::shared_ptr<Status> outcome) {
  range::recovery::Coordinator coordinator(node->router(), node->cluster_version());
  while (outcome->code() == StatusCode::kUnavailable) {
    (void)co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(100));
    const auto ranges = co_await coordinator.apply(lost, true);
    if (ranges.status().message() != outcome->message())
      node->env().log.info("operator: recover: {}", ranges.status().to_string());
    *outcome = ranges.status();
  }
}

// Of the entries that are in memory.
std::vector<range::Command> commands_after(range::Replica& replica, LogIndex after) {
  std::vector<range::Command> out;
  storage::LogStore& log = replica.engine().log();
  for (LogIndex i = after.next(); i <= log.durable_index(replica.range()); i = i.next()) {
    const auto entries = log.entries(replica.range(), i, i.next(), 1);
    range::Command command;
    if (entries.ok() && entries->front().kind == 0 &&
        decode(*entries->front().payload, command).ok())
      out.push_back(std::move(command));
  }
  return out;
}

}  // namespace

std::string Disaster::run(Nemesis& nemesis) {
  choose_victims(nemesis.rotten_checkpoint());
  let_survivors_lag();
  inserts_.set_busy(true);
  world_.run_for(std::chrono::seconds(1));
  const runtime::Instant latest = world_.now() + draw_ms(6'000);
  while (world_.now() < latest && !is_changing()) world_.run_for(std::chrono::microseconds(500));
  inserts_.set_busy(false);
  // Nothing repairs the last copy of a row.
  if (const auto rotten = nemesis.rotten_checkpoint();
      rotten && std::erase(survivors_, *rotten) > 0)
    survivors_.push_back(std::exchange(victims_.back(), *rotten));
  nemesis.heal();
  for (const size_t host : victims_) {
    world_.line("disaster: " + cluster_.host(host) + " is lost");
    cluster_.kill(host, runtime::SimCrash::kPower);
    world_.network().isolate(cluster_.host(host));  // a supervisor may start it again
  }
  await_survivors();
  const auto has_catalog = [this](range::Replica* r) {
    return has_rows(*r) && r->descriptor().span.contains(range::keys::tables_span().start);
  };
  fatal_ = std::ranges::none_of(surviving_replicas(), has_catalog);
  if (survivors_.empty()) return {};
  inserts_.excuse(surviving_rows(), lost_);
  std::string wrong = lost_.empty() ? "" : recover();
  if (fatal_) return wrong.ends_with("has the catalog") ? "" : "without a catalog: " + wrong;
  world_.network().heal_all();
  for (const size_t host : victims_)
    if (wrong.empty()) wrong = bring_back(host);
  return wrong.empty() ? await_repair() : wrong;
}

std::string Disaster::await_repair() {
  const auto names_lost = [this](const range::Replica* replica) {
    return std::ranges::any_of(replica->conf().stores, [this](const auto& member) {
      return std::ranges::count(lost_, NodeId(member.second.value)) > 0;
    });
  };
  survivors_.insert(survivors_.end(), victims_.begin(), victims_.end());
  for (const runtime::Instant end = world_.now() + 2 * kRecoveryLimit; world_.now() < end;) {
    if (std::ranges::none_of(surviving_replicas(), names_lost)) return {};
    world_.run_for(std::chrono::milliseconds(100));
  }
  return "a range keeps its replica on a lost node";
}

void Disaster::choose_victims(std::optional<size_t> rotten) {
  const size_t hosts = cluster_.size();
  const size_t count = random_.chance(0.75) ? hosts / 2 + 1 : 1 + random_.below(hosts - 1);
  for (size_t i = 0; i < hosts; ++i) (i == rotten ? victims_ : survivors_).push_back(i);
  while (victims_.size() < count) {
    victims_.push_back(survivors_[random_.below(survivors_.size())]);
    std::erase(survivors_, victims_.back());
  }
}

void Disaster::let_survivors_lag() {
  if (survivors_.size() > 1 && random_.chance(0.5)) {
    // Until its ranges have split and moved on. The nemesis mends links meanwhile.
    const runtime::Duration away =
        std::min<runtime::Duration>(cluster_.options().node.upkeep.replace_after, kLoneStartLimit) +
        draw_ms(20'000);
    for (const runtime::Instant end = world_.now() + away; world_.now() < end;) {
      world_.network().isolate(cluster_.host(survivors_[0]));
      world_.run_for(std::chrono::milliseconds(50));
    }
    return;
  }
  for (const size_t host : survivors_) {
    if (random_.chance(0.5)) continue;
    const bool wholly = random_.chance(0.5);
    for (const size_t victim : victims_)
      if (wholly || random_.chance(0.5))
        world_.network().cut(cluster_.host(victim), cluster_.host(host));
    world_.run_for(draw_ms(8'000));
  }
}

// Whether a survivor is in the middle of a split, a merge or a move.
bool Disaster::is_changing() {
  for (range::Replica* replica : surviving_replicas()) {
    bool changes = replica->conf().joint() || replica->merge_state().merging();
    const LogIndex last = replica->engine().log().durable_index(replica->range());
    if (last > replica->applied()) {
      for (const range::Command& command : commands_after(*replica, last.prev())) {
        changes |= std::holds_alternative<range::SplitTrigger>(command.trigger) ||
                   std::holds_alternative<range::MergeTrigger>(command.trigger);
      }
    }
    if (changes && random_.chance(0.1)) return true;
  }
  return false;
}

// One that cannot start without a quorum is lost too.
void Disaster::await_survivors() {
  world_.run_for(cluster_.options().restart_after + std::chrono::seconds(1));
  for (const size_t host : victims_) cluster_.kill(host, runtime::SimCrash::kPower);
  const auto is_down = [this](size_t host) { return cluster_.node(host) == nullptr; };
  world_.run_until([&] { return std::ranges::none_of(survivors_, is_down); }, kLoneStartLimit);
  // Ranges with a quorum bring their followers up to date, and removed replicas go.
  world_.run_for(std::chrono::seconds(8));
  std::set<NodeId> known;
  for (const size_t host : std::vector(survivors_)) {
    if (is_down(host)) {
      cluster_.wipe(host);
      victims_.push_back(host);
      std::erase(survivors_, host);
      continue;
    }
    const range::Cluster& view = cluster_.node(host)->cluster();
    for (const range::Identity::Home& home : view.identity().homes) known.insert(home.node);
    for (const auto& [id, node] : view.nodes()) known.insert(id);
  }
  for (const range::Replica* replica : surviving_replicas())
    for (const auto& [id, store] : replica->conf().stores) known.emplace(store.value);
  for (const size_t host : survivors_) known.erase(cluster_.node(host)->id());
  lost_.assign(known.begin(), known.end());
}

std::vector<range::Replica*> Disaster::surviving_replicas() {
  std::vector<range::Replica*> out;
  for (const size_t host : survivors_) {
    if (cluster_.node(host) == nullptr) continue;
    for (const auto& [id, replica] : cluster_.node(host)->store().replicas())
      if (replica->started() && replica->applied()) out.push_back(replica.get());
  }
  return out;
}

bool Disaster::has_rows(const range::Replica& replica) {
  return std::ranges::none_of(survivors_, [&](size_t host) {
    return cluster_.is_witness(host) && cluster_.node(host)->id() == replica.node();
  });
}

// What replicas have applied, and what any log adds to that, unless a later term has replaced it.
std::set<Bytes> Disaster::surviving_rows() {
  std::set<Bytes> rows;
  const std::vector<range::Replica*> replicas = surviving_replicas();
  const auto last_term = [](range::Replica* r) { return r->group().core().log().last_term(); };
  std::map<RangeId, Term> newest;
  for (range::Replica* r : replicas)
    newest[r->range()] = std::max(newest[r->range()], last_term(r));
  for (range::Replica* replica : replicas) {
    if (!has_rows(*replica)) continue;
    const auto view = replica->engine().view();
    const KeySpan& span = replica->descriptor().span;
    for (auto it = view->rows({.span = span, .ts = Timestamp::max()}); it->valid(); it->next())
      rows.emplace(it->key());
    for (range::Replica* other : replicas) {
      if (other->range() != replica->range() || last_term(other) < newest[other->range()] ||
          other->group().core().log().first_index() > replica->applied().next())
        continue;
      // A replica that was removed takes no entries of another (recovery/plan.cc).
      if (other != replica && !other->conf().member(replica->id())) continue;
      for (const range::Command& command : commands_after(*other, replica->applied())) {
        for (storage::WriteBatchReader op(command.operations); op.next();)
          if (op.op == storage::WriteBatch::Op::kPutVersion) rows.emplace(op.key);
      }
    }
  }
  return rows;
}

std::string Disaster::recover() {
  for (const std::string& line : cluster_.describe()) world_.line(line);
  for (uint64_t crashes = random_.chance(0.5) ? 0 : 1 + random_.below(3);; --crashes) {
    const size_t host = survivors_[random_.below(survivors_.size())];
    if (!world_.run_until([&] { return cluster_.node(host) != nullptr; }, kLoneStartLimit))
      return cluster_.host(host) + " does not start again";
    // An earlier command may still be running on another node.
    const auto outcome = std::make_shared<Status>(unavailable("it has not begun"));
    cluster_.spawn(host, run_recovery(cluster_.node(host), lost_, outcome));
    const runtime::Instant end = world_.now() + (crashes > 0 ? draw_ms(3'500) : kRecoveryLimit);
    while (world_.now() < end && outcome->code() == StatusCode::kUnavailable) {
      world_.run_for(kDisasterLook);
      if (std::string wrong = two_owners(); !wrong.empty()) return wrong;
    }
    if (crashes == 0) return outcome->ok() ? "" : "the recovery fails: " + outcome->message();
    const size_t hit = survivors_[random_.below(survivors_.size())];
    world_.line("disaster: " + cluster_.host(hit) + " crashes");
    cluster_.kill(hit, runtime::SimCrash::kPower);
    cluster_.start(hit);
  }
}

std::string Disaster::two_owners() {
  std::vector<range::Replica*> owners = surviving_replicas();
  std::erase_if(owners, [](range::Replica* r) { return !r->look_at_lease(Timestamp()).held; });
  for (const range::Replica* a : owners) {
    for (const range::Replica* b : owners) {
      if (a->range() < b->range() && a->descriptor().span.overlaps(b->descriptor().span))
        return fmt::format("r{} and r{} share keys", a->range().value, b->range().value);
    }
  }
  return {};
}

// The cluster gives a refused node new disks. One at a time: together they would be a second cluster.
std::string Disaster::bring_back(size_t host) {
  cluster_.start(host);
  const auto is_new = [&] {
    return cluster_.node(host) != nullptr &&
           std::ranges::count(lost_, cluster_.node(host)->id()) == 0;
  };
  // Two nodes that have removed each other both run on, and the operator ends the lost one.
  const auto has_removed = [&](size_t other) {
    return cluster_.node(host) != nullptr && cluster_.node(other) != nullptr &&
           cluster_.node(host)->cluster().version().removed(cluster_.node(other)->id());
  };
  if (!world_.run_until(is_new, kLoneStartLimit) && std::ranges::any_of(survivors_, has_removed)) {
    cluster_.wipe(host);
    cluster_.start(host);
  }
  if (world_.run_until(is_new, kRecoveryLimit)) return {};
  return cluster_.host(host) + " was lost, and is not refused and replaced";
}

}  // namespace quorate::sim
