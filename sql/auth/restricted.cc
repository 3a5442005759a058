#include "sql/auth/restricted.h"

#include "sql/catalog/privileges.h"
#include "sql/schema/temporary.h"

namespace quorate::sql {

Status check_restricted(const Statement& statement, bool stays_in_session) {
  const auto refuse = [](const std::string& what) {
    return denied("cannot " + what + " within security-restricted operation");
  };
  if (stays_in_session)
    return refuse("execute " + std::string(statement.tag.substr(0, statement.tag.find(' '))));
  if (const auto* s = std::get_if<DeclareStatement>(&statement.body); s != nullptr && s->hold)
    return refuse("create a cursor WITH HOLD");
  const auto* filled = std::get_if<CreateTableAsStatement>(&statement.body);
  if (filled != nullptr && creates_temporary_relation(filled->table))
    return refuse("create temporary table");
  // A temporary routine hides nothing: only a qualified name finds it.
  const auto* ddl = std::get_if<Ddl>(&statement.body);
  if (ddl == nullptr || std::holds_alternative<RoutineChange>(*ddl) ||
      !creates_temporary_relation(*ddl))
    return {};
  return refuse(std::holds_alternative<CreateType>(*ddl) ? "create a type in a temporary schema"
                                                         : "create temporary table");
}

}  // namespace quorate::sql
