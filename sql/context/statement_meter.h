// A session measures each statement of its client: statistics, slow statements, spans, the log.
#pragma once

#include "sql/context/state.h"
#include "sql/monitor/statement_stats.h"

namespace quorate::sql {

class SessionContext;

class StatementMeter {
 public:
  explicit StatementMeter(SessionContext& session) : s_(session) {}
  StatementMeter(const StatementMeter&) = delete;

  // A call with this text begins.
  void note_query(std::string_view text);
  // The same where the text is shown already, or unknown.
  void begin_measuring(std::string_view text);
  // The text has turned out to be this statement.
  void measure(const StatementRef& statement);
  void log_statement(std::string_view tag);
  // Charges the statement with what the transaction has cost since the last call. Before it goes.
  void measure_transaction();
  void measure_next_statement();  // of the same text
  void end_measuring(const Status& outcome);
  void measured_in_place(const CachedStatement& statement, uint64_t rows);
  void log_end();

  // Of the running or last statement.
  const StatementKey& key() const { return key_; }
  StatementCost cost;

 private:
  void record_statement(const CachedStatement* statement, const Status& outcome);

  SessionContext& s_;
  StatementRef statement_;
  StatementKey key_;
  std::optional<TraceParent> trace_;
  bool traced_by_comment_ = false;
  bool query_logged_ = false;
};

}  // namespace quorate::sql
