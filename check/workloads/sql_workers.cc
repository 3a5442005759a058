#include "check/workloads/sql_workers.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

SqlWorkers::SqlWorkers(Random random)
    : SqlWorkload(random),
      batches_(1 + random.below(3)),
      layout_(random.below(4)),
      split_(random.chance(0.5)) {}

std::vector<std::string> SqlWorkers::tables() const {
  std::vector<std::string> out{
      "CREATE TABLE tasks (id int PRIMARY KEY, batch int NOT NULL, place int NOT NULL, "
      "done bool NOT NULL)",
      "CREATE TABLE batches (id int PRIMARY KEY, turn int NOT NULL)",
      fmt::format("INSERT INTO batches SELECT i, 0 FROM generate_series(0, {}) i", batches_ - 1)};
  constexpr std::string_view kIndexes[] = {"(batch)", "(batch, done, place)",
                                           "(batch, place, id) WHERE NOT done"};
  if (layout_ < std::size(kIndexes))
    out.push_back(fmt::format("CREATE INDEX ON tasks {}", kIndexes[layout_]));
  return out;
}

std::vector<std::string> SqlWorkers::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE tasks SPLIT AT VALUES (10), (50)"};
}

std::string SqlWorkers::draw_query(Random& random, uint64_t batch) const {
  constexpr std::string_view kOrders[] = {"place", "place, t.id", "place, t.id DESC", "place + 0"};
  const std::string_view order = kOrders[random.below(std::size(kOrders))];
  const std::string_view join = random.chance(0.3) ? " JOIN batches b ON b.id = batch" : "";
  const std::string query = fmt::format(
      "SELECT t.id, place FROM tasks t{} WHERE batch = {} AND NOT done ORDER BY {} LIMIT 1 "
      "FOR UPDATE OF t SKIP LOCKED",
      join, batch, order);
  return random.chance(0.3) ? fmt::format("WITH next AS ({}) TABLE next", query) : query;
}

class SqlWorkers::Work : public SqlWorkload::Script {
 public:
  Work(SqlWorkers& workload, uint64_t batch, std::string query, bool deletes)
      : workload_(workload), batch_(batch), query_(std::move(query)), deletes_(deletes) {}
  void begin() override { at_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    switch (at_++) {
      case 0:
        return query_;
      case 1:
        visit = {.batch = batch_, .moment = ++workload_.moments_};
        if (!answer.rows.empty()) {
          visit.task = sql_int(answer.rows[0].at(0));
          visit.place = sql_int(answer.rows[0].at(1));
        }
        return fmt::format("{} WHERE id = {}",
                           deletes_ ? "DELETE FROM tasks" : "UPDATE tasks SET done = true",
                           visit.task);
      case 2:
        return fmt::format("UPDATE batches SET turn = turn + 1 WHERE id = {} RETURNING turn",
                           batch_);
      default:
        visit.turn = sql_int(answer.rows.at(0).at(0));
        int64_t& first = workload_.first_done_.emplace(visit.task, visit.turn).first->second;
        first = std::min(first, visit.turn);
        return {};
    }
  }
  Visit visit;

 private:
  SqlWorkers& workload_;
  const uint64_t batch_;
  const std::string query_;
  const bool deletes_;
  int at_ = 0;
};

class SqlWorkers::Produce : public SqlWorkload::Statements {
 public:
  Produce(SqlWorkers& workload, const Visit& task)
      : Statements({fmt::format("SELECT turn FROM batches WHERE id = {}", task.batch),
                    fmt::format("INSERT INTO tasks VALUES ({}, {}, {}, false)", task.task,
                                task.batch, task.place)}),
        visit(task),
        workload_(workload) {}
  void begin() override {
    Statements::begin();
    visit.moment = ++workload_.moments_;
  }
  Visit visit;

 private:
  SqlWorkers& workload_;
};

Task<void> SqlWorkers::step(SqlClient* client, Random* random) {
  const uint64_t batch = random->below(batches_);
  std::string begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
  if (random->chance(0.55)) {
    std::string query = draw_query(*random, batch);
    Work script(*this, batch, std::move(query), random->chance(0.5));
    const Status done = co_await transact(client, random, &script, std::move(begin));
    if (done.ok()) workers_.push_back(script.visit);
    co_return;
  }
  const Visit task{.batch = batch, .task = tasks_++, .place = random->between(0, 9)};
  Produce script(*this, task);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  script.visit.turn = sql_int(script.answers[0].rows.at(0).at(0));
  producers_.push_back(script.visit);
}

Task<Result<std::string>> SqlWorkers::judge(SqlClient*) {
  std::multimap<std::pair<uint64_t, int64_t>, const Visit*> by_turn;
  for (const Visit& worker : workers_)
    by_turn.emplace(std::pair(worker.batch, worker.turn), &worker);
  for (const Visit& producer : producers_) {
    const auto done = first_done_.find(producer.task);
    const int64_t open_until = done == first_done_.end() ? INT64_MAX : done->second;
    auto at = by_turn.upper_bound({producer.batch, producer.turn});
    for (; at != by_turn.end() && at->first < std::pair(producer.batch, open_until); ++at) {
      const Visit& worker = *at->second;
      if (producer.moment < worker.moment || producer.place >= worker.place) continue;
      co_return fmt::format(
          "turn {} of batch {} has missed task {}, whose producer read turn {} (write skew)",
          worker.turn, worker.batch, producer.task, producer.turn);
    }
  }
  co_return std::string();
}

}  // namespace quorate::check
