#include "sql/session/delegator.h"

#include "base/archive.h"
#include "base/mark.h"
#include "sql/catalog/index_keys.h"
#include "sql/context/change_recorder.h"
#include "sql/plan/nodes/write.h"
#include "sql/session/bound_value.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kBatchStatementsMax = 256, kBatchValueBytesMax = 256u << 10;
// A transaction that has done something costs more to lend, and a further trip for so many bytes.
constexpr uint64_t kLeastTrips = 2, kLeastTripsWithWork = 4, kLentBytesPerTrip = 8u << 10;
constexpr size_t kLentBytesMax = 1u << 20;
// A statement that computes for longer should use this node's processors.
constexpr int64_t kMicrosPerTripMax = 20'000, kDelegatedMicrosMax = 500'000;
constexpr int64_t kTripMicros = 1000;  // of its time here, which the other node would not need

class DelegatedExecution final : public Execution {
 public:
  DelegatedExecution(DelegatedResult result, Status error, ResultSink* sink)
      : result_(std::move(result)), error_(std::move(error)), sink_(sink) {}

  Task<Status> next(RowBatch* out) override {
    for (const auto& [severity, notice] : std::exchange(result_.notices, {}))
      if (sink_ != nullptr) sink_->notice(severity, notice);
    out->reset(result_.width);
    for (; result_.rows > 0 && !out->full(); --result_.rows) {
      for (Datum& value : out->add())
        if (!take_value(&rest_, &value)) co_return internal_error("a delegate's rows are damaged");
    }
    co_return out->rows() > 0 ? Status() : error_;
  }
  bool finished() const override { return false; }
  uint64_t rows_affected() const override { return result_.rows_affected; }
  const std::map<const PlanNode*, NodeCounters>& counters() const override { return counters_; }
  uint32_t width() const { return result_.width; }

 private:
  DelegatedResult result_;
  BytesView rest_ = result_.values;
  const Status error_;
  ResultSink* const sink_;
  const std::map<const PlanNode*, NodeCounters> counters_;
};

bool can_be_sent(const CachedStatement& statement) {
  return statement.plan != nullptr && statement.parsed && !statement.only_verifies &&
         statement.parsed.as_of().empty() && statement.parsed.text().size() < kBatchValueBytesMax;
}

// A trigger that fires after each row is there to run statements, and these can't share requests. More
// rows than so many would outgrow a delegate.
uint64_t foreseen_trips(const Plan& plan) {
  constexpr double kRowsLeast = 8, kRowsMax = 20'000;
  const TableWrite* const write = plan.calls_routines ? written_by(*plan.root) : nullptr;
  const auto follows_rows = [](const TriggerStep& step) {
    return step.trigger->for_each_row && step.trigger->timing == TriggerTiming::kAfter;
  };
  if (write == nullptr || std::ranges::none_of(write->triggers, follows_rows)) return 0;
  // If the delegate declined, the new rows would not get the numbers that a script expects.
  const auto is_numbered = [](const ColumnDescriptor& c) {
    return c.identity != Identity::kNone || c.default_sql.find("nextval") != std::string::npos;
  };
  const bool inserts = plan.command == Command::kInsert || plan.command == Command::kMerge;
  if (inserts && std::ranges::any_of(write->table->columns, is_numbered)) return 0;
  const double rows = plan.root->children[0]->rows;
  return rows >= kRowsLeast && rows <= kRowsMax ? static_cast<uint64_t>(rows) : 0;
}

size_t bytes_of_values(std::span<const Datum> values) {
  size_t bytes = 0;
  for (const Datum& value : values) bytes += value.byte_size();
  return bytes;
}

}  // namespace

// --- choosing ---

// That a delegation must save.
uint64_t Delegator::least_trips() const {
  const txn::Transaction* const txn = s_.transaction.txn.get();
  const size_t bytes = txn != nullptr ? txn->bytes_to_lend().value_or(SIZE_MAX) : 0;
  if (bytes > kLentBytesMax) return UINT64_MAX;
  return bytes == 0 ? kLeastTrips : kLeastTripsWithWork + bytes / kLentBytesPerTrip;
}

bool Delegator::may_delegate(const Invocation& r) {
  if (s_.in_routine()) return false;
  if (!s_.transaction.delegated.empty()) return true;
  const uint64_t foreseen = foreseen_trips(*r.statement->plan);
  if (hints_.empty() && foreseen == 0) return false;
  if (looked_at_ > 0) --looked_at_;
  const uint64_t query_id = s_.meter.key().query_id;
  const DelegationHints::Hint* const hint = hints_.find(query_id);
  const uint64_t trips = hint != nullptr ? hint->trips : hints_.knows(query_id) ? 0 : foreseen;
  // A command may run plans of its own making.
  if (trips == 0 || r.statement->query_id != query_id) return false;
  const bool has_more =
      !r.commits && looked_at_ == 0 && (r.extended ? r.sink->has_upcoming() : !r.following.empty());
  return trips + (has_more ? kBatchStatementsMax : 0) >= least_trips() && is_session_plain() &&
         can_be_sent(*r.statement) && bytes_of_values(r.params) < kBatchValueBytesMax;
}

// Whether a request can carry all that a statement may depend on.
bool Delegator::is_session_plain() const {
  const TransactionState& t = s_.transaction;
  const SessionState& state = s_.state;
  const DeferredChecks::Modes modes = t.deferred.mark().modes;
  return s_.settings.typed().delegate && s_.node.client.active(kDelegation) &&
         t.writer == nullptr && !t.modes.as_of && !t.exported && !t.catalog_unleased &&
         !t.locks.has_claims() && t.participants.empty() && t.deferred.empty() && !modes.all &&
         modes.named.empty() && s_.portals.open.empty() && s_.statement.hidden_indexes_of.empty() &&
         state.temporary_schema.empty() && !state.seeded && state.tid_aliases.empty() &&
         state.origin.name.empty();
}

void Delegator::foresee(const Plan& plan) {
  const uint64_t trips = foreseen_trips(plan);
  if (trips == 0) return;
  const Bytes first_key = primary_prefix(*written_by(*plan.root)->table);
  if (const NodeId peer = s_.transaction.txn->likely_peer(first_key))
    hints_.ran_here(s_.meter.key().query_id, {peer, trips}, s_.node.client.env().executor->now());
}

void Delegator::note_trips(uint64_t trips) {
  if ((trips == 0 && hints_.empty()) || s_.in_routine()) return;
  const txn::TxnStats stats = s_.transaction.txn->stats();
  if (trips > 0) {
    const int64_t micros = s_.clock_micros() - s_.meter.cost.began;
    const auto count = static_cast<int64_t>(trips);
    if (!stats.peer ||
        micros > std::min(kDelegatedMicrosMax + count * kTripMicros, count * kMicrosPerTripMax))
      trips = 0;
  }
  hints_.ran_here(s_.meter.key().query_id, {stats.peer, trips},
                  s_.node.client.env().executor->now());
}

void Delegator::Batch::add(const CachedStatement& statement, std::span<const Datum> params) {
  DelegatedStatement& sent = statements.emplace_back();
  for (const Datum& param : params) append_value(param, &sent.values);
  if (std::exchange(last, &statement) == &statement) return;
  sent.lifts = !statement.lifted.empty();
  sent.text = sent.lifts ? statement.parsed.source() : statement.parsed.text();
  if (sent.lifts) sent.baked = statement.baked;
  sent.types = statement.params;
  sent.is_repeated = statement.cacheable;
}

// False: the batch ends before this one.
bool Delegator::add_upcoming(const UpcomingStatement& next, StatementRef* unnamed, Batch* batch) {
  if (next.parsed) {
    PreparedStatement prepared;
    prepared.text = next.parsed->text;
    for (const Oid type : next.parsed->types)
      prepared.declared.push_back(Type{type == 0 ? oid::kUnknown : type, -1});
    if (!s_.preparer.find_prepared(&prepared)) return false;
    *unnamed = prepared.current;
  }
  const CachedStatement* statement = next.name.empty() ? unnamed->get() : nullptr;
  if (const auto found = s_.state.prepared.find(next.name);
      statement == nullptr && found != s_.state.prepared.end())
    statement = s_.preparer.current_now(*found->second);
  if (statement == nullptr || !can_be_sent(*statement) ||
      next.params.size() != statement->params.size() ||
      (next.limits_rows && statement->gives_rows()))
    return false;
  const DelegationHints::Hint* const hint = hints_.find(statement->query_id);
  if (hint != nullptr && hint->trips > 0 && hint->peer != batch->peer) return false;
  std::vector<Datum> params;
  for (size_t i = 0; i < next.params.size(); ++i) {
    Result<Datum> value = bound_value(statement->params[i], next.params[i], s_.eval.io);
    if (!value.ok()) return false;
    params.push_back(std::move(*value));
  }
  batch->add(*statement, params);
  batch->trips += hint != nullptr ? hint->trips : 0;
  return true;
}

// The statements that the client has already sent, as far as they belong to the same transaction.
void Delegator::add_following(const Invocation& r, Batch* batch) {
  for (const ParsedStatement& next : r.following) {
    if (batch->statements.size() == kBatchStatementsMax || !next.is_query() ||
        !next.as_of().empty() || next.text().size() > kBatchValueBytesMax / kBatchStatementsMax)
      return;
    batch->statements.push_back({.text = std::string(next.text())});
    ++batch->trips;
  }
  if (!r.extended) return;
  StatementRef unnamed;
  r.sink->each_upcoming([&](const UpcomingStatement& next) {
    return batch->statements.size() < kBatchStatementsMax && add_upcoming(next, &unnamed, batch);
  });
}

Task<Result<std::unique_ptr<Execution>>> Delegator::run(const Invocation* r) {
  TransactionState& t = s_.transaction;
  std::unique_ptr<Execution> none;
  if (t.delegated.empty()) {
    if (!hints_.knows(s_.meter.key().query_id)) foresee(*r->statement->plan);
    const DelegationHints::Hint* const hint = hints_.find(s_.meter.key().query_id);
    const bool has_newer_catalog = t.txn->isolation() != txn::Isolation::kReadCommitted &&
                                   t.catalog->published_at() > t.txn->read_timestamp();
    if (hint == nullptr || has_newer_catalog) co_return std::move(none);
    Batch batch{.peer = hint->peer, .trips = hint->trips, .statements = {}};
    batch.add(*r->statement, r->params);
    if (!r->commits && looked_at_ == 0) add_following(*r, &batch);
    const size_t count = batch.statements.size();
    const Plan& plan = *r->statement->plan;
    const bool only_reads = count == 1 && plan.read_only && !plan.calls_routines && !plan.waits &&
                            plan.lock == txn::LockMode::kNone;
    if (batch.trips >= least_trips())
      CO_RETURN_IF_ERROR(co_await delegate(std::move(batch), only_reads));
    if (t.delegated.empty()) {
      looked_at_ = std::max(looked_at_, count);
      co_return std::move(none);
    }
  }
  std::unique_ptr<Execution> results = std::move(t.delegated.back());
  t.delegated.pop_back();
  if (static_cast<DelegatedExecution&>(*results).width() != r->statement->plan->columns.size())
    co_return concurrent_schema_change();
  co_return std::move(results);
}

// --- the exchange ---

Bytes Delegator::make_request(std::vector<DelegatedStatement> statements) {
  if (std::exchange(settings_as_of_, s_.settings.changes()) != s_.settings.changes())
    settings_ = encode(s_.settings.differences());
  const TransactionState& t = s_.transaction;
  return encode(DelegateRequest{
      .database = s_.state.own_database,
      .oid_floor = s_.state.oid_floor,
      .login_role = s_.state.about.role,
      .database_name = s_.state.about.database,
      .user = s_.state.about.user,
      .pid = s_.state.about.pid,
      .settings = settings_,
      .catalog_version = t.catalog->version(),
      .transaction_micros = s_.eval.io.transaction_micros,
      .statement_micros = s_.eval.statement_micros,
      .read_only = t.is_read_only(),
      .state = {t.txn->image(txn::Share::kAll), services_.sequences.values(), t.unseen},
      .statements = std::move(statements)});
}

// Fills TransactionState::delegated, unless the statements must run here.
Task<Status> Delegator::delegate(Batch batch, bool only_reads) {
  MARK_IF(batch.statements.size() > 1, "sql: a pipeline is delegated");
  txn::Transaction& txn = *s_.transaction.txn;
  runtime::Executor& executor = *s_.node.client.env().executor;
  const uint64_t query_id = s_.meter.key().query_id, trips_before = txn.stats().remote_requests;
  const uint64_t claims = s_.node.catalog.claims()->sequence;
  const runtime::Instant asked = executor.now();
  const WaitScope wait(s_.statement.waiting, wait_event::kDelegate);
  Task<Result<Bytes>> call =
      s_.node.server->delegate(batch.peer, make_request(std::move(batch.statements)), s_.cancel);
  const Result<Bytes> reply = co_await call;
  if (reply.ok() && reply->empty()) co_return Status();
  Status done;
  if (DelegateAnswer answer; reply.ok() && decode(*reply, answer).ok())
    done = take_over(std::move(answer), claims);
  else if (!only_reads)
    done = txn.take_back({}, txn::Share::kLocks);
  txn.note_trip(txn::Trip::kDelegation, batch.peer, asked);
  const uint64_t trips = txn.stats().remote_requests - trips_before;
  const bool gained = !s_.transaction.delegated.empty() && (trips == 1 || 2 * trips <= batch.trips);
  hints_.ran_there(query_id, gained, executor.now());
  co_return s_.cancel.cancelled() ? s_.cancel.status() : done;
}

// The delegate has released its table locks. They count as held throughout if nobody has claimed
// a table or changed the catalog since (safety: lent-transaction).
bool Delegator::take_tables(TableUses tables, uint64_t claims) {
  if (!s_.versions.is_newest()) return false;
  tables = s_.transaction.locks.missing(tables);
  if (tables.empty()) return true;
  const auto is_quiet = [&] {
    const locks::ClaimsPtr& now = s_.node.catalog.claims();
    return now->sequence == claims && now->list.empty();
  };
  return is_quiet() && s_.tables.try_lock_late(std::move(tables)) && is_quiet() &&
         s_.versions.is_newest();
}

Status Delegator::take_over(DelegateAnswer answer, uint64_t claims) {
  TransactionState& t = s_.transaction;
  if (answer.state.txn.empty()) return Status();
  if (answer.declined || (answer.error.ok() && !take_tables(std::move(answer.tables), claims)))
    return t.txn->take_back(answer.state.txn, txn::Share::kLocks);
  if (answer.error.ok()) {
    MARK("sql: a statement has run on another node");
    RETURN_IF_ERROR(t.txn->take_back(answer.state.txn, txn::Share::kAll));
    RETURN_IF_ERROR(s_.tables.check_lease(t.txn->read_timestamp()));
    t.unseen = std::move(answer.state.unseen);
    s_.usage.add(answer.usage);
    for (const UsageRow& row : answer.usage)
      if (s_.usage.has_written(row.object)) note_unpublished_write(s_, row.object);
  } else if (t.txn->take_back(answer.state.txn, txn::Share::kFailure).ok() &&
             answer.error.code() == StatusCode::kAborted) {
    return Status();  // it only wants another plan or snapshot
  }
  services_.sequences.values() = std::move(answer.state.sequences);
  for (auto result = answer.results.rbegin(); result != answer.results.rend(); ++result)
    t.delegated.push_back(
        std::make_unique<DelegatedExecution>(std::move(*result), answer.error, s_.client));
  return Status();
}

}  // namespace quorate::sql
