// Runs each command on a thread of its own, so that none blocks a reactor or waits for another.
#pragma once

#include <future>
#include <list>

#include "server/demo/commands.h"
#include "server/demo/lesson_runner.h"
#include "sql/system/demo_control.h"

namespace quorate::server {

class DemoDispatcher final : public sql::DemoControl {
 public:
  explicit DemoDispatcher(DemoCluster& cluster) : cluster_(cluster) {}
  // Stops the cluster, which ends the commands that still run.
  ~DemoDispatcher() override { cluster_.stop(); }

  // The task may be destroyed while it waits; the command goes on.
  runtime::Task<Result<std::string>> run(runtime::Executor* caller, Words words) override;

  // `reply` is called once, from any thread.
  using Reply = std::function<void(Result<std::string>)>;
  void submit(Words words, const runtime::Executor* caller, Reply reply);

 private:
  void execute(const Words& words, const runtime::Executor* caller, const Reply& reply);

  DemoCluster& cluster_;
  LessonRunner lessons_{cluster_};
  std::mutex mutex_;
  std::list<std::future<void>> commands_;  // last: its destructor waits for them
};

}  // namespace quorate::server
