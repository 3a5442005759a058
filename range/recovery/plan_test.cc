#include "range/recovery/plan.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace quorate::range::recovery {
namespace {

// Nodes 1 to 3 survive, and 7 to 9 are lost. All keys outside of [a, z) are served.
class RecoveryPlan : public ::testing::Test {
 protected:
  RecoveryPlan() {
    for (const uint64_t id : {1, 2, 3}) {
      situation.survivors.push_back({NodeId(id)});
      situation.survivors.back().replicas.reserve(10);
      situation.lost.emplace_back(id + 6);
    }
    add(3, 1, {"", "a"}, 1, {3}).serves = true;
    add(3, 2, {"z", ""}, 1, {3}).serves = true;
  }

  // Its log grows with its generation. A replica has the id of its node.
  ReplicaSurvey& add(uint64_t node, uint64_t range, KeySpan span, uint64_t generation,
                     std::vector<uint64_t> voters = {1, 2, 7, 8, 9}) {
    ReplicaSurvey r{NodeId(node), ReplicaId(node), {RangeId(range), std::move(span), generation}};
    for (const uint64_t id : voters) r.conf.voters.emplace(id);
    for (const uint64_t id : voters) r.conf.stores.emplace(id, id);
    r.has_rows = true;
    r.applied = LogIndex(10 * generation);
    r.end = {Term(5), r.applied};
    return situation.survivors[node - 1].replicas.emplace_back(r);
  }

  // A piece that is given up stands in brackets.
  std::string steps() const {
    constexpr const char* kNames[] = {"",       "",        "",       "extend",
                                      "commit", "discard", "revive", "create"};
    std::string out;
    for (const auto& stage : plan(situation).stages) {
      for (const RecoveryStep& s : stage) {
        out += fmt::format("{}{} r{} n{}", out.empty() ? "" : "; ",
                           kNames[static_cast<int>(s.kind)], s.range.value, s.node.value);
        if (s.index) out += " " + s.index.to_string();
        for (const RangeDescriptor& piece : s.pieces) {
          const std::string keys = piece.span.start + "-" + piece.span.end;
          out += is_given_up(piece) ? " (" + keys + ")" : " " + keys;
        }
      }
    }
    return out;
  }

  Situation situation;
};

TEST_F(RecoveryPlan, leaves_a_range_with_a_quorum_alone) {
  ReplicaSurvey& leader = add(1, 5, {"a", "z"}, 1, {1, 2, 7});
  add(2, 5, {"a", "z"}, 1, {1, 2, 7});
  EXPECT_EQ(plan(situation).unsettled.size(), 1u);
  leader.serves = true;
  EXPECT_EQ(steps(), "");
  leader.conf.outgoing = {ReplicaId(1), ReplicaId(7), ReplicaId(8)};
  EXPECT_EQ(steps(), "discard r5 n2; revive r5 n1 a-z");
}

TEST_F(RecoveryPlan, commits_the_best_log_before_it_deletes_another) {
  ReplicaSurvey& later = add(1, 5, {"a", "z"}, 1);
  later.end = {Term(6), LogIndex(25)};
  add(2, 5, {"a", "z"}, 2).end.index = LogIndex(90);
  EXPECT_EQ(steps(), "commit r5 n1 25");
  later.applied = later.end.index;
  EXPECT_EQ(steps(), "discard r5 n2; revive r5 n1 a-z");
}

TEST_F(RecoveryPlan, prefers_sound_rows_and_gives_them_the_newer_entries) {
  add(1, 5, {"a", "z"}, 1);
  ReplicaSurvey& damaged = add(2, 5, {"a", "z"}, 1);
  damaged.has_damaged_rows = true;
  EXPECT_EQ(steps(), "discard r5 n2; revive r5 n1 a-z");
  damaged.applied = damaged.end.index = LogIndex(20);
  EXPECT_EQ(steps(), "extend r5 n1 10");
  damaged.truncated = damaged.end;
  EXPECT_EQ(steps(), "discard r5 n1; revive r5 n2 a-z");
}

TEST_F(RecoveryPlan, cuts_a_replica_that_has_missed_splits) {
  add(1, 5, {"a", "z"}, 1);
  add(2, 5, {"a", "f"}, 2);
  add(3, 6, {"m", "p"}, 3, {3}).serves = true;
  EXPECT_EQ(steps(), "revive r5 n1 (a-f) f-m (m-p) p-z; revive r5 n2 a-f");
}

TEST_F(RecoveryPlan, prefers_a_merged_range_to_its_halves) {
  add(1, 5, {"a", "m"}, 1);
  add(1, 6, {"m", "z"}, 4);
  add(2, 5, {"a", "z"}, 5);
  EXPECT_EQ(steps(), "discard r6 n1; discard r5 n1; revive r5 n2 a-z");
}

TEST_F(RecoveryPlan, drops_a_logged_merge_whose_right_range_has_thawed) {
  ReplicaSurvey& left = add(1, 5, {"a", "m"}, 1);
  left.end.index = LogIndex(15);
  left.merge = {LogIndex(14), RangeId(6), 4};
  add(1, 6, {"m", "z"}, 4);
  EXPECT_EQ(steps(), "commit r5 n1 15");
  add(2, 6, {"m", "z"}, 5);
  EXPECT_EQ(steps(), "commit r5 n1 13");
}

TEST_F(RecoveryPlan, renames_a_range_that_a_store_knows_as_absorbed) {
  add(1, 5, {"a", "z"}, 1);
  situation.survivors[1].absorbed = {RangeId(5)};
  EXPECT_EQ(steps(), "revive r5 n1 (a-a) a-z");
}

TEST_F(RecoveryPlan, takes_kept_rows_before_it_makes_an_empty_range) {
  add(2, 5, {"a", "f"}, 1);
  situation.survivors[1].kept = {{RangeId(6), {"f", "m"}, 2}};
  situation.survivors[0].witness = true;
  EXPECT_EQ(steps(), "create r6 n2 f-m; revive r5 n2 a-f; create r0 n2 m-z");
  EXPECT_FALSE(plan(situation).losses.back().survivor);
  add(3, 6, {"f", "m"}, 1);  // older than the kept rows
  EXPECT_EQ(steps(), "create r6 n2 f-m; discard r6 n3; revive r5 n2 a-f; create r0 n2 m-z");
}

TEST_F(RecoveryPlan, takes_the_entries_of_a_witness_where_they_connect) {
  add(1, 5, {"a", "z"}, 1);
  ReplicaSurvey& witness = add(2, 5, {"a", "z"}, 3);
  witness.has_rows = false;
  witness.truncated = {Term(5), LogIndex(10)};
  EXPECT_EQ(steps(), "extend r5 n1 10");
  witness.truncated.index = LogIndex(11);
  EXPECT_EQ(steps(), "discard r5 n2; revive r5 n1 a-z");
}

TEST_F(RecoveryPlan, gives_a_removed_replica_no_entries_of_a_witness) {
  add(1, 5, {"a", "z"}, 1);
  add(2, 5, {"a", "m"}, 3, {2, 7, 8}).has_rows = false;
  EXPECT_EQ(steps(), "discard r5 n2; revive r5 n1 a-z");
}

}  // namespace
}  // namespace quorate::range::recovery
