// Reads the two versions of a changed row. All members need a TypeScope.
#pragma once

#include "replication/decode/sent_table.h"
#include "replication/decode/update_order.h"
#include "sql/plan/table_expressions.h"

namespace quorate::replication {

class TableRows {
 public:
  static Result<TableRows> open(const sql::CatalogPtr& catalog, SentTable sent);

  const SentTable& sent() const { return sent_; }
  // The key is in the index form. The values are views of both, until the next such call.
  Result<RowValues> old_row(BytesView key, BytesView value) { return decode(key, value, &old_); }
  Result<RowValues> new_row(BytesView key, BytesView value) { return decode(key, value, &new_); }

  // If not, an update's old row may be left empty for the calls below and for filters.
  bool updates_need_old_row() const { return needs_old_row_; }
  bool sends_old_row(RowValues old, RowValues row) const;
  UniqueMoves moves(RowValues old, RowValues row, sql::EvalContext* context) const;

 private:
  Result<RowValues> decode(BytesView key, BytesView value, std::vector<sql::Datum>* row) const;
  bool unique_key(size_t index, RowValues row, sql::EvalContext* context, Bytes* key) const;

  SentTable sent_;
  std::shared_ptr<const sql::RowCodec> codec_;
  sql::TableExpressions expressions_;
  std::vector<uint32_t> decoded_;
  std::vector<uint32_t> changing_identity_;  // its columns outside the primary key
  std::vector<size_t> guarding_;             // indexes that refuse a row at once
  bool calls_routines_ = false, full_identity_ = false, needs_old_row_ = false;
  std::vector<sql::Datum> old_, new_;
};

}  // namespace quorate::replication
