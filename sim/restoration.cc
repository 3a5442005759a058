#include "sim/restoration.h"

#include <fmt/format.h>

#include "range/keys.h"
#include "sim/sql_node.h"

namespace quorate::sim {

namespace {

constexpr auto kRestorationLimit = std::chrono::minutes(3);  // for each step without faults

// A restore is short, so faults come faster.
Nemesis::Profile draw_restore_profile(runtime::Random random) {
  Nemesis::Profile profile = Nemesis::draw_profile(random);
  profile.pace /= 2;
  return profile;
}

}  // namespace

Restoration::Restoration(runtime::SimWorld& world, SimCluster::Options options, SqlBackup& workload,
                         Bucket& bucket, const runtime::SimFaultPoints& points,
                         runtime::Random random)
    : workload_(workload),
      bucket_(bucket),
      random_(random),
      by_flag_(bucket.damaged().empty() && random_.chance(0.5)),
      points_(random_.next()),
      cluster_(world, adapt(std::move(options))),
      nemesis_(cluster_, target_, draw_restore_profile(random.fork("profile")),
               random_.fork("nemesis")),
      outside_(world, "operator") {
  for (const runtime::FaultPointInfo& info : runtime::fault_point_infos())
    points_.set_chance(info.point, points.chance(info.point));
  world.set_fault_points(&points_);
  workload_.attach(&outside_.env(), sql_addresses(cluster_));
  workload_.use(&bucket, &cluster_);
}

SimCluster::Options Restoration::adapt(SimCluster::Options options) {
  options.host_prefix = "m";
  if (random_.chance(0.2)) {
    options.nodes = 1;
    options.witnesses.clear();
  }
  if (by_flag_) options.make_node = restoring_sql_nodes(workload_.drawn_restore());
  return options;
}

Bytes Restoration::Target::split_key(runtime::Random& random) const {
  std::vector<Bytes> starts = {range::keys::tables_span().start};
  if (node::KvNode* node = cluster_.any()) {
    for (const auto& [id, replica] : node->store().replicas()) {
      if (replica->started() && replica->descriptor().span.start > starts[0])
        starts.push_back(replica->descriptor().span.start);
    }
  }
  Bytes key = starts[random.below(starts.size())];
  if (key != starts[0]) key.back() = static_cast<char>(key.back() | random.below(16));
  return key;
}

bool Restoration::await(const std::function<bool()>& done, runtime::Duration limit) {
  runtime::SimWorld& world = cluster_.world();
  for (const runtime::Instant end = world.now() + limit; !done();) {
    if (world.now() >= end || !watch_.violation().empty()) return false;
    world.run_for(std::chrono::milliseconds(5));
    watch_.look();
  }
  return true;
}

runtime::Task<void> Restoration::restore() {
  std::string wrong = co_await workload_.restore(by_flag_);
  restored_ = std::move(wrong);
}

runtime::Task<void> Restoration::judge() {
  const Result<std::string> wrong = co_await workload_.judge_restored();
  judged_ = wrong.ok() ? *wrong : "could not read the state: " + wrong.status().to_string();
}

// The nemesis needs several nodes. One alone loses its power.
void Restoration::break_things() {
  const auto restored = [this] { return restored_.has_value(); };
  bucket_.start();
  // From a distant bucket, the restore lasts for several faults.
  const runtime::SimLinkFaults far{.delay_max = std::chrono::milliseconds(random_.between(1, 150))};
  for (const std::string& host : cluster_.hosts())
    cluster_.world().network().set_link(objects::S3Server::kHost, host, far);
  if (cluster_.size() > 1) {
    nemesis_.start();
    await(restored, std::chrono::milliseconds(random_.between(2'000, 15'000)));
  }
  for (uint64_t n = random_.below(4); cluster_.size() == 1 && n > 0; --n) {
    await(restored, std::chrono::milliseconds(random_.below(1'500)));
    cluster_.kill(0, runtime::SimCrash::kPower);
    cluster_.start(0);
  }
  nemesis_.heal();
  bucket_.heal();
  points_.stop();
}

bool Restoration::healthy() {
  const std::optional<size_t> rotten = nemesis_.rotten_checkpoint();
  return cluster_.unhealthy().empty() && (!rotten || cluster_.node(*rotten)->store().scrubs() > 0);
}

std::string Restoration::restore_and_judge() {
  bucket_.close();  // or --restore-from would be done before the first fault
  const std::string missing = cluster_.form(kRestorationLimit);
  if (!missing.empty()) return "it does not form: " + missing;
  clients_.spawn(restore());
  break_things();
  if (!await([this] { return restored_.has_value(); }, kRestorationLimit))
    return "the restore does not end; the last answer: " + workload_.last_failure().to_string();
  if (!restored_->empty()) return *restored_;
  // What an undone restore has left is cleared by then, and must take nothing along.
  if (random_.chance(0.2))
    await([] { return false; }, cluster_.options().node.upkeep.history + std::chrono::seconds(15));
  if (!await([this] { return healthy(); }, kRestorationLimit))
    return "it stays unhealthy: " + cluster_.unhealthy();
  clients_.spawn(judge());
  await([this] { return judged_.has_value(); }, kRestorationLimit);
  return judged_.value_or("the check hangs");
}

std::string Restoration::run(EventLog* log) {
  nemesis_.listen(log);
  cluster_.world().line(fmt::format("a new cluster of {} restores by {}", cluster_.size(),
                                    by_flag_ ? "--restore-from" : "RESTORE"));
  std::string wrong = restore_and_judge();
  if (!watch_.violation().empty()) wrong = watch_.violation();
  return wrong.empty() ? wrong : "in the new cluster: " + wrong;
}

}  // namespace quorate::sim
