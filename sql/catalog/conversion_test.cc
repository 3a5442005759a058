// A node starts on a catalog that an earlier release left in the middle of a schema change. What could
// go wrong: a crash leaves half a conversion, two nodes both convert, a new table gets storage that is
// in use, or a node serves while a transaction without table locks can still commit.
#include "sql/catalog/conversion.h"

#include <gtest/gtest.h>

#include "sql/catalog/catalog_manager.h"
#include "txn/testing/map_client.h"

namespace quorate::sql {
namespace {

using runtime::Task;

// Table t is offline for a change of node 7, which also leases the catalog. Its index is half built.
struct OldCatalog {
  static constexpr uint64_t kVersion = 5;
  static constexpr Oid kTable = kFirstUserOid, kNextOid = kTable + 2;
  static constexpr int64_t kLeaseMicros = 12'000'000;

  explicit OldCatalog(TableId storage = TableId(kTable)) {
    TableDescriptor t;
    t.format = 2;  // of release 0.1
    t.oid = kTable;
    t.storage = storage;
    t.schema = kPublicSchema;
    t.name = "t";
    t.indexes.resize(2);
    t.indexes[1].oid = kTable + 1;
    t.indexes[1].name = "i";
    t.indexes[1].state = SchemaState::kWriteOnly;
    t.offline_until = client.now().add_micros(600'000'000);
    t.offline_by = NodeId(7);
    const auto txn = client.begin({});
    txn->begin_statement();
    EXPECT_TRUE(catalog_store::bootstrap(txn.get()).ok());
    EXPECT_TRUE(run(txn->commit()).ok());
    put(catalog_store::head_key(), encode(CatalogHead{.version = kVersion, .next_oid = kNextOid}));
    put(catalog_store::descriptor_key(kTable), catalog_store::encode_descriptor(t));
    lease_until(expiry);
  }

  Status run(Task<Status> task) { return run_task(client.executor(), std::move(task)); }
  void put(const Bytes& key, const Bytes& value) {
    const auto txn = client.begin({});
    txn->begin_statement();
    EXPECT_TRUE(txn->put(key, value, range::kAllColumns, std::nullopt).ok());
    EXPECT_TRUE(run(txn->commit()).ok());
  }
  void lease_until(Timestamp time) {
    put(catalog_store::lease_key(NodeId(7)), encode(NodeLease{.versions = {{kVersion, time}}}));
  }
  const Bytes& stored(const Bytes& key) { return client.read(key, Timestamp::max())->second.value; }
  CatalogHead head() {
    CatalogHead out;
    EXPECT_TRUE(decode(stored(catalog_store::head_key()), out).ok());
    return out;
  }
  TablePtr table() {
    CatalogData data;
    const Bytes& value = stored(catalog_store::descriptor_key(kTable));
    EXPECT_TRUE(catalog_store::decode_descriptor(value, &data).ok());
    return data.table(kTable);
  }
  void expect_converted_once() {
    EXPECT_EQ(encode(head()), encode(CatalogHead{2, kVersion + 1, kNextOid, true}));
    EXPECT_EQ(stored(catalog_store::change_list_key(kVersion + 1)),
              encode(ChangeList{.version = kVersion + 1, .objects = {kTable}}));
    EXPECT_FALSE(table()->offline_until);
    EXPECT_EQ(table()->indexes.at(1).state, SchemaState::kWriteOnly);
  }

  txn::MapClient client;
  const Timestamp expiry = client.now().add_micros(kLeaseMicros);
};

Task<void> start_and_tell(CatalogManager* manager, bool* started) {
  const Status s = co_await manager->start();
  *started = s.ok();
}

TEST(CatalogConversion, nodes_that_start_together_convert_once) {
  OldCatalog old;
  CatalogManager a(old.client, NodeId(1)), b(old.client, NodeId(2)), c(old.client, NodeId(7));
  std::vector<Task<Status>> starts;
  for (CatalogManager* node : {&a, &b, &c}) starts.push_back(node->start());
  auto& executor = old.client.executor();
  for (const Status& s : run_task(executor, runtime::when_all(executor, std::move(starts))))
    ASSERT_TRUE(s.ok());
  old.expect_converted_once();
  for (CatalogManager* node : {&a, &b, &c})
    EXPECT_EQ(node->snapshot()->version(), OldCatalog::kVersion + 1);
}

TEST(CatalogConversion, a_crash_after_any_step_leaves_all_or_nothing) {
  std::set<bool> seen;
  bool started = false;
  for (int steps = 0; !started; ++steps) {
    OldCatalog old;
    old.lease_until(old.client.now().add_micros(250'000));
    {
      CatalogManager crashing(old.client, NodeId(1));
      runtime::TaskScope scope(old.client.executor());
      scope.spawn(start_and_tell(&crashing, &started));
      for (int i = 0; i < steps; ++i) ASSERT_TRUE(old.client.executor().step());
    }
    seen.insert(old.head().table_locks);
    EXPECT_EQ(old.head().table_locks, !old.table()->offline_until) << steps;
    CatalogManager restarted(old.client, NodeId(1));
    ASSERT_TRUE(old.run(restarted.start()).ok());
    old.expect_converted_once();
  }
  EXPECT_EQ(seen.size(), 2u);
}

TEST(CatalogConversion, a_commit_that_fails_or_loses_its_answer_is_repeated_safely) {
  OldCatalog old;
  old.client.fail_commits = {aborted("planned"), unavailable("planned")};
  bool lost = false;
  old.client.loses_answer = [&lost] { return !std::exchange(lost, true); };
  CatalogManager node(old.client, NodeId(1));
  ASSERT_TRUE(old.run(node.start()).ok());
  old.expect_converted_once();
}

TEST(CatalogConversion, a_node_serves_only_when_the_old_leases_have_ended) {
  constexpr int64_t kOffset = 500'000;
  OldCatalog old;
  bool started = false;
  {
    // It converts the catalog, but does not live to see the lease end.
    CatalogManager first(old.client, NodeId(2));
    runtime::TaskScope scope(old.client.executor());
    scope.spawn(start_and_tell(&first, &started));
    ASSERT_TRUE(old.run(runtime::sleep_for(old.client.executor(), std::chrono::seconds(5))).ok());
    ASSERT_TRUE(old.head().table_locks);
    EXPECT_EQ(first.snapshot(), nullptr);
  }
  // Node 7 runs release 0.3, and a transaction there goes on.
  const Timestamp renewed = old.client.now().add_micros(OldCatalog::kLeaseMicros);
  old.lease_until(renewed);
  CatalogManager node(old.client, NodeId(1), {.max_clock_offset_micros = kOffset});
  ASSERT_TRUE(old.run(node.start()).ok());
  EXPECT_GE(old.client.now(), renewed.add_micros(kOffset));
  EXPECT_LT(old.client.now(), renewed.add_micros(2 * kOffset));
}

TEST(CatalogConversion, only_a_single_node_ignores_its_own_old_lease) {
  for (const bool alone : {true, false}) {
    OldCatalog old;
    CatalogManager node(old.client, NodeId(7));
    ASSERT_TRUE(old.run(node.start({}, alone)).ok());
    EXPECT_EQ(old.client.now() < old.expiry, alone);
  }
}

// Release 0.2 could leave both.
TEST(CatalogConversion, new_ids_pass_over_storage_and_garbage_that_are_ahead_of_the_head) {
  const TableId ahead(OldCatalog::kNextOid + 3);
  for (const bool garbage : {false, true}) {
    OldCatalog old(garbage ? TableId(OldCatalog::kTable) : ahead);
    if (garbage) old.put(catalog_store::garbage_key(ahead), Bytes());
    CatalogManager node(old.client, NodeId(1));
    ASSERT_TRUE(old.run(node.start()).ok());
    ASSERT_TRUE(old.run(node.oids().reserve(&old.client, 1, false, {})).ok());
    EXPECT_EQ(node.oids().take(false, 0), ahead.value + 1);
  }
}

}  // namespace
}  // namespace quorate::sql
