#include "sql/statistics/usage.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>

namespace quorate::sql {
namespace {

constexpr size_t use_slot(Use use) { return static_cast<size_t>(use); }

void add_usage(UsageRow* sum, std::span<const uint64_t> more) {
  if (sum->counts.size() < more.size()) sum->counts.resize(more.size());
  for (size_t i = 0; i < more.size(); ++i) sum->counts[i] += more[i];
}

void reset_usage_row(UsageRow* row, bool analyzed) {
  for (size_t i = 0; i < row->counts.size(); ++i)
    if (analyzed == (i == use_slot(Use::kChanges) || i == use_slot(Use::kGrowth)))
      row->counts[i] = 0;
}

}  // namespace

void merge_usage(std::vector<UsageRow>* sum, std::vector<UsageRow> more) {
  std::vector<UsageRow> merged;
  auto own = sum->begin();
  for (UsageRow& row : more) {
    while (own != sum->end() && own->key() < row.key()) merged.push_back(std::move(*own++));
    if (own != sum->end() && own->key() == row.key()) {
      // Of two times the later one stays.
      for (Use time : {Use::kVacuumedAt, Use::kAnalyzedAt, Use::kAutoAnalyzedAt, Use::kResetAt}) {
        UsageRow& earlier = own->get(time) < row.get(time) ? *own : row;
        if (earlier.get(time) != 0) earlier[time] = 0;
      }
      add_usage(&row, own->counts);
      ++own;
    }
    merged.push_back(std::move(row));
  }
  std::move(own, sum->end(), std::back_inserter(merged));
  *sum = std::move(merged);
}

const UsageRow& find_usage(const std::vector<UsageRow>& rows, Oid database, Oid object) {
  static const UsageRow kNone;
  const std::pair key(database, object);
  const auto found = std::ranges::lower_bound(rows, key, {}, &UsageRow::key);
  return found != rows.end() && found->key() == key ? *found : kNone;
}

// --- a reactor ---

UsageRow& ReactorUsage::find_or_add(Oid database, Oid object) {
  auto found = rows_.find({database, object});
  if (found == rows_.end()) {
    last_ = {};
    found = rows_.try_emplace({database, object}, UsageRow{database, object}).first;
  }
  return *(last_[object != 0] = &found->second);
}

std::vector<UsageRow> ReactorUsage::rows(Oid database) const {
  std::vector<UsageRow> out;
  for (const auto& [key, row] : rows_)
    if (row.object == 0 || row.database == database) out.push_back(row);
  std::ranges::sort(out, {}, &UsageRow::key);
  return out;
}

void ReactorUsage::reset(const UsageReset& what) {
  for (Oid object : what.objects)
    if (const auto found = rows_.find({what.database, object}); found != rows_.end())
      reset_usage_row(&found->second, what.analyzed);
  if (what.objects.empty())
    for (auto& [key, row] : rows_)
      if (row.database == what.database) reset_usage_row(&row, what.analyzed);
  if (!what.analyzed) of(what.database, 0)[Use::kResetAt] = static_cast<uint64_t>(what.at);
}

void ReactorUsage::forget_dropped(const CatalogSnapshot& catalog) {
  absl::flat_hash_set<Oid> live;
  for (const DatabaseDescriptor* database : catalog.databases()) {
    live.insert(database->oid);
    for (const TablePtr& table : catalog.tables(database->oid)) {
      live.insert({table->oid, storage_object(*table)});
      for (const IndexDescriptor& index : table->indexes) live.insert(index.oid);
    }
  }
  last_ = {};
  absl::erase_if(rows_, [&](const auto& entry) {
    const UsageRow& row = entry.second;
    return !live.contains(row.object != 0 ? row.object : row.database);
  });
  crowded_at_ = 2 * rows_.size() + kSpareRows;
}

// --- a session ---

void SessionUsage::count_read(const TableDescriptor& table, Oid index, uint64_t scans,
                              uint64_t rows) {
  Counts& counts = pending_[index != 0 ? index : table.oid];
  counts[use_slot(Use::kScans)] += scans;
  counts[use_slot(index != 0 ? Use::kRowsFetched : Use::kRowsScanned)] += rows;
}

void SessionUsage::count_lone_read(const TableDescriptor& table, Oid index, uint64_t rows) {
  for (const Oid object : {index != 0 ? index : table.oid, Oid{0}}) {
    UsageRow& row = reactor_.of(database_, object);
    ++row[Use::kScans];
    row[index != 0 ? Use::kRowsFetched : Use::kRowsScanned] += rows;
  }
  if (std::exchange(open_, false)) ++of_database()[Use::kCommits];
}

void SessionUsage::count_write(const TableDescriptor& table, Use use) {
  ++pending_[table.oid][use_slot(use)];
  Counts& stored = pending_[storage_object(table)];
  ++stored[use_slot(Use::kChanges)];
  if (use == Use::kInserted) ++stored[use_slot(Use::kGrowth)];
  if (use == Use::kDeleted) --stored[use_slot(Use::kGrowth)];
}

void SessionUsage::add(std::span<const UsageRow> rows) {
  for (const UsageRow& row : rows) {
    Counts& counts = pending_[row.object];
    for (size_t i = 0; i < std::min(counts.size(), row.counts.size()); ++i)
      counts[i] += row.counts[i];
  }
}

bool SessionUsage::has_written(Oid table) const {
  const auto found = pending_.find(table);
  return found != pending_.end() &&
         std::ranges::any_of(std::array{Use::kInserted, Use::kUpdated, Use::kDeleted},
                             [&](Use use) { return found->second[use_slot(use)] > 0; });
}

void SessionUsage::note_analyzed(const TableDescriptor& table) {
  Counts& stored = pending_[storage_object(table)];
  stored[use_slot(Use::kChanges)] = stored[use_slot(Use::kGrowth)] = 0;
}

void SessionUsage::end(bool committed, std::span<const Oid> undone) {
  Counts sums = {};
  const size_t kept = committed ? sums.size() : use_slot(Use::kChanges);
  for (const auto& [object, counts] : pending_) {
    for (size_t i = 0; i < use_slot(Use::kChanges); ++i) sums[i] += counts[i];
    if (!std::ranges::binary_search(undone, object))
      add_usage(&reactor_.of(database_, object), std::span(counts).first(kept));
  }
  pending_.clear();
  UsageRow& database = of_database();
  add_usage(&database, sums);
  if (std::exchange(open_, false)) ++database[committed ? Use::kCommits : Use::kRollbacks];
}

std::vector<UsageRow> SessionUsage::rows() const {
  std::vector<UsageRow> out;
  out.reserve(pending_.size());
  for (const auto& [object, counts] : pending_)
    out.push_back({database_, object, {counts.begin(), counts.end()}});
  std::ranges::sort(out, {}, &UsageRow::key);
  return out;
}

}  // namespace quorate::sql
