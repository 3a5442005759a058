// What a statement costs in system calls, wakes, hops between threads, syncs and allocations:
// counts do not vary with the machine's noise, so a statement that needs more than it should fails
// here. One node, one client that waits for each answer.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <thread>

#include "bench/tpcc/load.h"
#include "bench/tpcc/work.h"
#include "server/node_thread.h"

namespace quorate::server {
namespace {

constexpr int kStatements = 2'000;

// A client of the protocol, as far as needed here.
class Client {
 public:
  explicit Client(const std::string& address) {
    fd_ = ::socket(AF_INET, SOCK_STREAM, 0);
    int on = 1;
    ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CHECK(::connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
    std::string start("\0\3\0\0user\0postgres\0database\0postgres\0\0", 37);
    send(be32(static_cast<uint32_t>(start.size() + 4)) + start);
    until_ready();
  }
  ~Client() { ::close(fd_); }

  // Sends, and takes the answer up to ReadyForQuery; the types of its messages.
  std::string ask(const std::string& messages) {
    send(messages);
    return until_ready();
  }
  static std::string message(char type, const std::string& body) {
    return type + be32(static_cast<uint32_t>(body.size() + 4)) + body;
  }
  static std::string be32(uint32_t v) {
    return {static_cast<char>(v >> 24), static_cast<char>(v >> 16), static_cast<char>(v >> 8),
            static_cast<char>(v)};
  }
  static std::string query(const std::string& text) {
    return message('Q', std::string(text.c_str(), text.size() + 1));
  }
  static std::string prepare(const std::string& name, const std::string& text) {
    return message('P', name + '\0' + text + '\0' + std::string(2, '\0')) + message('S', "");
  }
  // Binary int4 parameter and binary results, as drivers do it.
  static std::string execute(const std::string& name, uint32_t parameter) {
    const std::string one("\0\1\0\1", 4);
    const std::string bind =
        '\0' + name + '\0' + one + std::string("\0\1", 2) + be32(4) + be32(parameter) + one;
    return message('B', bind) + message('D', std::string("P\0", 2)) +
           message('E', std::string(5, '\0')) + message('S', "");
  }

 private:
  void send(const std::string& bytes) {
    CHECK(::send(fd_, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()));
  }
  std::string until_ready() {
    std::string types, in;
    for (size_t at = 0;;) {
      while (in.size() - at < 5 || in.size() - at < 1 + size_at(in, at + 1)) {
        char buffer[4096];
        ssize_t n = ::recv(fd_, buffer, sizeof buffer, 0);
        CHECK(n > 0);
        in.append(buffer, static_cast<size_t>(n));
      }
      types.push_back(in[at]);
      at += 1 + size_at(in, at + 1);
      if (types.back() == 'Z') return types;
    }
  }
  static size_t size_at(const std::string& in, size_t at) {
    uint32_t n;
    std::memcpy(&n, in.data() + at, 4);
    return ntohl(n);
  }
  int fd_ = -1;
};

class StatementCost : public testing::Test {
 protected:
  explicit StatementCost(uint32_t cores = 1) {
    directory_ =
        std::filesystem::temp_directory_path() / ("quorate_cost_" + std::to_string(::getpid()));
    std::filesystem::remove_all(directory_);
    NodeThread::Options options;
    options.env.data_directory = directory_;
    options.env.cores = cores;
    options.env.spread = runtime::SpreadMode::kAlways;
    options.node.kv.address = "127.0.0.1:" + std::to_string(free_port());
    options.node.kv.single = true;
    options.first = true;
    options.node.sql_listen = "127.0.0.1:0";
    node_ = std::make_unique<NodeThread>(std::move(options));
    CHECK(node_->open().ok());
    CHECK(node_->started().get().ok());
    client_ = std::make_unique<Client>(node_->sql_address());
    EXPECT_EQ(client_->ask(Client::query("CREATE TABLE t (id int PRIMARY KEY, k int, c text)")),
              "CZ");
    EXPECT_EQ(client_->ask(Client::query("INSERT INTO t SELECT i, i, repeat('x', 100) FROM "
                                         "generate_series(1, 100) i")),
              "CZ");
  }
  ~StatementCost() override {
    client_.reset();
    node_.reset();
    std::filesystem::remove_all(directory_);
  }
  static int free_port() {
    int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in any{};
    any.sin_family = AF_INET;
    any.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof any;
    CHECK(::bind(fd, reinterpret_cast<sockaddr*>(&any), sizeof any) == 0);
    CHECK(::getsockname(fd, reinterpret_cast<sockaddr*>(&any), &size) == 0);
    ::close(fd);
    return ntohs(any.sin_port);
  }
  std::map<std::string, uint64_t> counters() {
    std::promise<std::map<std::string, uint64_t>> got;
    node_->post([&got](node::Node& node) {
      std::map<std::string, uint64_t> all;
      for (const auto& s : node.kv().env().metrics->samples()) all[s.name] = s.value;
      got.set_value(std::move(all));
    });
    return got.get_future().get();
  }
  // A statement's share of each counter.
  std::map<std::string, double> costs(const std::string& name, const std::string& answer) {
    for (uint32_t i = 0; i < 200; ++i) (void)client_->ask(Client::execute(name, 1 + i % 100));
    auto before = counters();
    const auto began = std::chrono::steady_clock::now();
    for (uint32_t i = 0; i < kStatements; ++i) {
      EXPECT_EQ(client_->ask(Client::execute(name, 1 + i % 100)), answer);
    }
    const auto took = std::chrono::steady_clock::now() - began;
    auto after = counters();
    // What the node does of itself in that time, which is long on a busy machine, is not theirs.
    std::this_thread::sleep_for(took);
    std::map<std::string, double> out;
    for (auto& [counter, value] : counters()) {
      const auto idle = static_cast<double>(value - after[counter]);
      out[counter] = (static_cast<double>(after[counter] - before[counter]) - idle) / kStatements;
    }
    return out;
  }

  std::filesystem::path directory_;
  std::unique_ptr<NodeThread> node_;
  std::unique_ptr<Client> client_;
};

// What the node does of itself meanwhile (ticks, heartbeats), a statement.
constexpr double kBesides = 0.2;

TEST_F(StatementCost, point_read) {
  EXPECT_EQ(client_->ask(Client::prepare("get", "SELECT c FROM t WHERE id = $1")), "1Z");
  auto cost = costs("get", "2TDCZ");
  EXPECT_LT(cost["quorate_socket_recv_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_socket_send_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_reactor_wakes_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_reactor_hops_total"], kBesides);
  EXPECT_LT(cost["quorate_log_syncs_total"], kBesides);
  // One is left above the socket; none is the aim.
  EXPECT_LT(cost["quorate_reactor_allocations_total"], 1 + kBesides);
}

TEST_F(StatementCost, range_read) {
  EXPECT_EQ(client_->ask(Client::prepare("list", "SELECT c FROM t WHERE id >= $1 AND id <= $1")),
            "1Z");
  auto cost = costs("list", "2TDCZ");
  EXPECT_LT(cost["quorate_socket_recv_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_socket_send_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_reactor_hops_total"], kBesides);
}

TEST_F(StatementCost, a_routine_plans_its_cursor_once) {
  ASSERT_EQ(client_->ask(Client::query(
                "CREATE FUNCTION first_from(low int) RETURNS int LANGUAGE plpgsql AS $$ "
                "DECLARE c CURSOR FOR SELECT id FROM t WHERE id = low; found_id int; "
                "BEGIN OPEN c; FETCH c INTO found_id; CLOSE c; ASSERT found_id = low; RETURN "
                "found_id; END $$")),
            "CZ");
  EXPECT_EQ(client_->ask(Client::prepare("open", "SELECT first_from($1)")), "1Z");
  EXPECT_LT(costs("open", "2TDCZ")["quorate_sql_plans_total"], kBesides);
}

TEST_F(StatementCost, one_row_update) {
  EXPECT_EQ(client_->ask(Client::prepare("set", "UPDATE t SET k = k + 1 WHERE id = $1")), "1Z");
  auto cost = costs("set", "2nCZ");
  EXPECT_LT(cost["quorate_socket_recv_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_socket_send_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_log_syncs_total"], 1 + kBesides);
  EXPECT_LT(cost["quorate_reactor_wakes_total"], 2 + kBesides);
  EXPECT_LT(cost["quorate_reactor_hops_total"], 1 + kBesides);
  RecordProperty("allocations", std::to_string(cost["quorate_reactor_allocations_total"]));
  std::printf("allocations of a one-row update: %.1f\n", cost["quorate_reactor_allocations_total"]);
  EXPECT_LT(cost["quorate_reactor_allocations_total"], 90);
}

class TpccCost : public StatementCost {
 protected:
  static constexpr std::array kCounters = {"reactor_allocations", "txn_requests", "socket_send",
                                           "log_syncs", "log_bytes"};
  using Counts = std::array<uint64_t, kCounters.size()>;

  // An order has ten lines and commits, and customers are found by name.
  static bench::Work draw(bench::Kind kind, const bench::Population& population) {
    for (bench::Random random(7, population);;) {
      bench::Work work = bench::Work::draw(kind, random, 1, 1, 1);
      const bool usual_order = work.new_order.lines.size() == 10 && !work.new_order.rollback;
      const bool by_name =
          work.payment.customer.customer == 0 && work.order_status.customer.customer == 0;
      if (kind == bench::Kind::kNewOrder ? usual_order : by_name) return work;
    }
  }

  // The lower quartile, which leaves out first plans and what the node does of itself.
  Counts count(const std::function<void()>& work) {
    std::vector<Counts> all(40);
    auto before = counters();
    for (Counts& counts : all) {
      work();
      auto after = counters();
      for (size_t i = 0; i < kCounters.size(); ++i) {
        const std::string name = std::string("quorate_") + kCounters[i] + "_total";
        counts[i] = after.at(name) - before.at(name);
      }
      before = std::move(after);
    }
    Counts out;
    for (size_t i = 0; i < kCounters.size(); ++i) {
      std::ranges::sort(all, {}, [i](const Counts& counts) { return counts[i]; });
      out[i] = all[all.size() / 4][i];
    }
    return out;
  }
};

// The limits only go down. Those of allocations are about a tenth above the count.
TEST_F(TpccCost, five_transactions) {
  const std::pair<bench::Kind, Counts> cases[] = {
      {bench::Kind::kNewOrder, {440, 10, 10, 1, 8192}},
      {bench::Kind::kPayment, {160, 5, 7, 1, 4096}},
      {bench::Kind::kOrderStatus, {115, 5, 6, 0, 0}},
      {bench::Kind::kDelivery, {4000, 61, 52, 2, 24576}},
      {bench::Kind::kStockLevel, {1240, 3, 4, 0, 0}},
  };
  const std::string url = "postgresql://postgres@" + node_->sql_address() + "/postgres";
  const bench::Population population{.items = 5000, .customers = 150};
  bench::load({.urls = {url}, .population = population, .threads = 1, .quiet = true});
  bench::Client client(url, {});
  client.connect();
  bench::Session session{client};
  for (const auto& [kind, limits] : cases) {
    const std::string name(bench::kind_name(kind));
    const bench::Work work = draw(kind, population);
    const Counts counting = count([] {});
    const Counts counts = count([&] { work.run(session); });
    std::printf("%s:", name.c_str());
    for (size_t i = 0; i < kCounters.size(); ++i) {
      std::printf(" %s %ld", kCounters[i], static_cast<long>(counts[i] - counting[i]));
      EXPECT_LE(counts[i], counting[i] + limits[i]) << name << ": " << kCounters[i];
    }
    std::printf("\n");
  }
}

class SpreadCost : public StatementCost {
 protected:
  SpreadCost() : StatementCost(2) {}
};

TEST_F(SpreadCost, a_read_sends_no_message_and_an_update_one) {
  EXPECT_EQ(client_->ask(Client::prepare("get", "SELECT c FROM t WHERE id = $1")), "1Z");
  EXPECT_EQ(client_->ask(Client::prepare("set", "UPDATE t SET k = k + 1 WHERE id = $1")), "1Z");
  auto read = costs("get", "2TDCZ");
  EXPECT_EQ(counters()["quorate_session_moves_total"], 1u);
  EXPECT_LT(read["quorate_socket_recv_total"], 1 + kBesides);
  EXPECT_LT(read["quorate_reactor_wakes_total"], 1 + kBesides);
  EXPECT_LT(read["quorate_reactor_hops_total"], kBesides);
  auto update = costs("set", "2nCZ");
  // A read that is refused the lock becomes a message too, as often as the scheduler has it.
  EXPECT_LT(update["quorate_store_calls_total"] - update["quorate_store_lock_refusals_total"],
            1 + kBesides);
  EXPECT_LT(update["quorate_log_syncs_total"], 1 + kBesides);
}

}  // namespace
}  // namespace quorate::server
