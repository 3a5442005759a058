// The text of statements that have been parsed, for the audit log and log_statement.
//
// Whatever comments and strings the text has, all its keywords and names are kept, so the log
// always tells the command and its object. Only strings and comments are hidden or shortened:
//
//   ALTER ROLE ann PASSWORD 'x' SUPERUSER       ALTER ROLE ann PASSWORD ******** SUPERUSER
//   DO $$ ... 'ALTER ROLE ann PASSWORD ' ... $$   DO ********
//
// After the first 2,000 bytes, "..." stands for constants and comments.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::sql {

// kDropped also turns each run of white space into one blank.
enum class LoggedComments : uint8_t { kKept, kDropped };

std::string logged_statement(std::string_view sql, LoggedComments comments);

}  // namespace quorate::sql
