// What the statements that change schemas share.
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// As part of the session's transaction.
runtime::Task<Status> ddl_in_block(CommandContext call, const Ddl* d, DdlContext* c);
// The part of it that comes after all checks. The session has the catalog of the change
// afterwards, in which its names mean the same.
runtime::Task<Status> ddl_under_locks(SessionContext* session, const Ddl* d, DdlContext* c);
// Outside any transaction. It has committed when this returns.
runtime::Task<Status> ddl_alone(CommandContext call, const Ddl* d, DdlContext* c);
// A statement is analyzed before it waits for other schema changes. If there were any, `c` will
// analyze it again and give the result to `take`.
void follow_catalog(const CommandContext& call, DdlContext* c,
                    std::function<Status(StatementBody)> take);
// Likewise for *d.
void follow_catalog(const CommandContext& call, DdlContext* c, Ddl* d);
// Runs `check` whenever the change is about to be made, so also after each wait: names may then mean
// other tables. After follow_catalog().
void check_each_attempt(DdlContext* c, std::function<Status(const CatalogData&)> check);
void tell_notices(const CommandContext& call, DdlContext* c);
using InsertAnalysis = std::function<Result<std::unique_ptr<Query>>(AnalyzeContext&)>;
// Plans and runs the INSERT that fills a new table. Gives the number of rows.
runtime::Task<Result<uint64_t>> insert_rows(SessionContext* session, InsertAnalysis analyze_insert,
                                            std::span<const Datum> params);
// Checks the body of a new routine, and binds it. Other statements pass.
Status check_routine_body(SessionContext& session, Statement* statement,
                          const ParsedStatement& parsed);

}  // namespace quorate::sql::commands
