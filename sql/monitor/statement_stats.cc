#include "sql/monitor/statement_stats.h"

#include <algorithm>

#include "sql/parse/statement_shape.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {

namespace {

// See histogram_part() in node/http.cc.
Counter& latency_counter(runtime::Env& env, const std::string& part) {
  return env.metrics->counter(
      "quorate_sql_statement_seconds/" + part,
      "Histogram of statement latency, with 11 bounds from 100 microseconds to 10 seconds");
}

}  // namespace

StatementStats::StatementStats(runtime::Env& env)
    : env_(env),
      writers_(kWritersMax),
      count_(env.metrics->counter("quorate_sql_statements_total", "Statements that clients ran")),
      micros_(latency_counter(env, "sum")),
      errors_(env.metrics->counter("quorate_sql_errors_total", "Statements that failed")),
      retries_(
          env.metrics->counter("quorate_sql_retries_total", "Automatic retries of statements")),
      slow_count_(env.metrics->counter("quorate_sql_slow_statements_total",
                                       "Statements that reached quorate.slow_statement_time")),
      planned_(env.metrics->counter("quorate_sql_plans_total", "Plan cache misses")) {
  for (uint64_t micros : {100u, 300u, 1'000u, 3'000u, 10'000u, 30'000u, 100'000u, 300'000u,
                          1'000'000u, 3'000'000u, 10'000'000u}) {
    buckets_.emplace_back(micros, &latency_counter(env, fmt::format("{:010}", micros)));
  }
  buckets_.emplace_back(UINT64_MAX, &latency_counter(env, "inf"));
}

StatementRow& StatementStats::row(const CachedStatement& statement, Oid role, Oid database) {
  StatementKey key{statement.query_id, role, database};
  size_t& slot = statement.stats_slot;
  if (slot >= entries_.size() || entries_[slot].row.key != key) {
    auto found = slots_.find(key);
    if (found == slots_.end()) {
      StatementShape shape = statement_shape(statement.parsed.text(), statement.plan != nullptr);
      statement.query_id = key.query_id = shape.id;
      found = slots_.find(key);
      if (found == slots_.end()) {
        if (entries_.size() >= kStatementsMax) evict();
        found = slots_.emplace(key, entries_.size()).first;
        entries_.push_back({.row = {.key = key, .query = std::move(shape.text)}});
      }
    }
    slot = found->second;
  }
  ++entries_[slot].usage;
  return entries_[slot].row;
}

void StatementStats::count(StatementRow* row, const StatementCost& cost) {
  // Only this reactor writes these, so they need no atomic addition.
  count_.set(count_.value() + 1);
  micros_.set(micros_.value() + cost.micros);
  for (const auto& [bound, counter] : buckets_) {
    if (cost.micros > bound) continue;
    counter->set(counter->value() + 1);
    break;
  }
  if (cost.failed) errors_.add();
  if (cost.retries > 0) retries_.add(cost.retries);
  if (row == nullptr) return;
  row->retries += cost.retries;
  row->round_trips += cost.round_trips;
  if (cost.failed) {
    ++row->errors;
    return;
  }
  if (!cost.resumed) ++row->calls;
  row->rows += cost.rows;
  row->total_micros += cost.micros;
  row->min_micros = std::min(row->min_micros, cost.micros);
  row->max_micros = std::max(row->max_micros, cost.micros);
  row->add_squares(static_cast<double>(cost.micros) * static_cast<double>(cost.micros));
}

void StatementStats::add_slow(SlowStatementRow slow) {
  slow_count_.add();
  if (slow_.size() >= kSlowMax) slow_.pop_front();
  slow_.push_back(std::move(slow));
}

void StatementStats::add_writer(TxnId txn, int32_t pid, int64_t began, StatementKey key) {
  writers_[writers_added_++ % kWritersMax] = {txn, pid, began, key};
}

// The least used tenth goes; among equals, the oldest.
void StatementStats::evict() {
  std::stable_sort(entries_.begin(), entries_.end(),
                   [](const Entry& a, const Entry& b) { return a.usage < b.usage; });
  entries_.erase(entries_.begin(), entries_.begin() + kStatementsMax / 10);
  for (Entry& e : entries_) e.usage -= e.usage / 16;
  ++evictions_;
  reindex();
}

void StatementStats::reset(StatementKey key) {
  const auto matches = [key](const StatementKey& k) {
    return (key.query_id == 0 || key.query_id == k.query_id) &&
           (key.role == 0 || key.role == k.role) &&
           (key.database == 0 || key.database == k.database);
  };
  std::erase_if(entries_, [&](const Entry& e) { return matches(e.row.key); });
  std::erase_if(slow_, [&](const SlowStatementRow& s) { return matches(s.key); });
  reindex();
  if (key != StatementKey()) return;
  evictions_ = 0;
  reset_at_ = static_cast<int64_t>(env_.clock->wall_micros()) - kEpochMicros;
}

void StatementStats::reindex() {
  slots_.clear();
  for (size_t i = 0; i < entries_.size(); ++i) slots_[entries_[i].row.key] = i;
}

Activity StatementStats::answer(const ActivityRequest& request) {
  if (request.reset) reset(request.reset_key);
  Activity out;
  out.evictions = evictions_;
  out.reset_at = reset_at_;
  if (request.statements) {
    for (const auto& [key, slot] : slots_) {
      const StatementRow& r = entries_[slot].row;
      if (r.calls + r.errors > 0) out.statements.push_back(r);
    }
  }
  if (request.slow) out.slow.assign(slow_.begin(), slow_.end());
  if (request.writers.empty()) return out;
  for (const Writer& w : writers_) {
    if (!std::binary_search(request.writers.begin(), request.writers.end(), w.txn)) continue;
    const auto slot = slots_.find(w.key);
    out.writers.push_back(
        {w.txn, w.pid, w.began, w.key,
         slot != slots_.end() ? entries_[slot->second].row.query : std::string()});
  }
  return out;
}

}  // namespace quorate::sql
