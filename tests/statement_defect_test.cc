// A check that fails while a statement is parsed, analyzed, planned or run costs that statement and
// its session: what it held is free, others go on, and the node counts it. One below that, in
// storage say, ends the process.
#include <gtest/gtest.h>
#include <libpq-fe.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <future>

#include "runtime/fault_points.h"
#include "server/node_thread.h"
#include "storage/write_batch.h"

namespace quorate::server {
namespace {

// Fires at the n-th check of a statement that could fail.
class NthCheck : public runtime::FaultPoints {
 public:
  bool fires(runtime::FaultPoint point) override {
    return point == runtime::FaultPoint::kFailCheck && --left_ == 0;
  }
  void arm(int n) { left_ = n; }

 private:
  std::atomic<int> left_{0};
};

class Client {
 public:
  explicit Client(const std::string& address) {
    const std::string port = address.substr(address.rfind(':') + 1);
    connection_ = PQconnectdb(
        ("host=127.0.0.1 user=postgres dbname=postgres options='-c lock_timeout=20s' port=" + port)
            .c_str());
    EXPECT_EQ(PQstatus(connection_), CONNECTION_OK) << PQerrorMessage(connection_);
  }
  ~Client() { PQfinish(connection_); }
  Client(const Client&) = delete;

  // Its first value, its tag, or "SEVERITY SQLSTATE message".
  std::string ask(const std::string& sql) {
    // PQexec() would give what comes last: that the server has closed the connection.
    PQsendQuery(connection_, sql.c_str());
    PGresult* r = PQgetResult(connection_);
    while (PGresult* further = PQgetResult(connection_)) PQclear(further);
    std::string out = PQcmdStatus(r);
    if (PQntuples(r) > 0) out = PQgetvalue(r, 0, 0);
    if (PQresultStatus(r) == PGRES_FATAL_ERROR) {
      out.clear();
      for (int field : {PG_DIAG_SEVERITY_NONLOCALIZED, PG_DIAG_SQLSTATE, PG_DIAG_MESSAGE_PRIMARY}) {
        const char* text = PQresultErrorField(r, field);
        out += (out.empty() ? "" : " ") + std::string(text == nullptr ? "?" : text);
      }
    }
    PQclear(r);
    return out;
  }
  bool lives() const { return PQstatus(connection_) == CONNECTION_OK; }

 private:
  PGconn* connection_;
};

class StatementDefect : public testing::Test {
 protected:
  StatementDefect() {
    directory_ =
        std::filesystem::temp_directory_path() / ("quorate_defect_" + std::to_string(::getpid()));
    std::filesystem::remove_all(directory_);
    NodeThread::Options options;
    options.env.data_directory = directory_;
    // Nobody dials it.
    options.node.kv.address = "127.0.0.1:1";
    options.node.kv.listen = "127.0.0.1:0";
    options.node.kv.single = true;
    options.first = true;
    options.node.sql_listen = "127.0.0.1:0";
    node_ = std::make_unique<NodeThread>(std::move(options));
    CHECK(node_->open().ok());
    CHECK(node_->started().get().ok());
    on_node([this](node::Node& node) {
      node.kv().env().faults = &faults_;
      return 0;
    });
  }
  ~StatementDefect() override {
    node_.reset();
    std::filesystem::remove_all(directory_);
  }
  template <class F>
  uint64_t on_node(F work) {
    std::promise<uint64_t> done;
    node_->post([&](node::Node& node) { done.set_value(work(node)); });
    return done.get_future().get();
  }
  uint64_t defects() {
    return on_node([](node::Node& node) {
      return node.kv().env().metrics->counter("quorate_defects_total").value();
    });
  }

  NthCheck faults_;
  std::filesystem::path directory_;
  std::unique_ptr<NodeThread> node_;
};

TEST_F(StatementDefect, costs_its_session_alone) {
  Client other(node_->sql_address());
  ASSERT_EQ(other.ask("CREATE TABLE t (id int PRIMARY KEY, v int)"), "CREATE TABLE");
  ASSERT_EQ(other.ask("INSERT INTO t VALUES (1, 0)"), "INSERT 0 1");
  // Where no plan is known yet: parsed, analyzed, planned, run.
  for (int stage = 1; stage <= 4; ++stage) {
    Client victim(node_->sql_address());
    ASSERT_EQ(victim.ask("BEGIN"), "BEGIN");
    ASSERT_EQ(victim.ask("UPDATE t SET v = 100 WHERE id = 1"), "UPDATE 1");
    faults_.arm(stage);
    const std::string told = victim.ask("SELECT v AS stage" + std::to_string(stage) + " FROM t");
    EXPECT_TRUE(told.starts_with("FATAL XX000 sql/context/")) << told;
    EXPECT_FALSE(victim.lives());
    // The row's lock is free, and what was done under it is undone.
    EXPECT_EQ(other.ask("UPDATE t SET v = v + 1 WHERE id = 1"), "UPDATE 1");
    EXPECT_EQ(other.ask("SELECT v FROM t"), std::to_string(stage));
    EXPECT_EQ(defects(), static_cast<uint64_t>(stage));
  }
}

TEST(StoreDefectDeathTest, ends_the_process) {
  storage::WriteBatch batch;
  EXPECT_DEATH(batch.put(storage::Keyspace::kRow, "k", "v"), "storage/write_batch.cc:.*is_plain");
}

}  // namespace
}  // namespace quorate::server
