// Transactions that outgrow their buffer: what they leave in real ranges (range/testing), seen by
// themselves and by others, over splits, lease changes and a coordinator's death.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

#include "range/eval/records.h"
#include "range/keys.h"
#include "range/testing/local_ranges.h"
#include "txn/node_client.h"
#include "txn/testing/hooked_router.h"

namespace quorate::txn {
namespace {

using runtime::Task;

Bytes key_of(int n) { return fmt::format("k{:04}", n); }

class BulkTest : public testing::Test {
 protected:
  BulkTest() : ranges_(1, {"", "k0200"}) { client_ = make_client(1); }

  std::unique_ptr<NodeClient> make_client(uint64_t node, range::Router* by = nullptr) {
    NodeOptions options;
    options.node = NodeId(node);
    options.spill_bytes = 2'000;
    options.commit_rows_max = 5;
    options.run_bytes = 300;
    options.load_bytes_max = 3'000;
    return std::make_unique<NodeClient>(by != nullptr ? *by : ranges_, ranges_.clock(),
                                        ranges_.replica(0).env(), options);
  }
  template <class T>
  T run(Task<T> task) {
    return runtime::run_task(ranges_.world(), ranges_.executor(), std::move(task));
  }
  void settle() {
    CHECK(ranges_.world().run_until([&] { return client_->background() == 0; },
                                    std::chrono::minutes(10)));
  }
  // Writes rows [from, to) by the buffer's way, in batches of ten.
  Status write(Transaction& t, int from, int to, const Bytes& value,
               std::optional<Timestamp> base = Timestamp()) {
    t.begin_statement();
    for (int i = from; i < to; ++i) {
      Status s = t.put(key_of(i), value, range::kAllColumns, base);
      if (s.ok() && i % 10 == 9) s = run(t.relieve());
      if (!s.ok()) return s;
    }
    return run(t.relieve());
  }
  Status load(Transaction& t, int from, int to, const Bytes& value, int step = 1) {
    t.begin_statement();
    for (int i = from; i != to; i += step) {
      Status s = t.load(key_of(i), value, true);
      if (s.ok() && i % 10 == 9) s = run(t.relieve());
      if (!s.ok()) return s;
    }
    return run(t.settle());
  }
  std::string scan(Transaction& t, bool reverse = false, KeySpan span = {"k", "l"}) {
    t.begin_statement();
    std::map<Bytes, int> counts;
    Bytes last;
    while (!span.empty()) {
      ScanOptions o;
      o.span = span;
      o.reverse = reverse;
      Result<range::RowSet> rows = run(t.scan(o, &span));
      if (!rows.ok()) return rows.status().to_string();
      for (size_t i = 0; i < rows->size(); ++i) {
        if (!last.empty() && (reverse ? rows->key(i) >= last : rows->key(i) <= last))
          return "out of order";
        last = Bytes(rows->key(i));
        ++counts[Bytes(rows->value(i))];
      }
    }
    std::string out;
    for (const auto& [value, n] : counts) out += fmt::format("{}x{} ", value, n);
    return out;
  }
  std::string others_see(bool reverse = false) {
    auto t = client_->begin({});
    std::string out = scan(*t, reverse);
    run(t->rollback());
    return out;
  }
  size_t runs() { return ranges_.engine().plains(storage::Keyspace::kRun).size(); }

  range::LocalRanges ranges_;
  HookedRouter hooked_{ranges_};
  std::unique_ptr<NodeClient> client_;
};

TEST_F(BulkTest, is_seen_as_a_whole_when_it_has_committed_and_leaves_nothing) {
  auto t = client_->begin({});
  ASSERT_TRUE(write(*t, 0, 400, "a").ok());
  EXPECT_GT(runs(), 4u);
  EXPECT_EQ(others_see(), "");
  EXPECT_EQ(scan(*t), "ax400 ");
  EXPECT_EQ(scan(*t, true), "ax400 ");
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_EQ(others_see(), "ax400 ");
  EXPECT_EQ(others_see(true), "ax400 ");
  settle();
  EXPECT_EQ(runs(), 0u);
  EXPECT_TRUE(ranges_.engine().plains(storage::Keyspace::kRunBody).empty());
}

TEST_F(BulkTest, its_rows_cause_a_lock_timeout_only_until_it_has_committed) {
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  const auto lock_a_row = [&](Transaction& t) {
    t.set_lock_timeout_ms(20);
    t.begin_statement();
    return run(t.get({key_of(300)}, locking)).status();
  };
  auto loader = client_->begin({}), early = client_->begin({});
  ASSERT_TRUE(write(*loader, 0, 400, "a").ok());
  EXPECT_EQ(lock_a_row(*early).sqlstate(), sqlstate::kLockNotAvailable);
  run(early->rollback());

  ASSERT_TRUE(run(loader->commit()).ok());
  ranges_.replica(1).paused = true;  // so its runs are not published for a while
  runtime::TaskScope later(ranges_.executor());
  later.spawn([](range::LocalRanges* ranges) -> Task<void> {
    (void)co_await runtime::sleep_for(ranges->executor(), std::chrono::milliseconds(500));
    ranges->replica(1).resume();
  }(&ranges_));
  auto late = client_->begin({});
  const Status locked = lock_a_row(*late);
  EXPECT_TRUE(locked.ok()) << locked.to_string();
  EXPECT_FALSE(ranges_.replica(1).paused);
  run(late->rollback());
}

TEST_F(BulkTest, outlasts_a_busy_range_at_each_of_its_steps) {
  client_ = make_client(2, &hooked_);
  const range::Request steps[] = {range::KeepPendingRequest(), range::LayRunRequest(),
                                  range::CommitRequest()};
  int from = 0;
  for (const range::Request& step : steps) {
    int refusals = 20;
    hooked_.hook = [&](const range::BatchRequest& batch, range::BatchResponse* r) -> Task<void> {
      if (refusals == 0 || batch.requests[0].index() != step.index()) co_return;
      --refusals;
      r->outcome = range::Outcome::kError;
      r->error = unavailable("too much uncommitted");
      r->now = batch.now;
    };
    auto t = client_->begin({});
    EXPECT_TRUE(load(*t, from, from + 100, "a").ok() && run(t->commit()).ok()) << from;
    EXPECT_EQ(refusals, 0);
    t.reset();
    settle();
    hooked_.hook = nullptr;
    from += 100;
  }
  EXPECT_EQ(others_see(), "ax300 ");
}

TEST_F(BulkTest, many_buffered_rows_commit_as_runs_unless_a_read_has_changed) {
  for (const bool changed : {false, true}) {
    const int from = changed ? 10 : 0;
    auto t = client_->begin({});
    EXPECT_EQ(scan(*t, false, {key_of(100), key_of(101)}), "");
    ASSERT_TRUE(write(*t, from, from + 6, "a").ok());
    if (changed) {
      auto other = client_->begin({});
      ASSERT_TRUE(write(*other, 100, 101, "b").ok());
      ASSERT_TRUE(run(other->commit()).ok());
    }
    ASSERT_EQ(runs(), 0u);
    ASSERT_TRUE(run(t->commit()).ok());
    EXPECT_EQ(runs() > 0, !changed);
    settle();
  }
  EXPECT_EQ(others_see(), "ax12 bx1 ");
}

TEST_F(BulkTest, rolled_back_it_is_gone) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  EXPECT_GT(runs(), 4u);
  run(t->rollback());
  settle();
  EXPECT_EQ(runs(), 0u);
  EXPECT_EQ(others_see(), "");
}

TEST_F(BulkTest, rows_out_of_order_and_borders_that_move_meanwhile) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 399, 299, "a", -1).ok());
  ranges_.split("k0300");
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  ranges_.change_lease(0);
  ranges_.change_lease(1);
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_EQ(others_see(), "ax400 ");
  settle();
  EXPECT_EQ(runs(), 0u);
}

TEST_F(BulkTest, a_row_that_is_there_is_told) {
  auto first = client_->begin({});
  first->begin_statement();
  ASSERT_TRUE(first->put(key_of(250), "old", range::kAllColumns, Timestamp()).ok());
  ASSERT_TRUE(run(first->commit()).ok());
  settle();
  auto t = client_->begin({});
  Status s = load(*t, 0, 400, "a");
  EXPECT_EQ(s.sqlstate(), sqlstate::kUniqueViolation);
  EXPECT_EQ(t->taken().first, key_of(250));
  run(t->rollback());
  // Its own rows count too, whether they were sent already or not.
  for (int second : {3, 299}) {
    auto u = client_->begin({});
    ASSERT_TRUE(load(*u, 0, 200, "a").ok());
    ASSERT_TRUE(u->load(key_of(300), "b", true).ok());
    ASSERT_TRUE(u->load(key_of(299), "b", true).ok());
    ASSERT_TRUE(u->load(key_of(second), "b", true).ok());
    EXPECT_EQ(run(u->settle()).sqlstate(), sqlstate::kUniqueViolation) << second;
    EXPECT_EQ(u->taken().first, key_of(second));
    run(u->rollback());
  }
  settle();
  EXPECT_EQ(others_see(), "oldx1 ");
}

TEST_F(BulkTest, savepoints_undo_what_was_sent) {
  auto t = client_->begin({});
  ASSERT_TRUE(write(*t, 0, 100, "a").ok());
  const uint64_t mark = t->savepoint();
  ASSERT_TRUE(write(*t, 50, 300, "b").ok());
  EXPECT_EQ(scan(*t), "ax50 bx250 ");
  ASSERT_TRUE(t->rollback_to(mark).ok());
  EXPECT_EQ(scan(*t), "ax100 ");
  ASSERT_TRUE(write(*t, 90, 120, "c").ok());
  EXPECT_EQ(scan(*t), "ax90 cx30 ");
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_EQ(others_see(), "ax90 cx30 ");
  settle();
  EXPECT_EQ(runs(), 0u);
}

TEST_F(BulkTest, updates_and_deletes_of_rows_that_were_sent_and_statements_do_not_see_themselves) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  ASSERT_TRUE(write(*t, 0, 150, "b").ok());
  t->begin_statement();
  for (int i = 100; i < 200; ++i) ASSERT_TRUE(t->remove(key_of(i), std::nullopt).ok());
  ReadOptions plain;
  EXPECT_TRUE(run(t->get({key_of(120)}, plain))->present(0));
  ASSERT_TRUE(run(t->relieve()).ok());
  EXPECT_TRUE(run(t->get({key_of(120)}, plain))->present(0))
      << "the statement met its own deletion";
  EXPECT_EQ(scan(*t), "ax100 bx100 ");
  EXPECT_FALSE(run(t->get({key_of(120)}, plain))->present(0));
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_EQ(others_see(), "ax100 bx100 ");
}

TEST_F(BulkTest, scans_in_both_directions_see_the_latest_of_overlapping_runs) {
  std::mt19937 random(1);
  const auto below = [&](unsigned n) { return static_cast<int>(random() % n); };
  std::map<int, Bytes> model;
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 399, "old", 3).ok());
  ASSERT_TRUE(run(t->commit()).ok());
  for (int i = 0; i < 399; i += 3) model[i] = "old";
  t = client_->begin({});
  for (int round = 0; round < 40; ++round) {
    t->begin_statement();
    for (int i = below(300), end = i + 100; i < end; i += 1 + below(3)) {
      if (round % 3 == 2) {
        model.erase(i);
        ASSERT_TRUE(t->remove(key_of(i), std::nullopt).ok());
      } else {
        model[i] = std::to_string(round);
        ASSERT_TRUE(t->put(key_of(i), model[i], range::kAllColumns, std::nullopt).ok());
      }
    }
    ASSERT_TRUE(run(t->relieve()).ok());
    const int from = below(200), to = from + 1 + below(300);
    std::map<Bytes, int> counts;
    for (const auto& [key, value] : model)
      if (key >= from && key < to) ++counts[value];
    std::string expected;
    for (const auto& [value, n] : counts) expected += fmt::format("{}x{} ", value, n);
    for (bool reverse : {false, true})
      ASSERT_EQ(scan(*t, reverse, {key_of(from), key_of(to)}), expected) << round;
  }
  EXPECT_GT(runs(), 40u);
  run(t->rollback());
}

TEST_F(BulkTest, writers_of_its_rows_wait_for_it_and_readers_do_not) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  auto u = client_->begin({});
  u->begin_statement();
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  locking.wait = WaitPolicy::kNoWait;
  EXPECT_EQ(run(u->get({key_of(7)}, locking)).status().sqlstate(), sqlstate::kLockNotAvailable);
  EXPECT_TRUE(run(u->get({"k0007x"}, locking)).ok()) << "between its rows";
  EXPECT_FALSE(run(u->get({key_of(8)}, {}))->present(0));
  run(u->rollback());
  ASSERT_TRUE(run(t->commit()).ok());
  settle();
  auto w = client_->begin({});
  w->begin_statement();
  Result<range::RowSet> row = run(w->get({key_of(7)}, locking));
  ASSERT_TRUE(row.ok());
  EXPECT_TRUE(row->present(0));
  run(w->rollback());
}

TEST_F(BulkTest, waits_for_a_row_that_another_has_locked) {
  auto u = client_->begin({});
  u->begin_statement();
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  ASSERT_TRUE(run(u->get({key_of(30)}, locking)).ok());
  ASSERT_TRUE(u->put(key_of(30), "u", range::kAllColumns, Timestamp()).ok());
  auto t = client_->begin({});
  std::optional<Status> done;
  runtime::TaskScope scope(ranges_.executor());
  t->begin_statement();
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(t->load(key_of(i), "a", true).ok());
  scope.spawn([](Transaction* txn, std::optional<Status>* out) -> Task<void> {
    Status s = co_await txn->settle();
    *out = std::move(s);
  }(t.get(), &done));
  ranges_.world().run_until([&] { return done.has_value(); }, std::chrono::seconds(1));
  EXPECT_FALSE(done.has_value());
  ASSERT_TRUE(run(u->commit()).ok());
  ASSERT_TRUE(ranges_.world().run_until([&] { return done.has_value(); }, std::chrono::minutes(1)));
  EXPECT_EQ(done->sqlstate(), sqlstate::kUniqueViolation);
  run(t->rollback());
  settle();
  EXPECT_EQ(others_see(), "ux1 ");
}

// The waiter asked for the record where the lock said, found none, and dropped the runs.
TEST_F(BulkTest, who_waits_for_a_lock_older_than_the_anchor_drops_no_row) {
  // Time passes between the staging and the record's commit.
  hooked_.hook = [&](const range::BatchRequest& sent, range::BatchResponse*) -> Task<void> {
    if (std::holds_alternative<range::CommitRequest>(sent.requests.front()))
      (void)co_await runtime::sleep_for(ranges_.executor(), std::chrono::seconds(3));
  };
  client_ = make_client(1, &hooked_);
  auto t = client_->begin({});
  t->begin_statement();
  ReadOptions locking;
  locking.lock = LockMode::kShared;  // chooses no anchor
  ASSERT_TRUE(run(t->get({key_of(7)}, locking)).ok());
  auto u = client_->begin({.isolation = Isolation::kReadCommitted});
  u->begin_statement();
  locking.lock = LockMode::kExclusive;
  auto w = client_->begin({});
  ASSERT_TRUE(write(*w, 7, 13, "w", std::nullopt).ok());
  int ended = 0;
  runtime::TaskScope scope(ranges_.executor());
  const auto start = [&](auto task) {
    scope.spawn([](decltype(task) waiting, int* count) -> Task<void> {
      (void)co_await std::move(waiting);
      ++*count;
    }(std::move(task), &ended));
    ranges_.world().run_for(std::chrono::milliseconds(100));
  };
  start(u->get({key_of(7)}, locking));  // the lock is waited for, so it stays as the run's
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  start(w->commit());  // its run meets that lock
  ASSERT_TRUE(run(t->commit()).ok());
  ASSERT_TRUE(ranges_.world().run_until([&] { return ended == 1; }, std::chrono::minutes(1)));
  run(u->rollback());
  ASSERT_TRUE(ranges_.world().run_until([&] { return ended == 2; }, std::chrono::minutes(1)));
  settle();
  EXPECT_EQ(others_see(), "ax294 wx6 ");
}

// Snapshots and splits go by the record's key, which is longer than the anchor.
TEST_F(BulkTest, its_record_lies_in_the_anchors_range_after_a_lock_on_a_prefix_of_a_split_key) {
  const auto load_after = [&](auto lock) {
    for (int n = 0; n < 10; ++n) {
      auto t = client_->begin({});
      t->begin_statement();
      ASSERT_TRUE(run(lock(*t)).ok());
      ASSERT_TRUE(load(*t, 0, 100, "a").ok());
      run(t->rollback());
      settle();
    }
  };
  ReadOptions get;
  ScanOptions scan;
  get.lock = scan.lock = LockMode::kExclusive;
  scan.span = {"k", "l"};
  KeySpan rest;
  load_after([&](Transaction& t) { return t.get({"k"}, get); });
  load_after([&](Transaction& t) { return t.scan(scan, &rest); });

  const auto& records = ranges_.engine().plains(storage::Keyspace::kTxnRecord);
  ASSERT_EQ(records.size(), 20u);
  for (const auto& [key, record] : records) {
    Bytes anchor;
    TxnId txn;
    ASSERT_TRUE(range::parse_txn_record_key(key, anchor, txn));
    EXPECT_EQ(ranges_.index_of(key), ranges_.index_of(anchor)) << escape_bytes(key);
  }
}

TEST_F(BulkTest, a_split_key_is_not_shortened_into_a_run) {
  const Bytes prefix = "bb" + Bytes(5'000, '\0');  // too long for the directory
  auto t = client_->begin({});
  for (const Bytes& last : {prefix + "1", prefix + "2"}) {
    t->begin_statement();
    if (runs() == 0) {
      ASSERT_TRUE(t->put("ba", "v", range::kAllColumns, Timestamp()).ok());
    }
    ASSERT_TRUE(t->put(last, "v", range::kAllColumns, Timestamp()).ok());
    ASSERT_TRUE(run(t->relieve()).ok());
  }
  ASSERT_EQ(runs(), 2u);
  std::vector<Bytes> split_at;
  ranges_.replica(0).on_split = [&](range::SplitRequest split) { split_at.push_back(split.at); };
  for (const Bytes& at : {prefix + "2", Bytes("c")}) {
    range::BatchRequest batch;
    batch.requests.emplace_back(range::SplitRequest{at, RangeId()});
    (void)run(ranges_.serve(at, std::move(batch), {}));
  }
  EXPECT_EQ(split_at, std::vector<Bytes>{"c"});
  run(t->rollback());
  settle();
}

TEST_F(BulkTest, what_a_dead_coordinator_left_is_dropped_by_whoever_meets_it) {
  auto other = make_client(2);
  auto t = other->begin({});
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  // As a crash: neither the transaction nor its background goes on.
  Transaction* leaked = t.release();
  other->stop_background();
  auto u = client_->begin({});
  u->begin_statement();
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  Result<range::RowSet> row = run(u->get({key_of(7)}, locking));
  ASSERT_TRUE(row.ok()) << row.status().to_string();
  EXPECT_FALSE(row->present(0));
  run(u->rollback());
  settle();
  EXPECT_EQ(others_see(), "");
  delete leaked;
}

TEST_F(BulkTest, on_a_full_disk_rows_can_be_removed_and_the_catalog_written_but_none_added) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 200, "a").ok());
  ASSERT_TRUE(run(t->commit()).ok());
  settle();
  for (size_t i = 0; i < ranges_.size(); ++i) ranges_.replica(i).room = storage::Space::kLow;
  auto big = client_->begin({});
  EXPECT_EQ(load(*big, 200, 400, "a").sqlstate(), sqlstate::kDiskFull);
  run(big->rollback());
  auto small = client_->begin({});
  small->begin_statement();
  ASSERT_TRUE(small->put(key_of(300), "a", range::kAllColumns, Timestamp()).ok());
  EXPECT_EQ(run(small->commit()).sqlstate(), sqlstate::kDiskFull);
  run(small->rollback());
  auto vital = client_->begin({});
  vital->begin_statement();
  const Bytes leases = range::keys::index_prefix(TableId(3), IndexId(1));
  ASSERT_TRUE(vital->put(leases, "lease", range::kAllColumns, Timestamp()).ok());
  EXPECT_TRUE(run(vital->commit()).ok());
  auto removal = client_->begin({});
  removal->begin_statement();
  std::vector<Bytes> keys;
  for (int i = 0; i < 200; ++i) keys.push_back(key_of(i));
  ReadOptions locking;
  locking.lock = LockMode::kExclusive;
  Result<range::RowSet> rows = run(removal->get(keys, locking));
  ASSERT_TRUE(rows.ok());
  for (size_t i = 0; i < keys.size(); ++i) ASSERT_TRUE(removal->remove(keys[i], rows->ts(i)).ok());
  ASSERT_TRUE(run(removal->relieve()).ok());
  EXPECT_GT(runs(), 0u);
  ASSERT_TRUE(run(removal->commit()).ok());
  settle();
  EXPECT_EQ(others_see(), "");
}

TEST_F(BulkTest, a_reader_after_the_load_pushes_its_timestamp) {
  auto t = client_->begin({});
  ASSERT_TRUE(load(*t, 0, 300, "a").ok());
  auto u = client_->begin({});
  EXPECT_EQ(scan(*u), "");
  const Timestamp read = u->read_timestamp();
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_GT(t->commit_timestamp(), read);
  EXPECT_EQ(scan(*u), "");
  run(u->rollback());
  EXPECT_EQ(others_see(), "ax300 ");
}

// Runs that were sent side by side to a range with room for one used up each other's attempts.
TEST_F(BulkTest, a_refused_run_is_sent_again_while_others_are_accepted) {
  std::map<Bytes, size_t> refusals;  // left, by a run's first key
  bool refuses_all = false;
  hooked_.hook = [&](const range::BatchRequest& sent, range::BatchResponse* answer) -> Task<void> {
    const auto* lay = std::get_if<range::LayRunRequest>(&sent.requests.front());
    if (lay == nullptr) co_return;
    const size_t place = refusals.size();
    size_t& left = refusals.try_emplace(lay->first, place < 2 ? 2 + 2 * place : 0).first->second;
    if (left == 0 && !refuses_all) co_return;
    left -= left > 0;
    answer->outcome = range::Outcome::kError;
    answer->error = unavailable("too much uncommitted");
  };
  client_ = make_client(1, &hooked_);
  auto t = client_->begin({});
  ASSERT_TRUE(write(*t, 0, 100, "a").ok());
  ASSERT_TRUE(run(t->commit()).ok());
  EXPECT_EQ(others_see(), "ax100 ");

  refuses_all = true;
  t = client_->begin({});
  EXPECT_EQ(write(*t, 100, 200, "b").code(), StatusCode::kUnavailable);
  run(t->rollback());
  settle();
}

}  // namespace
}  // namespace quorate::txn
