// Applies the changes of one table, in their order.
//
// A statement takes changes until one concerns a row that it has already. So it can lock its rows
// many at a time, and writes each once. Updates of one row are joined where no constraint can tell.
// As in PostgreSQL, a row that is not found is passed over, and no statement trigger fires.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "replication/subscribe/context.h"
#include "replication/subscribe/target.h"
#include "sql/exec/write/statement_writes.h"
#include "sql/plan/nodes/write.h"

namespace quorate::replication {

class TableChanges {
 public:
  // The target is prepared. `large`: its transaction does not fit into memory.
  TableChanges(const SubscriberContext& context, sql::SessionContext& session, const Target& target,
               bool large)
      : context_(context), session_(session), target_(target), large_(large) {}

  // The detail of an error names the row.
  runtime::Task<Status> apply(std::span<const ReceivedChange* const> changes);

 private:
  struct Step {
    const ReceivedChange* change = nullptr;
    std::vector<sql::Datum> old, row;  // `old` is empty if `row` has the same identity
    std::vector<uint32_t> unchanged;   // positions that the publisher has left out
    RowFinder::Place place;
    bool joinable = false;
    bool inserts() const { return change->kind == ChangeKind::kInsert; }
    std::span<const sql::Datum> identity() const { return old.empty() ? row : old; }
  };

  Status read_values(const std::vector<pgwire::pgoutput::Value>& values, bool is_old,
                     Step* step) const;
  Status read_step(Step* step, Bytes* new_key);
  bool join(Step* step);
  runtime::Task<Status> run_statement();
  runtime::Task<Result<range::RowSet>> lock_rows(std::span<Step> steps);
  runtime::Task<Status> write_steps(std::span<Step> steps);
  runtime::Task<Status> insert_rows(std::span<Step> steps);
  runtime::Task<Status> change_row(Step* step, const range::RowSet* found, size_t at);
  Status naming_row(Status error, const Step& step) const;

  const SubscriberContext& context_;
  sql::SessionContext& session_;
  const Target& target_;
  const bool large_;
  const sql::InsertNode& insert_ = target_.plan(ChangeKind::kInsert).root->as<sql::InsertNode>();
  std::vector<uint32_t> all_columns_, defaulted_;
  bool only_inserts_ = false;
  size_t rows_at_once_ = 32;  // follows the size of the rows
  pgwire::pgoutput::Message message_;

  // Of the statement.
  std::vector<Step> steps_;
  absl::flat_hash_map<Bytes, size_t> step_by_key_;
  sql::ExecContext* exec_ = nullptr;
  sql::StatementWrites* writer_ = nullptr;
};

}  // namespace quorate::replication
