#include "sql/statistics/statistics.h"

#include <algorithm>
#include <cmath>

namespace quorate::sql {
namespace {

bool plan_alike(const TableStatistics& a, const TableStatistics& b) {
  const auto top = [](const ColumnStatistics& c) {
    return c.common.empty() ? 0.0 : c.common[0].second;
  };
  const auto alike = [&](const ColumnStatistics& x, const ColumnStatistics& y) {
    return !differ_by(2, x.distinct, y.distinct) && std::abs(x.null_share - y.null_share) < 0.1 &&
           std::abs(top(x) - top(y)) < 0.1;
  };
  return !differ_by(1.2, a.rows, b.rows) && a.expressions.size() == b.expressions.size() &&
         a.groups.size() == b.groups.size() && std::ranges::equal(a.columns, b.columns, alike);
}

}  // namespace

const ColumnStatistics* TableStatistics::column(const ColumnDescriptor& column) const {
  const auto found = std::ranges::find(columns, column.id, &ColumnStatistics::id);
  return found != columns.end() && found->type == column.type.oid ? &*found : nullptr;
}

StatisticsPtr StatisticsCache::find(TableId storage) const {
  const auto tables = tables_.lock();
  const auto found = tables->find(storage);
  return found != tables->end() ? found->second : nullptr;
}

void StatisticsCache::put(StatisticsPtr statistics) {
  const auto tables = tables_.lock();
  StatisticsPtr& known = (*tables)[statistics->storage];
  if (known != nullptr && known->taken >= statistics->taken) return;
  if (known == nullptr || !statistics->automatic || !plan_alike(*known, *statistics)) ++generation_;
  ++changes_;
  known.swap(statistics);
}

void StatisticsCache::keep_only(const std::set<TableId>& tables) {
  std::erase_if(*tables_.lock(), [&](const auto& entry) { return !tables.contains(entry.first); });
}

}  // namespace quorate::sql
