#include "sql/exec/write/row_target.h"

#include "sql/exec/write/row_entries.h"
#include "sql/exec/write/statement_writes.h"

namespace quorate::sql {

// All partitions share one count, since the writer of each is made only when it is needed.
static Oid counted_as(const TableWrite& write) {
  const TableDescriptor& t = *write.table;
  return write.bound || write.partitions || !t.parents.empty() || !t.children.empty() ? 0 : t.oid;
}

RowTarget::RowTarget(StatementWrites& statement, const TableWrite& write, const RowTarget* first)
    : statement_(statement), context_(statement.context()), write_(write) {
  Routines* const routines = context_.routines;
  if (routines == nullptr) return;
  const bool counted = first != nullptr && counted_as(first->write_) == counted_as(write);
  if (routines->depth > 0 && !counted) ++routines->writers[counted_as(write)];
  if (!context_.calls_routines) return;
  writers_seen_ = counted ? first->writers_seen_ : routines->writers[counted_as(write)];
  triggers_ = std::make_unique<TableTriggers>(write, context_);
}

bool RowTarget::is_written_by_routine() const {
  return triggers_ && context_.routines->writers[counted_as(write_)] != writers_seen_;
}

bool RowTarget::may_lock_ahead(std::span<const uint32_t> assigned) const {
  return !triggers_ && context_.txn->stats().remote_requests > 0 &&
         may_change_keys(write_, assigned);
}

Result<bool> RowTarget::before_row(TriggerEvent event, Row old, std::span<Datum> row) {
  if (!triggers_) return true;
  ASSIGN_OR_RETURN(const bool kept, triggers_->before(event, old, row));
  statement_.set_skipped(!kept);
  return kept;
}

Status RowTarget::write_view(Row old, std::span<Datum> row) {
  return before_row(static_cast<TriggerEvent>(write_.events), old, row).status();
}

}  // namespace quorate::sql
