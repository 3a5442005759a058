#include "sql/catalog/locks/lock_lease.h"

#include <absl/cleanup/cleanup.h>

#include "base/archive.h"
#include "base/mark.h"
#include "base/shared.h"
#include "sql/catalog/catalog_store.h"

namespace quorate::sql::locks {

using runtime::Task;

void LockLease::note_doubt() {
  if (term_ != nullptr && term_->prolonged.exchange(false)) in_doubt_until_ = term_->expiry;
}

Task<Status> LockLease::renew(LeaseRow said) {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  const absl::Cleanup done = [this] { turn_.release(1); };
  if (ended_) co_return unavailable("the node is stopping");
  note_doubt();
  const bool had_one = term_ != nullptr;
  CO_RETURN_IF_ERROR(co_await write_row(said));
  if (had_one && term_ == nullptr) co_return co_await write_row(said);
  co_return Status();
}

// Forgets the lease instead, if it was ended.
Task<Status> LockLease::write_row(LeaseRow said) {
  if (id_ == LeaseId()) id_ = {node_.value, client_.now().packed};
  auto txn = client_.begin({});
  txn->begin_statement();
  const Bytes key = lease_key(id_);
  CO_ASSIGN_OR_RETURN(const range::RowSet row,
                      co_await catalog_store::get_row(txn.get(), key, txn::LockMode::kNone));
  if (term_ != nullptr && !row.present(0) && !client_.planted.has<"ended_lease_renewed">()) {
    MARK("sql: a node finds its lease on table locks ended");
    term_ = nullptr;
    id_ = {};
    co_return Status();
  }
  LeaseRow stored;
  if (row.present(0)) CO_RETURN_IF_ERROR(decode(row.value(0), stored));
  txn::CommitDeadline deadline;
  deadline.after = client_.now();
  const auto length = std::chrono::duration_cast<std::chrono::microseconds>(length_);
  said.expiry = std::max(stored.expiry, deadline.after.add_micros(length.count()));
  if (said.answer.lease != id_) said.answer = {.lease = id_};
  CO_RETURN_IF_ERROR(txn->put(key, encode(said), range::kAllColumns, row.ts(0)));
  txn->set_deadline(std::move(deadline));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  if (term_ == nullptr) {
    term_ = std::make_shared<LeaseTerm>();
    term_->id = id_;
  }
  store_shared(term_->expiry, said.expiry);
  co_return Status();
}

Task<Status> LockLease::end() {
  ended_ = true;
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  const absl::Cleanup done = [this] { turn_.release(1); };
  if (term_ == nullptr) co_return Status();
  note_doubt();
  store_shared(term_->expiry, Timestamp());
  if (in_doubt_until_ > client_.now()) co_return Status();
  const runtime::CancelToken never;
  const Result<bool> ended = co_await end_lease(&client_, id_, Timestamp::max(), never);
  co_return ended.status();
}

}  // namespace quorate::sql::locks
