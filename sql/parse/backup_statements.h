// The grammar of BackupStatement, for own_statements.cc.
#pragma once

#include "sql/parse/own_statements.h"
#include "sql/parse/token_reader.h"

namespace quorate::sql {

// Plain SHOW BACKUPS is not one: to the grammar it names a setting.
bool begins_backup_statement(TokenReader in);
// To the end of the statement.
Result<BackupStatement> read_backup_statement(TokenReader& in);

}  // namespace quorate::sql
