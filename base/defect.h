// A Defect reports a bug that a statement ran into: a failed check or an unexpected exception. It
// ends that statement and its session, but not the node.
//
// The source folder decides which failures are handled this way (docs/dev/architecture.md, "When a
// check fails"). Code in sql/, values/ and pgwire/ holds no state that outlives a session, so a
// failed check there throws a Defect, as does one in base/ that such code called. Checks in backup/
// and replication/ throw too, because otherwise a job would crash every node that takes it over.
// Anywhere else, a failed check ends the process.
//
// A Defect propagates through the coroutines of these folders (runtime/task.h) to the connection or
// the background job (runtime/contain.h) that started the work.
#pragma once

#include <exception>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"

namespace quorate {

class Defect : public std::exception {
 public:
  // `place` is a source location such as "sql/exec/operators/op_sort.cc:42", and `text` says what went wrong
  // there. Captures the caller's stack trace.
  Defect(std::string place, std::string text);

  const char* what() const noexcept override { return what_.c_str(); }  // "place: text"
  const std::string& place() const { return place_; }
  const std::string& text() const { return text_; }
  // The stack trace as "function < its caller < ...", without inlined functions.
  const std::string& stack() const { return stack_; }

 private:
  std::string place_, text_, what_, stack_;
};

// An ordinary SQL error, thrown from code that cannot return a Status, such as a comparison inside
// a sort. The code that runs the plan converts it back to a Status (sql/exec/execution.cc).
class Refusal : public std::exception {
 public:
  explicit Refusal(Status status) : status_(std::move(status)) {}
  const Status& status() const { return status_; }
  const char* what() const noexcept override { return status_.message().c_str(); }

 private:
  Status status_;
};

// Ends the process at once, as a failed check in the lower layers does.
[[noreturn]] void end_process(std::string_view text);

// Formats a path from __FILE__ and a line as "sql/exec/operators/op_sort.cc:42".
std::string place_of(const char* file, int line);
// Whether a failed check in this source file ends only the statement.
bool is_statement_room(const char* file);
// The same test for the nearest caller outside base/. It needs the program's debug symbols.
bool called_by_statement_room();

}  // namespace quorate
