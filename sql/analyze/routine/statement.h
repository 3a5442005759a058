// DDL on routines and triggers, with its names resolved.
#pragma once

#include "sql/analyze/ddl.h"
#include "sql/analyze/routines.h"

namespace quorate::sql {

struct CreateRoutine {
  ObjectName name;
  bool replace = false;
  RoutineDescriptor routine;
};

// Also RENAME, SET SCHEMA and COMMENT.
struct AlterRoutine {
  RoutinePtr before;
  RoutineDescriptor routine;
};

struct DropRoutines {
  std::vector<Oid> routines;
  bool cascade = false;
};

struct CreateTrigger {
  TablePtr table;
  bool replace = false;
  TriggerDescriptor trigger;
};

struct AlterTrigger {
  enum class Action : uint8_t { kDrop, kRename, kComment } action = Action::kDrop;
  Oid table = 0;
  std::string name, text;
};

struct RoutineStatement {
  std::variant<DropRoutines, CreateRoutine, AlterRoutine, CreateTrigger, AlterTrigger> body;
};

class Analyzer;
// None where the statement is about something else.
Result<std::optional<Ddl>> analyze_routine_ddl(const ParsedStatement& parsed, Analyzer& analyzer);
// The routine that an ObjectWithArgs names; `object_type` is a PgQuery__ObjectType.
Result<RoutinePtr> analyze_routine_name(const PgQuery__Node& name, int object_type,
                                        Analyzer& analyzer);

}  // namespace quorate::sql
