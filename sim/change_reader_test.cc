// The change reader without faults: its order, its messages, its bounds and its errors.
#include "txn/history/change_reader.h"

#include <gtest/gtest.h>

#include "node/cluster_view.h"
#include "range/route/led_changes.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class ChangeReaderTest : public ClusterFixture {
 protected:
  static constexpr size_t kReader = 1;

  // Each of the first `ranges` rows begins a range. Node 1 leads them.
  void start(uint64_t ranges, SimCluster::Options options = {}) {
    form(1, std::move(options));
    std::vector<Bytes> keys;
    for (uint64_t n = 0; n < ranges; ++n) keys.push_back(row(n));
    node::ClusterView view(*cluster->node(0));
    ASSERT_TRUE(cluster->run(0, view.split_at(std::move(keys))).ok());
    world->run_for(std::chrono::seconds(1));
    after = now();
  }
  Timestamp now() { return cluster->node(0)->clock().now(); }
  void put(uint64_t n, const Bytes& value) { ASSERT_TRUE(write_rows(0, n, n + 1, value).ok()); }
  range::RangeRouter& router() { return cluster->node(kReader)->router(); }
  txn::ChangeReader reader(size_t ahead_bytes = txn::ChangeReader::kAheadBytes) {
    return {router(), spans, after, now(), ahead_bytes};
  }
  // "ROW=VALUE " for each version, then the SQLSTATE of an error.
  std::string read(txn::ChangeReader& from, size_t pages = SIZE_MAX) {
    std::string out;
    for (; pages > 0; --pages) {
      const Result<range::RowSet> rows = cluster->run(kReader, from.next(cancel.token()));
      if (!rows.ok()) return out + std::string(rows.status().sqlstate().view());
      if (rows->size() == 0) break;
      for (size_t i = 0; i < rows->size(); ++i)
        out += std::to_string(static_cast<uint8_t>(rows->key(i).back())) + "=" +
               Bytes(rows->present(i) ? rows->value(i) : "gone") + " ";
    }
    return out;
  }
  std::string read(txn::ChangeReader&& from) { return read(from); }
  range::LedChanges led_from(uint64_t n, uint64_t bytes_max) {
    const range::ChangesQuery query{{row(n)}, row(255), after, now(), bytes_max};
    const Result<Bytes> answer =
        cluster->run(0, range::serve_led_changes(&cluster->node(0)->store(), proto::encode(query)));
    range::LedChanges led;
    EXPECT_TRUE(answer.ok() && proto::decode(*answer, led).ok());
    return led;
  }

  std::vector<KeySpan> spans{{row(0), Bytes()}};
  Timestamp after;
  runtime::CancelSource cancel;
};

TEST_F(ChangeReaderTest, keys_ascend_and_versions_descend_in_pages_of_any_size) {
  start(4);
  put(1, "early");
  after = now();
  for (const char* value : {"a", "b"}) ASSERT_TRUE(write_rows(0, 1, 4, value).ok());
  ASSERT_TRUE(delete_rows(0, 1, 2).ok());
  for (const size_t bytes : {1, 300, 1'000'000})
    EXPECT_EQ(read(reader(bytes)), "1=gone 1=b 1=a 2=b 2=a 3=b 3=a ") << bytes;
  spans = {{row(0), row(2)}, {row(2), row(2)}, KeySpan::point(row(3))};
  txn::ChangeReader some = reader();
  put(3, "late");
  EXPECT_EQ(read(some), "1=gone 1=b 1=a 3=b 3=a ");
}

// In the simulator's time.
TEST_F(ChangeReaderTest, idle_ranges_cost_one_round_trip_and_no_entry) {
  SimCluster::Options options;
  options.node.upkeep.history = options.node.upkeep.records = std::chrono::seconds(3);
  options.node.upkeep.collect_every = std::chrono::seconds(1);
  start(200, options);
  world->run_for(std::chrono::seconds(15));
  after = now();
  runtime::SimLinkFaults far;
  far.delay_min = far.delay_max = std::chrono::milliseconds(100);
  for (const size_t other : {0, 2})
    world->network().set_link(cluster->host(kReader), cluster->host(other), far);
  const range::Replica& idle = *cluster->node(0)->store().find_by_key(row(100));
  const LogIndex applied = idle.applied();
  const runtime::Instant began = world->now();
  EXPECT_EQ(read(reader()), "");
  EXPECT_LT(world->now() - began, 2 * far.delay_min);
  world->run_for(std::chrono::seconds(10));
  EXPECT_EQ(idle.applied(), applied);
}

TEST_F(ChangeReaderTest, a_large_version_comes_only_at_the_start_of_an_answer) {
  start(4);
  put(1, "small");
  put(2, Bytes(10'000, 'x'));
  EXPECT_EQ(led_from(1, 100'000).pages.size(), 3u);
  for (const uint64_t n : {1, 2}) {
    const range::LedChanges led = led_from(n, 1'000);
    ASSERT_EQ(led.pages.size(), 1u);
    EXPECT_EQ(led.pages[0].versions.size(), 1u);
    EXPECT_TRUE(led.untold.has_value());
  }
}

TEST_F(ChangeReaderTest, goes_on_where_it_was_after_a_cancel_and_an_outage) {
  start(4);
  for (const char* value : {"a", "b"}) ASSERT_TRUE(write_rows(0, 1, 3, value).ok());
  txn::ChangeReader slow = reader(1);
  EXPECT_EQ(read(slow, 1), "1=b ");
  for (const size_t other : {0, 2}) world->network().isolate(cluster->host(other));
  world->after(std::chrono::milliseconds(100), [this] { cancel.cancel(cancelled()); });
  EXPECT_EQ(read(slow), "57014");
  cancel = {};
  EXPECT_EQ(read(slow), "57P03");
  world->network().heal_all();
  world->network().isolate(cluster->host(0));
  EXPECT_EQ(read(slow), "1=a 2=b 2=a ");
}

TEST_F(ChangeReaderTest, one_that_collection_overtakes_is_told_so) {
  start(4);
  ASSERT_TRUE(write_rows(0, 1, 3, "a").ok());
  txn::ChangeReader paused = reader(1);
  EXPECT_EQ(read(paused, 1), "1=a ");
  put(2, "b");
  world->run_for(std::chrono::seconds(60));
  EXPECT_EQ(read(paused), "72000");
  EXPECT_EQ(read(reader()), "72000");
}

TEST_F(ChangeReaderTest, its_time_spares_a_transaction_for_two_seconds) {
  start(1);
  const auto upto = [this] {
    world->run_for(std::chrono::milliseconds(1'500));
    return *cluster->run(kReader, txn::ChangeReader::choose_upto(&router()));
  };
  const auto open = cluster->node(2)->txn().begin({});
  open->begin_statement();
  EXPECT_LT(upto(), open->read_timestamp());
  EXPECT_GT(upto(), open->read_timestamp());
}

}  // namespace
}  // namespace quorate::sim
