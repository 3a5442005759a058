// Functions on transactions: their numbers (txn_status.h) and snapshots.
#include <fmt/format.h>

#include "sql/catalog/role.h"
#include "sql/context/change_recorder.h"
#include "sql/services/functions.h"
#include "sql/services/running_txns.h"
#include "sql/system/replication_slots.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Of a transaction that has asked for its number.
class TransactionNumber final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kTransactionNumber;
  explicit TransactionNumber(SessionContext& session) : s_(session), t_(session.transaction) {}

  // None after the transaction has begun again: the number's row is no longer locked.
  std::optional<uint64_t> xid() const {
    return t_.txn != nullptr && t_.txn->id() == owner_ ? xid_ : std::nullopt;
  }

  Task<Result<Datum>> take() {
    txn::Client* const client = &s_.node.client;
    txn::Transaction* locker = t_.txn.get();
    proxy_.reset();
    // A single statement that reads a replica fails here, and then runs again in the present.
    if (locker->read_only() && (t_.in_block() || !t_.modes.stale)) {
      proxy_ = client->begin({.isolation = txn::Isolation::kReadCommitted});
      proxy_->begin_statement();
      proxy_->set_cancel(s_.cancel);
      locker = proxy_.get();
    }
    uint64_t xid = 0;
    if (!t_.txn->read_only() && !client->planted.has<"number_not_listed">()) {
      CO_ASSIGN_OR_RETURN(entry_,
                          co_await list_as_running(client, locker, s_.state.about.pid, s_.cancel));
      xid = entry_->xid;
    } else {
      CO_ASSIGN_OR_RETURN(xid, co_await take_txn_number(client, locker));
    }
    owner_ = t_.txn->id();
    xid_ = xid;
    record_transaction_number(s_, xid);
    co_return Datum::of_int(static_cast<int64_t>(xid));
  }

  Task<Status> prepare(Timestamp*) override {
    const std::optional<uint64_t> own = xid();
    if (!own || proxy_ != nullptr) co_return Status();
    if (entry_) CO_RETURN_IF_ERROR(unlist_at_commit(t_.txn.get(), *entry_));
    co_return record_commit(t_.txn.get(), *own);
  }
  // Nobody but its own commit may decide a transaction that is in doubt.
  void note_outcome(const Status& outcome) override {
    if (xid() && (outcome.ok() || outcome.code() == StatusCode::kAmbiguous)) entry_.reset();
  }
  // If one of these writes fails, whoever asks next finds the number's row unlocked.
  Task<void> end(TransactionEnd how) override {
    txn::Client* const client = &s_.node.client;
    if (entry_) (void)co_await unlist_ended(client, *entry_, s_.cancel);
    if (proxy_ == nullptr) co_return;
    if (how.committed && xid_ && record_commit(proxy_.get(), *xid_).ok())
      (void)co_await client->commit_until_cancelled(std::move(proxy_), s_.cancel);
    else
      co_await proxy_->rollback();
  }

 private:
  SessionContext& s_;
  const TransactionState& t_;
  TxnId owner_;
  std::optional<uint64_t> xid_;
  std::optional<RunningEntry> entry_;
  std::unique_ptr<txn::Transaction> proxy_;  // locks and writes for a read-only transaction
};

// A transaction that never asks for its number has an xid in a stream that no snapshot can judge. A
// consumer that compared the two would drop changes without an error.
Task<Status> check_role_reads_no_stream(SessionContext* session) {
  const Oid login = session->state.about.role;
  const CatalogPtr catalog = session->present();
  const RolePtr role = catalog->publications().empty() ? nullptr : find_role(*catalog, login);
  if (role == nullptr || !(role->superuser || role->replication)) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto slots, co_await session->lists->replication_slots());
  for (const ReplicationSlot& slot : slots) {
    if (slot.database != session->state.own_database || !slot.holder || !slot.holder->stream ||
        slot.holder->stream->role != login)
      continue;
    co_return unimplemented("pg_current_snapshot() for a role that streams from a replication slot")
        .with_detail(fmt::format("The transaction IDs in the stream of slot \"{}\" cannot be "
                                 "compared with snapshots.",
                                 slot.name))
        .with_hint("If you do not compare them, let the stream use a role of its own.");
  }
  co_return Status();
}

// The snapshots that a transaction has asked for.
class TakenSnapshots final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kSnapshots;
  explicit TakenSnapshots(SessionContext& session) : s_(session), t_(session.transaction) {}
  bool has_work() const override { return false; }

  // A read may move the timestamp within a statement. All rows must be judged by one snapshot, and
  // an older one is safe. A later statement gets the snapshot of the rows that it reads.
  std::optional<Datum> current() const {
    const bool renewed = statement_ != t_.begun && moment_ != t_.txn->read_timestamp();
    return renewed ? std::nullopt : current_;
  }
  Task<Result<Datum>> read_current() {
    CO_RETURN_IF_ERROR(co_await check_role_reads_no_stream(&s_));
    const Timestamp moment = t_.txn->read_timestamp();
    CO_ASSIGN_OR_RETURN(const SnapshotValue snapshot,
                        co_await snapshot_at(&s_.node.client, moment, s_.cancel));
    moment_ = moment;
    statement_ = t_.begun;
    current_ = snapshot.datum().own();
    co_return *current_;
  }

  // The identifier is the snapshot's timestamp.
  Task<Result<Datum>> export_current() {
    txn::Transaction& txn = *t_.txn;
    // Another node's clock may be ahead, and the snapshot must have what has committed there.
    CO_RETURN_IF_ERROR(co_await txn.observe_all_nodes());
    const Timestamp moment = txn.read_timestamp();
    if (txn.isolation() == txn::Isolation::kReadCommitted) {
      if (!keeper_) keeper_ = s_.node.client.begin({.read_only = true, .as_of = moment});
    } else if (txn.read_only()) {
      txn.fix_read_timestamp();
    } else {
      t_.exported = true;
    }
    co_return Datum::of_bytes(fmt::format("{:016X}", moment.packed)).own();
  }

 private:
  SessionContext& s_;
  TransactionState& t_;
  std::optional<Datum> current_;
  Timestamp moment_;        // of current_
  uint64_t statement_ = 0;  // that read it
  // An open transaction keeps the versions of its time, but READ COMMITTED moves on.
  std::unique_ptr<txn::Transaction> keeper_;
};

std::optional<uint64_t> own_xid(const SessionContext& session) {
  const auto* number = session.transaction.participants.find<TransactionNumber>();
  return number != nullptr ? number->xid() : std::nullopt;
}

Status outside_of_transaction() { return internal_error("no transaction is open"); }

Result<Datum> current_xid(SessionServices& services, Args) {
  SessionContext& session = services.session;
  if (const auto xid = own_xid(session)) return Datum::of_int(static_cast<int64_t>(*xid));
  if (session.transaction.txn == nullptr) return outside_of_transaction();
  return session.await(session.transaction.participants.join<TransactionNumber>(session).take());
}

Result<Datum> xid_if_assigned(SessionServices& services, Args args) {
  const SessionContext& session = services.session;
  // In PostgreSQL the first write gives a transaction its number.
  const bool assigned =
      own_xid(session) || (session.transaction.txn != nullptr && session.transaction.has_writes());
  return assigned ? current_xid(services, args) : Datum::null();
}

Task<Result<Datum>> read_xact_status(SessionContext* session, uint64_t xid) {
  CO_ASSIGN_OR_RETURN(const std::string status,
                      co_await txn_status(&session->node.client, xid, session->cancel));
  co_return status.empty() ? Datum::null() : Datum::of_bytes(status).own();
}

Result<Datum> xact_status(SessionServices& services, Args args) {
  const auto xid = static_cast<uint64_t>(args[0].as_int());
  if (xid == 1 || xid == 2)
    return Datum::of_bytes("committed");  // reserved: "bootstrap" and "frozen"
  if (own_xid(services.session) == xid) return Datum::of_bytes("in progress");
  return services.session.await(read_xact_status(&services.session, xid));
}

Result<Datum> current_snapshot(SessionServices& services, Args) {
  SessionContext& session = services.session;
  if (session.transaction.txn == nullptr) return outside_of_transaction();
  auto& snapshots = session.transaction.participants.join<TakenSnapshots>(session);
  if (const std::optional<Datum> known = snapshots.current()) return *known;
  return session.await(snapshots.read_current());
}

Result<Datum> export_snapshot(SessionServices& services, Args) {
  SessionContext& session = services.session;
  TransactionState& t = session.transaction;
  if (t.txn == nullptr) return outside_of_transaction();
  // A follower read can no longer move to the present: others will read at its time.
  t.modes.stale = false;
  return session.await(t.participants.join<TakenSnapshots>(session).export_current());
}

constexpr FunctionInfo kTransactionFunctions[] = {
    waiting_function<current_xid>(2943, "txid_current", oid::kInt8, {},
                                  {.volatility = Volatility::kStable}),
    waiting_function<current_xid>(5059, "pg_current_xact_id", oid::kXid8, {},
                                  {.volatility = Volatility::kStable}),
    waiting_function<xid_if_assigned>(3348, "txid_current_if_assigned", oid::kInt8, {},
                                      {.volatility = Volatility::kStable}),
    waiting_function<xid_if_assigned>(5060, "pg_current_xact_id_if_assigned", oid::kXid8, {},
                                      {.volatility = Volatility::kStable}),
    waiting_function<xact_status>(3360, "txid_status", oid::kText, {oid::kInt8}),
    waiting_function<xact_status>(5066, "pg_xact_status", oid::kText, {oid::kXid8}),
    waiting_function<current_snapshot>(2944, "txid_current_snapshot", oid::kTxidSnapshot, {},
                                       {.volatility = Volatility::kStable}),
    waiting_function<current_snapshot>(5061, "pg_current_snapshot", oid::kPgSnapshot, {},
                                       {.volatility = Volatility::kStable}),
    waiting_function<export_snapshot>(3809, "pg_export_snapshot", oid::kText, {}),
};

}  // namespace

std::span<const FunctionInfo> transaction_functions() { return kTransactionFunctions; }

}  // namespace quorate::sql
