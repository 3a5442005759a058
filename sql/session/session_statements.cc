// A session measures each statement of its client: statistics, slow statements, spans.
#include "sql/exec/explain.h"
#include "sql/parse/statement_shape.h"
#include "sql/session/routine_host.h"

namespace quorate::sql {
namespace {

std::string slow_plan_text(const CachedStatement& statement) {
  constexpr size_t kBytesMax = 8192;
  std::string out;
  if (statement.plan == nullptr || statement.parsed.is_call()) return out;
  for (const std::string& line : explain_plan(*statement.plan, ExplainOptions(), nullptr)) {
    if (!out.empty()) out += '\n';
    const std::string shown = without_strings(line);
    if (out.size() + shown.size() > kBytesMax) return out + "...";
    out += shown;
  }
  return out;
}

}  // namespace

void SessionImpl::begin_measuring(std::string_view text) {
  measured_.cost = {.began = eval_.statement_micros};
  measured_.key = {};
  measured_.trace = TraceParent::in_comment(text);
  measured_.traced_by_comment = measured_.trace.has_value();
  if (!measured_.trace) measured_.trace = settings_.typed().trace_parent;
}

void SessionImpl::measure(const StatementRef& statement) {
  measured_.statement = statement;
  measured_.key = node_.statements.row(*statement, world_.roles.current(), world_.database).key;
}

void SessionImpl::measure_transaction() {
  if (txn_ == nullptr) return;
  const txn::TxnStats stats = txn_->stats();
  const uint64_t trips = stats.remote_requests + stats.proposals;
  measured_.cost.round_trips += trips - std::exchange(measured_.txn_round_trips, trips);
  const Plan* plan = measured_.statement != nullptr ? measured_.statement->plan.get() : nullptr;
  if (plan != nullptr && (!plan->read_only || plan->calls_routines))
    node_.statements.add_writer(txn_->id(), world_.pid, measured_.cost.began, measured_.key);
}

void SessionImpl::end_measuring(const Status& outcome) {
  measure_transaction();
  const StatementRef statement = std::move(measured_.statement);
  record_statement(statement.get(), outcome);
}

void SessionImpl::measured_in_place(const CachedStatement& statement, uint64_t rows) {
  measured_.key = {0, world_.roles.current(), world_.database};
  measured_.cost.rows = rows;
  record_statement(&statement, Status());
}

void SessionImpl::record_statement(const CachedStatement* statement, const Status& outcome) {
  state_change_ = world_.clock_micros();
  world_.seen_activity.reset();
  if (statement == nullptr && outcome.ok()) return;
  StatementCost& cost = measured_.cost;
  cost.micros = static_cast<uint64_t>(std::max<int64_t>(0, state_change_ - cost.began));
  cost.failed = !outcome.ok();
  StatementRow* row = nullptr;
  if (statement != nullptr) {
    row = &node_.statements.row(*statement, measured_.key.role, measured_.key.database);
    measured_.key = row->key;
  }
  about_.query_id = measured_.key.query_id;
  // The text of a PREPARE stands for its executions.
  node_.statements.count(statement != nullptr && statement->tag == "PREPARE" ? nullptr : row, cost);
  const int64_t limit = settings_.typed().slow_statement_ms;
  const bool slow =
      row != nullptr && limit >= 0 && cost.micros >= static_cast<uint64_t>(limit) * 1000;
  const bool traced = measured_.trace && node_.write_span && measured_.trace->sampled();
  if (!slow && !traced) return;

  SlowStatementRow s{
      .key = measured_.key,
      .began = cost.began,
      .node_id = node_.catalog.node().value,
      .pid = world_.pid,
      .micros = cost.micros,
      .rows = cost.rows,
      .retries = cost.retries,
      .round_trips = cost.round_trips,
      .query = row != nullptr ? row->query : without_password(statement_shape(query_, true).text),
      .plan = {},
      .sqlstate = outcome.ok() ? std::string("00000") : std::string(outcome.sqlstate().view()),
      .trace_id = std::string(measured_.trace ? measured_.trace->trace_id() : "")};
  if (traced) {
    const std::string_view name = statement != nullptr ? statement->tag : "statement";
    node_.write_span(otlp_span(*measured_.trace, world_.random_u64() | 1, name, s, about_));
  }
  if (!slow) return;
  const TypeScope types(eval_.io);
  s.plan = slow_plan_text(*statement);
  node_.statements.add_slow(std::move(s));
}

void SessionImpl::measure_next_statement() {
  end_measuring(Status());
  measured_.cost = {.began = state_change_};
  measured_.key = {};
  if (!measured_.traced_by_comment) measured_.trace = settings_.typed().trace_parent;
}

void SessionImpl::describe_work(SessionRow* row) const {
  row->node_id = node_.catalog.node().value;
  if (running_) row->query_id = measured_.key.query_id;
  if (const WaitEvent* event = running_ ? world_.waiting : &wait_event::kClientRead) {
    row->wait_event_type = event->type;
    row->wait_event = event->name;
  }
  if (row->xact_start != 0) row->isolation = settings_.find("transaction_isolation").value_or("");
  if (const auto progress = routines_->verifying.lock()) row->verifying = *progress;
  if (txn_ == nullptr) return;
  row->txn = txn_->id();
  row->has_writes = has_writes();
}

}  // namespace quorate::sql
