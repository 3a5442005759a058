#include "sql/services/session_sequences.h"

#include "sql/catalog/database_catalog.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/exec/row_group.h"
#include "sql/services/functions.h"
#include "sql/services/ordered_sequences.h"
#include "values/functions/row_list.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// What the session knows of sequences that were rolled back would apply to the next with their ids.
class NewSequences final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kSequences;
  explicit NewSequences(SessionSequences& sequences) : sequences_(sequences) {}

  Task<void> end(TransactionEnd how) override {
    for (const Oid oid : how.undone) sequences_.forget(oid);
    co_return;
  }

 private:
  SessionSequences& sequences_;
};

constexpr size_t kKeptSequenceLocksMax = 1024;

// The values of ordered sequences that were drawn for the rows of a RowGroup.
class GroupValues final : public RowGroup::Values {
 public:
  using Drawn = OrderedSequences::Drawn;
  GroupValues(OrderedSequences& node, runtime::Executor& executor)
      : node_(node), executor_(executor) {}
  ~GroupValues() override {
    for (const auto& [sequence, kept] : kept_)
      if (kept.rest.values.count > 0) node_.give_back(executor_, sequence, kept.rest);
  }

  // Null if the session evaluates a single row.
  static GroupValues* of(SessionContext& session, OrderedSequences& node) {
    RowGroup* const group = session.runner.row_group;
    if (group == nullptr || group->rows == 1) return nullptr;
    if (group->values == nullptr)
      group->values = std::make_unique<GroupValues>(node, *session.node.client.env().executor);
    auto* const values = static_cast<GroupValues*>(group->values.get());
    values->rows_ = static_cast<int64_t>(group->rows);
    values->spans_calls_ = group->spans_calls;
    return values;
  }

  // How many values to draw. Where the number of rows is unknown, each request doubles the total.
  int64_t wanted(Oid sequence) {
    const int64_t drawn = kept_[sequence].drawn;
    const int64_t count = spans_calls_                      ? wanted_by_calls(drawn)
                          : rows_ != RowGroup::kUnknownRows ? rows_ - drawn % rows_
                                                            : drawn;
    return std::clamp<int64_t>(count, 1, OrderedSequences::kDrawMax);
  }
  // Gives the first of the values, and keeps the others.
  int64_t keep(const SequenceDescriptor& s, const Drawn& drawn) {
    Kept& kept = kept_[s.oid];
    kept = {.rest = drawn, .increment = s.increment, .drawn = kept.drawn + drawn.values.count};
    return *pop(s.oid);
  }
  std::optional<int64_t> pop(Oid sequence) {
    Kept& kept = kept_[sequence];
    SequenceValues& rest = kept.rest.values;
    if (rest.count == 0) return std::nullopt;
    return static_cast<int64_t>(rest.last - __int128{--rest.count} * kept.increment);
  }

 private:
  // Values that stay unused may become a gap, so only many rows or many calls draw ahead.
  int64_t wanted_by_calls(int64_t drawn) const {
    constexpr int64_t kManyRows = 64, kSingleDraws = 16;
    if (rows_ > kManyRows && drawn < rows_) return rows_ - drawn;
    return drawn < kSingleDraws ? 1 : 3 * drawn;
  }

  struct Kept {
    Drawn rest;
    int64_t increment = 0;
    int64_t drawn = 0;  // how many values the group has drawn in all
  };
  OrderedSequences& node_;
  runtime::Executor& executor_;
  int64_t rows_ = 0;
  bool spans_calls_ = false;
  std::map<Oid, Kept> kept_;
};

}  // namespace

Result<SequencePtr> SessionSequences::sequence(Oid oid) const {
  SequencePtr s = s_.transaction.visible != nullptr
                      ? DatabaseCatalog(*s_.transaction.visible, s_.state.database).sequence(oid)
                      : nullptr;
  if (s != nullptr) return s;
  TablePtr t = s_.transaction.visible != nullptr
                   ? DatabaseCatalog(*s_.transaction.visible, s_.state.database).table(oid)
                   : nullptr;
  if (t != nullptr)
    return Status(StatusCode::kInvalidArgument, sqlstate::kWrongObjectType,
                  "\"" + t->name + "\" is not a sequence");
  return not_found("could not open relation with OID " + std::to_string(oid),
                   sqlstate::kUndefinedTable);
}

SequenceState* SessionSequences::own_sequence(Oid oid) const {
  return s_.transaction.writer != nullptr ? s_.transaction.writer->own_sequence(oid) : nullptr;
}

Status SessionSequences::check_writable(const SequenceDescriptor& s,
                                        std::string_view function) const {
  if (!s_.transaction.is_read_only() || is_temporary_schema(*s_.transaction.visible, s.schema))
    return Status();
  return failed_precondition(
      "cannot execute " + std::string(function) + "() in a read-only transaction",
      sqlstate::kReadOnlySqlTransaction);
}

void SessionSequences::note(Oid sequence, int64_t value) {
  if (s_.transaction.writer != nullptr) s_.transaction.participants.join<NewSequences>(*this);
  values_.current[sequence] = value;
}

void SessionSequences::note_block(Oid sequence, const OrderedSequences::Drawn& drawn) {
  if (!drawn_) return;
  OrderedSequences::Drawn& run = (*drawn_)[sequence];
  if (run.server != drawn.server || run.values.version != drawn.values.version)
    run = {drawn.server, {.version = drawn.values.version}};
}

void SessionSequences::note_drawn(const SequenceDescriptor& s, int64_t value) {
  if (!drawn_) return;
  SequenceValues& run = (*drawn_)[s.oid].values;
  run.count = __int128{run.last} + s.increment == value ? run.count + 1 : 1;
  run.last = value;
}

void SessionSequences::give_back_drawn() {
  for (const auto& [sequence, run] : *drawn_)
    node_.ordered().give_back(*s_.node.client.env().executor, sequence, run);
  drawn_.reset();
}

void SessionSequences::forget(Oid sequence) {
  values_.current.erase(sequence);
  if (values_.last && values_.last->first == sequence) values_.last.reset();
}

// --- locks (safety: sequence-locked) ---

const TableUsesPtr& SessionSequences::lock_of(Oid sequence) {
  if (locks_.size() > kKeptSequenceLocksMax) locks_.clear();
  TableUsesPtr& lock = locks_[sequence];
  if (lock == nullptr)
    lock = std::make_shared<const TableUses>(1, TableUse{sequence, TableMode::kRowExclusive});
  return lock;
}

// The statement's catalog may be older than the lock.
Result<SequencePtr> SessionSequences::newest_definition(SequencePtr s) const {
  const TransactionState& t = s_.transaction;
  const CatalogData* const newest = s_.node.catalog.newest();
  if (t.visible.get() == newest) return s;
  if (t.writer != nullptr &&
      t.writer->data().sequence(s->oid) != t.writer->published().sequence(s->oid))
    return s;
  if (SequencePtr now = newest->sequence(s->oid)) return now;
  return not_found("could not open relation with OID " + std::to_string(s->oid),
                   sqlstate::kUndefinedTable);
}

Task<Result<SequencePtr>> SessionSequences::lock(SequencePtr s) {
  const TableUsesPtr lock = lock_of(s->oid);
  CO_RETURN_IF_ERROR(co_await s_.tables.lock_sequence(lock));
  co_return newest_definition(std::move(s));
}

// --- values ---

Result<std::optional<int64_t>> SessionSequences::try_take(const SequencePtr& seen) {
  // Routines draw ahead only to save round trips.
  const bool draws_singly =
      RowGroup::is_in_calls(&s_.runner.row_group) && s_.runner.row_group->values == nullptr;
  GroupValues* const group = SequenceCache::is_ordered(*seen) && !draws_singly
                                 ? GroupValues::of(s_, node_.ordered())
                                 : nullptr;
  if (const std::optional<int64_t> kept = group != nullptr ? group->pop(seen->oid) : std::nullopt)
    return kept;
  const std::optional<int64_t> none;
  if (!s_.tables.try_lock_sequence(lock_of(seen->oid))) return none;
  ASSIGN_OR_RETURN(const SequencePtr s, newest_definition(seen));
  if (!SequenceCache::is_ordered(*s)) return node_.next(*s, s_.node.catalog.newest()->version());
  const int64_t count = group != nullptr ? group->wanted(s->oid) : 1;
  const auto drawn = node_.ordered().try_draw(s_.node.client, *s, count);
  if (!drawn) return none;
  note_block(s->oid, *drawn);
  return std::optional(group != nullptr ? group->keep(*s, *drawn) : drawn->values.last);
}

Result<int64_t> SessionSequences::next_value(Oid oid) {
  ASSIGN_OR_RETURN(const SequencePtr s, sequence(oid));
  RETURN_IF_ERROR(check_writable(*s, "nextval"));
  // A session's values rise only if they come from one node's cache.
  if (!SequenceCache::is_ordered(*s)) RETURN_IF_ERROR(s_.require_own_session());
  std::optional<int64_t> v;
  if (SequenceState* const own = own_sequence(oid)) {
    int64_t one = 1;
    ASSIGN_OR_RETURN(v, advance_sequence(*s, own, &one));
  } else {
    ASSIGN_OR_RETURN(v, try_take(s));
  }
  if (!v) {
    ASSIGN_OR_RETURN(v, s_.await_in_group(take(s)));
  }
  note(oid, *v);
  note_drawn(*s, *v);
  values_.last = {oid, *v};
  return *v;
}

Task<Result<int64_t>> SessionSequences::take(SequencePtr seen) {
  CO_ASSIGN_OR_RETURN(const SequencePtr s, co_await lock(seen));
  int64_t value = 0;
  if (SequenceCache::is_ordered(*s)) {
    OrderedSequences& ordered = node_.ordered();
    GroupValues* const group =
        SequenceCache::is_ordered(*seen) ? GroupValues::of(s_, ordered) : nullptr;
    const int64_t count = group != nullptr ? group->wanted(s->oid) : 1;
    runtime::Executor& executor = *s_.node.client.env().executor;
    const runtime::Instant asked = executor.now();
    CO_ASSIGN_OR_RETURN(const OrderedSequences::Drawn drawn,
                        co_await ordered.draw(executor, s, count, s_.cancel));
    if (s_.transaction.txn != nullptr && drawn.server && drawn.server != s_.node.catalog.node())
      s_.transaction.txn->note_trip(txn::Trip::kSequence, drawn.server, asked);
    note_block(s->oid, drawn);
    value = group != nullptr ? group->keep(*s, drawn) : drawn.values.last;
  } else {
    const uint64_t version = s_.node.catalog.newest()->version();
    CO_ASSIGN_OR_RETURN(value, co_await node_.take(s, version, s_.cancel));
  }
  // The value counts only if the lock has lasted through the wait.
  CO_RETURN_IF_ERROR(co_await s_.tables.confirm_lease());
  co_return value;
}

Result<int64_t> SessionSequences::setval(Oid oid, int64_t value, bool is_called) {
  ASSIGN_OR_RETURN(const SequencePtr s, sequence(oid));
  RETURN_IF_ERROR(s_.require(oid, privilege::kUpdate));
  RETURN_IF_ERROR(check_writable(*s, "setval"));
  if (SequenceState* const own = own_sequence(oid)) {
    RETURN_IF_ERROR(check_sequence_bounds(*s, value));
    *own = {.last_value = value, .is_called = is_called};
  } else {
    RETURN_IF_ERROR(s_.await(set(s, value, is_called)));
  }
  if (is_called) note(oid, value);
  return value;
}

Task<Status> SessionSequences::set(SequencePtr s, int64_t value, bool is_called) {
  CO_ASSIGN_OR_RETURN(s, co_await lock(s));
  co_return co_await node_.set(s, value, is_called, s_.cancel);
}

Result<int64_t> SessionSequences::currval(Oid oid) const {
  ASSIGN_OR_RETURN(SequencePtr s, sequence(oid));
  RETURN_IF_ERROR(s_.require(oid, privilege::kUsage | privilege::kSelect));
  auto it = values_.current.find(oid);
  if (it == values_.current.end())
    return failed_precondition("currval of sequence \"" + s->name +
                               "\" is not yet defined in this session");
  return it->second;
}

Result<int64_t> SessionSequences::lastval() const {
  if (!values_.last || !sequence(values_.last->first).ok())
    return failed_precondition("lastval is not yet defined in this session");
  RETURN_IF_ERROR(s_.require(values_.last->first, privilege::kUsage | privilege::kSelect));
  // As in PostgreSQL: currval's value, where setval has changed it since.
  auto it = values_.current.find(values_.last->first);
  return it != values_.current.end() ? it->second : values_.last->second;
}

Task<Result<SequenceState>> SessionSequences::sequence_state(SequencePtr s) {
  if (const SequenceState* const own = own_sequence(s->oid)) co_return *own;
  TransactionState& t = s_.transaction;
  std::optional<Timestamp> as_of = t.modes.as_of;
  // A dump. The sequence must not be behind the rows that it will read.
  if (t.locked_by_name && t.shows_snapshot_catalog() && t.snapshot_catalog.last_read() != nullptr) {
    CO_RETURN_IF_ERROR(
        co_await t.snapshot_catalog.count_locked_tables(t.txn.get(), &t.locks.holder()));
    as_of = t.txn->read_timestamp();
  }
  co_return co_await node_.state(s, as_of, s_.cancel);
}

Task<void> SessionSequences::give_back(SequencePtr s) {
  if (own_sequence(s->oid) == nullptr) (void)co_await node_.give_back(s, s_.cancel);
}

Task<Result<int64_t>> SessionSequences::settle_sequence(SequencePtr s) {
  co_await give_back(s);
  CO_ASSIGN_OR_RETURN(const SequenceState state, co_await sequence_state(s));
  co_return state.last_value;
}

// --- functions ---

namespace {

Result<Datum> as_bigint(const Result<int64_t>& value) {
  if (!value.ok()) return value.status();
  return Datum::of_int(*value);
}
Oid sequence_in(Args args) { return static_cast<Oid>(args[0].as_int()); }

Result<Datum> nextval(SessionServices& services, Args args) {
  RETURN_IF_ERROR(
      services.session.require(sequence_in(args), privilege::kUsage | privilege::kUpdate));
  return as_bigint(services.sequences.next_value(sequence_in(args)));
}
Result<Datum> currval(SessionServices& services, Args args) {
  return as_bigint(services.sequences.currval(sequence_in(args)));
}
Result<Datum> lastval(SessionServices& services, Args) {
  return as_bigint(services.sequences.lastval());
}
Result<Datum> setval(SessionServices& services, Args args) {
  const bool is_called = args.size() < 3 || args[2].as_bool();
  return as_bigint(services.sequences.setval(sequence_in(args), args[1].as_int(), is_called));
}

Result<SequenceState> awaited_state(SessionServices& services, Oid oid, uint32_t privileges) {
  ASSIGN_OR_RETURN(const SequencePtr s, services.sequences.sequence(oid));
  RETURN_IF_ERROR(services.session.require(oid, privileges));
  return services.session.await(services.sequences.sequence_state(s));
}

Result<Datum> sequence_last_value(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(
      const SequenceState state,
      awaited_state(services, sequence_in(args), privilege::kSelect | privilege::kUsage));
  return state.is_called ? Datum::of_int(state.last_value) : Datum::null();
}

// A sequence in FROM.
constexpr OutColumn kSequenceColumns[] = {
    {"last_value", oid::kInt8}, {"log_cnt", oid::kInt8}, {"is_called", oid::kBool}};
RowsResult sequence_row(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(const SequenceState state,
                   awaited_state(services, sequence_in(args), privilege::kSelect));
  std::vector<Datum> row{Datum::of_int(state.last_value), Datum::of_int(0),
                         Datum::of_bool(state.is_called)};
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(row), std::size(kSequenceColumns)));
}

constexpr FunctionInfo kSequenceFunctions[] = {
    session_function<nextval>(1574, "nextval", oid::kInt8, {oid::kRegclass},
                              {.waits_seldom = true, .is_delegable = true}),
    session_function<currval>(1575, "currval", oid::kInt8, {oid::kRegclass},
                              {.is_delegable = true}),
    session_function<lastval>(2559, "lastval", oid::kInt8, {}, {.is_delegable = true}),
    waiting_function<setval>(1576, "setval", oid::kInt8, {oid::kRegclass, oid::kInt8}),
    waiting_function<setval>(1765, "setval", oid::kInt8, {oid::kRegclass, oid::kInt8, oid::kBool}),
    waiting_function<sequence_last_value>(4032, "pg_sequence_last_value", oid::kInt8,
                                          {oid::kRegclass}),
    waiting_function<sequence_row>(13961, "quorate.sequence_state", oid::kRecord, {oid::kRegclass},
                                   {.columns = kSequenceColumns}),
};

}  // namespace

std::span<const FunctionInfo> sequence_functions() { return kSequenceFunctions; }

}  // namespace quorate::sql
