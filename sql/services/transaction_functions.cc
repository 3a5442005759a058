// Functions on transactions: their numbers (txn_status.h) and snapshots.
#include <fmt/format.h>

#include "sql/services/functions.h"
#include "sql/services/txn_status.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Of a transaction that has asked for its number.
class TransactionNumber final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kTransactionNumber;
  explicit TransactionNumber(const TransactionState& transaction) : t_(transaction) {}

  // None after the transaction has begun again: the number's row is no longer locked.
  std::optional<uint64_t> xid() const {
    return t_.txn != nullptr && t_.txn->id() == owner_ ? xid_ : std::nullopt;
  }
  void set(uint64_t xid) {
    owner_ = t_.txn->id();
    xid_ = xid;
  }
  Task<Status> prepare(Timestamp*) override {
    const std::optional<uint64_t> own = xid();
    co_return own ? record_commit(t_.txn.get(), *own) : Status();
  }

 private:
  const TransactionState& t_;
  TxnId owner_;
  std::optional<uint64_t> xid_;
};

std::optional<uint64_t> own_xid(const SessionContext& session) {
  const auto* number = session.transaction.participants.find<TransactionNumber>();
  return number != nullptr ? number->xid() : std::nullopt;
}

Task<Result<Datum>> take_xid(SessionContext* session) {
  TransactionState& t = session->transaction;
  if (t.txn == nullptr) co_return internal_error("no transaction is open");
  CO_ASSIGN_OR_RETURN(const uint64_t xid,
                      co_await take_txn_number(&session->node.client, t.txn.get()));
  t.participants.join<TransactionNumber>(t).set(xid);
  co_return Datum::of_int(static_cast<int64_t>(xid));
}

Result<Datum> current_xid(SessionServices& services, Args) {
  SessionContext& session = services.session;
  if (const auto xid = own_xid(session)) return Datum::of_int(static_cast<int64_t>(*xid));
  return session.await({"txid_current"}, take_xid(&session));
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
  return services.session.await({"pg_xact_status", xid}, read_xact_status(&services.session, xid));
}

// Another node's clock may be ahead, and the snapshot must have what has committed there.
Task<Result<Datum>> fix_snapshot(txn::Transaction* open) {
  CO_RETURN_IF_ERROR(co_await open->observe_all_nodes());
  open->fix_read_timestamp();
  co_return Datum::of_bytes(fmt::format("{:016X}", open->read_timestamp().packed)).own();
}

// A snapshot's identifier is its timestamp. The exporting transaction keeps its versions alive.
Result<Datum> export_snapshot(SessionServices& services, Args) {
  txn::Transaction* open = services.session.transaction.txn.get();
  if (open == nullptr || !open->read_only() ||
      open->isolation() == range::Isolation::kReadCommitted)
    return unimplemented("pg_export_snapshot() in a read-write or READ COMMITTED transaction")
        .with_hint("Use BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY.");
  // A follower read can no longer move to the present: others will read at its time.
  services.session.transaction.modes.stale = false;
  return services.session.await({"pg_export_snapshot"}, fix_snapshot(open));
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
    waiting_function<export_snapshot>(3809, "pg_export_snapshot", oid::kText, {}),
};

}  // namespace

std::span<const FunctionInfo> transaction_functions() { return kTransactionFunctions; }

}  // namespace quorate::sql
