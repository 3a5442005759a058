// What a statement without a plan is given.
#pragma once

#include "sql/services/services.h"

namespace quorate::sql::commands {

// One execution. It has the parts that statements work with, and nothing of the protocol.
struct CommandContext : Invocation {
  SessionContext& session;
  SessionServices& services;

  // Whether the statement is the last of an implicit transaction.
  bool ends_transaction() const { return commits && !session.transaction.in_block(); }
  // Ends the statement: an implicit transaction commits before the tag is told.
  runtime::Task<Status> finish(std::string tag) const;
  runtime::Task<Status> finish() const { return finish(std::string(statement->tag)); }
  Status tell_rows(const std::vector<PlanColumn>& columns,
                   const std::vector<std::vector<Datum>>& rows) const;
  void inform(std::string message) const {
    session.notice(sink, "NOTICE", failed_precondition(std::move(message), sqlstate::kSuccess));
  }
  void warn(SqlState code, std::string message) const {
    session.warn(sink, code, std::move(message));
  }
};

using Columns = std::vector<PlanColumn>;
PlanColumn text_column(std::string name);

}  // namespace quorate::sql::commands
