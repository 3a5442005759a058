// Sessions on three threads commit and read in the same ranges, while the store's thread applies
// entries and takes checkpoints. Worth most under ThreadSanitizer.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <libpq-fe.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <random>
#include <thread>

#include "server/node_thread.h"

namespace quorate::server {
namespace {

class Connection {
 public:
  explicit Connection(const std::string& address)
      : connection_(PQconnectdb(("postgresql://postgres@" + address + "/postgres").c_str())) {
    CHECK_MSG(PQstatus(connection_) == CONNECTION_OK, PQerrorMessage(connection_));
  }
  Connection(const Connection&) = delete;
  ~Connection() { PQfinish(connection_); }

  // The first value of the last statement, or "". Nullopt if the transaction must be tried again.
  std::optional<std::string> attempt(const std::string& sql) {
    const std::unique_ptr<PGresult, void (*)(PGresult*)> result(PQexec(connection_, sql.c_str()),
                                                                PQclear);
    if (const char* state = PQresultErrorField(result.get(), PG_DIAG_SQLSTATE)) {
      CHECK_MSG(std::string_view(state).starts_with("40"), PQresultErrorMessage(result.get()));
      if (PQtransactionStatus(connection_) != PQTRANS_IDLE)
        PQclear(PQexec(connection_, "ROLLBACK"));
      return std::nullopt;
    }
    CHECK_MSG(PQstatus(connection_) == CONNECTION_OK, PQerrorMessage(connection_));
    return PQntuples(result.get()) > 0 ? PQgetvalue(result.get(), 0, 0) : "";
  }
  std::string run(const std::string& sql) {
    for (;;) {
      if (std::optional<std::string> value = attempt(sql)) return *value;
    }
  }

 private:
  PGconn* const connection_;
};

class ParallelCommits : public testing::Test {
 protected:
  static constexpr int kWriters = 6, kReaders = 3, kRounds = 100;

  ParallelCommits()
      : path_((std::filesystem::temp_directory_path() / "quorate_commits_XXXXXX").string()) {
    CHECK(::mkdtemp(path_.data()) != nullptr);
    NodeThread::Options options;
    options.env.data_directory = path_;
    options.env.cores = 3;
    options.env.spread = runtime::SpreadMode::kAlways;
    options.first = true;
    options.node.sql_listen = "127.0.0.1:0";
    options.node.kv.address = "127.0.0.1:1";  // only its name; nobody dials it
    options.node.kv.listen = "127.0.0.1:0";
    options.node.kv.single = true;
    options.node.kv.engine.memtable_bytes = 256u << 10;
    node_ = std::make_unique<NodeThread>(std::move(options));
    CHECK(node_->open().ok());
    CHECK(node_->started().get().ok());
  }
  ~ParallelCommits() override {
    node_.reset();
    std::filesystem::remove_all(path_);
  }

  std::string run(const std::string& sql) { return Connection(node_->sql_address()).run(sql); }
  uint64_t counter(const std::string& name) {
    std::promise<uint64_t> value;
    node_->post([&](node::Node& node) {
      uint64_t sum = 0;
      for (const auto& s : node.kv().env().metrics->samples()) sum += s.name == name ? s.value : 0;
      value.set_value(sum);
    });
    return value.get_future().get();
  }

  // Each writer writes kRounds times. The readers read until all have done so.
  void race(const std::function<void(Connection&, std::mt19937&)>& write,
            const std::function<void(Connection&)>& read) {
    const uint64_t queued = counter("quorate_queued_commits_total");
    std::atomic<int> writing{kWriters};
    std::vector<std::thread> clients;
    for (int i = 0; i < kWriters + kReaders; ++i) {
      clients.emplace_back([&, i] {
        Connection connection(node_->sql_address());
        std::mt19937 random(static_cast<unsigned>(i));
        if (i < kWriters) {
          for (int round = 0; round < kRounds; ++round) write(connection, random);
          --writing;
        } else {
          while (writing > 0) read(connection);
        }
      });
    }
    for (std::thread& client : clients) client.join();
    EXPECT_GT(counter("quorate_session_moves_total"), 0u);
    EXPECT_GT(counter("quorate_queued_commits_total"), queued + kRounds);
  }

  std::string path_;
  std::unique_ptr<NodeThread> node_;
};

TEST_F(ParallelCommits, transfers_within_and_between_ranges_keep_the_total) {
  run("CREATE TABLE accounts (id int PRIMARY KEY, balance int); CREATE INDEX ON accounts (balance);"
      "CREATE TABLE receipts (id uuid PRIMARY KEY, note text)");
  run("INSERT INTO accounts SELECT i, 0 FROM generate_series(0, 29) i");
  run("ALTER TABLE accounts SPLIT AT VALUES (10), (20)");
  race(
      [](Connection& c, std::mt19937& random) {
        const unsigned low = random() % 29, high = low + 1 + random() % (29 - low);
        c.run(
            fmt::format("UPDATE accounts SET balance = balance + 1 WHERE id = {};"
                        "UPDATE accounts SET balance = balance - 1 WHERE id = {};"
                        "INSERT INTO receipts VALUES (gen_random_uuid(), repeat('x', 500))",
                        low, high));
      },
      [](Connection& c) {
        EXPECT_EQ(c.run("SELECT sum(balance) FROM accounts WHERE id >= 0"), "0");
        EXPECT_EQ(c.run("SELECT sum(balance) FROM accounts WHERE balance > -1000000"), "0");
        EXPECT_EQ(c.run("SELECT sum((SELECT balance FROM accounts WHERE id = i)) "
                        "FROM generate_series(0, 29) i"),
                  "0");
      });
  EXPECT_EQ(run("SELECT count(*) FROM receipts"), std::to_string(kWriters * kRounds));
}

TEST_F(ParallelCommits, no_increment_of_a_hot_row_is_lost_and_reads_repeat) {
  run("CREATE TABLE counters (id int PRIMARY KEY, n int)");
  run("INSERT INTO counters VALUES (0, 0), (1, 0)");
  race(
      [](Connection& c, std::mt19937& random) {
        c.run(fmt::format("UPDATE counters SET n = n + 1 WHERE id = {}", random() % 2));
      },
      [](Connection& c) {
        const std::string query = "SELECT n FROM counters WHERE id = 0";
        const auto first = c.attempt("BEGIN ISOLATION LEVEL REPEATABLE READ; " + query);
        const auto second = first ? c.attempt(query) : std::nullopt;
        if (!second) return;
        EXPECT_EQ(*first, *second);
        c.run("COMMIT");
      });
  EXPECT_EQ(run("SELECT sum(n) FROM counters"), std::to_string(kWriters * kRounds));
}

// Each transaction reads both rows and writes one, so only the proof of its reads keeps the sum.
TEST_F(ParallelCommits, write_skew_is_refused) {
  run("CREATE TABLE duty (id int PRIMARY KEY, present int)");
  run("INSERT INTO duty VALUES (0, 1), (1, 1)");
  race(
      [](Connection& c, std::mt19937& random) {
        c.run(
            fmt::format("UPDATE duty SET present = ((SELECT sum(present) FROM duty) < 2)::int "
                        "WHERE id = {}",
                        random() % 2));
      },
      [](Connection& c) { EXPECT_NE(c.run("SELECT sum(present) FROM duty"), "0"); });
}

}  // namespace
}  // namespace quorate::server
