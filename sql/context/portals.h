// A session's bound statements and cursors. They end with their transaction, but for cursors WITH
// HOLD. A cursor keeps the rows it has given where it may go back to them (it may, unless it was
// declared NO SCROLL), so these may go to a temporary file.
#pragma once

#include "sql/context/result_sink.h"
#include "sql/context/state.h"
#include "sql/exec/spill/kept_rows.h"

namespace quorate::sql {

class SessionContext;

// 34000.
Status no_cursor(const std::string& name);

// A bound statement, or a cursor.
struct Portal {
  std::string name;
  std::shared_ptr<PreparedStatement> prepared;  // until it runs
  StatementRef statement;
  bool empty = false;
  std::vector<Datum> params;
  std::vector<int16_t> formats;

  // Running.
  bool started = false, done = false;
  bool kept = false;  // what is left of the result is in hand
  ExecContext exec;
  std::unique_ptr<Execution> execution;
  RowBatch batch;
  size_t at = 0;      // in batch
  uint64_t sent = 0;  // rows
  // Utility statements with rows run to their end at once.
  std::vector<PlanColumn> columns;

  std::string text;  // that with DECLARE
  int64_t made = 0;  // microseconds since 2000-01-01
  // A cursor: rows fetched so far where it may go back, and where it stands (0: before the first).
  bool is_cursor = false, scroll = false, hold = false, from_earlier_transaction = false;
  Timestamp used_at;  // of a cursor: when it was opened, or last moved
  PlanRef keyed;      // the statement's plan, followed by the keys that WHERE CURRENT OF needs
  std::unique_ptr<KeptRows> rows;
  bool all_fetched = false;
  int64_t position = 0;
  uint64_t given = 0;          // rows of the last FETCH or MOVE
  std::vector<Datum> current;  // the row at `position`; empty: it stands on none
  uint64_t made_at_mark = 0;   // savepoints since are older than it
  uint64_t vacated_mark = 0;   // of the transaction's VacatedKeys when it was opened
  Timestamp snapshot;          // then
  bool failed = false;         // while its rows were read: it can only be closed

  Status check_runnable() const;
};

class Portals {
 public:
  explicit Portals(SessionContext& session) : s_(session) {}
  Portals(const Portals&) = delete;

  using Map = std::map<std::string, std::unique_ptr<Portal>, std::less<>>;
  Map open;

  Status check_room_for_portal() const;
  runtime::Task<Status> execute_some(Portal* portal, uint64_t rows_max, ResultSink* sink);
  // `next`: the plan that is about to run. Null: a statement without one, which may write.
  runtime::Task<Status> settle_portals(const Plan* next);
  // Whether one may have locked rows ahead of giving them. Those locks must outlast a savepoint.
  bool hold_locked_rows() const;

  // --- cursors ---
  Result<PlanRef> plan_with_keys(const CachedStatement& statement);
  // In a statement that has begun. `portal->keyed` is set.
  runtime::Task<Status> start_cursor(Portal* portal);
  runtime::Task<Status> cursor_fill(Portal* portal, int64_t until);
  Result<std::optional<std::vector<Datum>>> current_row(const std::string& cursor,
                                                        const TableDescriptor& table,
                                                        CursorPosition* position) const;
  std::vector<CursorRow> list_cursors() const;

  // --- for the transaction block ---
  // Moves the rows that cursors keep to temporary files, if memory is tight.
  runtime::Task<Status> spill_cursors();
  runtime::Task<Status> hold_cursors();
  // Computes the rows that are left, so that the cursor can outlive its transaction.
  runtime::Task<Status> finish_cursor(Portal* portal);
  void drop_portals(bool committed);
  void drop_newer_than(uint64_t savepoint);
  // Stops the portals that are newer than `last`, the block's newest savepoint, or all if that is
  // null. They keep their names until the rollback.
  void fail_after_error(const Savepoint* last);

 private:
  runtime::Task<Status> run_some(Portal* portal, uint64_t rows_max, ResultSink* sink);
  runtime::Task<Status> next_batch(Portal* portal, uint64_t wanted);
  runtime::Task<Status> fetch_rows(Portal* portal, uint64_t rows_max, ResultSink* sink,
                                   ResultShape shape, bool* more);

  SessionContext& s_;
};

}  // namespace quorate::sql
