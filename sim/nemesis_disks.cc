#include <fmt/format.h>

#include "raft/driver/raft_frame.h"
#include "sim/nemesis.h"
#include "storage/damage.h"

namespace quorate::sim {

using node::KvNode;
using runtime::Random;
using runtime::SimCrash;

namespace {
// Longer than any promise that a store has given lasts.
constexpr auto kForgotten = std::chrono::seconds(6);
// Those whose rows have checksums: all but the checkpoint's own ('m'), and what a start drops.
constexpr BytesView kCheckedKeyspaces = "dhitrsbc";
constexpr BytesView kCurrentRows = "d";

bool acknowledges_entries(BytesView payload) {
  raft::RaftFrame frame;
  return proto::decode(payload, frame).ok() &&
         std::ranges::any_of(frame.messages, [](const raft::Message& m) {
           return m.type == raft::MessageType::kAppendResp && !m.reject;
         });
}
}  // namespace

// Once: a second loss before the first is mended may take a quorum's word away. For the same reason
// it waits until nobody else lacks anything.
void Nemesis::wipe() {
  const size_t i = victim();
  wipe_when_spared(i, draw(10, 3'000), 100);
}

void Nemesis::wipe_when_spared(size_t i, runtime::Duration down, int tries) {
  if (wiped_) return;
  if (cluster_.node(i) == nullptr || !can_spare(i, cluster_.node(i)->id())) {
    if (tries > 0)
      later(std::chrono::milliseconds(20), [=, this] { wipe_when_spared(i, down, tries - 1); });
    return;
  }
  wiped_ = true;
  note("wipe " + cluster_.host(i));
  cluster_.wipe(i);
  later(down, [this, i] { cluster_.start(i); });
  Random own = own_draw("wipe");
  if (own.chance(0.4)) {
    const runtime::Duration soon(own.between(0, down.count()));
    later(soon, [this, i] { crash_others(i); });
  }
}

// What they have heard of it and not written down nobody knows any more.
void Nemesis::crash_others(size_t wiped) {
  note("wipe, crash all others");
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (i != wiped) kill(i, SimCrash::kProcess, 0, true);
  }
}

static bool has_quorum_without(const range::RangeDescriptor& descriptor, NodeId lost) {
  size_t voters = 0, staying = 0;
  for (const range::ReplicaDescriptor& r : descriptor.replicas) {
    if (!r.votes()) continue;
    ++voters;
    if (r.node != lost) ++staying;
  }
  return staying * 2 > voters;
}

// All replicas of all ranges but those of `lost`, which runs on host `victim` if at all, are there
// and have applied whatever is known to be committed.
bool Nemesis::can_spare(size_t victim, NodeId lost) {
  struct Seen {
    range::RangeDescriptor descriptor;
    LogIndex committed;
  };
  std::map<RangeId, Seen> ranges;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    KvNode* node = cluster_.node(i);
    if (node == nullptr && i == victim) continue;
    if (node == nullptr) return false;
    for (const auto& [id, replica] : node->store().replicas()) {
      // Those that leave have a say until the change is finished.
      if (!replica->started() || replica->conf().joint()) return false;
      Seen& seen = ranges[id];
      if (replica->descriptor().generation >= seen.descriptor.generation)
        seen.descriptor = replica->descriptor();
      seen.committed = std::max(seen.committed, replica->group().core().log().committed());
    }
  }
  for (const auto& [id, seen] : ranges) {
    if (!has_quorum_without(seen.descriptor, lost)) return false;
    for (const range::ReplicaDescriptor& r : seen.descriptor.replicas) {
      if (r.node == lost) continue;
      const range::Replica* replica = nullptr;
      for (size_t i = 0; i < cluster_.size(); ++i) {
        KvNode* node = cluster_.node(i);
        if (node != nullptr && node->id() == r.node) replica = node->store().find(id);
      }
      if (replica == nullptr || replica->id() != r.replica || replica->applied() < seen.committed)
        return false;
    }
  }
  return true;
}

// No other range than `changing` changes its members, and all of them are there: who lacks
// something has it from the others. `changing` has two sets of members, each of which can do
// without one.
bool Nemesis::can_lose(size_t victim, RangeId changing) {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    KvNode* node = cluster_.node(i);
    if (node == nullptr) return false;
    for (const auto& [id, replica] : node->store().replicas()) {
      if (!replica->started()) return false;
      if (!has_quorum_without(replica->descriptor(), cluster_.node(victim)->id())) return false;
      if (id == changing) continue;
      if (replica->conf().joint()) return false;
      for (const range::ReplicaDescriptor& r : replica->descriptor().replicas) {
        const bool here = r.node == cluster_.node(victim)->id();
        const range::Replica* other = nullptr;
        for (size_t k = 0; k < cluster_.size() && !here; ++k) {
          KvNode* its = cluster_.node(k);
          if (its != nullptr && its->id() == r.node) other = its->store().find(id);
        }
        if (!here && (other == nullptr || !other->started() || other->id() != r.replica))
          return false;
      }
    }
  }
  return true;
}

void Nemesis::slow_disk() {
  const size_t i = victim();
  runtime::SimDiskFaults& faults = cluster_.machine(i).disk().faults();
  faults.slow_sync_chance = 0.05 + 0.01 * static_cast<double>(random_.below(50));
  faults.slow_sync_max = draw(50, 1'500);
  const uint64_t told = begin_told("slow-disk of " + cluster_.host(i));
  later(draw(300, 4'000), [this, i, told] {
    cluster_.machine(i).disk().faults() = usual_disk();
    end_told(told);
  });
}

void Nemesis::fail_sync() {
  const size_t i = victim();
  note("fail-sync on " + cluster_.host(i));
  cluster_.machine(i).disk().fail_next_syncs(1);
}

// Nearly full, and some time later not any more: the ranges grow on without this store where they
// can, else growth is refused, nothing else. For long now and then: then the log is not enough to
// bring it up to date.
void Nemesis::fill_disk() {
  const size_t i = victim();
  if (cluster_.node(i) == nullptr) return;
  runtime::SimDisk& disk = cluster_.machine(i).disk();
  const uint64_t reserve = cluster_.options().node.engine.disk_reserve_bytes;
  // What is left is for what needs room to give room back.
  const uint64_t left = reserve / 8 + random_.below(reserve);
  runtime::Duration length = draw(300, 5'000);
  Random own = own_draw("fill");
  if (own.chance(0.3)) length = std::chrono::milliseconds(own.between(5'000, 40'000));
  // The log's files are there already where the checkpoint alone has no room to grow.
  storage::MapCheckpointDisk& checkpoint = cluster_.checkpoint(i);
  if (own.chance(0.6)) {
    checkpoint.capacity = checkpoint.synced->bytes + reserve / 4 + own.below(reserve * 3 / 4);
  } else {
    disk.set_capacity(disk.used_bytes() + left);
  }
  const uint64_t told = begin_told("fill-disk of " + cluster_.host(i));
  later(length, [this, i, told] {
    empty_disk(i);
    end_told(told);
  });
}

void Nemesis::empty_disk(size_t i) {
  cluster_.machine(i).disk().set_capacity(kDiskBytes);
  cluster_.checkpoint(i).capacity = storage::MapCheckpointDisk::kUsualCapacity;
}

// The store does not know that it is short of space, so its leaders go on sending it entries.
void Nemesis::stall_checkpoint() {
  if (cluster_.options().lmdb || !begin_sequence()) return;
  const size_t i = other_than(leaseholder_of(workload_.split_key(random_)));
  note("stall-checkpoint of " + cluster_.host(i));
  fail_checkpoints(i, cluster_.world().now() + draw(2'000, 12'000));
}

void Nemesis::fail_checkpoints(size_t i, runtime::Instant until) {
  const bool fails = cluster_.world().now() < until;
  cluster_.checkpoint(i).fail_next_write =
      fails ? resource_exhausted("no space left on device", sqlstate::kDiskFull) : Status();
  if (!fails) return end_sequence();
  later(std::chrono::milliseconds(20), [=, this] { fail_checkpoints(i, until); });
}

// A page of the checkpoint can't be read: the process has ended with a word (storage/lmdb/lmdb_guard.h),
// and the node that starts is another one.
void Nemesis::damage_store() {
  const size_t i = victim();
  damage_store_when_spared(i, 100);
}

void Nemesis::damage_store_when_spared(size_t i, int tries) {
  if (wiped_) return;
  if (cluster_.node(i) == nullptr || !can_spare(i, cluster_.node(i)->id())) {
    if (tries > 0)
      later(std::chrono::milliseconds(20), [=, this] { damage_store_when_spared(i, tries - 1); });
    return;
  }
  wiped_ = true;
  note("damage-store of " + cluster_.host(i));
  cluster_.kill(i, SimCrash::kProcess);
  cluster_.machine(i).disk().replace_file(
      cluster_.options().node.engine.directory + "/" + std::string(storage::kDamageFile),
      "a page can't be read\n");
  later(draw(10, 3'000), [this, i] { start_again(i); });
}

// Bits turn over in the log of a node that is down, and it starts with what is left. What was
// written last may be taken for a torn tail then: so nobody else lacks anything, and the node was
// silent for longer than its promises last.
void Nemesis::rot() {
  const size_t i = victim();
  rot_when_spared(i, false, 100);
}

// The leader outlasts the restart, and so remembers an acknowledgement of entries that are gone.
void Nemesis::rot_tail() {
  if (wiped_ || !begin_sequence()) return;
  const size_t i = other_than(leaseholder_of(workload_.split_key(random_)));
  // It stops right after the acknowledgement, before its log writes an empty batch behind them.
  cluster_.world().network().set_filter(
      [this, alive = alive_, i](const std::string& from, const std::string&,
                                runtime::Channel channel, Bytes& payload) {
        if (*alive && from == cluster_.host(i) && channel == runtime::Channel::kRaft &&
            acknowledges_entries(payload))
          later(runtime::Duration(0), [this, i] { rot_when_spared(i, true, 0); });
        return true;
      });
  later(std::chrono::seconds(1), [this] {
    cluster_.world().network().set_filter(nullptr);
    later(wiped_ ? kForgotten + std::chrono::seconds(8) : runtime::Duration(0),
          [this] { end_sequence(); });
  });
}

void Nemesis::rot_when_spared(size_t i, bool tail, int tries) {
  if (wiped_) return;
  if (cluster_.node(i) == nullptr || !can_spare(i, cluster_.node(i)->id())) {
    if (tries > 0)
      later(std::chrono::milliseconds(20), [=, this] { rot_when_spared(i, tail, tries - 1); });
    return;
  }
  wiped_ = true;
  const NodeId node = cluster_.node(i)->id();
  note("rot " + cluster_.host(i));
  cluster_.kill(i, SimCrash::kProcess);
  const uint64_t incarnation = cluster_.incarnation(i);
  later(kForgotten, [=, this] { turn_bits_when_spared(i, node, incarnation, tail, 400); });
}

// Under load somebody lacks something at almost any moment.
void Nemesis::turn_bits_when_spared(size_t i, NodeId node, uint64_t incarnation, bool tail,
                                    int tries) {
  if (cluster_.up(i) || cluster_.incarnation(i) != incarnation) {  // somebody has started it
    wiped_ = false;
    return;
  }
  if (!can_spare(i, node)) {
    if (tries > 0) {
      later(std::chrono::milliseconds(20),
            [=, this] { turn_bits_when_spared(i, node, incarnation, tail, tries - 1); });
    } else {
      wiped_ = false;
      start_again(i);
    }
    return;
  }
  // A few in a file hit one batch or none; many hit what condemns the whole store.
  runtime::SimDisk& disk = cluster_.machine(i).disk();
  const size_t most = size_t{1} << random_.below(6);
  size_t turned = 0;
  // Or one in what was written last, which nobody can tell from what a crash tore.
  Random own = own_draw("rot");
  if (tail || own.chance(0.4)) {
    // Most of a small batch is padding.
    for (size_t n = tail ? 256 : 1; n > 0; --n) turned += disk.flip_bit_of_last_write("log");
  } else {
    for (const std::string& path : disk.paths()) {
      if (path.find("log") == std::string::npos) continue;
      for (size_t n = random_.below(most + 1); n > 0; --n) turned += disk.flip_random_bit(path);
    }
  }
  rotten_ = rotten_ || turned > 0;
  note(fmt::format("rot-bits of {}: {}", cluster_.host(i), turned));
  cluster_.replace_if_damaged(i);
  start_again(i);
}

// Rows of the checkpoint of a node that is down change by themselves, or stand where others belong.
// What it has promised is in its log, and stays.
void Nemesis::rot_checkpoint() {
  const size_t i = victim();
  rot_checkpoint_when_spared(i, 100);
}

void Nemesis::rot_checkpoint_when_spared(size_t i, int tries) {
  if (wiped_) return;
  if (cluster_.node(i) == nullptr || !can_spare(i, cluster_.node(i)->id())) {
    if (tries > 0) {
      later(std::chrono::milliseconds(20), [=, this] { rot_checkpoint_when_spared(i, tries - 1); });
    }
    return;
  }
  if (cluster_.options().lmdb) return;  // its pages are not known here
  // Beside a witness, so short a log soon leaves the only other copy behind. Nothing could repair
  // the rows then.
  const storage::EngineOptions& engine = cluster_.options().node.engine;
  if (!cluster_.options().witnesses.empty() &&
      engine.log_retained_bytes <= 2 * engine.segment_bytes)
    return;
  wiped_ = true;
  note("rot-checkpoint " + cluster_.host(i));
  cluster_.kill(i, SimCrash::kProcess);
  storage::MapCheckpointDisk& disk = cluster_.checkpoint(i);
  size_t changed = 0;
  // Of all that is stored few are current rows, which the next checkpoint may write over.
  const BytesView keyspaces = own_draw("rot rows").chance(0.5) ? kCurrentRows : kCheckedKeyspaces;
  for (size_t n = size_t{1} << random_.below(5); n > 0; --n) {
    changed += random_.chance(0.7) ? disk.flip_random_bit(random_, keyspaces)
                                   : disk.exchange_random_rows(random_, keyspaces);
  }
  note(fmt::format("rotten-rows of {}: {}", cluster_.host(i), changed));
  if (changed > 0) {
    rotten_ = true;
    rotten_checkpoint_ = i;
  }
  cluster_.replace_if_damaged(i);
  later(draw(10, 3'000), [this, i] { start_again(i); });
}

}  // namespace quorate::sim
