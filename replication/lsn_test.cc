#include "replication/lsn.h"

#include <gtest/gtest.h>

namespace quorate::replication {
namespace {

constexpr Timestamp kPlacedAt = Timestamp::from_micros(1'000'000, 7);
constexpr Lsn kPlacedBase = Timestamp::from_micros(1'000'000).packed;

TEST(Lsn, a_lone_transaction_stands_where_release_0_3_put_it) {
  for (const uint64_t changes : {1, 4093}) {
    const TransactionLsns lsns = place_transactions(kPlacedAt, {&changes, 1}).at(0);
    EXPECT_EQ(lsns.first_change, kPlacedBase + 1);
    EXPECT_EQ(lsns.commit, kPlacedBase + 4094);
  }
}

TEST(Lsn, commits_rise_within_their_microsecond_and_leave_room_for_all_changes) {
  const std::vector<std::vector<uint64_t>> cases = {
      {1, 2, 3},
      {4094},
      {1, 1'000'000, 1},
      {5000, 5000, 0},
      std::vector<uint64_t>(kTransactionsOfMicrosecondMax, 30)};
  for (const std::vector<uint64_t>& changes : cases) {
    const std::vector<TransactionLsns> all = place_transactions(kPlacedAt, changes);
    Lsn end = kPlacedBase;
    for (size_t i = 0; i < changes.size(); ++i) {
      EXPECT_GE(all[i].commit, end);
      EXPECT_LE(all[i].first_change + changes[i], all[i].commit);
      end = all[i].end();
    }
    EXPECT_EQ(end, end_lsn(kPlacedAt));
  }
}

TEST(Lsn, transactions_that_fit_do_not_overlap) {
  const std::vector<uint64_t> changes = {1000, 2000, 1000};
  const std::vector<TransactionLsns> all = place_transactions(kPlacedAt, changes);
  EXPECT_GT(all[0].first_change, kPlacedBase);
  EXPECT_GT(all[1].first_change, all[0].end());
  EXPECT_GT(all[2].first_change, all[1].end());
}

}  // namespace
}  // namespace quorate::replication
