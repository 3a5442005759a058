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

// Of an expression that an index or a statistics object names. Its `values.id` is no column's.
struct ExpressionStatistics {
  static constexpr ColumnId kFirstId = 1u << 30;
  std::string sql;  // as the table's descriptor has it
  ColumnStatistics values;
  template <class A>
  void serialize(A& a) {
    a(sql, values);
  }
};

// How the columns and expressions of one statistics object (CREATE STATISTICS) vary together. A
// subset of them is a bit mask over `keys`. A kind that the object does not ask for is empty.
struct GroupStatistics {
  // In this share of the rows, the values of the keys `from` decide that of the one key `to`.
  struct Dependency {
    uint32_t from = 0, to = 0;
    double degree = 0;
    template <class A>
    void serialize(A& a) {
      a(from, to, degree);
    }
  };
  std::vector<ColumnId> keys;
  std::vector<std::pair<uint32_t, double>> distinct;  // for each subset of two or more
  std::vector<Dependency> dependencies;
  // Combinations with their shares, the most common first. An empty value stands for null.
  std::vector<std::pair<std::vector<Bytes>, double>> common;
  template <class A>
  void serialize(A& a) {
    a(keys, distinct, dependencies, common);
  }
};

struct TableStatistics {
  uint8_t format = 1;
  TableId storage;  // so TRUNCATE and rewrites leave a table without statistics
  Timestamp taken;
  bool automatic = false;
  double rows = 0;
  std::vector<ColumnStatistics> columns;
  std::vector<ExpressionStatistics> expressions;  // these two since format 2
  std::vector<GroupStatistics> groups;
  template <class A>
  void serialize(A& a) {
    a(format, storage, taken, automatic, rows, columns);
    if (format >= 2) a(expressions, groups);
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
  uint64_t changes() const { return changes_.load(std::memory_order_acquire); }  // by put()

 private:
  Guarded<std::map<TableId, StatisticsPtr>> tables_;
  std::atomic<uint64_t> generation_{0}, changes_{0};
};

}  // namespace quorate::sql
