// SKIP LOCKED at SERIALIZABLE. A worker takes the first free task of a batch, or finds none, and
// counts the batch's turn up. A producer reads the turn and adds a task.
//
// A producer that has read an earlier turn comes before the worker. So the worker must have found its
// task, unless it took one that sorts first, or the task was locked or done. Only tasks that were added
// after the worker's query had answered are judged, since it cannot have skipped those for a lock.
#pragma once

#include <map>

#include "check/sql_workload.h"

namespace quorate::check {

class SqlWorkers : public SqlWorkload {
 public:
  explicit SqlWorkers(runtime::Random random);
  std::string_view name() const override { return "sql-workers"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> splits() const override;
  std::vector<std::string> table_names() const override { return {"tasks", "batches"}; }
  runtime::Task<void> step(SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(SqlClient* client) override;

 private:
  // Of a committed worker or producer.
  struct Visit {
    uint64_t batch = 0;
    int64_t task = -1;
    int64_t place = INT64_MAX;  // the task's, in the order of its batch
    int64_t turn = 0;           // that was written or read
    uint64_t moment = 0;        // a worker's query had answered, or a producer began
  };
  class Work;
  class Produce;
  std::string draw_query(runtime::Random& random, uint64_t batch) const;

  uint64_t batches_, layout_;
  bool split_;
  uint64_t moments_ = 0;
  int64_t tasks_ = 0;
  std::vector<Visit> workers_, producers_;
  std::map<int64_t, int64_t> first_done_;  // by task: the least turn that may have finished it
};

}  // namespace quorate::check
