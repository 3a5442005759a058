#include "sql/routine/vector_trigger.h"

#include "fmt/format.h"
#include "sql/system/names.h"
#include "values/search/document.h"

namespace quorate::sql::routine {
namespace {

Status check_vector_trigger(const TriggerCall& call) {
  const TriggerDescriptor& t = *call.trigger;
  const char* fault = !t.for_each_row                       ? "must be fired for row"
                      : t.timing != TriggerTiming::kBefore  ? "must be fired BEFORE event"
                      : call.event == TriggerEvent::kDelete ? "must be fired for INSERT or UPDATE"
                      : t.arguments.size() < 3
                          ? "arguments must be tsvector_field, ts_config, text_field1, ...)"
                          : nullptr;
  if (fault == nullptr) return {};
  return invalid_argument(fmt::format("tsvector_update_trigger: {}", fault),
                          sqlstate::kTriggerProtocolViolated);
}

// Its place in a row. `role` names it in the error.
Result<size_t> argument_column(const TriggerCall& call, size_t argument, Oid type,
                               std::string_view role) {
  const std::string_view name = call.trigger->arguments[argument];
  const ColumnDescriptor* column = call.table->column(name);
  if (column == nullptr)
    return not_found(fmt::format("{} \"{}\" does not exist", role, name),
                     sqlstate::kUndefinedColumn);
  const Oid has = stored_as(column->type.oid);
  const std::optional<CastPath> cast = find_cast(has, type, CastContext::kImplicit);
  if (has != type && (!cast || (!cast->binary() && cast->cast.method != 'b')))
    return invalid_argument(fmt::format("column \"{}\" is not of {} type", name,
                                        type == oid::kText ? "a character" : type_info(type).name),
                            sqlstate::kDatatypeMismatch);
  return static_cast<size_t>(column - call.table->columns.data());
}

Result<Oid> trigger_configuration(const IoContext& io, const TriggerCall& call) {
  const std::string& name = call.trigger->arguments[1];
  if (call.trigger->function == kUpdateVectorByColumn) {
    ASSIGN_OR_RETURN(const size_t at,
                     argument_column(call, 1, oid::kRegconfig, "configuration column"));
    if (!call.new_row[at].is_null()) return static_cast<Oid>(call.new_row[at].as_int());
    return invalid_argument("configuration column \"" + name + "\" must not be null",
                            sqlstate::kNullValueNotAllowed);
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> parts, system::split_name(name));
  if (parts.size() < 2)
    return invalid_argument("text search configuration name \"" + name +
                            "\" must be schema-qualified");
  return io.catalog->resolve(oid::kRegconfig, name);
}

}  // namespace

Status update_vector(EvalContext& eval, Alphabet alphabet, const TriggerCall& call,
                     std::span<Datum> row) {
  RETURN_IF_ERROR(check_vector_trigger(call));
  ASSIGN_OR_RETURN(const size_t target,
                   argument_column(call, 0, oid::kTsvector, "tsvector column"));
  ASSIGN_OR_RETURN(const Oid oid, trigger_configuration(eval.io, call));
  ASSIGN_OR_RETURN(search::Configuration configuration,
                   search::Configuration::open(oid, eval.io, alphabet));
  std::vector<size_t> sources;
  bool needed = call.event == TriggerEvent::kInsert;
  for (size_t i = 2; i < call.trigger->arguments.size(); ++i) {
    ASSIGN_OR_RETURN(sources.emplace_back(), argument_column(call, i, oid::kText, "column"));
    needed |= call.assigned->contains(call.table->columns[sources.back()].id);
  }
  if (!needed) return {};
  search::Words words(eval, configuration);
  search::VectorBuilder vector;
  for (const size_t at : sources) words.add_to(vector, row[at].as_bytes());
  ASSIGN_OR_RETURN(row[target], vector.finish());
  return {};
}

}  // namespace quorate::sql::routine
