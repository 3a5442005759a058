// Nodes go on serving during faults that leave a majority: cut links, a deaf node, a node that
// stalls. The workload sql-liveness draws such faults at random.
#include <gtest/gtest.h>

#include "base/limits.h"
#include "range/wire/rpc_methods.h"
#include "sim/frozen_faults.h"
#include "sim/testing/cluster_fixture.h"
#include "sql/catalog/catalog_manager.h"

namespace quorate::sim {
namespace {

class BrokenLinksTest : public ClusterFixture {
 protected:
  void begin(size_t nodes = 3) {
    SimCluster::Options options;
    options.nodes = nodes;
    form(1, std::move(options));
    ASSERT_NE(leader(RangeId(3), &holder), nullptr);
    for (size_t i = 0; i < nodes; ++i) ASSERT_TRUE(write_rows(i, 0, 1, "before").ok());
    faults.fates.assign(nodes, FaultSet::Fate::kRuns);
  }
  void freeze() { frozen.emplace(*cluster).freeze(faults); }
  // Counted from the leaseholder.
  size_t host(size_t n) const { return (holder + n) % cluster->size(); }
  NodeId id(size_t n) { return cluster->node(host(n))->id(); }
  range::Cluster& view_of(size_t n) { return cluster->node(host(n))->cluster(); }
  void cut(size_t from, size_t to) { faults.cuts.emplace(host(from), host(to)); }
  void delay(size_t a, size_t b, int ms) {
    faults.delays[{host(a), host(b)}] = std::chrono::milliseconds(ms);
    faults.delays[{host(b), host(a)}] = std::chrono::milliseconds(ms);
  }
  void expect_write(size_t n, std::chrono::seconds within, Bytes value = "during") {
    const runtime::Instant began = world->now();
    const Status written = write_rows(host(n), 0, 1, std::move(value));
    EXPECT_TRUE(written.ok()) << written.to_string();
    EXPECT_LT(world->now() - began, within);
  }
  size_t present_holder() {
    size_t now = cluster->size();
    leader(RangeId(3), &now);
    return now;
  }

  size_t holder = 0;
  FaultSet faults;
  std::optional<FrozenFaults> frozen;
};

TEST_F(BrokenLinksTest, a_third_node_relays_while_a_link_is_cut) {
  for (const int directions : {1, 2, 3}) {
    begin();
    faults.cuts.clear();
    if ((directions & 1) != 0) cut(0, 1);
    if ((directions & 2) != 0) cut(1, 0);
    freeze();
    expect_write(1, std::chrono::seconds(3));
    EXPECT_EQ(present_holder(), holder);
    EXPECT_EQ(view_of(1).way(id(0)), range::Way::kRelayed);
    frozen->thaw();
    world->run_for(std::chrono::seconds(2));
    EXPECT_EQ(view_of(1).way(id(0)), range::Way::kDirect);
  }
}

TEST_F(BrokenLinksTest, a_third_node_relays_while_a_link_is_slow) {
  for (const int delay_ms : {400, 3'000}) {
    begin();
    faults.delays.clear();
    delay(0, 1, delay_ms);
    freeze();
    world->run_for(std::chrono::seconds(5));
    for (int i = 0; i < 10; ++i) {
      expect_write(1, std::chrono::seconds(1));
      world->run_for(std::chrono::seconds(1));
    }
    EXPECT_EQ(present_holder(), holder);
    frozen->thaw();
    world->run_for(std::chrono::seconds(10));
    EXPECT_EQ(view_of(1).way(id(0)), range::Way::kDirect);
  }
}

TEST_F(BrokenLinksTest, a_node_behind_slow_links_gives_its_leases_away_unless_all_are) {
  begin();
  delay(0, 1, 400);
  delay(0, 2, 400);
  freeze();
  world->run_for(std::chrono::seconds(5));
  EXPECT_TRUE(present_holder() == host(1) || present_holder() == host(2));
  delay(1, 2, 400);
  freeze();
  world->run_for(std::chrono::seconds(5));
  for (size_t n = 0; n < 3; ++n) EXPECT_TRUE(view_of(n).mutable_self().takes_leases());
}

// From then on it does not renew its lease on the catalog, which every table lock waits for.
TEST_F(BrokenLinksTest, a_node_notices_slow_links_in_time_for_a_table_lock_within_ten_seconds) {
  struct Delays {
    int from_1, from_2, to_1, to_2;  // milliseconds, between the other nodes and this one
  };
  const auto allowed = std::chrono::seconds(9) - sql::CatalogOptions().lease -
                       std::chrono::microseconds(node::KvNodeOptions().max_clock_offset_micros);
  for (const Delays d :
       {Delays{1535, 2971, 2643, 0}, Delays{1131, 1156, 0, 0}, Delays{0, 0, 1131, 1156},
        Delays{0, 0, 600, 3000}, Delays{3000, 3000, 3000, 3000}, Delays{600, 0, 0, 1900}}) {
    begin();
    // The link between the others has been slow twice, and would be on probation for seconds.
    for (const int delay_ms : {700, 0, 700}) {
      delay(1, 2, delay_ms);
      freeze();
      world->run_for(std::chrono::seconds(6));
    }
    faults.delays = {{{host(1), host(0)}, std::chrono::milliseconds(d.from_1)},
                     {{host(2), host(0)}, std::chrono::milliseconds(d.from_2)},
                     {{host(0), host(1)}, std::chrono::milliseconds(d.to_1)},
                     {{host(0), host(2)}, std::chrono::milliseconds(d.to_2)}};
    freeze();
    const runtime::Instant began = world->now();
    runtime::Duration unaware{};
    while (world->now() - began < std::chrono::seconds(15)) {
      world->run_for(std::chrono::milliseconds(100));
      if (!view_of(0).is_behind_slow_links()) unaware = world->now() - began;
    }
    EXPECT_LT(unaware / std::chrono::milliseconds(1), allowed / std::chrono::milliseconds(1))
        << d.from_1 << " " << d.from_2 << " " << d.to_1 << " " << d.to_2;
    frozen->thaw();
    faults.delays.clear();
  }
}

runtime::Task<Result<Bytes>> never_answer(runtime::Executor* executor) {
  (void)co_await runtime::sleep_for(*executor, std::chrono::minutes(1));
  co_return Bytes();
}

runtime::Task<void> note_end(runtime::Task<Result<Bytes>> call, bool* has_ended) {
  (void)co_await call;
  *has_ended = true;
}

// Nodes 2 and 4 can relay between nodes 1 and 3, and each of these prefers the next one.
TEST_F(BrokenLinksTest, a_call_ends_when_its_answer_would_have_taken_a_way_that_broke) {
  constexpr auto kUnusedMethod = range::Method::kDebugFile;  // these nodes have no handler for it
  for (const uint64_t relay : {2, 4}) {
    begin(4);
    const auto host_of = [this](uint64_t id) {
      size_t host = 0;
      while (cluster->node(host)->id() != NodeId(id)) ++host;
      return host;
    };
    faults.cuts = {{host_of(1), host_of(3)}, {host_of(3), host_of(1)}};
    freeze();
    world->run_for(std::chrono::seconds(5));
    node::KvNode &caller = *cluster->node(host_of(1)), &callee = *cluster->node(host_of(3));
    callee.rpc().handle(kUnusedMethod, [&callee](runtime::PeerId, Bytes) {
      return never_answer(callee.env().executor);
    });
    bool has_ended = false;
    runtime::TaskScope calls(*caller.env().executor);
    calls.spawn(note_end(caller.rpc().call(caller.cluster().peer(callee.id()), kUnusedMethod, {},
                                           world->now() + std::chrono::minutes(1)),
                         &has_ended));
    world->network().cut(cluster->host(host_of(3)), cluster->host(host_of(relay)));
    world->run_for(std::chrono::seconds(3));
    EXPECT_TRUE(has_ended) << relay;
    frozen->thaw();
  }
}

TEST_F(BrokenLinksTest, a_message_in_pieces_is_relayed) {
  begin();
  cut(0, 1);
  freeze();
  const Bytes large(limits::kLargeMessageBytes + 1, 'x');
  expect_write(1, std::chrono::seconds(5), large);
  EXPECT_TRUE(read_rows(host(1), 0, 1)->at(0) == large);
}

TEST_F(BrokenLinksTest, messages_follow_a_chain_of_nodes) {
  begin(5);
  for (size_t a = 0; a < 5; ++a) {
    for (size_t b = a + 2; b < 5; ++b) cut(a, b), cut(b, a);
  }
  freeze();
  world->run_for(std::chrono::seconds(3));
  expect_write(4, std::chrono::seconds(3));
}

TEST_F(BrokenLinksTest, a_deaf_leaseholder_counts_as_down) {
  for (const size_t client : {1, 2}) {
    begin();
    faults.cuts.clear();
    cut(1, 0);
    cut(2, 0);
    freeze();
    expect_write(client, std::chrono::seconds(4));
    EXPECT_FALSE(view_of(client).alive(id(0)));
    frozen->thaw();
    world->run_for(std::chrono::seconds(2));
    EXPECT_TRUE(view_of(client).alive(id(0)));
  }
}

TEST_F(BrokenLinksTest, a_stalling_node_gives_its_leases_away_until_it_runs_again) {
  begin();
  faults.fates[holder] = FaultSet::Fate::kStalls;
  freeze();
  world->run_for(std::chrono::seconds(4));
  EXPECT_TRUE(present_holder() == host(1) || present_holder() == host(2));
  EXPECT_FALSE(view_of(1).find(id(0))->takes_leases());
  frozen->thaw();
  world->run_for(std::chrono::seconds(7));
  EXPECT_TRUE(view_of(1).find(id(0))->takes_leases());
}

// It cannot hand its leases over, and goes on asking for support.
TEST_F(BrokenLinksTest, a_deaf_leaseholder_that_stalls_releases_its_followers) {
  begin();
  faults.fates[holder] = FaultSet::Fate::kStalls;
  cut(1, 0);
  cut(2, 0);
  freeze();
  expect_write(1, std::chrono::seconds(7));
}

TEST_F(BrokenLinksTest, a_cluster_whose_nodes_all_stall_goes_on) {
  begin();
  faults.fates.assign(3, FaultSet::Fate::kStalls);
  freeze();
  world->run_for(std::chrono::seconds(10));
  expect_write(1, std::chrono::seconds(9));
}

TEST_F(BrokenLinksTest, one_pause_moves_no_lease) {
  begin();
  cluster->env(holder).executor().pause_for(std::chrono::milliseconds(1'400));
  world->run_for(std::chrono::seconds(3));
  EXPECT_EQ(present_holder(), holder);
}

// The relay has not heard of the removal yet (safety: recover-fenced).
TEST_F(BrokenLinksTest, the_frames_of_a_removed_node_are_dropped_after_a_relay) {
  begin();
  cut(0, 2);
  freeze();
  world->run_for(std::chrono::seconds(3));
  size_t received = 0;
  cluster->node(host(2))->env().network->receive(
      runtime::Channel::kLiveness,
      [&received](runtime::PeerId, BytesView frame) { received += frame == "relayed"; });
  const auto send = [&] {
    cluster->node(host(0))->env().network->send(view_of(0).peer(id(2)), runtime::Channel::kLiveness,
                                                "relayed");
    world->run_for(std::chrono::milliseconds(10));
  };
  send();
  EXPECT_EQ(received, 1);
  view_of(2).version().learn_removed(id(0));
  send();
  EXPECT_EQ(received, 1);
}

}  // namespace
}  // namespace quorate::sim
