// The backup statements over real jobs that copy nothing. What could go wrong: an option is lost, the
// wrong event ends a job, the waiting statement holds others up, or a passphrase is shown.
#include <gtest/gtest.h>

#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

using runtime::Task;
using namespace std::chrono_literals;

// Each job takes eight seconds.
struct IdleBackups final : NodeInterface, Backups, JobWorker {
  using Token = runtime::CancelToken;
  static constexpr Timestamp kTime = Timestamp::from_micros(946'684'800'000'001);

  explicit IdleBackups(SessionNode& node) : client(node.client), runner(node.catalog) {
    node.services.server = this;
    runner.add(JobType::kBackup, this);
    runner.start();
  }

  Backups* backups() override { return this; }
  Task<Result<StoredJob>> await_job(uint64_t id, runtime::Duration limit, Token t) override {
    return runner.wait(id, client.executor().now() + limit, t);
  }

  Task<Result<std::vector<std::string>>> copy_database(CopyDatabaseRequest, Token) override {
    co_return unimplemented("templates");
  }
  Task<Result<OpenedBackup>> open(BackupLocation, std::optional<Timestamp>, Token) override {
    co_return unimplemented("rows");
  }
  Task<Result<SavedChunk>> read(Bytes, KeySpan, Token) override { co_return unimplemented("rows"); }
  Task<Result<uint64_t>> start_backup(BackupRequest request, Token) override {
    backup = request;
    return start();
  }
  Task<Result<uint64_t>> start_check(CheckBackupRequest, Token) override { return start(); }
  Task<Result<uint64_t>> start_restore(RestoreRequest request, Token) override {
    restore = request;
    return start();
  }
  Task<Result<AttachOutcome>> attach(AttachRequest request, Token) override {
    attached = request;
    AttachOutcome out;
    out.as_of = kTime;
    out.tables = 2;
    co_return out;
  }
  Task<Result<std::vector<ListedBackup>>> list(std::optional<BackupLocation> in, Token) override {
    std::vector<ListedBackup> out(1);
    out[0].url = in ? in->url + in->passphrase : "own";
    co_return out;
  }
  Task<Result<uint64_t>> start() {
    const auto txn = client.begin({});
    const NewJob job{.role = kPostgresRole, .node = NodeId(1)};
    CO_ASSIGN_OR_RETURN(const uint64_t id, co_await create_job(txn.get(), job));
    CO_RETURN_IF_ERROR(co_await txn->commit());
    runner.wake();
    co_return id;
  }

  Task<Status> run(const JobRun* run) override {
    const TransactionBody save = [run](txn::Transaction* txn) {
      return save_job_progress(txn, run->claim, {.phase = "copying", .done = 1, .total = 4});
    };
    const TransactionBody end = [run](txn::Transaction* txn) {
      return end_job(txn, run->claim, encode(BackupOutcome{1, "full", kTime, 2, 3, 4, {"done"}}));
    };
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(client.executor(), 1900ms, run->cancel));
    CO_RETURN_IF_ERROR(co_await in_transaction(&client, &save, run->cancel));
    const TransactionBody tell = [run](txn::Transaction* txn) {
      return answer_job(txn, run->claim, encode(BackupOutcome{1, "continuous", kTime}));
    };
    if (backup.continuous) CO_RETURN_IF_ERROR(co_await in_transaction(&client, &tell, run->cancel));
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(client.executor(), 6100ms, run->cancel));
    CO_RETURN_IF_ERROR(failure);
    co_return co_await in_transaction(&client, &end, run->cancel);
  }
  Task<Status> undo(const JobRun*) override { co_return Status(); }

  txn::MapClient& client;
  BackupRequest backup;
  RestoreRequest restore;
  AttachRequest attached;
  Status failure;
  JobRunner runner;
};

class BackupStatements : public testing::Test {
 protected:
  void pass(runtime::Duration time) {
    CHECK(run_task(node.client.executor(), runtime::sleep_for(node.client.executor(), time)).ok());
  }
  Task<void> keep(Task<Answer> running) { answer = co_await running; }
  void begin(std::string sql) {
    answer.reset();
    scope.spawn(keep(s.run_async(std::move(sql))));
    pass(1s);
  }
  JobState end_of(uint64_t id) {
    return run_task(node.client.executor(), server.await_job(id, 60s, {}))->record.state;
  }
  std::string state_of(const std::string& sql) {
    const SqlState state = s.run(sql).status.sqlstate();
    return std::string(state.view());
  }

  SessionNode node;
  IdleBackups server{node};
  ClientSession s{node}, other{node};
  std::optional<Answer> answer;
  runtime::TaskScope scope{node.client.executor()};
};

TEST_F(BackupStatements, tell_their_progress_and_result) {
  EXPECT_EQ(s.query("BACKUP INTO 'u' WITH (full, retention '2 min', rate = '3kB', passphrase 'p')"),
            "NOTICE: job 1: copying, 25 %, about 00:00:06 left\n"
            "NOTICE: job 1: copying, 25 %, about 00:00:06 left\n"
            "NOTICE: done\n"
            "job_id:20|kind:25|as_of:1184|rows:20|bytes:20\n"
            "1|full|2000-01-01 00:00:00.000001+00|2|4\nBACKUP\n");
  const BackupRequest& r = server.backup;
  EXPECT_EQ(fmt::format("{} {} {} {} {}", r.location.url, r.location.passphrase, r.full,
                        r.retention_micros.value_or(0), r.bytes_per_second),
            "u p true 120000000 3072");
  server.failure = corruption("object x is damaged");
  EXPECT_EQ(state_of("CHECK BACKUP 'u'"), "XX001");
}

TEST_F(BackupStatements, a_continuous_backup_returns_while_its_job_runs) {
  EXPECT_TRUE(s.run("BACKUP INTO 'u' WITH (continuous, period '100ms')")
                  .rows.at(0)
                  .starts_with("1|continuous|"));
  EXPECT_EQ(server.backup.period_micros, 100'000);
  s.set_up("CANCEL JOB 1");
  pass(1s);
  EXPECT_EQ(end_of(1), JobState::kCancelled);
}

TEST_F(BackupStatements, complete_their_names_by_the_session) {
  const RestoreRequest& r = server.restore;
  s.set_up("SET search_path = gone, public");
  s.set_up("RESTORE TABLE a, d.s.b FROM 'u' INTO SCHEMA x");
  EXPECT_EQ(r.scope, RestoreRequest::Scope::kTables);
  std::string names;
  for (const SavedTableName& t : r.tables)
    for (const std::string& schema : t.schemas)
      names += fmt::format("{}.{}.{} ", t.database, schema, t.name);
  EXPECT_EQ(names + r.into, "postgres.gone.a postgres.public.a d.s.b x");
  s.set_up("RESTORE DATABASE d FROM 'u' INTO e");
  EXPECT_EQ(r.scope, RestoreRequest::Scope::kDatabase);
  EXPECT_EQ(r.database + r.into, "de");

  EXPECT_EQ(s.prepared("ATTACH BACKUP 'u' AS OF SYSTEM TIME '2000-01-01' AS old"),
            "as_of:1184|tables:20\n2000-01-01 00:00:00.000001+00|2\nATTACH BACKUP\n");
  EXPECT_EQ(server.attached.as_of, IdleBackups::kTime.add_micros(-1));
  EXPECT_EQ(server.attached.database + server.attached.name, "postgresold");
  s.set_up("ATTACH BACKUP 'u' AS old WITH (database = 'd', passphrase = 'p')");
  EXPECT_EQ(server.attached.database + server.attached.location.passphrase, "dp");
  EXPECT_EQ(state_of("DETACH BACKUP public"), "42704");
  EXPECT_EQ(s.prepared("DETACH BACKUP IF EXISTS x"),
            "NOTICE: no backup is attached as \"x\", skipping\nDETACH BACKUP\n");
}

TEST_F(BackupStatements, are_listed_in_a_block_which_keeps_its_locks) {
  s.set_up("CREATE TABLE t (a int)");
  s.set_up("BEGIN; LOCK TABLE t; CREATE TABLE u (a int)");
  EXPECT_EQ(s.run("SHOW BACKUPS").rows.size(), 1u);
  EXPECT_TRUE(other.query("LOCK TABLE t NOWAIT; SELECT").starts_with("ERROR 55P03"));
  s.set_up("TABLE u; COMMIT");
  s.set_up("CREATE ROLE r; SET ROLE r");
  EXPECT_EQ(state_of("SHOW BACKUPS"), "42501");
}

TEST_F(BackupStatements, can_be_prepared) {
  s.set_up("SET client_min_messages = warning");
  EXPECT_EQ(s.prepared("CHECK BACKUP 'u'"), "job_id:20|objects:20|bytes:20\n1|3|4\nCHECK BACKUP\n");
  EXPECT_EQ(s.prepared("RESTORE CLUSTER FROM 'u' AS OF SYSTEM TIME '2000-01-01' WITH (detached)"),
            "job_id:20\n2\nRESTORE\n");
  EXPECT_EQ(server.restore.as_of, IdleBackups::kTime.add_micros(-1));
  EXPECT_NE(s.prepared("SHOW BACKUPS").find("encrypted:16\nown|"), std::string::npos);
  EXPECT_NE(s.prepared("SHOW BACKUPS IN 'u' WITH (passphrase 'p')").find("\nup|"),
            std::string::npos);
  const int16_t two[] = {0, 1};
  ASSERT_TRUE(s.session().bind("", "", {}, two).ok());
  EXPECT_EQ(run_task(node.client.executor(), s.session().describe_portal("")).status().sqlstate(),
            sqlstate::kProtocolViolation);
}

TEST_F(BackupStatements, are_refused_before_a_job_begins) {
  for (const char* option :
       {"retention '0s'", "retention '14'", "retention '101 years'", "rate 0", "rate 'fast'",
        "passphrase ''", "period '5s'", "continuous, period '99ms'", "continuous, period '61 min'"})
    EXPECT_EQ(state_of(fmt::format("BACKUP INTO 'u' WITH ({})", option)), "22023") << option;
  EXPECT_EQ(state_of("RESTORE CLUSTER FROM 'u' AS OF SYSTEM TIME 'infinity'"), "22023");
  s.set_up("CREATE ROLE r");
  for (const std::string sql : {"BACKUP INTO 'u'", "ATTACH BACKUP 'u' AS a", "CHECK BACKUP 'u'",
                                "RESTORE CLUSTER FROM 'u'"}) {
    EXPECT_EQ(state_of(sql + "; SELECT"), "25001");
    EXPECT_EQ(state_of("DO $$BEGIN EXECUTE $x$" + sql + "$x$; END$$"), "25001");
    s.set_up("BEGIN");
    EXPECT_EQ(state_of(sql), "25001");
    s.set_up("ROLLBACK; SET ROLE r");
    EXPECT_EQ(state_of(sql), "42501");
    s.set_up("RESET ROLE");
  }
  s.set_up("SET default_transaction_read_only = on");
  EXPECT_EQ(state_of("RESTORE CLUSTER FROM 'u'"), "25006");
  EXPECT_EQ(state_of("ATTACH BACKUP 'u' AS a"), "25006");
  EXPECT_EQ(s.run("BACKUP INTO 'u' WITH (detached)").rows.at(0), "1");
}

TEST_F(BackupStatements, a_cancel_ends_the_job_and_a_lost_connection_does_not) {
  begin("BACKUP INTO 'u'");
  s.session().cancel(cancelled());
  EXPECT_EQ(end_of(1), JobState::kCancelled);
  pass(1s);
  EXPECT_EQ(answer.value().status.sqlstate(), sqlstate::kQueryCanceled);
  begin("BACKUP INTO 'u'");
  s.session().cancel(unavailable("lost", sqlstate::kConnectionFailure));
  EXPECT_EQ(end_of(2), JobState::kSucceeded);
  s.set_up("SET statement_timeout = '1s'");
  EXPECT_EQ(state_of("BACKUP INTO 'u'"), "57014");
  EXPECT_EQ(end_of(3), JobState::kCancelled);
}

TEST_F(BackupStatements, obey_another_session) {
  begin("BACKUP INTO 'u'");
  EXPECT_EQ(s.session().activity().wait_event, "Job");
  other.set_up("PAUSE JOB 1");
  other.set_up("CREATE ROLE r; SET ROLE r");
  EXPECT_TRUE(other.query("CANCEL JOB 1").starts_with("ERROR 42501"));
  other.set_up("RESET ROLE");
  pass(10s);
  other.set_up("CANCEL JOB 1");
  pass(1s);
  EXPECT_EQ(answer.value().notices.at(0).status.message(), "job 1: paused");
  EXPECT_EQ(answer->status.message(), "canceling job due to user request");
}

TEST_F(BackupStatements, never_show_a_passphrase) {
  for (const char* sql : {
           "BACKUP INTO 'file://u' WITH (detached, passphrase = 'sesame')",
           "/* nightly */ backup into 'u' with (PASSPHRASE $a$sesame$a$, detached)",
           "BACKUP INTO 'u' WITH (passphrase = 'sesame",
           "BACKUP INTO 'u' WITH (passphrase = sesame)",
           "BACKUP INTO 'u' WITH (passphrase = \"sesame\")",
           "BACKUP INTO 'u' WITH (passphrase = 'it's sesame')",
           "BACKUP INTO 'u WITH (passphrase = 'sesame')",
           "BACKUP INTO \"u WITH (passphrase = 'sesame')",
           "BACKUP INTO 'u' WITH (pasphrase = 'sesame')",
           "BACKUP INTO 'u' WITH ('sesame')",
           "BACKUP INTO 's3://b?secret=sesame' WITH (detached)",
           "BAKUP INTO 's3://b' WITH (passphrase = 'sesame')",
           "SELECT 'é'; RESTORE CLUSTER FROM 'u' passphrase 'sesame'",
           "RESTORE TABLE t FROM 'u' WITH (passphrase = 'sesame')",
           "SHOW BACKUPS WITH (passphrase = 'sesame')",
           "CHECK BACKUP 'u' 'sesame'",
           "BAKUP INTO 's3://b' WITH (pasphrase = 'sesame')",
           "BAKUP INTO 's3://key:sesame@b'",
           "SELECT 1; SHOW BAKUPS IN 'file://b' WIHT (key sesame)",
           "ATACH BACKUP 'file://b' AS old WITH (pasphrase = 'sesame')",
           "RESTORE TABLE t FORM 'u' WITH (pasphrase = sesame)",
           "EXPLAIN CHECK BACKUP 'u' WITH (passphrase = 'sesame')",
           "DO $$BEGIN BACKUP INTO 'u' WITH (passphrase = 'sesame); END$$",
           "DO $$BEGIN CHECK BACKUP 'u' WITH (passphrase = 'sesame'); END$$",
           "DO $$BEGIN EXECUTE 'CHECK BACKUP ''u'' WITH (passphrase = ''sesame'')'; END$$",
       }) {
    const Status error = s.run(sql).status;
    const std::string shown =
        error.to_string() + error.fields().where + s.session().activity().query;
    EXPECT_EQ(shown.find("sesame"), std::string::npos) << shown;
  }
  s.prepare("p", "CHECK BACKUP 'u' WITH (passphrase = 'sesame')");
  EXPECT_EQ(s.run("SELECT statement FROM pg_prepared_statements").rows.at(0),
            "CHECK BACKUP 'u' WITH (passphrase = ********");
  for (const char* sql :
       {"BACKUP INTO 's3://b' WITH (detached, retention = '1 day', rate 5); SELECT 'x'",
        "BACKUP INTO 's3://b' WITH (continuous, period = '1s', detached)",
        "RESTORE TABLE a, \"B\".c FROM 's3://b' AS OF SYSTEM TIME '-1h' INTO SCHEMA s",
        "ATTACH BACKUP 's3://b' AS old WITH (database = 'd')", "SELECT 's3://b', 'x'",
        "SELECT passphrase FROM backups WHERE note = 'restore from backup'"}) {
    s.run(sql);
    EXPECT_EQ(s.session().activity().query, sql);
  }
}

TEST(BackupOutcome, golden_bytes) {
  EXPECT_EQ(encode(BackupOutcome{1, "k", Timestamp(2), 3, 4, 5, {"n"}}),
            Bytes("\1\1k\2\0\0\0\0\0\0\0\3\4\5\1\1n", 17));
}

}  // namespace
}  // namespace quorate::sql
