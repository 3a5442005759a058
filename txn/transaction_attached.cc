// How a transaction reads the tables of attached backups (txn/attached_rows.h).
#include "txn/transaction_impl.h"

namespace quorate::txn {

Status TransactionImpl::may_write(BytesView key) {
  if (!is_attached_key(key)) return usable(true);
  return failed_precondition("cannot change or lock the rows of an attached backup",
                             sqlstate::kReadOnlySqlTransaction);
}

runtime::Task<Result<range::RowSet>> TransactionImpl::read_attached(AttachedRead request,
                                                                    LockMode lock, KeySpan* rest) {
  if (lock != LockMode::kNone)
    CO_RETURN_IF_ERROR(may_write(request.keys.empty() ? request.span.start : request.keys[0]));
  CO_RETURN_IF_ERROR(usable(false));
  AttachedRows* const attached = channel_.node().attached;
  if (attached == nullptr) co_return unimplemented("an attached backup on this server");
  request.as_of = options_.as_of;
  auto reading = attached->read(std::move(request), channel_.token);
  CO_ASSIGN_OR_RETURN(AttachedAnswer answer, co_await reading);
  if (rest != nullptr) *rest = std::move(answer.rest);
  co_return std::move(answer.rows);
}

}  // namespace quorate::txn
