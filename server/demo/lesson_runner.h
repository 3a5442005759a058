// Runs the steps of lessons on the demo, one at a time, and checks their output.
#pragma once

#include <map>

#include "server/demo/commands.h"
#include "server/demo/lessons.h"

namespace quorate::server {

class LessonSession;

class LessonRunner {
 public:
  explicit LessonRunner(DemoCluster& cluster) : cluster_(cluster) {}

  // `lesson N STEP` gives JSON {"ok", "output"}. A step out of order starts the lesson over and runs
  // up to there. A step that fails heals the demo. So does `lesson stop`, which interrupts a step.
  Result<std::string> run(const Words& words);

 private:
  Result<std::string> stop();
  Status prepare();
  Status run_step(const LessonStep& step, std::string* transcript);
  Result<std::string> perform(const LessonAction& action, LessonSession& session);
  bool fits(const LessonAction& action, const std::string& output);
  std::string fill_in(std::string text) const;
  bool interrupted() const { return stopping_ > 0 || !cluster_.running(); }

  DemoCluster& cluster_;
  std::atomic<int> stopping_{0};
  std::mutex mutex_;                // held during a step; guards the rest
  std::pair<int, int> done_{0, 0};  // the last lesson and step
  std::map<std::string, std::string> kept_;
};

}  // namespace quorate::server
