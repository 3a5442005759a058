// A uniform sample of bounded size of the rows that it is shown, and the statistics that follow
// from it. Each row is kept with the same chance, which is halved whenever the sample is full.
#pragma once

#include <functional>

#include "runtime/random.h"
#include "sql/catalog/row_codec.h"
#include "sql/statistics/group_summary.h"

namespace quorate::sql {

// An expression over a table's row that is sampled like a column.
struct SampledExpression {
  std::string sql;
  Type type;
  std::function<Datum(std::span<const Datum> row)> value;  // null where it fails
};

class RowSample {
 public:
  // A light sample keeps only a small share of a small table, so that it slows a load down little.
  enum class Effort : uint8_t { kFull, kLight };
  RowSample(const TablePtr& table, std::vector<SampledExpression> expressions, Effort effort);

  const TableDescriptor& table() const { return codec_->table(); }
  double rows_seen() const { return seen_; }
  // Takes the row's entry in the primary index.
  Status add(BytesView key, BytesView value);

  // Adds one more part of the statistics to `out`, in a few milliseconds. False: they are complete.
  bool summarize_next(TableStatistics* out);

 private:
  struct Cell {
    Bytes key;           // empty: not kept
    uint32_t width = 0;  // 0: null
  };

  double size() const { return static_cast<double>(rows_.size()); }
  bool is_full() const;
  static Cell cell(Type type, const Datum& v);
  static size_t bytes_of(const std::vector<Cell>& cells);
  ColumnStatistics summarize(size_t cell, ColumnId id, Oid type) const;
  std::optional<GroupSummary> begin_group(const StatisticsHint& hint) const;

  const std::shared_ptr<const RowCodec> codec_;
  const std::vector<SampledExpression> expressions_;
  const Effort effort_;
  std::vector<Datum> row_;
  std::vector<uint32_t> positions_;
  std::vector<std::vector<Cell>> rows_;  // each has the columns, and then the expressions
  runtime::Random random_{1};            // the same rows give the same plans
  double seen_ = 0, chance_ = 1;
  size_t bytes_ = 0;
  size_t groups_begun_ = 0;
  std::optional<GroupSummary> group_;
};

}  // namespace quorate::sql
