#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> CommandContext::finish(std::string tag) const {
  if (ends_transaction()) CO_RETURN_IF_ERROR(co_await session.block.commit_all());
  sink->complete(tag);
  co_return Status();
}

Status CommandContext::tell_rows(const std::vector<PlanColumn>& columns,
                                 const std::vector<std::vector<Datum>>& rows) const {
  RETURN_IF_ERROR(check_result_formats(formats.size(), columns.size()));
  ResultShape shape{.columns = columns, .formats = formats};
  if (describe) sink->describe(shape);
  RowBatch batch;
  batch.reset(static_cast<uint32_t>(columns.size()));
  for (const std::vector<Datum>& row : rows) std::copy(row.begin(), row.end(), batch.add().begin());
  return sink->add_rows(shape, batch, 0, batch.rows(), session.eval.io);
}

PlanColumn text_column(std::string name) {
  return {.name = std::move(name), .type = Type{oid::kText, -1}};
}

}  // namespace quorate::sql::commands
