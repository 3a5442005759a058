#include "sql/system/activity.h"

#include <algorithm>
#include <iterator>

namespace quorate::sql {
namespace {

void add_statement_row(StatementRow& sum, const StatementRow& more) {
  sum.calls += more.calls;
  sum.errors += more.errors;
  sum.rows += more.rows;
  sum.retries += more.retries;
  sum.round_trips += more.round_trips;
  sum.total_micros += more.total_micros;
  sum.min_micros = std::min(sum.min_micros, more.min_micros);
  sum.max_micros = std::max(sum.max_micros, more.max_micros);
  sum.add_squares(more.squares());
}

}  // namespace

void Activity::merge(Activity other) {
  const auto append = [](auto& to, auto& from) {
    std::move(from.begin(), from.end(), std::back_inserter(to));
  };
  append(sessions, other.sessions);
  append(locks, other.locks);
  append(waits, other.waits);
  append(slow, other.slow);
  append(writers, other.writers);
  append(left_out, other.left_out);
  if (failure.ok()) failure = std::move(other.failure);
  merge_usage(&usage, std::move(other.usage));
  evictions += other.evictions;
  reset_at = std::max(reset_at, other.reset_at);

  std::vector<StatementRow> merged;
  auto own = statements.begin();
  for (StatementRow& row : other.statements) {
    while (own != statements.end() && own->key <= row.key) merged.push_back(std::move(*own++));
    if (!merged.empty() && merged.back().key == row.key)
      add_statement_row(merged.back(), row);
    else
      merged.push_back(std::move(row));
  }
  std::move(own, statements.end(), std::back_inserter(merged));
  statements = std::move(merged);
}

}  // namespace quorate::sql
