#include "sql/services/txn_status.h"

#include <gtest/gtest.h>

#include "sql/services/running_txns.h"
#include "txn/testing/node_fixture.h"

namespace quorate::sql {
namespace {

using TxnStatusTest = txn::NodeFixture;

// Two nodes' clocks may show the same time.
TEST_F(TxnStatusTest, a_number_that_another_transaction_holds_is_passed_over) {
  ranges_.faults.delay_us_max = 0;
  start();
  const auto other = client_->begin({});
  const uint64_t first = client_->now().packed, last = first + 20'000;  // a few microseconds
  std::vector<Bytes> keys;
  for (uint64_t xid = first; xid <= last; ++xid) keys.push_back(catalog_store::status_key(xid));
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  other->begin_statement();
  ASSERT_TRUE(run(other->get(keys, options)).ok());

  const auto ours = client_->begin({});
  ours->begin_statement();
  ASSERT_LT(client_->now().packed, last);
  const Result<uint64_t> xid = run(take_txn_number(client_.get(), ours.get()));
  ASSERT_TRUE(xid.ok()) << xid.status().message();
  EXPECT_GT(*xid, last);
  ASSERT_TRUE(record_commit(ours.get(), *xid).ok());
  ASSERT_TRUE(run(ours->commit()).ok());
  EXPECT_EQ(*run(txn_status(client_.get(), *xid, {})), "committed");
  run(other->rollback());
  settle();
}

// The session that left the entry had lost its number to another one, and was then cancelled.
TEST_F(TxnStatusTest, an_entry_whose_number_another_transaction_has_committed_is_removed) {
  start();
  const auto txn = client_->begin({});
  txn->begin_statement();
  const Result<RunningEntry> entry = run(list_as_running(client_.get(), txn.get(), 7, {}));
  ASSERT_TRUE(entry.ok()) << entry.status().message();
  ASSERT_TRUE(record_commit(txn.get(), entry->xid).ok());
  ASSERT_TRUE(run(txn->commit()).ok());
  ASSERT_TRUE(run(runtime::sleep_for(executor_, std::chrono::seconds(2))).ok());

  EXPECT_EQ(run(snapshot_at(client_.get(), client_->now(), {}))->xmin, entry->xid);
  EXPECT_GT(run(snapshot_at(client_.get(), client_->now(), {}))->xmin, entry->xid);
  settle();
}

}  // namespace
}  // namespace quorate::sql
