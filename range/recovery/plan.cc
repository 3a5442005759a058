#include "range/recovery/plan.h"

#include <map>
#include <ranges>

#include "range/keys.h"

namespace quorate::range::recovery {
namespace {

using Replicas = std::vector<const ReplicaSurvey*>;
using Stage = std::vector<RecoveryStep>;

struct Share {
  KeySpan span;
  bool won = false;
};

// Each key goes to the first who asks for it.
class KeyClaims {
 public:
  // The parts of the span, in order. No two neighbors are both won or both not.
  std::vector<Share> claim(const KeySpan& span) {
    std::vector<Share> shares;
    if (span.empty()) return shares;
    const auto end = span.end.empty() ? taken_.end() : cut(span.end);
    for (auto it = cut(span.start); it != end; ++it) {
      const bool won = !std::exchange(it->second, true);
      if (!shares.empty() && shares.back().won == won) continue;
      if (!shares.empty()) shares.back().span.end = it->first;
      shares.push_back({{it->first, span.end}, won});
    }
    return shares;
  }

 private:
  std::map<Bytes, bool>::iterator cut(const Bytes& key) {
    return taken_.try_emplace(key, std::prev(taken_.upper_bound(key))->second).first;
  }
  std::map<Bytes, bool> taken_{{Bytes(), false}};  // from each key to the next
};

RecoveryStep step_for(StepKind kind, const ReplicaSurvey& replica) {
  return {kind, replica.node, replica.descriptor.id, replica.id, replica.end};
}

ReplicaDescriptor member_on(NodeId node, ReplicaId id, ReplicaRole role = ReplicaRole::kVoter) {
  return {node, StoreId(node.value), id, role};
}

bool continues(const ReplicaSurvey& witness, const ReplicaSurvey& replica) {
  // Splits and merges after its removal would give it keys whose rows it lacks, or take its own.
  if (witness.applied > replica.applied && !witness.conf.member(replica.id)) return false;
  const LogEnd& from = witness.truncated;
  return from.index <= replica.applied ||
         (from.index <= replica.end.index && from.term == replica.end.term);
}

class Planner {
 public:
  explicit Planner(const Situation& situation) : in_(situation) {}

  Plan run() {
    for (const NodeSurvey& node : in_.survivors) take_stock(node);
    for (auto& [range, replicas] : ranges_) judge(replicas);
    std::ranges::stable_sort(candidates_, std::greater(), &Candidate::rank);
    for (const Candidate& candidate : candidates_) {
      adopt_kept_rows(std::get<0>(candidate.rank));
      share_out(candidate);
    }
    adopt_kept_rows(0);
    fill_gaps();
    std::ranges::sort(out_.losses, {}, [](const Loss& l) { return BytesView(l.span.start); });
    order_stages();
    return std::move(out_);
  }

 private:
  struct Candidate {
    // A split that was never committed ties with a later one, whose child has the higher id.
    std::tuple<uint64_t, RangeId, size_t> rank;  // generation, range, place of its log
    const ReplicaSurvey* replica;
    bool retires;  // its range serves without it
  };

  void take_stock(const NodeSurvey& node) {
    stores_.emplace(node.node.value);
    for (const RangeDescriptor& d : node.kept)
      kept_.emplace(d.generation, std::pair(&d, node.node));
    for (const NodeId id : node.known) next_node_ = std::max(next_node_, id.value + kNodeSkip);
    for (const RangeId id : node.absorbed) note_range(*absorbed_.insert(id).first);
    for (const ReplicaSurvey& replica : node.replicas) {
      const RangeDescriptor& d = replica.descriptor;
      note_range(d.id);
      generation_ = std::max(generation_, d.generation + kGenerationSkip);
      next_replica_ = std::max(next_replica_, ReplicaId(d.next_replica.value + kReplicaSkip));
      if (!replica.damaged && is_given_up(d))
        discards_.push_back(step_for(StepKind::kDiscard, replica));
      else
        ranges_[d.id].push_back(&replica);
    }
  }

  void note_range(RangeId id) {
    last_made_ = std::max(last_made_, id);
    if (id < kFirstRecoveryRange) next_range_ = std::max(next_range_, id.value + kRangeSkip);
  }

  void wait_for(const ReplicaSurvey& r) {
    out_.unsettled.emplace(r.descriptor.id, r.descriptor.generation);
  }

  void judge(Replicas& replicas) {
    std::ranges::stable_sort(replicas, {}, [](auto* r) {
      return std::tuple(r->end, !r->has_damaged_rows, r->serves, r->applied);
    });
    const auto is_here = [&](ReplicaId id, StoreId) {
      return std::ranges::any_of(replicas, [id](auto* r) { return r->id == id && !r->damaged; });
    };
    for (const ReplicaSurvey* replica : std::views::reverse(replicas))
      if (replica->serves && is_quorum(replica->conf, is_here)) return keep(*replica, replicas);
    const ReplicaSurvey* newest = std::ranges::max(replicas, {}, &ReplicaSurvey::applied);
    if (is_quorum(newest->conf, [this](ReplicaId, StoreId s) { return stores_.contains(s); }))
      wait_for(*newest);
    // A replica with damaged rows gives its entries to a sound one, as a witness does.
    if (!extend_from_witness(replicas, true)) extend_from_witness(replicas, false);
    for (const ReplicaSurvey* replica : replicas)
      if (!replica->has_rows) discards_.push_back(step_for(StepKind::kDiscard, *replica));
    nominate(replicas, false);
  }

  // A removed replica may still have the only copy of keys that were split off.
  void keep(const ReplicaSurvey& leader, const Replicas& replicas) {
    out_.serving.push_back(leader.descriptor);
    claims_.claim(leader.descriptor.span);
    Replicas removed;
    for (const ReplicaSurvey* replica : replicas) {
      if (!replica->has_rows || leader.descriptor.span.contains(replica->descriptor.span)) continue;
      if (leader.conf.member(replica->id))
        wait_for(*replica);
      else
        removed.push_back(replica);
    }
    nominate(removed, true);
  }

  // A better log holds the changes that a worse one has applied (safety: recover-whole-log).
  void nominate(Replicas worst_first, bool retires) {
    if (in_.planted.has<"recover_any_survivor">()) std::ranges::reverse(worst_first);
    uint64_t generation = 0;
    for (const ReplicaSurvey* replica : worst_first) {
      if (replica->busy) wait_for(*replica);
      if (!replica->has_rows) continue;
      generation = std::max(generation, replica->descriptor.generation);
      candidates_.push_back(
          {{generation, replica->descriptor.id, candidates_.size()}, replica, retires});
    }
  }

  bool extend_from_witness(const Replicas& worst_first, bool only_sound) {
    Replicas with_rows = worst_first;
    std::erase_if(with_rows,
                  [&](auto* r) { return !r->has_rows || (only_sound && r->has_damaged_rows); });
    for (const ReplicaSurvey* witness : std::views::reverse(worst_first)) {
      if (with_rows.empty() || witness->end <= with_rows.back()->end) break;
      for (const ReplicaSurvey* replica : std::views::reverse(with_rows)) {
        if (!continues(*witness, *replica)) continue;
        RecoveryStep& step = extensions_.emplace_back(step_for(StepKind::kExtend, *replica));
        step.witness = witness->node;
        step.index = std::max(replica->applied, witness->truncated.index);
        extended_until_[step.range] = witness->written;
        return true;
      }
    }
    return false;
  }

  void share_out(const Candidate& candidate) {
    const ReplicaSurvey& replica = *candidate.replica;
    const RangeId range = replica.descriptor.id;
    const std::vector<Share> shares = claims_.claim(replica.descriptor.span);
    const Timestamp written = std::max(replica.written, extended_until_[range]);
    for (const Share& share : shares)
      if (share.won) out_.losses.push_back({share.span, range, replica.node, written});
    if (std::ranges::none_of(shares, &Share::won)) {
      if (!candidate.retires) discards_.push_back(step_for(StepKind::kDiscard, replica));
    } else if (replica.applied < replica.end.index) {
      commits_.emplace_back(step_for(StepKind::kCommit, replica)).index = last_valid(replica);
    } else {
      revive(replica, shares);
    }
  }

  // Any entry may have been acknowledged, but not a merge whose right range has thawed.
  LogIndex last_valid(const ReplicaSurvey& replica) const {
    if (in_.planted.has<"recover_drops_tail">()) return replica.applied;
    const LoggedMerge& merge = replica.merge;
    const auto has_thawed = [&](const ReplicaSurvey* right) {
      return std::max(right->logged_generation, right->descriptor.generation) > merge.generation;
    };
    const auto right = ranges_.find(merge.right);
    const bool failed = merge.generation == 0 ||
                        (right != ranges_.end() && std::ranges::any_of(right->second, has_thawed));
    return merge.index && failed ? merge.index.prev() : replica.end.index;
  }

  void revive(const ReplicaSurvey& replica, std::vector<Share> shares) {
    RecoveryStep step = with_counters(step_for(StepKind::kRevive, replica));
    const Bytes& start = replica.descriptor.span.start;
    // Some store would refuse it under its old id.
    if (shares[0].won && absorbed_.contains(step.range))
      shares.insert(shares.begin(), Share{{start, start}, false});
    for (const Share& share : shares) {
      RangeDescriptor piece = alone(step.pieces.empty() ? step.range : new_range(), share.span,
                                    member_on(replica.node, replica.id));
      if (!share.won) {
        piece.generation = 0;
        piece.replicas = {member_on(replica.node, replica.id, ReplicaRole::kLearner),
                          member_on(kNobody, next_replica_)};
      }
      step.pieces.push_back(std::move(piece));
    }
    const bool is_system = start < keys::tables_span().start;
    (shares.size() > 1 ? cuts_ : is_system ? last_ : revivals_).push_back(std::move(step));
  }

  void adopt_kept_rows(uint64_t above_generation) {
    for (; !kept_.empty() && kept_.begin()->first > above_generation; kept_.erase(kept_.begin())) {
      const auto [kept, node] = kept_.begin()->second;
      for (const Share& share : claims_.claim(kept->span)) {
        if (!share.won) continue;
        out_.losses.push_back({share.span, kept->id, node});
        adoptions_.emplace_back(creation(new_range(), share.span, node)).range = kept->id;
      }
    }
  }

  // Nodes find the directory and the system range by their ids.
  void fill_gaps() {
    const Bytes system(1, keys::kSystemPrefix), tables = keys::tables_span().start;
    const auto home = std::ranges::find(in_.survivors, false, &NodeSurvey::witness);
    for (const KeySpan& part :
         {KeySpan{"", system}, KeySpan{system, tables}, KeySpan{tables, ""}}) {
      for (const auto& [span, won] : claims_.claim(part)) {
        if (!won) continue;
        out_.losses.push_back({span});
        const RangeId id = span.start > system ? new_range() : RangeId(span.start.empty() ? 1 : 2);
        if (home != in_.survivors.end()) last_.push_back(creation(id, span, home->node));
      }
    }
  }

  // Entries may split and merge, so nothing is deleted before they are applied. Then each stage saves
  // rows from a later one: kept rows go when their left range changes, an old replica goes when its
  // range has a quorum again, and an absorbed one when its receipt can be read.
  void order_stages() {
    if (!extensions_.empty() || !commits_.empty()) {
      out_.stages = {extensions_.empty() ? commits_ : extensions_};
      return;
    }
    out_.stages = {adoptions_, discards_};
    for (const RecoveryStep& cut : std::views::reverse(cuts_)) out_.stages.push_back({cut});
    out_.stages.insert(out_.stages.end(), {revivals_, last_});
    std::erase(out_.stages, Stage());
  }

  RangeId new_range() { return last_made_ = last_made_.next(); }
  RangeDescriptor alone(RangeId id, const KeySpan& span, ReplicaDescriptor member) const {
    return {id, span, generation_, {member}, next_replica_.next()};
  }
  RecoveryStep creation(RangeId id, const KeySpan& span, NodeId node) const {
    RecoveryStep step{StepKind::kCreate, node};
    step.pieces = {alone(id, span, member_on(node, next_replica_))};
    return with_counters(std::move(step));
  }
  RecoveryStep with_counters(RecoveryStep step) const {
    step.next_range = next_range_;
    step.next_node = next_node_;
    return step;
  }

  const Situation& in_;
  std::set<StoreId> stores_;
  std::set<RangeId> absorbed_;
  std::map<RangeId, Replicas> ranges_;
  std::map<RangeId, Timestamp> extended_until_;
  // By the clock too: all that an earlier recovery has made may be lost.
  uint64_t generation_ = std::max<uint64_t>(kGenerationSkip, in_.now.micros());
  RangeId last_made_ = std::max(kFirstRecoveryRange, RangeId(in_.now.micros() / 1'000'000));
  ReplicaId next_replica_{kReplicaSkip};
  uint64_t next_range_ = kRangeSkip, next_node_ = 0;
  std::vector<Candidate> candidates_;
  std::multimap<uint64_t, std::pair<const RangeDescriptor*, NodeId>, std::greater<>> kept_;
  KeyClaims claims_;
  Stage extensions_, commits_, adoptions_, discards_, cuts_, revivals_, last_;
  Plan out_;
};

}  // namespace

Plan plan(const Situation& situation) { return Planner(situation).run(); }

}  // namespace quorate::range::recovery
