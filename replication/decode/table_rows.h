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
  // Without a value, an old row has only the columns that the key gives.
  Result<RowValues> old_row(BytesView key, BytesView value);
  Result<RowValues> new_row(BytesView key, BytesView value) { return decode(key, value, &new_); }

  // If not, the new row can stand for the old one of an update that keeps its key.
  bool updates_need_old_row() const { return needs_old_row_; }
  bool sends_old_row(RowValues old, RowValues row) const;
  // For net changes.
  UniqueMoves moves(RowValues old, RowValues row, sql::EvalContext* context) const;

 private:
  Result<RowValues> decode(BytesView key, BytesView value, std::vector<sql::Datum>* row) const;
  bool unique_key(size_t index, RowValues row, sql::EvalContext* context, Bytes* key) const;

  SentTable sent_;
  std::shared_ptr<const sql::RowCodec> codec_;
  sql::TableExpressions expressions_;
  std::vector<uint32_t> decoded_, in_key_, identity_;  // positions of columns
  std::vector<size_t> guarding_;                       // indexes that refuse a row at once
  bool calls_routines_ = false, full_identity_ = false, needs_old_row_ = false;
  std::vector<sql::Datum> old_, new_;
};

}  // namespace quorate::replication
