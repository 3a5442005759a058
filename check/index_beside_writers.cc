#include "check/index_beside_writers.h"

#include <fmt/format.h>

#include <deque>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Task;

namespace {

class BuildsBesideWriters {
 public:
  BuildsBesideWriters(runtime::Env& env, runtime::Duration longest)
      : env_(env), longest_(longest) {}

  Task<Result<std::string>> run(std::vector<std::string> addresses) {
    for (const std::string& address : addresses) {
      CO_RETURN_IF_ERROR(co_await connect(&builders_.emplace_back(env_), address));
      CO_RETURN_IF_ERROR(co_await connect(&writers_.emplace_back(env_), address));
    }
    std::vector<std::string> texts = {
        "CREATE TABLE beside_builds (id int PRIMARY KEY, v int, u int)",
        fmt::format("INSERT INTO beside_builds SELECT i, 0, i FROM generate_series(0, {}) i",
                    kRows - 1),
        fmt::format("ALTER TABLE beside_builds SPLIT AT VALUES ({}), ({})", kRows / 3,
                    2 * kRows / 3)};
    for (const std::string& text : texts)
      CO_RETURN_IF_ERROR(co_await builders_[0].query(text, kPatience));
    std::vector<Task<Status>> tasks;
    for (size_t i = 0; i < writers_.size(); ++i) tasks.push_back(write(i));
    tasks.push_back(build());
    const std::vector<Status> ends = co_await runtime::when_all(*env_.executor, std::move(tasks));
    for (const Status& end : ends)
      if (!end.ok()) co_return "beside an index build, " + end.to_string();
    co_return std::string();
  }

 private:
  static constexpr std::chrono::seconds kPatience{60}, kStartTime{15};
  static constexpr std::chrono::milliseconds kPause{2}, kConnectPause{100};
  static constexpr size_t kRows = 60;

  // A node that has restarted may still wait for the timeout of a message that was lost.
  Task<Status> connect(SqlClient* client, std::string address) {
    const runtime::Instant end = env_.executor->now() + kStartTime;
    for (;;) {
      const Status connected = co_await client->connect(address, kPatience);
      if (connected.ok() || env_.executor->now() >= end) co_return connected;
      CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kConnectPause));
    }
  }

  Task<Status> build() {
    static constexpr const char* kBuilds[] = {"CREATE INDEX ON beside_builds (v)",
                                              "CREATE UNIQUE INDEX ON beside_builds (u)",
                                              "CREATE INDEX CONCURRENTLY ON beside_builds (v, u)"};
    Status built;
    for (size_t i = 0; i < std::size(kBuilds) && built.ok(); ++i) {
      std::string text = kBuilds[i];
      const Result<SqlAnswer> done =
          co_await builders_[i % builders_.size()].query(std::move(text), kPatience);
      built = done.status();
    }
    building_ = false;
    co_return built;
  }

  Task<Status> write(size_t writer) {
    const size_t own_rows = kRows / writers_.size();
    while (building_) {
      std::string text = fmt::format(
          "BEGIN ISOLATION LEVEL READ COMMITTED; "
          "UPDATE beside_builds SET v = v + 1, u = u + {} WHERE id = {}; COMMIT",
          kRows, env_.random->below(own_rows) * writers_.size() + writer);
      const runtime::Instant began = env_.executor->now();
      const Result<SqlAnswer> done = co_await writers_[writer].query(std::move(text), kPatience);
      if (!done.ok()) co_return done.status().with_context("a writer has failed");
      const auto took = std::chrono::floor<std::chrono::milliseconds>(env_.executor->now() - began);
      if (took > longest_)
        co_return internal_error(fmt::format("a writer has waited for {} ms", took.count()));
      CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kPause));
    }
    co_return Status();
  }

  runtime::Env& env_;
  const runtime::Duration longest_;
  std::deque<SqlClient> builders_, writers_;  // one of each for each server
  bool building_ = true;
};

}  // namespace

Task<Result<std::string>> index_beside_writers(runtime::Env* env,
                                               std::vector<std::string> addresses,
                                               runtime::Duration longest) {
  BuildsBesideWriters builds(*env, longest);
  co_return co_await builds.run(std::move(addresses));
}

}  // namespace quorate::check
