// Statistics that rest on a transaction's writes, and are the node's once it has committed.
//
// They come from its ANALYZE, or from the rows that it loads into a table that was nearly empty. The
// second kind lets the queries that follow a bulk load have good plans at once.
#pragma once

#include "sql/context/participant.h"
#include "sql/statistics/row_sample.h"

namespace quorate::sql {

class SessionContext;

class OwnStatistics final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kStatistics;
  // A smaller table is quick to read by any plan, and waits for the automatic ANALYZE.
  static constexpr double kLoadedRowsMin = 5000;

  explicit OwnStatistics(SessionContext& session) : session_(session) {}

  // After the transaction has stored them.
  void note_analyzed(const StatisticsPtr& made);
  // See SessionEffects::note_loaded_row().
  void note_loaded_row(const TablePtr& table, BytesView key, BytesView value);

  bool has_work() const override;
  uint64_t mark() const override { return rows_noted_; }
  void undo_statement(uint64_t mark) override;
  runtime::Task<void> rollback_to(uint64_t mark) override;
  runtime::Task<void> end(TransactionEnd how) override;

 private:
  // The rows that the transaction has loaded into one table.
  struct Load {
    TablePtr table;  // null: they are not sampled
    // Most loads stay small, so their rows are only copied until there are enough to sample.
    std::vector<std::pair<Bytes, Bytes>> first_rows = {};
    size_t first_bytes = 0;
    std::unique_ptr<RowSample> sample = {};
    bool is_large() const { return sample != nullptr && sample->rows_seen() >= kLoadedRowsMin; }
  };
  bool wants_sample(const TableDescriptor& table) const;
  Status add_row(Load* load, BytesView key, BytesView value) const;

  SessionContext& session_;
  std::vector<StatisticsPtr> analyzed_;
  std::map<TableId, Load> loads_;
  uint64_t rows_noted_ = 0;
};

// Analyzes a table that has just been indexed, if it is large and its statistics do not fit it or
// lack the index's expressions. The session is in no transaction. A failure is ignored.
runtime::Task<void> analyze_after_index(SessionContext* session, TablePtr table);

}  // namespace quorate::sql
