#include "sql/system/column_statistics.h"

#include "sql/catalog/privileges.h"
#include "sql/system/session_lists.h"
#include "values/types/key_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql::system {
namespace {

Datum as_float4(double v) { return real(static_cast<float>(v)); }

// The text of an array of them.
Datum sampled_values(Type type, const std::vector<Bytes>& keys, const IoContext& io) {
  if (keys.empty()) return null();
  std::vector<Datum> texts;
  for (BytesView key : keys) {
    Datum value;
    if (!decode_key(type, key, false, false, &value).ok()) return null();
    texts.push_back(text(to_text(type, value, io)));
  }
  const Datum array = Array::of(oid::kText, std::move(texts)).to_datum();
  return text(to_text({array_type(oid::kText), -1}, array, io));
}

}  // namespace

StatisticsPtr statistics_of(const Source& s, const TableDescriptor& table) {
  return s.session != nullptr ? s.session->table_statistics(table) : nullptr;
}

void fill_pg_stats(const Source& s, Rows* out) {
  for (const TablePtr& table : s.catalog.tables(s.database)) {
    const StatisticsPtr known = statistics_of(s, *table);
    if (known == nullptr) continue;
    const IoContext& io = s.eval->io;
    for (const ColumnDescriptor& column : table->columns) {
      const ColumnStatistics* c = column.dropped ? nullptr : known->column(column);
      if (c == nullptr || !may_show(io, *table, column.id)) continue;
      std::vector<Bytes> common;
      std::vector<Datum> shares;
      for (const auto& [value, share] : c->common) {
        common.push_back(value);
        shares.push_back(as_float4(share));
      }
      out->add({text(s.catalog.schema(table->schema)->name), text(table->name), text(column.name),
                flag(false), as_float4(c->null_share), num(c->width),
                as_float4(known->grows(*c) ? -c->distinct / known->rows : c->distinct),
                sampled_values(column.type, common, io),
                common.empty() ? null() : Array::of(oid::kFloat4, std::move(shares)).to_datum(),
                sampled_values(column.type, c->bounds, io), null(), null(), null(), null()});
    }
  }
}

}  // namespace quorate::sql::system
