// Which replica stands for each key after nodes are lost for good, and the steps that come next: a pure
// function of what the survivors hold (docs/decisions/0043).
//
// A range that serves keeps its keys. Every other key goes to the replica with the highest generation,
// and within one range to the best log. So a replica that has missed a split may win a part of its span.
#pragma once

#include <set>

#include "base/planted.h"
#include "range/recovery/messages.h"

namespace quorate::range::recovery {

// A recovered range passes all that the lost nodes may have counted to.
inline constexpr uint64_t kGenerationSkip = 1'000'000, kTermSkip = 100'000, kReplicaSkip = 1'000,
                          kRangeSkip = 100'000, kNodeSkip = 10;
// Ranges that a recovery makes are numbered from here, since the counter may be out of reach.
inline constexpr RangeId kFirstRecoveryRange{1'000'000'000};
// The only voter of a piece that is given up.
inline constexpr NodeId kNobody{INT32_MAX};

using RangeAt = std::pair<RangeId, uint64_t>;  // a generation

struct Situation {
  std::vector<NodeSurvey> survivors;  // all nodes that are not lost
  std::vector<NodeId> lost;
  Timestamp now;
  PlantedBugs planted;
};

// Keys without a quorum.
struct Loss {
  KeySpan span;
  RangeId range;
  NodeId survivor;    // zero: no node has the rows
  Timestamp written;  // its last entry; zero: unknown
};

struct Plan {
  // Ranges that may yet elect a leader, or are catching up. The rest assumes that they never will.
  std::set<RangeAt> unsettled;
  std::vector<RangeDescriptor> serving;
  std::vector<Loss> losses;  // by key
  // One stage after the other; the steps of a stage in any order. Then a new plan is needed.
  std::vector<std::vector<RecoveryStep>> stages;
};

Plan plan(const Situation& situation);

// Whether the members for which `counts(replica, store)` holds are a quorum.
template <class F>
bool is_quorum(const raft::ConfState& conf, F counts) {
  const auto majority = [&](const std::set<ReplicaId>& voters) {
    const size_t count =
        std::ranges::count_if(voters, [&](ReplicaId id) { return counts(id, conf.store_of(id)); });
    return 2 * count > voters.size();
  };
  return majority(conf.voters) && (!conf.joint() || majority(conf.outgoing));
}

}  // namespace quorate::range::recovery
