#include "server/demo/lesson_runner.h"

#include <fmt/format.h>
#include <regex.h>
#include <unistd.h>

#include <cstdio>

#include "server/demo/lesson_session.h"
#include "server/demo/report.h"

namespace quorate::server {
namespace {

using ActionKind = LessonAction::Kind;
using SteadyClock = std::chrono::steady_clock;

constexpr auto kActionPatience = std::chrono::seconds(40);
constexpr auto kRetryPause = std::chrono::milliseconds(200);
constexpr auto kMovesPatience = std::chrono::minutes(3);
constexpr auto kMovesPause = std::chrono::milliseconds(1000);
constexpr auto kSendTime = std::chrono::milliseconds(500);  // for a statement to get under way
constexpr int kBriefTimeoutMs = 1500;
constexpr auto kWaitShown = std::chrono::milliseconds(700);

// `arguments` come from the lessons. What a user has chosen is quoted.
std::string run_own_program(const std::string& arguments) {
  const std::string line = fmt::format("/proc/{}/exe {} 2>&1 </dev/null", ::getpid(), arguments);
  std::FILE* const pipe = ::popen(line.c_str(), "re");
  if (pipe == nullptr) return "ERROR: could not start the program";
  std::string output(16 * 1024, '\0');
  output.resize(std::fread(output.data(), 1, output.size(), pipe));
  ::pclose(pipe);
  if (output.ends_with('\n')) output.pop_back();
  return output;
}

std::string step_json(const Status& outcome, std::string transcript) {
  if (!outcome.ok()) transcript += outcome.message();
  while (transcript.ends_with('\n')) transcript.pop_back();
  return fmt::format(R"({{"ok":{},"output":{}}})", outcome.ok(), json_string(transcript));
}

}  // namespace

Result<std::string> LessonRunner::run(const Words& words) {
  if (words.size() == 2 && words[1] == "stop") return stop();
  if (words.size() != 3) return invalid_argument("usage: lesson N STEP | lesson stop");
  ASSIGN_OR_RETURN(const int number,
                   parse_number(words[1], "the lesson", 1, static_cast<int>(lessons().size())));
  const Lesson& lesson = lessons()[static_cast<size_t>(number - 1)];
  ASSIGN_OR_RETURN(const int step,
                   parse_number(words[2], "the step", 1, static_cast<int>(lesson.steps.size())));
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock()) return step_json(failed_precondition("Another step is running."), "");
  const int first = done_ == std::pair(number, step - 1) ? step : 1;
  done_ = {0, 0};
  std::string transcript;
  Status outcome = first == 1 && lesson.uses_cluster ? prepare() : Status();
  for (int at = first; at <= step && outcome.ok(); ++at) {
    transcript = at > first ? "(the steps before this one were run first)\n" : "";
    outcome = run_step(lesson.steps[static_cast<size_t>(at - 1)], &transcript);
  }
  if (outcome.ok())
    done_ = {number, step};
  else if (!interrupted())
    (void)run_demo_command(cluster_, {"heal"}, {});
  return step_json(outcome, transcript);
}

Result<std::string> LessonRunner::stop() {
  ++stopping_;
  std::lock_guard lock(mutex_);
  --stopping_;
  done_ = {0, 0};
  return run_demo_command(cluster_, {"heal"}, {});
}

Status LessonRunner::prepare() {
  if (cluster_.nodes().size() < 3)
    return failed_precondition("This lesson needs three nodes. `quorate demo add` adds one.");
  RETURN_IF_ERROR(run_demo_command(cluster_, {"heal"}, {}).status());
  kept_["{cluster}"] = cluster_.admin_flags();
  std::string transcript;
  if (run_step(lesson_setup(), &transcript).ok()) return {};
  return failed_precondition(transcript +
                             "The lesson could not set up its table on nodes 1, 2 and 3.");
}

Status LessonRunner::run_step(const LessonStep& step, std::string* transcript) {
  std::map<int, LessonSession> sessions;
  for (LessonAction action : step.actions) {
    action.command = fill_in(action.command);
    *transcript += shown_command(action) + "\n";
    const auto began = SteadyClock::now();
    std::string output;
    const bool later = action.kind == ActionKind::kProgramLater;
    for (;; std::this_thread::sleep_for(later ? kMovesPause : kRetryPause)) {
      if (interrupted()) return cancelled("The lesson was stopped.");
      ASSIGN_OR_RETURN(output, perform(action, sessions[action.node]));
      if (fits(action, output)) break;
      // Waiting does not help a statement that is wrong (class 42).
      if ((action.kind != ActionKind::kSqlSoon && !later) || output.starts_with("ERROR 42") ||
          SteadyClock::now() - began > (later ? kMovesPatience : kActionPatience)) {
        *transcript += output + "\n";
        return failed_precondition("That is not what the lesson expects.");
      }
    }
    *transcript += output + "\n";
    if (const std::chrono::duration<double> took = SteadyClock::now() - began; took > kWaitShown)
      *transcript += fmt::format("(after {:.1f} s)\n", took.count());
    if (output.find('\n') != output.npos) *transcript += "\n";
  }
  return {};
}

Result<std::string> LessonRunner::perform(const LessonAction& action, LessonSession& session) {
  if (action.runs_program()) return run_own_program(action.command);
  if (action.kind == ActionKind::kControl)
    return run_demo_command(cluster_, split_words(action.command), {});
  ASSIGN_OR_RETURN(const DemoNode* node, cluster_.find(static_cast<uint64_t>(action.node)));
  const int timeout_ms = action.kind == ActionKind::kSqlBrief ? kBriefTimeoutMs : 0;
  if (action.kind != ActionKind::kReceive)
    session.send(cluster_.sql_port(*node), cluster_.database(), timeout_ms, action.command);
  if (action.kind == ActionKind::kSend) {
    std::this_thread::sleep_for(kSendTime);
    return std::string("(sent)");
  }
  const auto deadline = SteadyClock::now() + kActionPatience;
  return session.receive([&] { return interrupted() || SteadyClock::now() > deadline; });
}

bool LessonRunner::fits(const LessonAction& action, const std::string& output) {
  if (output.starts_with("ERROR") != action.expected.starts_with("ERROR")) return false;
  if (action.expected.empty()) return true;
  regex_t pattern;
  if (::regcomp(&pattern, fill_in(action.expected).c_str(), REG_EXTENDED) != 0) return false;
  regmatch_t groups[2];
  const bool found = ::regexec(&pattern, output.c_str(), 2, groups, 0) == 0;
  ::regfree(&pattern);
  if (found && !action.keep.empty())
    kept_[action.keep].assign(output.begin() + groups[1].rm_so, output.begin() + groups[1].rm_eo);
  return found;
}

std::string LessonRunner::fill_in(std::string text) const {
  for (const auto& [name, value] : kept_)
    for (size_t at = 0; (at = text.find(name, at)) != text.npos; at += value.size())
      text.replace(at, name.size(), value);
  return text;
}

}  // namespace quorate::server
