// A job that counts, on two nodes. What could go wrong: a step is made twice or never, a former owner
// still commits, a request is missed, or a job neither ends nor says why.
#include "sql/jobs/job_runner.h"

#include <gtest/gtest.h>

#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"
#include "txn/testing/map_client.h"

namespace quorate::sql {
namespace {

using runtime::Task;
using namespace std::chrono_literals;

// Each step takes a second, and leaves a piece that no other step overwrites.
class CountingWorker final : public JobWorker {
 public:
  static constexpr uint64_t kSteps = 10;

  Task<Status> run(const JobRun* run) override {
    txn::Client* client = run->claim.client;
    const runtime::CancelToken cancel = deaf ? runtime::CancelToken() : run->cancel;
    for (uint64_t done = run->job.progress.done; done < kSteps; ++done) {
      stopped_by = co_await runtime::sleep_for(*client->env().executor, step_time, cancel);
      CO_RETURN_IF_ERROR(stopped_by);
      CO_RETURN_IF_ERROR(before_step);
      const TransactionBody body = std::bind_front(step, run->claim, done + 1);
      CO_RETURN_IF_ERROR(co_await in_transaction(client, &body, cancel));
      CO_RETURN_IF_ERROR(after_step);
    }
    const TransactionBody body = std::bind_front(finish, run->claim);
    co_return co_await in_transaction(client, &body, cancel);
  }

  Task<Status> undo(const JobRun* run) override {
    ++undos;
    if (!undo_finishes) co_return of_undo;
    const TransactionBody body = std::bind_front(finish, run->claim);
    co_return co_await in_transaction(run->claim.client, &body, run->cancel);
  }

  runtime::Duration step_time = 1s;
  Status before_step, after_step, of_undo, stopped_by;
  bool deaf = false, undo_finishes = false;
  int undos = 0;

 private:
  static Task<Status> step(JobClaim claim, uint64_t done, txn::Transaction* txn) {
    const JobPiece piece{fmt::format("{} by {}", done, claim.number), "x"};
    CO_RETURN_IF_ERROR(co_await put_job_piece(txn, claim, piece));
    const JobProgress progress{.position = "here", .done = done, .total = kSteps};
    co_return co_await save_job_progress(txn, claim, progress);
  }
  static Task<Status> finish(JobClaim claim, txn::Transaction* txn) {
    auto reading = read_job_pieces(txn, claim.id);
    CO_ASSIGN_OR_RETURN(const auto pieces, co_await reading);
    const Bytes result = std::to_string(pieces.size());
    co_return co_await end_job(txn, claim, result);
  }
};

struct RunnerNode {
  RunnerNode(txn::MapClient& client, uint32_t id, bool takes_over = true)
      : catalog(client, NodeId(id)), runner(catalog, {.patience = 5s, .takes_over = takes_over}) {
    CHECK(run_task(client.executor(), catalog.start()).ok());
    runner.add(JobType::kBackup, &worker);
    runner.start();
  }
  CatalogManager catalog;
  CountingWorker worker;
  JobRunner runner;
};

class JobRunnerTest : public testing::Test {
 protected:
  explicit JobRunnerTest(PlantedBugs planted = {}) : client(planted) {}

  template <class T>
  T run(Task<T> task) {
    return run_task(client.executor(), std::move(task));
  }
  void pass(runtime::Duration time) {
    CHECK(run(runtime::sleep_for(client.executor(), time)).ok());
  }
  Result<uint64_t> create() {
    const auto txn = client.begin({});
    ASSIGN_OR_RETURN(const uint64_t id,
                     run(create_job(txn.get(), {.specification = "secret", .node = NodeId(1)})));
    RETURN_IF_ERROR(run(txn->commit()));
    a->runner.wake();
    return id;
  }
  StoredJob after(runtime::Duration most, uint64_t id = 1) {
    return *run((a ? a : b)->runner.wait(id, client.executor().now() + most, {}));
  }
  Status ask(JobRequest request) {
    const JobOrder order{.id = 1, .request = request, .check = [](const Job&) { return Status(); }};
    return run(write_job_request(&client, &order));
  }
  size_t rows_of(TableId table) const {
    return std::ranges::count_if(client.rows, [table](const auto& row) {
      return row.first.starts_with(range::keys::table_prefix(table)) &&
             !row.second.rbegin()->second.deleted;
    });
  }
  // The first node loses its lease in a step, and commits when the second is at work.
  Bytes result_with_stalled_owner() {
    a->worker.deaf = true;
    a->worker.step_time = 9s;
    CHECK(create().ok() && run(a->catalog.stop()).ok());
    return after(60s).record.result;
  }

  txn::MapClient client;
  std::optional<RunnerNode> a{std::in_place, client, 1}, b{std::in_place, client, 2};
};

TEST_F(JobRunnerTest, jobs_run_side_by_side_without_delay_and_leave_one_row) {
  const runtime::Instant begun = client.executor().now();
  EXPECT_EQ(*create(), 1u);
  pass(1ms);
  EXPECT_EQ(*create(), 2u);
  const StoredJob half = after(4200ms);
  EXPECT_EQ(half.fraction(), 0.4);
  EXPECT_NEAR(half.micros_left().value_or(0), 6.5e6, 0.5e6);
  EXPECT_EQ(a->runner.running().size(), 2u);
  EXPECT_EQ(after(60s, 2).record.result, "10");
  const StoredJob job = after(60s);
  EXPECT_LT(client.executor().now() - begun, 10100ms);
  EXPECT_EQ(job.record.state, JobState::kSucceeded);
  EXPECT_EQ(job.record.takeovers, 0u);
  EXPECT_EQ(job.record.specification + job.progress.position, "");
  EXPECT_EQ(rows_of(reserved_table::kJobs), 3u);
  EXPECT_EQ(ask(JobRequest::kCancel).message(), "job 1 has ended");
}

TEST_F(JobRunnerTest, another_node_goes_on_where_a_dead_one_stopped) {
  ASSERT_TRUE(create().ok());
  pass(3500ms);
  a.reset();
  const JobRecord job = after(60s).record;
  EXPECT_EQ(job.result, "10");
  EXPECT_EQ(job.node, NodeId(2));
  EXPECT_EQ(job.takeovers, 1u);
}

TEST_F(JobRunnerTest, a_witness_leaves_it_to_the_restarted_node) {
  b.emplace(client, 2, false);
  ASSERT_TRUE(create().ok());
  pass(3500ms);
  a.reset();
  EXPECT_EQ(after(30s).progress.done, 3u);
  a.emplace(client, 1);
  const JobRecord job = after(8s).record;
  EXPECT_EQ(job.result, "10");
  EXPECT_EQ(job.takeovers, 1u);
}

TEST_F(JobRunnerTest, a_former_owner_commits_nothing) {
  EXPECT_EQ(result_with_stalled_owner(), "10");
}

#ifdef QUORATE_PLANTED_BUGS
struct JobRunnerWithoutClaims : JobRunnerTest {
  JobRunnerWithoutClaims() : JobRunnerTest(PlantedBugs::only("ignore_job_claim")) {}
};
TEST_F(JobRunnerWithoutClaims, a_step_is_made_twice) {
  EXPECT_EQ(result_with_stalled_owner(), "11");
}
#endif

TEST_F(JobRunnerTest, a_former_owner_is_told_to_stop) {
  a->worker.step_time = 1h;
  ASSERT_TRUE(create().ok() && run(a->catalog.stop()).ok());
  EXPECT_EQ(after(60s).record.result, "10");
  EXPECT_EQ(a->worker.stopped_by.code(), StatusCode::kCancelled);
  EXPECT_EQ(a->worker.undos, 0);
}

TEST_F(JobRunnerTest, a_paused_job_stays_so_when_its_node_dies) {
  ASSERT_TRUE(create().ok());
  pass(2500ms);
  ASSERT_TRUE(ask(JobRequest::kPause).ok());
  EXPECT_EQ(after(10s).progress.done, 2u);
  ASSERT_TRUE(ask(JobRequest::kRun).ok());
  EXPECT_EQ(after(1700ms).progress.done, 3u);
  ASSERT_TRUE(ask(JobRequest::kPause).ok());
  a.reset();
  EXPECT_EQ(after(30s).progress.done, 3u);
  ASSERT_TRUE(ask(JobRequest::kRun).ok());
  EXPECT_EQ(after(60s).record.result, "10");
}

TEST_F(JobRunnerTest, a_cancelled_job_is_undone) {
  ASSERT_TRUE(create().ok());
  pass(2500ms);
  ASSERT_TRUE(ask(JobRequest::kCancel).ok());
  const JobRecord job = after(1s).record;
  EXPECT_EQ(job.state, JobState::kCancelled);
  EXPECT_EQ(job.error.sqlstate(), sqlstate::kQueryCanceled);
  EXPECT_EQ(a->worker.undos, 1);
  EXPECT_EQ(rows_of(reserved_table::kJobs), 2u);
  EXPECT_EQ(rows_of(reserved_table::kJobRequests), 0u);
}

TEST_F(JobRunnerTest, a_cancel_may_come_too_late) {
  a->worker.undo_finishes = true;
  ASSERT_TRUE(create().ok() && ask(JobRequest::kCancel).ok());
  const JobRecord job = after(1s).record;
  EXPECT_EQ(job.state, JobState::kSucceeded);
  EXPECT_TRUE(job.error.ok());
}

TEST_F(JobRunnerTest, a_failed_job_never_runs_again_and_keeps_its_error) {
  a->worker.after_step = corruption("bad object");
  a->worker.of_undo = internal_error("not now");
  ASSERT_TRUE(create().ok());
  EXPECT_EQ(after(20s).progress.setback.message(), "not now");
  EXPECT_GT(a->worker.undos, 1);
  EXPECT_EQ(ask(JobRequest::kPause).sqlstate(), sqlstate::kObjectNotInPrerequisiteState);
  a.reset();
  const StoredJob job = after(60s);
  EXPECT_EQ(job.record.state, JobState::kFailed);
  EXPECT_EQ(job.record.error.message(), "bad object");
  EXPECT_EQ(job.progress.done, 1u);
}

TEST_F(JobRunnerTest, passing_errors_end_only_a_job_without_progress) {
  a->worker.after_step = unavailable("away");
  ASSERT_TRUE(create().ok());
  EXPECT_EQ(after(60s).record.result, "10");
  a->worker.before_step = unavailable("away");
  ASSERT_TRUE(create().ok());
  EXPECT_EQ(after(4s, 2).progress.setback.message(), "away");
  const JobRecord job = after(10s, 2).record;
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_EQ(job.error.message(), "the job made no progress for too long: away");
}

// A restore failed because too many waited for a lock that its last transaction needed.
TEST_F(JobRunnerTest, a_full_queue_of_a_lock_is_waited_out) {
  a->worker.after_step = resource_exhausted("too many wait", sqlstate::kInsufficientResources);
  ASSERT_TRUE(create().ok());
  EXPECT_EQ(after(60s).record.result, "10");
}

TEST_F(JobRunnerTest, commits_of_unknown_outcome_count_once) {
  runtime::Random random(7);
  for (uint64_t id = 1; id <= 10; ++id) {
    client.loses_answer = nullptr;
    client.fail_commits.clear();
    ASSERT_TRUE(create().ok());
    client.loses_answer = [&] {
      if (random.chance(0.1)) client.fail_commits.push_back(ambiguous("not sent"));
      return random.chance(0.3);
    };
    EXPECT_EQ(after(300s, id).record.result, "10");
  }
}

TEST_F(JobRunnerTest, there_are_at_most_64) {
  for (int i = 0; i < 64; ++i) {
    ASSERT_TRUE(create().ok());
    pass(1ms);
  }
  EXPECT_EQ(create().status().sqlstate(), sqlstate::kConfigurationLimitExceeded);
}

TEST_F(JobRunnerTest, an_ended_job_stays_for_a_week) {
  ASSERT_TRUE(create().ok());
  after(60s);
  a.reset();
  b.reset();
  pass(167h);
  EXPECT_EQ(run(recent_jobs(&client, {}))->size(), 1u);
  pass(2h);
  EXPECT_EQ(run(recent_jobs(&client, {}))->size(), 0u);
  a.emplace(client, 1);
  EXPECT_EQ(*create(), 2u);
  pass(11s);
  EXPECT_EQ(rows_of(reserved_table::kJobs), 2u);
}

TEST_F(JobRunnerTest, ids_pass_over_those_of_indexes) {
  const Bytes last = range::keys::index_prefix(TableId(31), IndexId(5));
  client.rows[last][client.now()] = {false, "\x01\xfe\x7f"};
  EXPECT_EQ(*create(), 16383u);
  pass(1ms);
  EXPECT_EQ(*create(), 1u << 27);
}

TEST(JobTable, golden_bytes) {
  const StoredJob job{{1, 2, JobType::kRestore, JobState::kCancelled, 10, "d", "s", NodeId(5), 6, 7,
                       Timestamp(8), Timestamp(9), Timestamp(10), 11, "r", cancelled("e")},
                      {"p", "h", 12, 13, 14, Timestamp(16), Timestamp(15)}};
  std::string hex;
  for (const char c : encode(job)) hex += fmt::format("{:02x}", static_cast<uint8_t>(c));
  EXPECT_EQ(hex,
            "010203040a01640173050607"
            "080000000000000009000000000000000a00000000000000"
            "0b0172"
            "090535373031340165000000000000000000"
            "01017001680c0d0e10000000000000000f00000000000000"
            "0005303030303000");
}

}  // namespace
}  // namespace quorate::sql
