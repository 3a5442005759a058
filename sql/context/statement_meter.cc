#include "sql/context/statement_meter.h"

#include "sql/context/context.h"
#include "sql/exec/explain.h"
#include "sql/parse/logged_statement.h"
#include "sql/parse/passphrase.h"
#include "sql/parse/statement_shape.h"

namespace quorate::sql {

namespace {

// Of a statement's text, in pg_stat_activity: PostgreSQL's track_activity_query_size.
constexpr size_t kQueryShownMax = 1023;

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

void StatementMeter::note_query(std::string_view text) {
  size_t size = std::min(text.size(), kQueryShownMax);
  // Not in the middle of a character.
  while (size < text.size() && size > 0 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80)
    --size;
  const size_t secret = size < text.size() ? secret_of_long_body(text, size) : size;
  s_.state.query.assign(text.substr(0, std::min(size, secret)));
  if (secret < size) s_.state.query += kHiddenSecret;
  if (const int64_t idle = s_.eval.statement_micros - s_.state.state_change; idle > 0) {
    const Use kind = s_.transaction.in_block() ? Use::kIdleInBlockMicros : Use::kIdleMicros;
    s_.usage.of_database()[kind] += static_cast<uint64_t>(idle);
  }
  s_.state.query_start = s_.state.state_change = s_.eval.statement_micros;
  query_logged_ = false;
  begin_measuring(text);
}

void StatementMeter::begin_measuring(std::string_view text) {
  s_.usage.begin();
  cost = {.began = s_.eval.statement_micros};
  key_ = {};
  trace_ = TraceParent::in_comment(text);
  traced_by_comment_ = trace_.has_value();
  if (!trace_) trace_ = s_.settings.typed().trace_parent;
}

void StatementMeter::measure(const StatementRef& statement) {
  statement_ = statement;
  key_ = s_.node.statements.row(*statement, s_.roles.current(), s_.state.database).key;
}

// log_statement: what changes schemas, that and what changes data, or everything.
void StatementMeter::log_statement(std::string_view tag) {
  const auto is = [tag](std::initializer_list<std::string_view> words) {
    return std::any_of(words.begin(), words.end(),
                       [tag](std::string_view w) { return tag.starts_with(w); });
  };
  const int level = is({"CREATE", "ALTER", "DROP", "GRANT", "REVOKE"})                ? 1
                    : is({"INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE", "COPY"}) ? 2
                                                                                      : 3;
  if (query_logged_ || level > s_.settings.typed().log_statements) return;
  query_logged_ = true;
  s_.node.client.env().log.info("session {}: statement: {}", s_.state.about.pid,
                                s_.client_text.empty()
                                    ? without_password(s_.state.query)
                                    : logged_statement(s_.client_text, LoggedComments::kKept));
}

void StatementMeter::measure_transaction() {
  if (s_.transaction.txn == nullptr) return;
  const txn::TxnStats stats = s_.transaction.txn->stats();
  const uint64_t trips = stats.remote_requests + stats.proposals;
  cost.round_trips += trips - std::exchange(s_.transaction.charged_round_trips, trips);
  const Plan* plan = statement_ != nullptr ? statement_->plan.get() : nullptr;
  if (plan != nullptr && (!plan->read_only || plan->calls_routines))
    s_.node.statements.add_writer(s_.transaction.txn->id(), s_.state.about.pid, cost.began, key_);
}

void StatementMeter::measure_next_statement() {
  end_measuring(Status());
  s_.usage.begin();
  cost = {.began = s_.state.state_change};
  key_ = {};
  if (!traced_by_comment_) trace_ = s_.settings.typed().trace_parent;
}

void StatementMeter::end_measuring(const Status& outcome) {
  measure_transaction();
  const StatementRef statement = std::move(statement_);
  record_statement(statement.get(), outcome);
}

void StatementMeter::measured_in_place(const CachedStatement& statement, uint64_t rows) {
  key_ = {0, s_.roles.current(), s_.state.database};
  cost.rows = rows;
  if (statement.plan != nullptr && !statement.plan->read_only) {
    key_ = s_.node.statements.row(statement, key_.role, key_.database).key;
    s_.node.statements.add_writer(s_.transaction.txn->id(), s_.state.about.pid, cost.began, key_);
  }
  record_statement(&statement, Status());
}

void StatementMeter::record_statement(const CachedStatement* statement, const Status& outcome) {
  s_.state.state_change = s_.clock_micros();
  s_.statement.seen_activity.reset();
  if (statement == nullptr && outcome.ok()) return;

  cost.micros = static_cast<uint64_t>(std::max<int64_t>(0, s_.state.state_change - cost.began));
  s_.usage.of_database()[Use::kActiveMicros] += cost.micros;
  cost.failed = !outcome.ok();
  StatementRow* row = nullptr;
  if (statement != nullptr) {
    row = &s_.node.statements.row(*statement, key_.role, key_.database);
    key_ = row->key;
  }
  s_.state.about.query_id = key_.query_id;
  // The text of a PREPARE stands for its executions.
  s_.node.statements.count(statement != nullptr && statement->tag == "PREPARE" ? nullptr : row,
                           cost);
  if (s_.settings.typed().log_plans && statement != nullptr && statement->plan != nullptr) {
    const TypeScope types(s_.eval.io);
    s_.node.client.env().log.info("session {}: plan: {}", s_.state.about.pid,
                                  slow_plan_text(*statement));
  }
  const int64_t limit = s_.settings.typed().slow_statement_ms;
  const bool slow =
      row != nullptr && limit >= 0 && cost.micros >= static_cast<uint64_t>(limit) * 1000;
  const bool traced = trace_ && s_.node.server->writes_spans() && trace_->sampled();
  if (!slow && !traced) return;

  SlowStatementRow s{
      .key = key_,
      .began = cost.began,
      .node_id = s_.node.catalog.node().value,
      .pid = s_.state.about.pid,
      .micros = cost.micros,
      .rows = cost.rows,
      .retries = cost.retries,
      .round_trips = cost.round_trips,
      .query = row != nullptr ? row->query
                              : without_password(
                                    statement_shape(without_passphrase(s_.state.query), true).text),
      .plan = {},
      .sqlstate = outcome.ok() ? std::string("00000") : std::string(outcome.sqlstate().view()),
      .trace_id = std::string(trace_ ? trace_->trace_id() : "")};
  if (traced) {
    const std::string_view name = statement != nullptr ? statement->tag : "statement";
    s_.node.server->write_span(otlp_span(*trace_, s_.random_u64() | 1, name, s, s_.state.about));
  }
  if (!slow) return;
  const TypeScope types(s_.eval.io);
  s.plan = slow_plan_text(*statement);
  s_.node.statements.add_slow(std::move(s));
}

// log_duration and log_min_duration_statement.
void StatementMeter::log_end() {
  const Settings::Typed& t = s_.settings.typed();
  if (!t.logs()) return;
  const int64_t micros = s_.state.state_change - s_.state.query_start;
  const bool slow = t.log_min_duration_ms >= 0 && micros >= t.log_min_duration_ms * 1000;
  if (!slow && !t.log_duration) return;
  const bool with_text = slow && !query_logged_;
  const std::string trace = trace_ ? fmt::format("  trace_id: {}", trace_->trace_id()) : "";
  s_.node.client.env().log.info("session {}: duration: {:.3f} ms{}{}{}", s_.state.about.pid,
                                static_cast<double>(micros) / 1000, trace,
                                with_text ? "  statement: " : "",
                                with_text ? without_password(s_.state.query) : std::string());
}

}  // namespace quorate::sql
