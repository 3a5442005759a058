// The check of a new routine's body.
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/routine/statement.h"
#include "sql/commands/schema_change.h"
#include "sql/schema/names.h"

namespace quorate::sql::commands {

Status check_routine_body(SessionContext& session, Statement* statement,
                          const ParsedStatement& parsed) {
  auto* change = std::get_if<RoutineChange>(std::get_if<Ddl>(&statement->body));
  auto* s = change != nullptr ? std::get_if<CreateRoutine>(&change->statement->body) : nullptr;
  if (s == nullptr || s->routine.language == Language::kInternal ||
      s->routine.language == Language::kC)
    return {};
  const bool checks = session.settings.find("check_function_bodies") != "off";
  RoutineDescriptor& r = s->routine;
  const bool quoted = r.form == RoutineDescriptor::Form::kQuoted;
  if (!checks && quoted) return {};
  const TypeScope types(session.eval.io);
  const std::string schema = s->name.schema.empty()
                                 ? default_creation_schema(session.preparer.analyze_context())
                                 : s->name.schema;
  const auto validate = [&] { return routine::validate(*session.routines, &r, schema, checks); };
  RoutineDescriptor only_settings;
  only_settings.settings = r.settings;
  // As in PostgreSQL, SET clauses don't decide what a body in the standard's form means.
  Status done = quoted ? session.routines->host.as_routine(only_settings, validate) : validate();
  // The dump of an unbound body has the names as they were written, and an empty search path.
  if (!done.ok() && !checks && session.current_schemas(false).empty()) {
    done = session.routines->host.as_routine(only_settings, validate);
    if (!done.ok() && session.client != nullptr)
      session.notice(
          session.client, "WARNING",
          ddl_error(sqlstate::kWarning, "the body of \"" + r.name + "\" is not bound")
              .with_detail("Its names are looked up at each call: " + done.message() + ".")
              .with_hint("Create it again with the search path that it was written for."));
    if (!done.ok()) return {};
  }
  if (r.bound) r.format = 2;
  const int32_t prefix = r.form == RoutineDescriptor::Form::kReturn ? std::ssize("SELECT") : 0;
  return from_body(done, std::max(0, body_position(parsed, r.body) - prefix));
}

}  // namespace quorate::sql::commands
