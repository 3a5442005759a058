// The statements that have no plan, and what each may do.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// kAlone: refused also in a routine, beside others in one string, and after a query of a pipeline.
enum class InBlock : uint8_t { kAllowed, kRefused, kAlone, kRequired };

// dispatch.cc enforces these before the statement runs.
struct CommandRules {
  std::string_view tag = {};             // as refusals name it; empty: the statement's own
  bool writes = false;                   // 25006 in a read-only transaction
  InBlock in_block = InBlock::kAllowed;  // 25001, 25P01
  bool audited = false;
  bool evaluates = false;         // expressions outside a plan, which may wait
  bool stays_in_session = false;  // its effect does: 42501 in a security-restricted operation
};

struct CommandRow {
  size_t alternative = 0;  // of StatementBody
  bool (*applies)(const StatementBody&) = nullptr;
  CommandRules rules;
  runtime::Task<Status> (*run)(CommandContext, const StatementBody*) = nullptr;
  // Null: it gives no rows.
  runtime::Task<Result<Columns>> (*describe)(SessionContext*, const StatementBody*) = nullptr;
};

// An internal error for a query.
Result<const CommandRow*> command_row(const StatementBody& body);
// Whether a statement with this tag may give rows.
bool may_give_rows(std::string_view tag);

}  // namespace quorate::sql::commands
