// The parsed body of a routine. A program belongs to one session and one version of the catalog.
#pragma once

#include <deque>

#include "sql/analyze/analyze.h"
#include "sql/analyze/routines.h"
#include "sql/catalog/routine.h"
#include "sql/routine/value.h"

namespace quorate::sql::routine {

inline constexpr int kNone = -1;

// A variable, or a field of it.
struct Reference {
  int variable = kNone;
  std::string field = {};
  friend bool operator==(const Reference&, const Reference&) = default;
};

struct Prepared;  // activation.h

// An SQL statement or expression inside a body.
struct Sql {
  enum class Kind : uint8_t { kStatement, kExpression, kAssignment };
  Kind kind = Kind::kStatement;
  std::string text;  // as errors show it
  ParsedStatement parsed;
  int scope = kNone;                         // the newest entry of Program::names that it sees
  bool assigns_part = false;                 // see Variables::assigns_part
  std::shared_ptr<const Prepared> prepared;  // at its last use
};

struct Declaration {
  std::string name;
  Type type;
  int line = 0;
  bool constant = false, not_null = false;
  CollationId collation = {};  // by COLLATE or %TYPE; 0: that of the call, or else of its type
  Sql* initial = nullptr;
  Sql* cursor = nullptr;  // the query of a bound cursor
  bool scroll = true;
  std::vector<int> cursor_parameters;
};

struct Step;
using Steps = std::vector<Step>;

// Of IF and CASE, or an exception handler.
struct Branch {
  Sql* condition = nullptr;      // null: ELSE
  std::vector<SqlState> states;  // 00000: OTHERS
  Steps body;
};

struct Step {
  enum class Kind : uint8_t {
    kBlock,
    kAssign,
    kIf,
    kCase,
    kLoop,
    kForInteger,
    kForRows,
    kForCursor,
    kForEach,
    kExit,
    kContinue,
    kReturn,
    kReturnNext,
    kReturnQuery,
    kRaise,
    kAssert,
    kSql,
    kPerform,
    kCall,
    kDiagnostics,
    kOpen,
    kFetch,
    kClose,
    kCommit,
    kRollback,
    kNull
  };
  Kind kind = Kind::kNull;
  const char* what = "";  // as errors name it
  int line = 0;
  std::string label;  // its own, or the one that EXIT and CONTINUE name
  Sql* sql = nullptr;
  bool dynamic = false;         // `sql` gives the statement's text
  std::vector<Sql*> arguments;  // of USING, RAISE, ASSERT, a cursor; the bounds of FOR
  std::vector<Reference> targets;
  int variable = kNone;  // a cursor, the value of CASE; in a block SQLSTATE, which SQLERRM follows
  std::vector<int> declared;
  Steps body;
  std::vector<Branch> branches;
  bool strict = false, reverse = false, stacked = false, chain = false, scroll = true;
  int slice = 0;
  FetchStatement fetch;
  // RAISE
  std::string severity, condition;
  std::optional<std::string> format;
  std::vector<std::pair<std::string, Sql*>> options;
  std::vector<std::string> items;  // GET DIAGNOSTICS: one a target
};

struct Program {
  RoutinePtr routine;
  std::string signature;
  Oid result = 0;
  // Of the inputs of the calls that it was compiled for; 0: they have none.
  CollationId collation = {};
  // The parameters, FOUND, a trigger's variables, then what the body declares.
  std::vector<Declaration> variables;
  std::vector<int> outputs;
  int found = kNone;
  ShapePtr output_row;   // see output_shape()
  ShapePtr trigger_row;  // of NEW and OLD at its last call

  // Names form a tree, in which each entry sees those before it.
  struct Name {
    std::string name;
    int variable = kNone;  // kNone: the label that begins a block or loop
    int previous = kNone;
  };
  std::vector<Name> names;
  Variables::Conflict conflict = Variables::Conflict::kError;
  bool print_strict_params = false;
  // Declarations that hide a variable, with their offsets in the body.
  std::vector<std::pair<std::string, size_t>> shadowings;

  std::deque<Sql> sql;  // LANGUAGE sql: its statements
  Step block;

  // What the first `*used` parts of a dotted name mean.
  Reference resolve(int scope, std::span<const std::string> parts, size_t* used) const;
  // Adds a name to `*scope`.
  void add_name(int* scope, std::string name, int variable);
  int add_variable(int* scope, std::string name, Type type);
};

// `arguments`: the types of a call, for polymorphic parameters. Positions of errors are in the body.
Result<std::shared_ptr<Program>> compile(RoutinePtr routine, std::span<const Oid> arguments,
                                         AnalyzeContext& context);

// The codes of a condition's name; a few names have two.
std::vector<SqlState> states_named(std::string_view name);
std::optional<SqlState> parse_state(std::string_view code);

}  // namespace quorate::sql::routine
