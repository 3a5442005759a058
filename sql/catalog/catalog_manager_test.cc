#include "sql/catalog/catalog_manager.h"

#include <gtest/gtest.h>

#include "sql/catalog/catalog_writer.h"
#include "sql/catalog/locks/transaction_locks.h"
#include "txn/testing/map_client.h"

namespace quorate::sql {
namespace {

using runtime::Task;

Task<Status> add_schema(CatalogManager* manager, std::string name, uint64_t* version) {
  auto txn = manager->client().begin({});
  txn->begin_statement();
  CatalogWriter writer(txn.get(), *manager);
  const runtime::CancelToken never;
  CO_RETURN_IF_ERROR(co_await writer.reserve_oids(false, never));
  SchemaDescriptor d;
  CO_ASSIGN_OR_RETURN(d.oid, writer.allocate_oid());
  d.database = kPostgresDatabase;
  d.name = std::move(name);
  CO_RETURN_IF_ERROR(writer.put(d));
  CO_RETURN_IF_ERROR(co_await writer.prepare_commit());
  *version = writer.new_version();
  CO_RETURN_IF_ERROR(writer.seal());
  co_return co_await txn->commit();
}

Task<Status> wait_some(txn::MapClient* client, int ms) {
  co_return co_await runtime::sleep_for(client->executor(), std::chrono::milliseconds(ms));
}

TEST(CatalogManager, new_cluster_has_its_databases) {
  txn::MapClient client;
  CatalogManager manager(client, NodeId(1));
  ASSERT_TRUE(run_task(client.executor(), manager.start()).ok());
  CatalogPtr c = manager.snapshot();
  ASSERT_TRUE(c);
  ASSERT_NE(c->database("postgres"), nullptr);
  EXPECT_EQ(c->database("postgres")->oid, 5u);
  EXPECT_EQ(c->schema(kPostgresDatabase, "public")->oid, 2200u);
  EXPECT_GT(c->lease_expiry(), client.now());
}

TEST(CatalogManager, the_catalog_does_not_grow_past_its_limit) {
  txn::MapClient client;
  CatalogManager manager(client, NodeId(1), {.bytes_max = 10'000});
  ASSERT_TRUE(run_task(client.executor(), manager.start()).ok());
  const auto add = [&](char letter, size_t length) {
    uint64_t version = 0;
    const Status added =
        run_task(client.executor(), add_schema(&manager, std::string(length, letter), &version));
    EXPECT_TRUE(run_task(client.executor(), manager.refresh()).ok());
    return added;
  };
  EXPECT_TRUE(add('a', 6'000).ok());
  EXPECT_EQ(add('b', 6'000).sqlstate(), sqlstate::kProgramLimitExceeded);
  EXPECT_TRUE(add('c', 1'000).ok());
}

TEST(CatalogManager, change_is_seen_by_all_nodes) {
  txn::MapClient client;
  CatalogManager a(client, NodeId(1)), b(client, NodeId(2));
  ASSERT_TRUE(run_task(client.executor(), a.start()).ok());
  ASSERT_TRUE(run_task(client.executor(), b.start()).ok());
  CatalogPtr held = b.snapshot();
  uint64_t version = 0;
  ASSERT_TRUE(run_task(client.executor(), add_schema(&a, "s", &version)).ok());
  ASSERT_TRUE(run_task(client.executor(), wait_some(&client, 500)).ok());
  EXPECT_NE(a.snapshot()->schema(kPostgresDatabase, "s"), nullptr);
  EXPECT_NE(b.snapshot()->schema(kPostgresDatabase, "s"), nullptr);
  EXPECT_EQ(held->schema(kPostgresDatabase, "s"), nullptr);
}

// Whether a strong lock after a restart waits for the expiry of the former life's lease.
bool waits_for_former_life(bool stops, bool in_doubt, bool alone) {
  txn::MapClient client;
  auto node = std::make_unique<CatalogManager>(client, NodeId(1));
  EXPECT_TRUE(run_task(client.executor(), node->start()).ok());
  const Timestamp expiry = node->snapshot()->lease_expiry();
  if (in_doubt) node->term()->prolonged = true;
  if (stops) {
    EXPECT_TRUE(run_task(client.executor(), node->stop()).ok());
    EXPECT_EQ(node->snapshot(), nullptr);
  }
  node = std::make_unique<CatalogManager>(client, NodeId(1));
  EXPECT_TRUE(run_task(client.executor(), node->start({}, alone)).ok());
  locks::TransactionLocks held(node->table_locks());
  const locks::WaitOptions options;
  const TableUses table{{kFirstUserOid, TableMode::kAccessExclusive}};
  EXPECT_TRUE(run_task(client.executor(), held.lock(table, &options)).ok());
  return client.now() >= expiry;
}

TEST(CatalogManager, restart_keeps_the_leases_under_which_a_commit_may_still_arrive) {
  EXPECT_TRUE(waits_for_former_life(/*stops=*/false, /*in_doubt=*/false, /*alone=*/false));
  EXPECT_TRUE(waits_for_former_life(/*stops=*/true, /*in_doubt=*/true, /*alone=*/false));
  EXPECT_FALSE(waits_for_former_life(/*stops=*/true, /*in_doubt=*/false, /*alone=*/false));
  EXPECT_FALSE(waits_for_former_life(/*stops=*/false, /*in_doubt=*/false, /*alone=*/true));
}

TEST(CatalogManager, reads_only_what_has_changed_while_the_lists_are_kept) {
  for (const uint64_t changes : {kChangeListsKept, kChangeListsKept + 1}) {
    txn::MapClient client;
    CatalogManager a(client, NodeId(1), {.poll = std::chrono::hours(1)});
    ASSERT_TRUE(run_task(client.executor(), a.start()).ok());
    const CatalogPtr before = a.snapshot();
    uint64_t version = 0;
    for (uint64_t n = 0; n < changes; ++n)
      ASSERT_TRUE(run_task(client.executor(), add_schema(&a, std::to_string(n), &version)).ok());
    ASSERT_TRUE(run_task(client.executor(), a.follow(version)).ok());
    EXPECT_EQ(a.snapshot()->schemas(kPostgresDatabase).size(), changes + 1);
    EXPECT_EQ(a.snapshot()->schema(kPublicSchema) == before->schema(kPublicSchema),
              changes == kChangeListsKept);
  }
}

TEST(CatalogManager, change_is_known_once_each_node_has_confirmed_it_or_lost_its_lease) {
  for (const bool reachable : {true, false}) {
    txn::MapClient client;
    CatalogManager b(client, NodeId(2), {.poll = std::chrono::hours(1)});
    CatalogManager a(client, NodeId(1), {.max_clock_offset_micros = 500'000});
    ASSERT_TRUE(run_task(client.executor(), a.start()).ok());
    ASSERT_TRUE(run_task(client.executor(), b.start()).ok());
    if (reachable) a.notify_by([&b](NodeId, uint64_t version) { return b.follow(version); });
    const CatalogPtr held = b.snapshot();
    uint64_t version = 0;
    ASSERT_TRUE(run_task(client.executor(), add_schema(&a, "s", &version)).ok());
    ASSERT_TRUE(run_task(client.executor(), a.wait_until_known(version, {})).ok());
    EXPECT_EQ(b.last_known()->version() == version, reachable);
    EXPECT_EQ(client.now() < held->lease_expiry().add_micros(500'000), reachable);
  }
}

TEST(CatalogManager, rolled_back_change_leaves_nothing) {
  txn::MapClient client;
  CatalogManager a(client, NodeId(1));
  ASSERT_TRUE(run_task(client.executor(), a.start()).ok());
  uint64_t version = a.snapshot()->version(), other = 0;
  ASSERT_TRUE(run_task(client.executor(), a.oids().reserve(&client, 100, false, {})).ok());
  client.fail_commits.push_back(aborted("planned"));
  EXPECT_FALSE(run_task(client.executor(), add_schema(&a, "s", &other)).ok());
  ASSERT_TRUE(run_task(client.executor(), a.refresh()).ok());
  EXPECT_EQ(a.snapshot()->version(), version);
}

}  // namespace
}  // namespace quorate::sql
