// A defect of the program that a statement met: a check that failed, or an exception that nobody
// expects. It costs that statement and its session; the node goes on.
//
// Which failures are of this kind is told by the room (docs/dev/architecture.md, "When a check fails"):
// sql/ and pgwire/ hold nothing that outlives their session, so a check there throws a Defect, and
// so does one in base/ that they called. So does one in backup/, or a job would end each node that
// takes it over. Everywhere else a failed check ends the process.
//
// A Defect passes through the coroutines of those rooms (runtime/task.h) up to the connection, or
// to the background job, whose work it was (runtime/contain.h).
#pragma once

#include <exception>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"

namespace quorate {

class Defect : public std::exception {
 public:
  // "sql/exec/op_sort.cc:42", and what is wrong there. Takes the stack of its caller.
  Defect(std::string place, std::string text);

  const char* what() const noexcept override { return what_.c_str(); }  // "place: text"
  const std::string& place() const { return place_; }
  const std::string& text() const { return text_; }
  // "function < its caller < ...", without inlined ones.
  const std::string& stack() const { return stack_; }

 private:
  std::string place_, text_, what_, stack_;
};

// An ordinary error of a statement that is found where no Status can be given back: by a comparison
// inside of a sort. Whoever runs the plan makes a Status of it again (sql/exec/execution.cc).
class Refusal : public std::exception {
 public:
  explicit Refusal(Status status) : status_(std::move(status)) {}
  const Status& status() const { return status_; }
  const char* what() const noexcept override { return status_.message().c_str(); }

 private:
  Status status_;
};

// Ends the process at once, as a failed check of the other rooms does.
[[noreturn]] void end_process(std::string_view text);

// "sql/exec/op_sort.cc:42" for a file as the compiler names it.
std::string place_of(const char* file, int line);
// Whether that file's failures cost a statement only.
bool is_statement_room(const char* file);
// Whether the nearest caller that is not of base/ is of such a room; needs the program's symbols.
bool called_by_statement_room();

}  // namespace quorate
