// What a transaction may still do: its options, its phase and the error that has ended its work.
//
//            begin              kAborted
//   (new) ---------> kOpen ---------------> kFailed
//                     ^  |   rollback_to()   |  |
//                     |  |<------------------'  |
//                     |  |commit()              | restart(): a new id, the old `began`
//                     |  v                      |
//                     | kCommitting --refused-->'
//                     |  |    '--unknown--> kEnded (08007)
//                     |  '--ok--> kEnded
//                     '--- restart()            rollback() from kOpen and kFailed --> kEnded
#pragma once

#include "txn/node_parts.h"
#include "txn/transaction.h"

namespace quorate::txn {

class TxnState {
 public:
  enum class Phase : uint8_t { kOpen, kFailed, kCommitting, kEnded };

  TxnState(NodeParts& node, TxnOptions with);
  TxnState(const TxnState&) = delete;

  TxnOptions options;
  Admission::Ticket ticket;
  uint64_t clock_era = 0;  // of the clock that the read timestamp was taken from

  bool is_serializable() const { return options.isolation == Isolation::kSerializable; }
  bool is_read_committed() const { return options.isolation == Isolation::kReadCommitted; }
  bool is(Phase phase) const { return phase_ == phase; }
  const Status& failure() const { return failure_; }

  // Ok if the transaction can read, or also write and lock.
  Status usable(bool writes);
  // Returns `status`. If it is kAborted, the transaction has failed.
  Status fail(Status status);
  // The transaction has failed, whatever the kind of error.
  Status fail_commit(Status status);
  void reopen();
  void enter(Phase phase) { phase_ = phase; }

 private:
  NodeParts& node_;
  Phase phase_ = Phase::kOpen;
  Status failure_;
};

}  // namespace quorate::txn
