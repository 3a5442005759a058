// What one transaction does to the ranges: how many messages, what it leaves behind, what it says
// when it is cut off.
#include <gtest/gtest.h>

#include "runtime/sync.h"
#include "txn/testing/node_fixture.h"

namespace quorate::txn {
namespace {

class TransactionTest : public NodeFixture {
 protected:
  TransactionTest() {
    NodeOptions options;
    options.buffer_bytes_max = 10'000;
    start(options);
  }
  Result<range::RowSet> get(Transaction& t, const Bytes& key, LockMode lock = LockMode::kNone) {
    t.begin_statement();
    ReadOptions options;
    options.lock = lock;
    return run(t.get({key}, options));
  }
  Status update(Transaction& t, const Bytes& key, const Bytes& value) {
    return run(write_row(&t, key, value, LockMode::kExclusive));
  }
  Status set(const Bytes& key, const Bytes& value) {
    Status s = run(write_rows({key}, value, LockMode::kExclusive));
    settle();
    return s;
  }
};

TEST_F(TransactionTest, a_point_read_is_one_message_and_a_one_row_update_two) {
  ASSERT_TRUE(set("a", "1").ok());
  uint64_t before = ranges_.batches();
  auto reader = client_->begin({});
  Result<range::RowSet> row = get(*reader, "a");
  ASSERT_TRUE(row.ok());
  EXPECT_EQ(row->value(0), "1");
  EXPECT_TRUE(run(reader->commit()).ok());
  settle();
  EXPECT_EQ(ranges_.batches() - before, 1u);
  before = ranges_.batches();
  ASSERT_TRUE(set("a", "2").ok());
  EXPECT_EQ(ranges_.batches() - before, 2u);
  EXPECT_EQ(ranges_.locks(), 0u);
}

TEST_F(TransactionTest, a_row_read_for_update_is_not_asked_for_again) {
  ASSERT_TRUE(set("a", "1").ok());
  auto t = client_->begin({});
  ASSERT_TRUE(get(*t, "a", LockMode::kExclusive).ok());
  const uint64_t requests = t->stats().requests;
  EXPECT_EQ(get(*t, "a", LockMode::kNoKeyExclusive)->value(0), "1");
  ASSERT_TRUE(update(*t, "a", "2").ok());
  EXPECT_EQ(t->stats().requests, requests);
  EXPECT_EQ(get(*t, "a", LockMode::kNoKeyExclusive)->value(0), "2");
  EXPECT_TRUE(run(t->commit()).ok());
}

// Beyond its uncertainty it once forgot what it read, and a second move showed other rows.
TEST_F(TransactionTest, a_read_only_snapshot_refreshes_its_reads_at_each_move) {
  for (const Isolation level : {Isolation::kRepeatableRead, Isolation::kSerializable}) {
    ASSERT_TRUE(set("a", "1").ok());
    TxnOptions options;
    options.isolation = level;
    options.read_only = true;
    auto reader = client_->begin(options);
    ASSERT_TRUE(run(runtime::sleep_for(executor_, std::chrono::seconds(2))).ok());
    ASSERT_TRUE(run(reader->advance(client_->now())).ok());
    ASSERT_TRUE(get(*reader, "a").ok());
    ASSERT_TRUE(set("a", "2").ok());
    EXPECT_EQ(run(reader->advance(client_->now())).sqlstate(), sqlstate::kSerializationFailure);
  }
}

TEST_F(TransactionTest, several_ranges_end_without_locks_intents_or_records) {
  auto t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "1").ok());
  ASSERT_TRUE(update(*t, "z", "1").ok());
  EXPECT_EQ(ranges_.locks(), 2u);
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_GT(t->commit_timestamp(), Timestamp());
  settle();
  EXPECT_EQ(ranges_.locks() + ranges_.intents() + ranges_.unfinished_records(), 0u);
  EXPECT_EQ(ranges_.settled_value("z"), "1");
}

TEST_F(TransactionTest, a_commit_that_is_slow_says_that_its_coordinator_lives) {
  auto t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "1").ok());
  ASSERT_TRUE(update(*t, "z", "1").ok());
  ASSERT_TRUE(run(t->commit()).ok());
  settle();
  EXPECT_EQ(ranges_.heartbeats(), 0u) << "an ordinary commit is over before the first";
  t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "2").ok());
  ASSERT_TRUE(update(*t, "z", "2").ok());
  ranges_.faults.delay_us_max = 4'000'000;
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_GT(ranges_.heartbeats(), 0u);
  ranges_.faults.delay_us_max = 300;
  settle();
}

TEST_F(TransactionTest, rollback_and_destruction_let_locks_go) {
  auto t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "1").ok());
  run(t->rollback());
  settle();
  EXPECT_EQ(ranges_.locks(), 0u);
  t = client_->begin({});
  ASSERT_TRUE(update(*t, "z", "1").ok());
  t.reset();
  settle();
  EXPECT_EQ(ranges_.locks(), 0u);
  EXPECT_EQ(ranges_.settled_value("z"), std::nullopt);
}

TEST_F(TransactionTest, write_skew_is_refused_and_can_be_run_again_unseen) {
  ASSERT_TRUE(set("a", "1").ok());
  ASSERT_TRUE(set("z", "1").ok());
  auto x = client_->begin({}), y = client_->begin({});
  ASSERT_TRUE(get(*x, "z").ok());
  ASSERT_TRUE(get(*y, "a").ok());
  ASSERT_TRUE(update(*x, "a", "x").ok());
  ASSERT_TRUE(update(*y, "z", "y").ok());
  EXPECT_TRUE(run(x->commit()).ok());
  settle();
  Status s = run(y->commit());
  EXPECT_EQ(s.sqlstate(), sqlstate::kSerializationFailure);
  EXPECT_NE(s.fields().detail, "");
  ASSERT_TRUE(y->can_restart(s));
  TxnId old = y->id();
  ASSERT_TRUE(run(y->restart()).ok());
  EXPECT_NE(y->id(), old);
  ASSERT_TRUE(update(*y, "z", "y").ok());
  EXPECT_TRUE(run(y->commit()).ok());
}

TEST_F(TransactionTest, what_the_client_has_seen_is_not_run_again) {
  ASSERT_TRUE(set("a", "1").ok());
  auto t = client_->begin({});
  ASSERT_TRUE(get(*t, "a").ok());
  t->note_results_seen();
  ASSERT_TRUE(set("a", "2").ok());
  Status s = update(*t, "a", "3");
  EXPECT_EQ(s.sqlstate(), sqlstate::kSerializationFailure);
  EXPECT_FALSE(t->can_restart(s));
}

TEST_F(TransactionTest, read_committed_runs_the_statement_again_alone) {
  ASSERT_TRUE(set("a", "1").ok());
  TxnOptions options;
  options.isolation = Isolation::kReadCommitted;
  auto t = client_->begin(options);
  ASSERT_TRUE(update(*t, "z", "1").ok());
  t->note_results_seen();
  t->begin_statement();
  Result<range::RowSet> first = run(t->get({"a"}, {}));
  ASSERT_TRUE(first.ok());
  ASSERT_TRUE(set("a", "2").ok());
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  Result<range::RowSet> second = run(t->get({"a"}, locking));
  ASSERT_FALSE(second.ok());
  EXPECT_FALSE(t->can_restart(second.status()));
  ASSERT_TRUE(t->can_retry_statement(second.status()));
  t->retry_statement();
  second = run(t->get({"a"}, locking));
  ASSERT_TRUE(second.ok());
  EXPECT_EQ(second->value(0), "2");
  ASSERT_TRUE(t->put("a", "3", range::kAllColumns, second->ts(0)).ok());
  EXPECT_TRUE(run(t->commit()).ok());
  settle();
  EXPECT_EQ(ranges_.settled_value("z"), "1");
  EXPECT_EQ(ranges_.settled_value("a"), "3");
}

// Rows "a" and "z" lie in two stores, and both are written again during each attempt.
TEST_F(TransactionTest, read_committed_keeps_its_uncertainty_when_a_statement_runs_again) {
  auto t = client_->begin({.isolation = Isolation::kReadCommitted});
  t->begin_statement();
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_TRUE(run(t->get({"a"}, {})).ok());
    ASSERT_TRUE(set("a", "1").ok());
    ASSERT_TRUE(set("z", "1").ok());
    const Status read = run(t->get({"z"}, {})).status();
    ASSERT_EQ(read.ok(), attempt == 1);
    if (!read.ok()) t->retry_statement();
  }
}

// The fake's stores take turns, so the first and the third range share one.
TEST_F(TransactionTest, a_store_s_observed_clock_counts_for_a_range_that_is_met_later) {
  ranges_.split("t");
  auto t = client_->begin({});
  ASSERT_TRUE(get(*t, "a").ok());
  ASSERT_TRUE(set("a", "1").ok());
  ASSERT_TRUE(set("z", "1").ok());
  const Result<range::RowSet> row = get(*t, "z");
  ASSERT_TRUE(row.ok()) << row.status().message();
  EXPECT_FALSE(row->present(0));
}

TEST_F(TransactionTest, a_scan_of_several_ranges_is_not_refused_for_rows_written_during_it) {
  ASSERT_TRUE(set("a", "1").ok());
  auto t = client_->begin({});
  ASSERT_TRUE(set("z", "1").ok());  // perhaps before it, by a faster clock
  ScanOptions scan;
  scan.span = {"a", "zz"};
  for (const char* key : {"a", "z"}) {
    const Result<range::RowSet> rows = run(t->scan(scan, &scan.span));
    ASSERT_TRUE(rows.ok()) << rows.status().message();
    ASSERT_EQ(rows->size(), 1u);
    EXPECT_EQ(rows->key(0), key);
    EXPECT_EQ(rows->value(0), "1");
    ASSERT_TRUE(set("a", "2").ok());
    ASSERT_TRUE(set("z", "2").ok());
  }
}

TEST_F(TransactionTest, a_read_only_block_observes_the_stores_of_other_tables_too) {
  auto t = client_->begin({.isolation = Isolation::kRepeatableRead, .read_only = true});
  t->note_results_seen();
  ScanOptions scan;
  scan.span = {"a", "b"};
  ASSERT_TRUE(run(t->scan(scan, &scan.span)).ok());
  ASSERT_TRUE(set("a", "1").ok());
  ASSERT_TRUE(set("z", "1").ok());
  const Result<range::RowSet> row = get(*t, "z");
  ASSERT_TRUE(row.ok()) << row.status().message();
  EXPECT_FALSE(row->present(0));
}

runtime::Task<void> lock_rows(Transaction* t, std::vector<Bytes> keys) {
  const ReadOptions locking{.lock = LockMode::kExclusive, .in_order = true};
  const Result<range::RowSet> rows = co_await t->get(std::move(keys), locking);
  EXPECT_TRUE(rows.ok());
}

TEST_F(TransactionTest, ranges_are_locked_in_the_order_of_the_keys) {
  auto t = client_->begin({}), holder = client_->begin({});
  ASSERT_TRUE(get(*holder, "a", LockMode::kExclusive).ok());
  runtime::TaskScope scope(executor_);
  scope.spawn(lock_rows(t.get(), {"z", "a"}));
  ASSERT_TRUE(run(runtime::sleep_for(executor_, std::chrono::milliseconds(10), {})).ok());
  EXPECT_EQ(ranges_.locks(), 1u) << "the second key is free while the first is waited for";
  run(holder->rollback());
  ASSERT_TRUE(run(runtime::sleep_for(executor_, std::chrono::milliseconds(10), {})).ok());
  EXPECT_EQ(ranges_.locks(), 2u);
  run(t->rollback());
  settle();
}

// safety: locks-save-work. A client computes from what FOR UPDATE has shown it.
TEST_F(TransactionTest, read_committed_does_not_write_over_what_came_while_its_lock_was_lost) {
  for (const bool locks_again : {true, false}) {
    ASSERT_TRUE(set("a", "1").ok());
    TxnOptions options;
    options.isolation = Isolation::kReadCommitted;
    auto t = client_->begin(options);
    ASSERT_TRUE(get(*t, "a", LockMode::kExclusive).ok());
    t->note_results_seen();
    ranges_.faults.lose_locks = 1;
    ASSERT_TRUE(set("a", "2").ok());
    ranges_.faults.lose_locks = 0;
    Result<range::RowSet> row = get(*t, "a", locks_again ? LockMode::kExclusive : LockMode::kNone);
    if (locks_again) {
      EXPECT_EQ(row.status().sqlstate(), sqlstate::kSerializationFailure);
      EXPECT_FALSE(t->can_retry_statement(row.status()));
      run(t->rollback());
    } else {
      ASSERT_TRUE(row.ok());
      ASSERT_TRUE(t->put("a", "3", range::kAllColumns, row->ts(0)).ok());
      EXPECT_EQ(run(t->commit()).sqlstate(), sqlstate::kSerializationFailure);
    }
    settle();
    EXPECT_EQ(ranges_.settled_value("a"), "2");
  }
}

// safety: base-stays. The second lock finds no version at all.
TEST_F(TransactionTest, read_committed_notices_a_row_that_went_while_its_lock_was_lost) {
  for (const LockMode first : {LockMode::kExclusive, LockMode::kKeyShared}) {
    ASSERT_TRUE(set("a", "1").ok());
    TxnOptions options;
    options.isolation = Isolation::kReadCommitted;
    auto t = client_->begin(options);
    ASSERT_TRUE(get(*t, "a", first).ok());
    ranges_.forget("a");
    EXPECT_EQ(get(*t, "a", LockMode::kExclusive).status().sqlstate(),
              sqlstate::kSerializationFailure);
    run(t->rollback());
    settle();
  }
}

// Seen by `sql-keys` 675: INSERT ... ON CONFLICT locks an entry of an index, and what a later
// DELETE and INSERT write there was not made from it. Staged as written and as locked, the write
// was lost.
TEST_F(TransactionTest, what_was_locked_and_then_written_blindly_is_one_write) {
  ASSERT_TRUE(set("a", "1").ok());
  for (const bool lock_is_lost : {false, true}) {
    TxnOptions options;
    options.isolation = Isolation::kRepeatableRead;
    auto t = client_->begin(options);
    ASSERT_TRUE(get(*t, "a", LockMode::kExclusive).ok());
    ASSERT_TRUE(t->put("a", "blind", range::kAllColumns, std::nullopt).ok());
    ASSERT_TRUE(update(*t, "z", "z").ok());
    if (lock_is_lost) {
      ranges_.faults.lose_locks = 1;
      ASSERT_TRUE(set("a", "2").ok());
      ranges_.faults.lose_locks = 0;
    }
    EXPECT_EQ(run(t->commit()).ok(), !lock_is_lost);
    settle();
    EXPECT_EQ(ranges_.settled_value("a"), lock_is_lost ? "2" : "blind");
  }
}

TEST_F(TransactionTest, a_commit_whose_answers_are_all_lost_is_ambiguous_and_not_repeated) {
  auto t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "1").ok());
  ranges_.faults.lose_answer = 1;
  Status s = run(t->commit());
  EXPECT_EQ(s.sqlstate().view(), "08007");
  EXPECT_FALSE(t->can_restart(s));
  EXPECT_EQ(ranges_.settled_value("a"), "1");
}

TEST_F(TransactionTest, a_cancelled_statement_ends_its_wait_and_a_cancelled_commit_is_not_sent) {
  auto holder = client_->begin({});
  ASSERT_TRUE(update(*holder, "a", "1").ok());
  auto t = client_->begin({});
  runtime::CancelSource source;
  t->set_cancel(source.token());
  executor_.schedule_after(std::chrono::milliseconds(5), [&] { source.cancel(cancelled()); });
  EXPECT_EQ(get(*t, "a", LockMode::kExclusive).status().sqlstate(), sqlstate::kQueryCanceled);
  ASSERT_TRUE(t->put("z", "1", range::kAllColumns, Timestamp()).ok());
  EXPECT_EQ(run(t->commit()).sqlstate(), sqlstate::kQueryCanceled);
  EXPECT_EQ(ranges_.settled_value("z"), std::nullopt);
}

TEST_F(TransactionTest, no_commit_at_or_after_the_deadline) {
  auto t = client_->begin({});
  ASSERT_TRUE(update(*t, "a", "1").ok());
  t->set_deadline({t->read_timestamp(), nullptr});
  EXPECT_EQ(run(t->commit()).sqlstate(), sqlstate::kSerializationFailure);
  EXPECT_EQ(ranges_.settled_value("a"), std::nullopt);
}

TEST_F(TransactionTest, a_deadline_that_was_raised_counts_as_it_is_now) {
  auto lease = std::make_shared<Timestamp>();
  for (const bool renewed : {false, true}) {
    auto t = client_->begin({});
    ASSERT_TRUE(update(*t, "a", "1").ok());
    *lease = t->read_timestamp();
    t->set_deadline({Timestamp::max(), lease});
    if (renewed) *lease = Timestamp::max();
    EXPECT_EQ(run(t->commit()).ok(), renewed);
  }
  EXPECT_EQ(ranges_.settled_value("a"), "1");
}

TEST_F(TransactionTest, scans_cross_ranges_both_ways_and_merge_own_writes) {
  for (const char* k : {"b", "d", "n", "p"}) ASSERT_TRUE(set(k, "0").ok());
  auto t = client_->begin({});
  ASSERT_TRUE(t->put("c", "1", range::kAllColumns, Timestamp()).ok());
  ASSERT_TRUE(t->remove("n", std::nullopt).ok());
  ASSERT_TRUE(t->put("q", "1", range::kAllColumns, Timestamp()).ok());
  for (bool reverse : {false, true}) {
    for (uint64_t chunk : {0, 1, 3}) {
      t->begin_statement();
      ScanOptions o;
      o.span = KeySpan::all();
      o.reverse = reverse;
      o.rows_max = chunk;
      std::string seen;
      while (!o.span.empty()) {
        KeySpan rest;
        Result<range::RowSet> rows = run(t->scan(o, &rest));
        ASSERT_TRUE(rows.ok());
        for (size_t i = 0; i < rows->size(); ++i) seen += rows->key(i);
        o.span = rest;
      }
      EXPECT_EQ(seen, reverse ? "qpdcb" : "bcdpq");
    }
  }
}

}  // namespace
}  // namespace quorate::txn
