// What the statements of one reactor have cost. Counting a known statement takes no lock, no
// allocation and no look at its text: the cached statement remembers its id and its slot.
#pragma once

#include <deque>
#include <map>

#include "runtime/env.h"
#include "sql/plan/cached_statement.h"
#include "sql/system/activity.h"

namespace quorate::sql {

// One execution.
struct StatementCost {
  int64_t began = 0;  // microseconds since 2000-01-01
  uint64_t micros = 0, rows = 0, retries = 0, round_trips = 0;
  bool failed = false;
  bool resumed = false;  // a further Execute of a suspended portal, which is not another call
};

class StatementStats {
 public:
  static constexpr size_t kStatementsMax = 2000, kSlowMax = 100, kWritersMax = 4096;

  explicit StatementStats(runtime::Env& env);

  // Finds or makes the statement's row, and sets its query_id. Valid until the next call.
  StatementRow& row(const CachedStatement& statement, Oid role, Oid database);
  // `row` is null for a statement that failed before it could run.
  void count(StatementRow* row, const StatementCost& cost);
  void add_slow(SlowStatementRow slow);
  void add_writer(TxnId txn, int32_t pid, int64_t began, StatementKey key);
  void count_planned() { planned_.add(); }

  Activity answer(const ActivityRequest& request);

 private:
  struct Entry {
    StatementRow row;
    uint64_t usage = 0;  // decays at each eviction
  };
  struct Writer {
    TxnId txn;
    int32_t pid = 0;
    int64_t began = 0;
    StatementKey key;
  };
  void evict();
  void reset(StatementKey key);
  void reindex();

  runtime::Env& env_;
  std::vector<Entry> entries_;
  std::map<StatementKey, size_t> slots_;  // in entries_
  std::deque<SlowStatementRow> slow_;
  std::vector<Writer> writers_;  // a ring
  uint64_t writers_added_ = 0, evictions_ = 0;
  int64_t reset_at_ = 0;
  // The latency histogram, by upper bound.
  std::vector<std::pair<uint64_t, Counter*>> buckets_;
  Counter &count_, &micros_, &errors_, &retries_, &slow_count_, &planned_;
};

}  // namespace quorate::sql
