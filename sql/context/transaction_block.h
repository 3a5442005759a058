// A session's transaction from its first statement to its end.
//
// The first statement that needs one begins a transaction of txn/.
//
// COMMIT, in this order:                      The end, committed or not:
//
//   1. cursors WITH HOLD read their rest        1. the trace is told
//   2. deferred triggers and checks             2. portals close, settings stay or are undone
//   3. Participant::before_commit()             3. table locks go, and TransactionState
//   4. the catalog's deadline, or its change    4. other nodes hear of the schema change
//   5. Participant::prepare()                   5. Participant::end()
//   6. the commit of txn/
#pragma once

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

// 25P02.
Status in_failed_block();
// 25P01.
Status outside_of_block(std::string_view what);

class TransactionBlock {
 public:
  TransactionBlock(SessionContext& session, TransactionState& state) : s_(session), t_(state) {}
  TransactionBlock(const TransactionBlock&) = delete;

  // Begins the transaction of txn/ unless it is open, and sees that the catalog fits it.
  runtime::Task<Status> need_txn();
  // In its place, for a delegate.
  Status borrow_txn(BytesView image);
  // Before each statement that reads or writes; after need_txn().
  void begin_statement();
  // A statement has succeeded whose results the client may see. The transaction can't start over.
  void end_statement();
  // Makes the statement part of a transaction that lasts until the end of its text, or until Sync.
  void begin_implicit();
  // BEGIN. What an implicit transaction has done becomes part of the block.
  void begin_explicit();
  Status set_modes(const TransactionModes& modes);
  // Before a setting changes: a new default is for later transactions.
  void fix_modes();
  // Brings the settings that tell of the transaction up to date.
  void show_modes();
  runtime::Task<Status> renew_snapshot();

  // --- savepoints; `index` is in TransactionState::savepoints ---
  runtime::Task<Status> add_savepoint(std::string name);
  void release_savepoint(size_t index);
  runtime::Task<Status> rollback_to_savepoint(size_t index);

  // --- the end ---
  // Commits what is open and leaves the session idle, whatever comes of it.
  runtime::Task<Status> commit_all();
  // The commit alone. The state stays until end_transaction().
  runtime::Task<Status> commit_txn();
  runtime::Task<void> end_transaction(bool committed);
  // commit_all() of a block that has only read, without a wait. False: nothing has been done. Else
  // call end_in_place().
  bool commit_in_place();
  void end_in_place();
  runtime::Task<void> rollback_all();
  // After an error of a statement.
  runtime::Task<void> failed();

  // Who or what was last in the way of a transaction. Forgets it.
  txn::Obstacle take_obstacle() { return std::exchange(obstacle_, {}); }
  // Whether the last transaction that failed was a block at a level that its client did not choose,
  // above READ COMMITTED. Forgets it.
  bool take_unchosen_level() { return std::exchange(unchosen_level_, false); }

 private:
  Status check_modes(const TransactionModes& modes) const;
  // What is left to do when the state is gone.
  struct Ended {
    Participants participants;
    TransactionEnd how;
    uint64_t published = 0;  // its version of the catalog
    bool concerns_others = false;
    std::shared_ptr<runtime::Event> claims_gone;
  };
  Ended forget_transaction(bool committed);
  void forget_statements_of(const TransactionEnd& how);
  runtime::Task<Status> seal(txn::CommitDeadline* deadline);
  runtime::Task<void> publish(Ended* ended);
  void pass_on(Participants participants);
  void note_failure();
  void restore_read_only(const Savepoint& savepoint);

  SessionContext& s_;
  TransactionState& t_;
  txn::Obstacle obstacle_;  // outlives the transaction: its error is explained after the rollback
  bool unchosen_level_ = false;
};

}  // namespace quorate::sql
