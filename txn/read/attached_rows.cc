#include "txn/read/attached_rows.h"

#include "txn/txn_state.h"

namespace quorate::txn {

Status attached_is_read_only() {
  return failed_precondition("cannot change or lock the rows of an attached backup",
                             sqlstate::kReadOnlySqlTransaction);
}

runtime::Task<Result<range::RowSet>> read_attached(AttachedRows* attached, TxnState* state,
                                                   AttachedRead request, range::LockMode lock,
                                                   KeySpan* rest, runtime::CancelToken cancel) {
  if (lock != LockMode::kNone) co_return attached_is_read_only();
  CO_RETURN_IF_ERROR(state->usable(false));
  if (attached == nullptr) co_return unimplemented("an attached backup on this server");
  request.as_of = state->options.as_of;
  auto reading = attached->read(std::move(request), std::move(cancel));
  CO_ASSIGN_OR_RETURN(AttachedAnswer answer, co_await reading);
  if (rest != nullptr) *rest = std::move(answer.rest);
  co_return std::move(answer.rows);
}

}  // namespace quorate::txn
