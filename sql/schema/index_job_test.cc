// An index build that an open transaction holds up is paused, resumed and cancelled from another
// session. What could go wrong: it goes on while paused, never wakes, or leaves its index behind.
#include <gtest/gtest.h>

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "range/recovery_mark.h"
#include "sql/jobs/job_control.h"
#include "sql/schema/changes.h"
#include "sql/schema/schema_change.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

using runtime::Task;

Task<void> answer_into(Task<Answer> running, std::optional<Answer>* out) {
  *out = co_await running;
}

Task<Result<Bytes>> stored_request(txn::Client* client, uint64_t id) {
  std::vector<Bytes> keys(1, range::keys::index_prefix(TableId(30), IndexId(1)));
  put_ordered_u64(id, keys[0]);
  const auto txn = client->begin({});
  txn->begin_statement();
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  co_return found.present(0) ? Bytes(found.value(0)) : Bytes();
}

Task<Status> mark_a_recovery(txn::Client* client) {
  const auto txn = client->begin({});
  txn->begin_statement();
  CO_RETURN_IF_ERROR(txn->put(range::recovery_mark_key(), encode(client->now()), range::kAllColumns,
                              std::nullopt));
  co_return co_await txn->commit();
}

class JobControlTest : public testing::Test {
 protected:
  void SetUp() override {
    admin.set_up("CREATE TABLE t (a int); INSERT INTO t SELECT generate_series(1, 100)");
    holder.set_up("BEGIN; LOCK t IN ROW EXCLUSIVE MODE");
    scope.spawn(answer_into(builder.run_async("CREATE INDEX i ON t (a)"), &built));
    wait();
    id = admin.run("SELECT 'i'::regclass::oid").rows.at(0);
  }
  void wait() {
    auto& executor = node.client.executor();
    EXPECT_TRUE(run_task(executor, runtime::sleep_for(executor, std::chrono::seconds(2))).ok());
  }
  std::string indexes() {
    return admin
        .run("SELECT string_agg(indisvalid::text, ',') FROM pg_index WHERE indexrelid = " + id)
        .rows.at(0);
  }
  Bytes request() {
    return *run_task(node.client.executor(), stored_request(&node.client, std::stoull(id)));
  }

  SessionNode node;
  ClientSession admin{node}, holder{node}, builder{node};
  std::optional<Answer> built;
  runtime::TaskScope scope{node.client.executor()};
  std::string id;
};

// The recovery may have lost entries that the build has written.
TEST_F(JobControlTest, a_build_fails_if_the_cluster_is_recovered_meanwhile) {
  ASSERT_TRUE(run_task(node.client.executor(), mark_a_recovery(&node.client)).ok());
  holder.set_up("COMMIT");
  wait();
  ASSERT_TRUE(built.has_value());
  EXPECT_EQ(indexes(), "NULL");
  EXPECT_EQ(admin.query("CREATE INDEX i ON t (a)"), "CREATE INDEX\n");
}

TEST_F(JobControlTest, a_paused_build_waits_until_it_is_resumed) {
  EXPECT_EQ(admin.query("PAUSE JOB " + id), "PAUSE JOB\n");
  EXPECT_EQ(request(), Bytes("\1\1"));
  wait();
  holder.set_up("COMMIT; INSERT INTO t VALUES (101)");
  wait();
  EXPECT_FALSE(built.has_value());
  EXPECT_EQ(indexes(), "false");
  EXPECT_EQ(admin.query("RESUME JOB " + id), "RESUME JOB\n");
  wait();
  EXPECT_TRUE(built.has_value());
  EXPECT_EQ(indexes(), "true");
  EXPECT_TRUE(admin.run("SELECT * FROM quorate.verify()").rows.empty());
  EXPECT_TRUE(admin.query("PAUSE JOB " + id).starts_with("ERROR 42704"));
}

TEST_F(JobControlTest, a_cancelled_build_leaves_nothing) {
  admin.set_up("PAUSE JOB " + id);
  wait();
  admin.set_up("CANCEL JOB " + id);
  EXPECT_EQ(request(), Bytes("\1\2"));
  EXPECT_TRUE(admin.query("RESUME JOB " + id).starts_with("ERROR 55000"));
  holder.set_up("COMMIT");
  wait();
  EXPECT_TRUE(built.has_value());
  EXPECT_EQ(indexes(), "NULL");
  EXPECT_EQ(request(), Bytes());
}

TEST_F(JobControlTest, a_paused_build_ends_when_a_rewrite_has_filled_its_index) {
  admin.set_up("PAUSE JOB " + id);
  wait();
  holder.set_up("COMMIT; REINDEX TABLE t");
  // Each of the build's steps takes longer than it needs to see its request again.
  for (int i = 0; i < 20; ++i) holder.set_up("BEGIN; TABLE t; SELECT pg_sleep(0.3); COMMIT");
  EXPECT_TRUE(built.has_value());
  EXPECT_EQ(indexes(), "true");
  EXPECT_EQ(request(), Bytes());
  EXPECT_TRUE(admin.run("SELECT * FROM quorate.verify()").rows.empty());
}

TEST_F(JobControlTest, a_cancel_comes_too_late_when_a_rewrite_has_filled_the_index) {
  admin.set_up("PAUSE JOB " + id);
  wait();
  holder.set_up("COMMIT; REINDEX TABLE t");
  admin.set_up("CANCEL JOB " + id);
  wait();
  ASSERT_TRUE(built.has_value());
  EXPECT_TRUE(built->status.ok()) << built->status.to_string();
  EXPECT_EQ(indexes(), "true");
  EXPECT_EQ(request(), Bytes());
}

TEST_F(JobControlTest, a_paused_orphan_whose_index_is_dropped_leaves_no_rows) {
  // The record of a build that this node began before its restart.
  IndexBuild orphan;
  orphan.index = 99'999;
  orphan.node = node.catalog.node();
  auto& executor = node.client.executor();
  const auto txn = node.client.begin({});
  txn->begin_statement();
  ASSERT_TRUE(put_index_build(txn.get(), orphan).ok());
  ASSERT_TRUE(run_task(executor, txn->commit()).ok());
  admin.set_up("PAUSE JOB 99999");
  admin.set_up("PAUSE JOB " + id);
  wait();
  holder.set_up("COMMIT");
  ASSERT_TRUE(run_task(executor, take_over_jobs(&node.catalog, &index_build_jobs())).ok());
  EXPECT_EQ(run_task(executor, list_index_builds(&node.client, {}))->size(), 1u);
  EXPECT_EQ(*run_task(executor, stored_request(&node.client, orphan.index)), Bytes());
  EXPECT_EQ(request(), Bytes("\1\1"));
}

TEST_F(JobControlTest, only_its_role_controls_a_job_and_not_in_a_block) {
  EXPECT_TRUE(holder.query("CANCEL JOB " + id).starts_with("ERROR 25001"));
  admin.set_up("SET ROLE pg_monitor");
  EXPECT_TRUE(admin.query("CANCEL JOB " + id).starts_with("ERROR 42501"));
  EXPECT_EQ(request(), Bytes());
}

// As on a node that could not read the version that it has just published.
TEST(IndexUndo, removes_an_index_that_its_node_has_not_seen_yet) {
  SessionNode node;
  ClientSession admin{node}, holder{node}, builder{node};
  auto& executor = node.client.executor();
  admin.set_up("CREATE TABLE t (a int)");
  holder.set_up("BEGIN; LOCK t IN ROW EXCLUSIVE MODE");
  CatalogManager behind(node.client, NodeId(2));
  ASSERT_TRUE(run_task(executor, behind.refresh()).ok());
  std::optional<Answer> built;
  runtime::TaskScope scope{executor};
  scope.spawn(answer_into(builder.run_async("CREATE INDEX i ON t (a)"), &built));
  ASSERT_TRUE(run_task(executor, runtime::sleep_for(executor, std::chrono::seconds(2))).ok());
  const IndexBuild build = run_task(executor, list_index_builds(&node.client, {}))->at(0);
  ASSERT_EQ(build.unfinished_in(*behind.last_known()), nullptr);
  ASSERT_NE(build.unfinished_in(*node.catalog.last_known()), nullptr);

  DdlContext context;
  context.manager = &behind;
  ASSERT_TRUE(run_task(executor, undo_index(&context, &build)).ok());
  ASSERT_TRUE(run_task(executor, node.catalog.refresh()).ok());
  EXPECT_EQ(build.unfinished_in(*node.catalog.last_known()), nullptr);
  EXPECT_TRUE(run_task(executor, list_index_builds(&node.client, {}))->empty());
}

}  // namespace
}  // namespace quorate::sql
