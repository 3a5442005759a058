// CREATE SCHEMA with statements within it: all in one transaction.
#include "sql/session/session_impl.h"
#include "values/functions/quote.h"

namespace quorate::sql {

runtime::Task<Status> SessionImpl::create_schema_elements(const CreateSchema* s, ResultSink* sink) {
  const SessionRoles::Switch as_owner(world_.roles, s->owner);
  const size_t mark = settings_.mark();
  std::string path = quoted_identifier(s->name);
  for (const std::string& entry : settings_.typed().search_path)
    if (!entry.empty()) path += ", " + quoted_identifier(entry);
  CO_RETURN_IF_ERROR(settings_.set("search_path", std::string_view(path), true));
  Status done;
  for (const CreateSchema::Element& element : s->elements) {
    done = co_await create_schema_element(&element.sql, sink);
    if (done.ok()) continue;
    if (const int32_t at = done.fields().position; at > 0)
      done = Status(done).with_position(at + element.position - 1);
    break;
  }
  settings_.rollback_to(mark);
  co_return done;
}

runtime::Task<Status> SessionImpl::create_schema_element(const std::string* sql, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const ParsedStatement parsed, parse_one(*sql, nullptr));
  AnalyzeContext context = analyze_context();
  CO_ASSIGN_OR_RETURN(const Statement bound, analyze_statement(parsed, context));
  context.catalog = nullptr;
  DdlContext c = ddl_context();
  const Status done = co_await ddl_in_block(&std::get<Ddl>(bound.body), &c);
  tell_notices(&c, sink);
  co_return done;
}

}  // namespace quorate::sql
