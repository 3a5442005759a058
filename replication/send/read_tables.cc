#include "replication/send/read_tables.h"

#include "range/change_record_key.h"
#include "range/interleaving.h"
#include "sql/catalog/change_record.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/publication.h"

namespace quorate::replication {
namespace {

constexpr size_t kFeedSpansMax = 32;

}  // namespace

ReadTables::ReadTables(sql::Oid database, const std::vector<sql::TablePtr>& tables)
    : database_(database) {
  for (const sql::TablePtr& table : tables) add(*table, Timestamp(), Version::kChange);
}

void ReadTables::add(const sql::TableDescriptor& table, Timestamp at, Version first) {
  if (table.partition_key) return;
  const auto extend = [&](std::vector<Period>& periods) {
    if (periods.empty() || periods.back().until != Timestamp::max())
      periods.push_back({.from = at, .first = first});
    periods.back().seen = at;
  };
  const Bytes rows = sql::primary_prefix(table);
  extend(rows_[rows]);
  if (const uint32_t group = sql::interleave_group(table); group != 0) {
    const KeySpan all = range::keys::group_span(group);
    extend(records_[all.start]);
    spans_[all.start] = all.end;
    return;
  }
  const Bytes records =
      range::keys::change_records_prefix(range::keys::table_prefix(table.storage), database_);
  extend(records_[records]);
  // Only the entries of secondary indexes lie between the two.
  const bool are_adjacent = table.indexes.size() == 1;
  Bytes& end = spans_[rows];
  end = std::max(end, prefix_successor(are_adjacent ? records : rows));
  if (!are_adjacent) spans_[records] = prefix_successor(records);
}

void ReadTables::follow(Timestamp at, const sql::CatalogSnapshot& earlier,
                        const std::vector<sql::TablePtr>& tables) {
  for (const sql::TablePtr& table : tables) {
    const sql::TablePtr old = earlier.table(table->oid);
    add(*table, at,
        old != nullptr && old->storage == table->storage    ? Version::kChange
        : old != nullptr && sql::is_rewritten(*old, *table) ? Version::kUnwanted
                                                            : Version::kOfNewStorage);
  }
  for (Periods* all : {&rows_, &records_}) {
    for (auto& [prefix, periods] : *all)
      if (periods.back().seen != at) periods.back().until = std::min(periods.back().until, at);
  }
}

const std::vector<ReadTables::Period>* ReadTables::find(const Periods& periods, BytesView key) {
  const auto above = periods.upper_bound(key);
  if (above == periods.begin() || !key.starts_with(std::prev(above)->first)) return nullptr;
  return &std::prev(above)->second;
}

// By the catalog that includes `at`.
ReadTables::Version ReadTables::version_of(BytesView key, Timestamp at) const {
  const std::vector<Period>* periods = key.starts_with(range::keys::kInterleavedPrefix)
                                           ? find(rows_, range::keys::index_form(key))
                                           : find(rows_, key);
  if (periods == nullptr) return Version::kUnwanted;
  for (const Period& p : *periods)
    if (p.from <= at && at < p.until) return at == p.from ? p.first : Version::kChange;
  return Version::kUnwanted;
}

// By the catalog just before `at`, by which the record is decoded.
bool ReadTables::wants_record(BytesView key, Timestamp at) const {
  if (key.starts_with(sql::shared_record_home())) return true;
  const std::vector<Period>* periods = find(records_, key);
  return periods != nullptr && range::keys::change_record_database(key) == database_ &&
         std::ranges::any_of(*periods,
                             [at](const Period& p) { return p.from < at && at <= p.until; });
}

std::vector<KeySpan> ReadTables::spans() const {
  std::vector<KeySpan> joined(
      1, KeySpan::prefix(range::keys::change_records_prefix(sql::shared_record_home(), database_)));
  const size_t each = (spans_.size() + kFeedSpansMax - 1) / kFeedSpansMax;
  size_t i = 0;
  for (const auto& [start, end] : spans_) {
    if (i++ % each == 0 && joined.back().end <= start)
      joined.push_back({start, end});
    else
      joined.back().end = std::max(joined.back().end, end);
  }
  return joined;
}

}  // namespace quorate::replication
