#include "server/demo/learn.h"

#include <fmt/format.h>
#include <unistd.h>

#include <iostream>
#include <sstream>

#include "runtime/real/signals.h"
#include "server/demo/control_socket.h"
#include "server/demo/lessons.h"
#include "values/types/json/json.h"

namespace quorate::server {
namespace {

constexpr size_t kTextWidth = 80;
constexpr int kInterruptedCode = 130;

void print_wrapped(const std::string& text) {
  size_t column = 0;
  for (const std::string& word : split_words(text)) {
    if (column + word.size() > kTextWidth) column = 0;
    std::cout << (column == 0 ? '\n' : ' ') << word;
    column += word.size() + 1;
  }
  std::cout << "\n\n" << std::flush;
}

// False if the user wants to leave.
bool wait_for_enter() {
  std::cout << "[Enter: run it, q: leave] " << std::flush;
  std::string line;
  const bool read = static_cast<bool>(std::getline(std::cin, line));
  // On a terminal, the output takes the prompt's place.
  std::cout << (read && ::isatty(0) && ::isatty(1) ? "\033[A\033[K" : "\n") << std::flush;
  return read && line != "q";
}

class Learner {
 public:
  explicit Learner(const LearnFlags& flags) : flags_(flags) {}

  // kCancelled if the user leaves.
  Status take(size_t number) {
    const Lesson& lesson = lessons()[number - 1];
    const std::string title = fmt::format("Lesson {}: {}", number, lesson.title);
    std::cout << '\n' << title << '\n' << std::string(title.size(), '=') << '\n';
    for (size_t step = 1; step <= lesson.steps.size(); ++step) {
      print_wrapped(lesson.steps[step - 1].text);
      if (!std::cout || (!flags_.yes && !wait_for_enter()) || leaving_) return cancelled();
      RETURN_IF_ERROR(take_step(number, step));
    }
    std::cout << "\nLesson " << number << " passed its checks.\n" << std::flush;
    return {};
  }

  // From any thread.
  void leave() {
    leaving_ = true;
    const Result<std::string> healed = ask_demo(flags_.port, {"lesson", "stop"});
    std::cerr << '\n' << (healed.ok() ? *healed : healed.status().message()) << '\n';
  }
  bool leaving() const { return leaving_; }

 private:
  Status take_step(size_t number, size_t step) {
    const Words words = {"lesson", std::to_string(number), std::to_string(step)};
    ASSIGN_OR_RETURN(const std::string answer, ask_demo(flags_.port, words));
    if (leaving_) return cancelled();
    if (!answer.starts_with('{') || !sql::json_check(answer).ok())
      return failed_precondition("the demo runs another release");
    bool ok = false;
    for (sql::JsonItems members(answer); members.next();) {
      if (members.key() == "\"ok\"") ok = members.value() == "true";
      if (members.key() != "\"output\"") continue;
      ASSIGN_OR_RETURN(const std::string output, sql::json_unquote(members.value()));
      std::istringstream lines(output);
      for (std::string line; std::getline(lines, line);)
        std::cout << (line.empty() ? "" : "  ") << line << std::endl;
    }
    if (ok) return {};
    return failed_precondition(fmt::format("step {} of lesson {} failed", step, number));
  }

  const LearnFlags flags_;
  std::atomic<bool> leaving_{false};
};

}  // namespace

int run_learn(const LearnFlags& flags) {
  const size_t count = lessons().size(), chosen = static_cast<size_t>(flags.lesson);
  if (flags.list) {
    for (size_t i = 0; i < count; ++i) fmt::print("{:>2}  {}\n", i + 1, lessons()[i].title);
    return 0;
  }
  Learner learner(flags);
  const auto interrupt = [&learner] {
    learner.leave();
    std::_Exit(kInterruptedCode);
  };
  // Its destructor waits for an interruption that has begun.
  const runtime::Signals signals([&](int) { interrupt(); }, interrupt);
  Status status = ask_demo(flags.port, {"state"}).status();
  for (size_t number = 1; number <= count && status.ok(); ++number)
    if (chosen == 0 || chosen == number) status = learner.take(number);
  if (status.code() == StatusCode::kCancelled) {
    if (!learner.leaving()) learner.leave();
    return 0;
  }
  if (!status.ok()) fmt::print(stderr, "quorate: {}\n", status.message());
  return status.ok() ? 0 : 1;
}

}  // namespace quorate::server
