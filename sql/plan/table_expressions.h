// What is computed for each row that is written: generated columns, index keys and predicates.
#pragma once

#include <set>

#include "sql/catalog/catalog.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/row_codec.h"
#include "sql/eval/expr_eval.h"

namespace quorate::sql {

// An expression whose columns are positions in the frame's row.
Result<CompiledExpr> compile_over_row(const Expr& e);

class TableExpressions {
 public:
  static Result<TableExpressions> compile(const TablePtr& table, const CatalogPtr& catalog);

  // Sets the generated columns from the others, beginning at position `first`.
  Status generate(std::span<Datum> row, EvalContext* context, size_t first = 0) const;

  enum class Entry : uint8_t {
    kNone,  // the row does not satisfy the predicate
    kPlain,
    kUnique  // no other row may have its key
  };
  // The row's entry in a secondary index.
  Result<Entry> encode(const RowCodec& codec, size_t index, std::span<const Datum> row,
                       EvalContext* context, Bytes* key, Bytes* value) const;
  // The values of the index's keys, which may be views of the row. Empty: it has no entry.
  Result<std::vector<Datum>> keys(size_t index, std::span<const Datum> row,
                                  EvalContext* context) const;
  // The row's terms in a GIN index.
  Result<GinTerms> terms(const TableDescriptor& table, size_t index, std::span<const Datum> row,
                         EvalContext* context) const;
  // The columns that the index's entries depend on, besides the primary key.
  const std::vector<uint32_t>& columns_read(size_t index) const { return indexes_[index].read; }

 private:
  struct Index {
    CompiledExpr predicate;
    std::vector<CompiledExpr> expressions;
    std::vector<uint32_t> keys;  // positions in the row, which `expressions` follow
    std::vector<uint32_t> read;
  };
  // Whether the row satisfies the predicate. If there are expressions, `row` becomes `extended`: the row followed by their values.
  static Result<bool> extend(const Index& plan, EvalContext* context, std::span<const Datum>& row,
                             std::vector<Datum>& extended);

  std::vector<Index> indexes_;
  std::vector<std::pair<uint32_t, CompiledExpr>> generated_;
};

}  // namespace quorate::sql
