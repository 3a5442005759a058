// The stored state of a sequence (sql/catalog/catalog_store.h), and the arithmetic on it.
//
// The row holds the last value that any node has reserved. It is read and written in transactions of
// its own, so a transaction that rolls back leaves a gap and nobody waits for anybody's end.
#pragma once

#include <optional>

#include "sql/catalog/catalog_store.h"
#include "txn/transaction.h"

namespace quorate::sql {

// The value after `state`, and how many of `*wanted` there are from it on; moves `state` to the
// last of them. 2200H at the end.
Result<int64_t> advance_sequence(const SequenceDescriptor& s, SequenceState* state,
                                 int64_t* wanted);
// 22003 for a value that setval() must refuse.
Status check_sequence_bounds(const SequenceDescriptor& s, int64_t value);

// How often a transaction on the row is repeated after a conflict.
inline constexpr int kSequenceAttemptsMax = 50;

struct SequenceRow {
  SequenceState state;
  Timestamp version;
  SequenceHolders holders;
  Timestamp holders_version;
};

std::unique_ptr<txn::Transaction> begin_sequence_txn(txn::Client& client,
                                                     const runtime::CancelToken& cancel,
                                                     std::optional<Timestamp> as_of = {});
// Fails with kNotFound if the sequence was dropped, or its creation has not committed.
runtime::Task<Result<SequenceRow>> read_sequence_row(txn::Transaction* txn, Oid sequence,
                                                     txn::LockMode lock);
Status write_sequence_state(txn::Transaction* txn, Oid sequence, const SequenceRow& row);
Status write_sequence_holders(txn::Transaction* txn, Oid sequence, const SequenceRow& row);

}  // namespace quorate::sql
