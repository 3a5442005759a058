#include "sql/session/delegate.h"

#include <absl/cleanup/cleanup.h>

#include "base/archive.h"
#include "base/mark.h"
#include "base/memory_budget.h"
#include "sql/exec/straight_run.h"
#include "sql/parse/lift.h"
#include "sql/parse/statement_shape.h"
#include "sql/services/services.h"
#include "sql/session/delegate_messages.h"
#include "sql/session/discarding_sink.h"
#include "sql/session/routine_host.h"
#include "sql/session/slices.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kIdleDelegatesMax = 32;

Status not_for_delegate() { return cancelled("the statement cannot run for another node"); }

class DelegateSink final : public DiscardingSink {
 public:
  explicit DelegateSink(SessionContext& session) : s_(session) {}

  Status add_rows(const ResultShape& shape, const RowBatch& rows, size_t begin, size_t end,
                  const IoContext&) override {
    DelegatedResult& result = results.back();
    for (size_t i = begin; i < end; ++i, ++result.rows) {
      for (const Datum& d : rows.row(i).first(shape.columns.size())) {
        RETURN_IF_ERROR(count(d.byte_size()));
        append_value(d, &result.values);
      }
      RETURN_IF_ERROR(count(0));
    }
    return Status();
  }
  void notice(std::string_view severity, const Status& notice) override {
    if (count(sizeof(Status::Fields) + notice.message().size()).ok())
      results.back().notices.emplace_back(severity, notice);
  }
  uint64_t mark() const override { return results.back().rows; }
  // A statement goes back only to its beginning.
  bool rewind(uint64_t mark) override {
    if (mark != 0) return false;
    results.back() = {.notices = {}, .width = results.back().width, .values = {}};
    return true;
  }

  std::vector<DelegatedResult> results;

 private:
  Status count(size_t bytes) {
    bytes_ += bytes + 2;
    return bytes_ <= kDelegateOutputMax ? Status() : s_.require_own_session();
  }

  SessionContext& s_;
  size_t bytes_ = 0;
};

Result<ParsedStatement> parse_delegated(const DelegatedStatement& statement) {
  const std::string_view text = statement.text;
  if (!statement.lifts) {
    ASSIGN_OR_RETURN(std::vector<ParsedStatement> list, parse(text));
    if (list.size() != 1 || !list[0].is_query()) return not_for_delegate();
    return std::move(list[0]);
  }
  const std::string_view body = without_outer_comments(text);
  NormalizedText normalized;
  if (!normalize(body, &normalized)) return not_for_delegate();
  ASSIGN_OR_RETURN(LiftedStatement lifted, lift_literals(body, normalized, statement.baked));
  if (lifted.literals.size() != statement.types.size()) return not_for_delegate();
  return std::move(lifted.statement);
}

// Such errors are about this node or this attempt, and the session's own may succeed.
bool is_about_delegate(const Status& error) {
  const SqlState state = error.sqlstate();
  const std::string_view kind = state.view().substr(0, 2);
  return kind == "08" || kind == "53" || kind == "57" || kind == "58" || kind == "XX";
}

}  // namespace

// A session without a client, which takes the settings and the transaction of another for each request.
class Delegate {
 public:
  Delegate(NodeServices& node, const DelegateRequest& first)
      : s_(node, SessionState()), services_(node, s_, nullptr, {}) {
    s_.state.database = s_.state.own_database = first.database;
    s_.state.about.role = s_.state.roles.login = first.login_role;
    s_.runner.straight = &straight_;
    s_.decline = [this] { stop_.cancel(not_for_delegate()); };
    services_.routines = s_.routines = &routines_.runner;
    slices_.charge_to(memory_.get());
  }
  ~Delegate() { s_.close(); }

  bool suits(const DelegateRequest& request) const {
    return s_.state.own_database == request.database && s_.state.about.role == request.login_role &&
           s_.state.oid_floor == request.oid_floor;
  }
  bool has_settings_of(const DelegateRequest& request) const {
    return settings_ == request.settings;
  }
  // After an answer that declines, it must not be used again.
  Task<DelegateAnswer> serve(const DelegateRequest* request) { return slices_.run(run(request)); }

 private:
  Task<DelegateAnswer> run(const DelegateRequest* request);
  Status become(const DelegateRequest& request);
  Task<Status> take_catalog(uint64_t version);
  Task<Result<StatementRef>> prepare(const DelegatedStatement* statement);
  Task<Status> run_all(const DelegateRequest* request, DelegateSink* sink);
  bool has_left_more() const;
  void add_work(DelegateAnswer* answer);

  const std::shared_ptr<MemoryAccount> memory_ = MemoryAccount::open(memory_budget());
  SessionContext s_;
  SessionServices services_;
  RoutineHost routines_{s_, services_};
  StraightRun straight_;
  runtime::CancelSource stop_;
  Bytes settings_;
  Slices slices_{s_.node.client.env(), [this] { return stop_.token(); }};
};

Status Delegate::become(const DelegateRequest& request) {
  if (settings_ != request.settings) {
    Settings::Differences differences;
    RETURN_IF_ERROR(decode(request.settings, differences));
    s_.settings.adopt(differences);
    settings_ = request.settings;
  }
  s_.state.oid_floor = request.oid_floor;
  s_.state.about.database = request.database_name;
  s_.state.about.user = request.user;
  s_.state.about.pid = request.pid;
  services_.sequences.values() = request.state.sequences;
  services_.sequences.remember_drawn();
  s_.cancel = stop_.token();
  s_.eval.statement_micros = request.statement_micros;
  s_.eval.io.transaction_micros = request.transaction_micros;
  s_.follow_settings();
  memory_->begin_statement(s_.settings.typed().statement_memory);
  TransactionState& t = s_.transaction;
  t.block = Block::kImplicit;
  t.modes.read_only = request.read_only;
  t.time_fixed = true;
  t.unseen = request.state.unseen;
  t.statements = 1;  // only the session can start the transaction over
  return Status();
}

Task<Status> Delegate::take_catalog(uint64_t version) {
  if (s_.node.catalog.newest()->version() < version)
    CO_RETURN_IF_ERROR(co_await s_.node.catalog.catch_up(s_.cancel));
  CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  co_return s_.transaction.catalog->version() == version ? Status() : not_for_delegate();
}

Task<Result<StatementRef>> Delegate::prepare(const DelegatedStatement* statement) {
  std::string key = s_.preparer.cache_prefix() + 'D';
  Encoder out(key);
  out(statement->lifts, statement->baked, statement->types, statement->text);
  if (StatementRef known = s_.node.plans.find(key); known && s_.tables.try_use(known->plan.get()))
    co_return known;
  CO_ASSIGN_OR_RETURN(ParsedStatement parsed,
                      interruptibly([statement] { return parse_delegated(*statement); }));
  const std::string prefix = s_.preparer.cache_prefix();
  CO_ASSIGN_OR_RETURN(const StatementRef made, co_await s_.preparer.make_statement(
                                                   std::move(parsed), statement->types, false));
  if (statement->is_repeated && made->cacheable && prefix == s_.preparer.cache_prefix())
    s_.node.plans.put(key, made);
  co_return made;
}

Task<Status> Delegate::run_all(const DelegateRequest* request, DelegateSink* sink) {
  StatementRef statement;
  std::vector<Datum> params;
  for (const DelegatedStatement& next : request->statements) {
    renew(s_.statement);
    sink->results.emplace_back();
    if (!next.text.empty()) {
      Result<StatementRef> made = co_await prepare(&next);
      statement = made.ok() ? std::move(*made) : nullptr;
    }
    if (statement == nullptr) co_return not_for_delegate();
    sink->results.back().width = static_cast<uint32_t>(statement->plan->columns.size());
    params.resize(statement->params.size());
    BytesView values = next.values;
    for (Datum& param : params)
      if (!take_value(&values, &param)) co_return not_for_delegate();
    Invocation r{.statement = statement_for_values(s_, statement, params),
                 .params = params,
                 .sink = sink,
                 .extended = true};
    CO_RETURN_IF_ERROR(co_await s_.runner.run_plan(std::move(r)));
    sink->results.back().rows_affected = s_.meter.cost.rows;
  }
  co_return Status();
}

// Whether the statements have left something in this session that an answer can't carry.
bool Delegate::has_left_more() const {
  const TransactionState& t = s_.transaction;
  return t.participants.have_work() || !t.deferred.empty() || !s_.portals.open.empty() ||
         s_.state.seeded || !s_.state.tid_aliases.empty() || t.locks.are_lost() ||
         !s_.statement.hidden_indexes_of.empty() ||
         t.txn->bytes_to_lend().value_or(SIZE_MAX) > kDelegateWorkMax;
}

void Delegate::add_work(DelegateAnswer* answer) {
  const TransactionState& t = s_.transaction;
  answer->state = {t.txn->image(txn::Share::kAll), {}, t.unseen};
  answer->usage = s_.usage.rows();
  for (const locks::Entry& entry : t.locks.holder().entries)
    answer->tables.insert(answer->tables.end(), entry.tables->begin(), entry.tables->end());
  normalize(&answer->tables);
}

Task<DelegateAnswer> Delegate::run(const DelegateRequest* request) {
  runtime::Executor& executor = *s_.node.client.env().executor;
  const runtime::TimerId timer = executor.schedule_after(kDelegateTime, [this] { s_.decline(); });
  DelegateSink sink(s_);
  s_.client = &sink;
  const absl::Cleanup leave = [&] {
    executor.cancel_timer(timer);
    s_.client = nullptr;
  };
  DelegateAnswer answer;
  answer.declined = true;
  if (!become(*request).ok()) co_return std::move(answer);
  Status done = co_await take_catalog(request->catalog_version);
  if (!done.ok() || !s_.block.borrow_txn(request->state.txn).ok()) co_return std::move(answer);

  done = co_await run_all(request, &sink);
  answer.declined =
      stop_.cancelled() || s_.node.catalog.newest()->version() != request->catalog_version ||
      (done.ok() ? has_left_more() : sink.results.size() > 1 || is_about_delegate(done));
  if (done.ok() && !answer.declined)
    add_work(&answer);
  else
    answer.state.txn = s_.transaction.txn->image(txn::Share::kFailure);
  if (answer.declined) {
    services_.sequences.give_back_drawn();
  } else {
    answer.state.sequences = services_.sequences.values();
    answer.error = std::move(done);
    answer.results = std::move(sink.results);
  }
  s_.close();
  s_.usage.forget_attempt();
  s_.settings.rollback();
  s_.preparer.notices.clear();
  s_.runner.batch.reset(0);
  memory_->end_statement(true);
  co_return std::move(answer);
}

// --- Delegates ---

Counter& delegations_counter(Metrics& metrics) {
  return metrics.counter("quorate_delegations_total",
                         "Requests of other nodes to run statements here");
}

Delegates::Delegates(NodeServices& node)
    : node_(node),
      served_(delegations_counter(*node.client.env().metrics)),
      declined_(node.client.env().metrics->counter(
          "quorate_delegations_declined_total",
          "Requests to run statements that this node has given back")) {}

Delegates::~Delegates() = default;

Task<Result<Bytes>> Delegates::serve(Bytes encoded) {
  served_.add();
  DelegateRequest request;
  DelegateAnswer answer;
  answer.declined = true;
  if (decode(encoded, request).ok() && request.version == kNewestVersion) {
    auto best = idle_.end();
    for (auto at = idle_.begin(); at != idle_.end(); ++at) {
      if ((*at)->suits(request) && (best == idle_.end() || (*at)->has_settings_of(request)))
        best = at;
    }
    std::unique_ptr<Delegate> delegate =
        best != idle_.end() ? std::move(*best) : std::make_unique<Delegate>(node_, request);
    if (best != idle_.end()) idle_.erase(best);
    answer = co_await delegate->serve(&request);
    if (!answer.declined) idle_.push_back(std::move(delegate));
    if (idle_.size() > kIdleDelegatesMax) idle_.erase(idle_.begin());
  }
  MARK_IF(answer.declined, "sql: a delegate declines");
  if (answer.declined) declined_.add();
  co_return encode(answer);
}

}  // namespace quorate::sql
