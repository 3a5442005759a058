// What ANALYZE has found out about a table, and a node's copy of it for all tables.
//
// Statistics only guide the planner: wrong or missing ones never change a result. They hold no
// Datum, so all reactors share them. Frozen: on disk.
#pragma once

#include <atomic>

#include "base/shared.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

// Values are ascending keys (values/types/key_encoding.h). Shares are of all rows of the table.
struct ColumnStatistics {
  ColumnId id = 0;
  Oid type = 0;
  double null_share = 0;
  double distinct = 0;                           // 0: unknown
  uint32_t width = 0;                            // average bytes
  std::vector<std::pair<Bytes, double>> common;  // with their shares, the most common first
  std::vector<Bytes> bounds;                     // divide the other values into equal parts
  template <class A>
  void serialize(A& a) {
    a(id, type, null_share, distinct, width, common, bounds);
  }
};

struct TableStatistics {
  uint8_t format = 1;
  TableId storage;  // so TRUNCATE and rewrites leave a table without statistics
  Timestamp taken;
  bool automatic = false;
  double rows = 0;
  std::vector<ColumnStatistics> columns;
  template <class A>
  void serialize(A& a) {
    a(format, storage, taken, automatic, rows, columns);
  }
  // Null: the column is new, or had another type.
  const ColumnStatistics* column(const ColumnDescriptor& column) const;
  // Whether more rows probably mean more distinct values.
  bool grows(const ColumnStatistics& c) const { return c.distinct > rows / 10; }
};
using StatisticsPtr = std::shared_ptr<const TableStatistics>;

inline bool differ_by(double factor, double a, double b) {
  return a > b * factor || b > a * factor;
}

// One a node; safe for several threads.
class StatisticsCache {
 public:
  StatisticsPtr find(TableId storage) const;  // null: none
  void put(StatisticsPtr statistics);         // unless it has later ones
  void keep_only(const std::set<TableId>& tables);
  // Grows when cached plans should be made again.
  uint64_t generation() const { return generation_.load(std::memory_order_acquire); }

 private:
  Guarded<std::map<TableId, StatisticsPtr>> tables_;
  std::atomic<uint64_t> generation_{0};
};

}  // namespace quorate::sql
