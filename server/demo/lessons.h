// The lessons of `quorate learn` and of the page, as data.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::server {

// A command, and what its output must be.
struct LessonAction {
  enum class Kind : uint8_t {
    kSql,           // run once
    kSqlSoon,       // run again until its output fits, as during an election
    kSqlBrief,      // with a statement_timeout; must be the first of its session
    kSend,          // SQL whose answer is not waited for
    kReceive,       // waits for that answer
    kControl,       // words of `quorate demo`
    kProgram,       // other arguments of `quorate`; "{cluster}" stands for the flags that reach it
    kProgramLater,  // the same, again until its output fits, as while replicas move
  };
  Kind kind = Kind::kSql;
  int node = 0;  // of SQL; a step has one session for each node
  std::string command;
  // An extended regular expression. An error only fits one that starts with "ERROR".
  std::string expected;
  // A name such as "{xid}". In later commands and expectations it stands for the first group of
  // `expected`.
  std::string keep;

  bool runs_program() const { return kind == Kind::kProgram || kind == Kind::kProgramLater; }
};

// Sessions end with their step, so that a lesson that is left halfway holds no locks.
struct LessonStep {
  std::string text;
  std::vector<LessonAction> actions;
};

struct Lesson {
  std::string title;
  std::vector<LessonStep> steps;
  bool uses_cluster = true;
  bool on_map = false;  // the page shows its map, not its timeline
};

const std::vector<Lesson>& lessons();
// Runs unseen before the first step of a lesson that uses the cluster.
const LessonStep& lesson_setup();

// As a user would type it.
std::string shown_command(const LessonAction& action);
std::string lessons_json();

}  // namespace quorate::server
