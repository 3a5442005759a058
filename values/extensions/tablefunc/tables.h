// What the functions of tablefunc share: they run queries, and make rows of a shape that the caller
// declares. As in PostgreSQL, values pass from one to the other as text.
#pragma once

#include <optional>

#include "values/functions/registry.h"

namespace quorate::sql::tablefunc {

using Rows = Result<std::unique_ptr<RowGenerator>>;
using TextRow = std::vector<std::optional<std::string>>;

// `check` is asked only if the query has a row.
Status read_texts(EvalContext& ctx, std::string_view sql, const RoutineCalls::ColumnCheck& check,
                  const std::function<Status(TextRow)>& read);

// The result of one call. It stays in memory, within the statement's limit.
class ResultTable {
 public:
  // Its columns are the fixed ones, or else those that the caller has declared.
  static Result<ResultTable> open(EvalContext& ctx, std::span<const OutColumn> fixed = {});

  const std::vector<Type>& types() const { return types_; }
  Status add(const TextRow& row);
  // For what else the call keeps until it ends.
  Status count_memory(size_t bytes);
  Rows finish();

 private:
  ResultTable(EvalContext& ctx, bool as_records) : ctx_(ctx), as_records_(as_records) {}

  EvalContext& ctx_;
  bool as_records_;
  std::vector<Type> types_;
  std::vector<Datum> values_;
  size_t bytes_ = 0;
};

Status bad_return_type(std::string detail, SqlState state = sqlstate::kDatatypeMismatch);

// crosstab.cc
Rows crosstab_by_position(EvalContext& ctx, std::string_view sql, std::span<const OutColumn> fixed);
Rows crosstab_by_category(EvalContext& ctx, std::span<const Datum> args);
// connectby.cc
Rows walk_tree(EvalContext& ctx, std::span<const Datum> args, bool ordered);

}  // namespace quorate::sql::tablefunc
