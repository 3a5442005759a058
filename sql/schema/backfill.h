// Reads all rows of a table and writes what a schema change needs of them, or proves that they keep
// a new constraint. All of it happens in the caller's transaction, which has locked writers out. online_fill.h fills
// an index beside them.
#pragma once

#include "runtime/cancel.h"
#include "sql/catalog/index_build.h"
#include "sql/catalog/row_codec.h"
#include "sql/eval/expr_eval.h"
#include "sql/plan/partition_tree.h"
#include "sql/plan/table_expressions.h"
#include "txn/transaction.h"

namespace quorate::sql {

// Numbers for the rows that are there when a serial or identity column is added, in their order.
struct ColumnNumbers {
  uint32_t column = 0;  // position
  SequencePtr sequence;
};

struct BackfillJob {
  TablePtr from;                 // whose rows are read
  TablePtr to;                   // the same table after the change; may have another storage
  std::string schema;            // its schema's name, for errors
  std::vector<size_t> indexes;   // positions in to->indexes whose entries are written
  std::vector<size_t> not_null;  // columns (positions) that may hold no null: 23502
  std::vector<std::pair<std::string, CompiledExpr>> checks;  // 23514
  Status violation;                                          // if set, the error of a failed check
  // New columns whose values differ from row to row; then all rows are written anew.
  std::vector<ColumnNumbers> numbered;                      // 2200H
  std::vector<std::pair<uint32_t, CompiledExpr>> computed;  // by position; volatile defaults
  // Columns that change their type, by position: each is computed from the row as it was.
  std::vector<std::pair<uint32_t, CompiledExpr>> converted;
  size_t old_columns = 0;        // those that are generated keep their values
  TableExpressions expressions;  // of `to`; needed where there are `indexes`
  EvalContext* eval = nullptr;   // for all expressions
  // Foreign keys of `to` to be proved (23503), with the tables they refer to.
  std::vector<std::pair<ForeignKeyDescriptor, TablePtr>> foreign_keys;
  CatalogPtr catalog;  // has their partitions
  // If set, the keys are not checked as a whole: no row may refer to a row of this partition.
  TablePtr detached;
  CatalogPtr before_detach;                          // where it is still a partition
  std::shared_ptr<const PartitionConstraint> bound;  // fails with `violation`
};

// Gives the number of rows.
runtime::Task<Result<uint64_t>> run_backfill(std::shared_ptr<const BackfillJob> job,
                                             txn::Transaction* txn, const txn::Client* client,
                                             runtime::CancelToken cancel);

// The value that row `at` (from 0) gets of a sequence which nobody has used. 2200H.
Result<int64_t> numbered_value(const SequenceDescriptor& sequence, uint64_t at);

}  // namespace quorate::sql
