// What is undone in the session when a statement starts over (sql/exec/execution.h).
#include "sql/session/routine_host.h"

namespace quorate::sql {

SessionEffects::Mark SessionImpl::RoutineHost::mark_effects() const {
  const notify::SessionChannels::Mark channels = s_.world_.channels.mark();
  // Changes when a cursor is opened, moved or closed, but not by one that has come and gone.
  size_t cursors = 0;
  for (const auto& [name, portal] : s_.portals_) cursors += portal->used_at.packed;
  return {.settings = s_.settings_.mark(),
          .notifications = channels.sent,
          .channels = channels.changes,
          .irreversible_calls = s_.world_.irreversible_calls,
          .schema_changes = s_.writer_ != nullptr ? s_.writer_->mark() + 1 : 0,
          .cursors = cursors};
}

bool SessionImpl::RoutineHost::can_undo_effects(const Mark& mark) const {
  const Mark now = mark_effects();
  return s_.txn_ != nullptr && now.irreversible_calls == mark.irreversible_calls &&
         now.schema_changes == mark.schema_changes && now.cursors == mark.cursors;
}

void SessionImpl::RoutineHost::undo_effects(const Mark& mark) {
  s_.eval_.journal.suspended = nullptr;
  s_.world_.settled();
  s_.world_.channels.rollback_to({mark.notifications, mark.channels});
  undo_settings(mark.settings);
  ++s_.measured_.cost.retries;
}

}  // namespace quorate::sql
