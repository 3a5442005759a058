#include "sql/exec/write/referring_rows.h"

#include <absl/container/btree_set.h>

#include <numeric>

#include "base/mark.h"
#include "base/work_meter.h"
#include "range/large_gets.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/index_span.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/write/foreign_keys.h"
#include "sql/plan/pushdown.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

using runtime::Task;

// The keys of a scan go with its proof to each range.
constexpr size_t kKeysPerScan = 256, kKeyBytesPerScan = 16u << 10;
constexpr size_t kFoundBytesMax = 4u << 20;
constexpr size_t kLockedAheadMax = 1024;  // children of later parents

// The keys that a scan looks for, and the rows that refer to each.
class SoughtKeys {
 public:
  SoughtKeys(const ChildStep& step, std::vector<KeyValues> keys, const IoContext& io)
      : step_(step), io_(io), keys_(std::move(keys)) {
    size_t count = 0;
    for (size_t bytes = 0; count < std::min(keys_.size(), keys_per_search(step)); ++count) {
      for (const Datum& d : keys_[count]) bytes += sizeof d + d.heap_bytes();
      if (count > 0 && bytes > kKeyBytesPerScan) break;
    }
    keys_.resize(count);
    found_.resize(count);
    sorted_.resize(count);
    std::iota(sorted_.begin(), sorted_.end(), 0);
    std::ranges::sort(sorted_, [&](size_t a, size_t b) { return order(keys_[a], keys_[b]) < 0; });
  }

  // They tell a proof of the scan which rows can't refer to any key. A column of the child's primary
  // key has none, since it is not in the row's value.
  std::vector<range::ColumnTest> tests() const {
    std::vector<range::ColumnTest> tests;
    for (size_t i = 0; i < step_.columns.size(); ++i) {
      if (!step_.conversions.empty() && step_.conversions[i].needed()) continue;
      const ColumnDescriptor& column = step_.child->columns[step_.columns[i]];
      const std::optional<uint32_t> slot = stored_slot(*step_.codec, column.id);
      const std::optional<range::ValueForm> form = stored_form(column.type.oid);
      if (!slot || !form) continue;
      tests.push_back({*slot, *form, range::ColumnTest::kEqual, {}});
      for (const KeyValues& key : keys_)
        encode_value(column.type.oid, key[i], tests.back().values.emplace_back());
    }
    return tests;
  }

  void add(BytesView primary, std::span<const Datum> row) {
    for (const size_t key : keys_of(row))
      if (is_open(key) && found_[key].emplace(primary).second) bytes_ += bytes_of(primary);
  }
  void remove(BytesView primary, std::span<const Datum> row) {
    for (const size_t key : keys_of(row))
      if (is_open(key) && found_[key].erase(Bytes(primary)) > 0) bytes_ -= bytes_of(primary);
  }
  // Gives up the last keys, but never the first.
  void shrink_to(size_t bytes) {
    for (; (bytes_ > bytes || bytes == 0) && found_.size() > 1; found_.pop_back())
      for (const Bytes& primary : found_.back()) bytes_ -= bytes_of(primary);
  }

  size_t rows_of_next() const { return found_[next_].size(); }
  // The rows of a key that follows the next one by `later`.
  PrimaryKeys peek(size_t later) const {
    if (next_ + later >= found_.size()) return {};
    return {found_[next_ + later].begin(), found_[next_ + later].end()};
  }
  PrimaryKeys take_next() {
    const absl::btree_set<Bytes> rows = std::move(found_[next_++]);
    return {rows.begin(), rows.end()};
  }
  bool done() const { return next_ == found_.size(); }

 private:
  static size_t bytes_of(BytesView primary) { return sizeof(Bytes) + primary.size(); }
  bool is_open(size_t key) const { return key >= next_ && key < found_.size(); }

  int order(const KeyValues& a, const KeyValues& b) const {
    for (size_t i = 0; i < a.size(); ++i) {
      count_work(kItemWork);
      const Oid type = step_.child->columns[step_.columns[i]].type.oid;
      if (const int result = compare(type, a[i], b[i]); result != 0) return result;
    }
    return 0;
  }

  std::span<const size_t> keys_of(std::span<const Datum> row) {
    if (keys_.size() == 1) return std::span(sorted_).first(refers(step_, row, keys_[0], io_));
    of_row_.clear();
    for (const uint32_t c : step_.columns) {
      if (row[c].is_null()) return {};
      of_row_.push_back(row[c]);
    }
    const auto first = std::ranges::partition_point(
        sorted_, [&](size_t key) { return order(keys_[key], of_row_) < 0; });
    auto end = first;
    while (end != sorted_.end() && order(keys_[*end], of_row_) == 0) ++end;
    return {first, end};
  }

  const ChildStep& step_;
  const IoContext& io_;
  std::vector<KeyValues> keys_;
  std::vector<size_t> sorted_;                 // positions in keys_
  std::vector<absl::btree_set<Bytes>> found_;  // of the first ones in keys_
  size_t next_ = 0, bytes_ = 0;
  KeyValues of_row_;
};

namespace {

txn::ScanOptions child_scan(const ChildStep& step, KeySpan span) {
  txn::ScanOptions options;
  options.span = std::move(span);
  options.check = true;
  if (step.index.value_or(0) != 0) return options;
  options.stored = step.codec->stored_columns();
  options.columns = 0;
  for (uint32_t c : step.columns) options.columns |= columns_behind(*step.child, c);
  return options;
}

Task<Status> search_index(ExecContext* context, const ChildStep* step, const KeyValues* key,
                          size_t enough, PrimaryKeys* found, bool counts = true) {
  KeyValues converted;
  for (size_t i = 0; i < step->conversions.size(); ++i) {
    const std::optional<Datum> value = step->conversions[i].to_child((*key)[i], context->eval->io);
    if (!value) co_return Status();
    converted.push_back(*value);
  }
  const size_t index = *step->index;
  Bytes prefix;
  CO_RETURN_IF_ERROR(
      step->codec->encode_search(index, converted.empty() ? *key : converted, &prefix));
  if (prefix.size() > limits::kKeyBytesMax) co_return Status();
  const Oid counted = step->child->indexes[index].oid;
  if (counts) count_read(*context, *step->child, counted, 1, 0);
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty() && found->size() < enough;) {
    CO_RETURN_IF_ERROR(context->cancel.status());
    txn::ScanOptions options = child_scan(*step, rest);
    CO_ASSIGN_OR_RETURN(const range::RowSet entries,
                        co_await scan_looking_ahead(context, std::move(options), &rest));
    if (counts) count_read(*context, *step->child, counted, 0, entries.size());
    for (size_t i = 0; i < entries.size(); ++i) {
      Bytes& primary = found->emplace_back(entries.key(i));
      if (index != 0)
        CO_RETURN_IF_ERROR(
            step->codec->primary_key_of(index, entries.key(i), entries.value(i), &primary));
    }
  }
  co_return Status();
}

Task<Status> rehearse_search(ExecContext* rehearsal, const ChildStep* step, const KeyValues* key) {
  PrimaryKeys found;
  if (!step->index) co_return Status();
  co_return co_await search_index(rehearsal, step, key, 1, &found);
}

// Ends early, and serves no other key, once the first one has `enough`.
Task<Status> search_table(ExecContext* context, const ChildStep* step, SoughtKeys* sought,
                          size_t enough, size_t bytes_max) {
  std::vector<range::ColumnTest> tests = sought->tests();
  std::vector<Datum> row(step->codec->row_width());
  KeySpan rest = whole_index(*step->child, 0);
  count_read(*context, *step->child, 0, 1, 0);
  while (!rest.empty() && sought->rows_of_next() < enough) {
    CO_RETURN_IF_ERROR(context->cancel.status());
    txn::ScanOptions options = child_scan(*step, rest);
    options.tests = &tests;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                        co_await context->txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      CO_RETURN_IF_ERROR(decode_row(*context, *step->codec, rows, i, step->columns, row));
      sought->add(rows.key(i), row);
    }
    count_read(*context, *step->child, 0, 0, rows.size());
    sought->shrink_to(bytes_max);
  }
  if (!rest.empty()) sought->shrink_to(0);
  co_return Status();
}

// At READ COMMITTED each group of parents has a snapshot of its own. A lock keeps new children out, but those
// that were found may have left since, or moved to another key (safety: changed-row).
Task<Status> confirm_found(ExecContext* context, const PendingChild* parent, PrimaryKeys keys) {
  const ChildStep& step = *parent->step;
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await context->txn->get(std::move(keys), options));
  std::vector<Datum> row(step.codec->row_width());
  for (size_t i = 0; i < rows.size(); ++i) {
    if (rows.present(i))
      CO_RETURN_IF_ERROR(decode_row(*context, *step.codec, rows, i, step.columns, row));
    if (!rows.present(i) || !refers(step, row, parent->values, context->eval->io))
      co_return run_statement_again(*context);
  }
  co_return Status();
}

}  // namespace

size_t keys_per_search(const ChildStep& step) {
  return step.index || step.conversions.empty() ? kKeysPerScan : 1;
}

Task<Result<std::vector<PrimaryKeys>>> referring_rows(ExecContext* context, const ChildStep* step,
                                                      std::vector<KeyValues> keys, size_t enough) {
  std::vector<PrimaryKeys> found;
  if (step->index) {
    Foresight later_keys(
        *context, [&](ExecContext* c, size_t i) { return rehearse_search(c, step, &keys[i]); });
    for (size_t i = 0; i < keys.size() && (i == 0 || found.back().empty()); ++i) {
      const Foresight::Scope foreseen = later_keys.after(i, keys.size());
      CO_RETURN_IF_ERROR(
          co_await search_index(context, step, &keys[i], enough, &found.emplace_back()));
    }
    co_return std::move(found);
  }
  SoughtKeys sought(*step, std::move(keys), context->eval->io);
  CO_RETURN_IF_ERROR(co_await search_table(context, step, &sought, enough, kFoundBytesMax));
  while (!sought.done()) found.push_back(sought.take_next());
  co_return std::move(found);
}

ChildSearch::ChildSearch(ExecContext* context)
    : context_(context), later_parents_(*context, [this](ExecContext* rehearsal, size_t i) {
        return rehearse_search(rehearsal, group_[i].step, &group_[i].values);
      }) {}
ChildSearch::~ChildSearch() = default;

void ChildSearch::begin_group(std::span<const PendingChild> parents) {
  group_ = parents;
  later_parents_.renew();
  locked_.clear();
  locked_rows_.clear();
  locked_ahead_.clear();
  locked_until_ = 0;
}

Task<Status> ChildSearch::scan_for(const PendingChild* parent,
                                   std::span<const PendingChild> later) {
  const ChildStep* const step = parent->step;
  std::vector<KeyValues> keys(1, parent->values);
  for (size_t i = 0; i < later.size() && keys.size() < keys_per_search(*step); ++i) {
    count_work(kByteWork);
    if (later[i].step == step) keys.push_back(later[i].values);
  }
  auto sought = std::make_unique<SoughtKeys>(*step, std::move(keys), context_->eval->io);
  // The more scans are kept, the less each may hold.
  const size_t bytes_max = kFoundBytesMax / ++scans_kept_;
  const size_t enough = parent->writes() ? SIZE_MAX : 1;
  CO_RETURN_IF_ERROR(co_await search_table(context_, step, sought.get(), enough, bytes_max));
  scans_[step->child->oid][step] = std::move(sought);
  scanned_in_group_[step] = group_.data();
  co_return Status();
}

Task<Result<PrimaryKeys>> ChildSearch::children_of(const PendingChild* parent,
                                                   std::span<const PendingChild> later) {
  const ChildStep* const step = parent->step;
  const size_t enough = parent->writes() ? SIZE_MAX : 1;
  PrimaryKeys found;
  if (step->index) {
    const Foresight::Scope foreseen = later_parents_.after(place_of(parent), group_.size());
    CO_RETURN_IF_ERROR(co_await search_index(context_, step, &parent->values, enough, &found));
    co_return std::move(found);
  }
  auto& of_child = scans_[step->child->oid];
  const bool scanned = of_child.contains(step);
  if (!scanned) CO_RETURN_IF_ERROR(co_await scan_for(parent, later));
  found = of_child[step]->take_next();
  if (of_child[step]->done()) scans_kept_ -= of_child.erase(step);
  const bool is_stale = scanned && scanned_in_group_[step] != group_.data();
  if (is_stale && !found.empty() && context_->txn->isolation() == txn::Isolation::kReadCommitted) {
    PrimaryKeys keys = found;
    CO_RETURN_IF_ERROR(co_await confirm_found(context_, parent, std::move(keys)));
  }
  co_return std::move(found);
}

// The children that the later parents of the group have now, up to a limit. They may still change.
Task<Status> ChildSearch::add_later_children(const PendingChild* parent, PrimaryKeys* keys) {
  std::map<const ChildStep*, size_t> peeked;
  for (size_t i = place_of(parent) + 1; i < group_.size() && keys->size() < kLockedAheadMax; ++i) {
    const PendingChild& later = group_[i];
    PrimaryKeys found;
    if (!later.step->index) {
      const auto& of_child = scans_[later.step->child->oid];
      const size_t place = peeked[later.step]++;
      if (place == 0 && later.writes() && !of_child.contains(later.step))
        CO_RETURN_IF_ERROR(co_await scan_for(&later, group_.subspan(i + 1)));
      if (const auto at = of_child.find(later.step); at != of_child.end())
        found = at->second->peek(place);
    } else if (later.writes()) {
      const Foresight::Scope foreseen = later_parents_.after(i, group_.size());
      CO_RETURN_IF_ERROR(co_await search_index(context_, later.step, &later.values, kLockedAheadMax,
                                               &found, false));
    }
    if (found.size() > kLockedAheadMax) break;
    locked_until_ = i + 1;
    if (!later.writes()) continue;
    for (Bytes& key : found) {
      if (!later.removes()) locked_ahead_.emplace_back(&later, key);
      keys->push_back(std::move(key));
    }
  }
  co_return Status();
}

bool ChildSearch::take_locked(const PrimaryKeys& keys, range::RowSet* out) const {
  out->clear();
  for (const Bytes& key : keys) {
    const auto at = locked_.find(key);
    if (at == locked_.end()) return false;
    range::RowSet own;
    if (!at->second && !context_->txn->try_get(std::span(&key, 1), {}, &own)) return false;
    const range::RowSet& rows = at->second ? locked_rows_ : own;
    const size_t row = at->second.value_or(0);
    if (rows.present(row))
      out->add(key, rows.value(row), rows.ts(row));
    else
      out->add_absent(key, rows.ts(row));
  }
  return true;
}

Task<Result<range::RowSet>> ChildSearch::lock_children(const PendingChild* parent,
                                                       PrimaryKeys keys) {
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  range::RowSet rows;
  if (take_locked(keys, &rows) || context_->txn->try_get(keys, options, &rows))
    co_return std::move(rows);
  PrimaryKeys all = keys;
  // Rows that are still kept are wanted by later parents.
  if (locks_ahead_ && place_of(parent) >= locked_until_)
    CO_RETURN_IF_ERROR(co_await add_later_children(parent, &all));
  if (all.size() > keys.size()) {
    MARK("sql: the children of several parents are locked together");
    std::ranges::sort(all, CountedLess());
    all.erase(std::unique(all.begin(), all.end()), all.end());
    txn::ReadOptions together = options;
    together.caller_splits = true;
    Result<range::RowSet> locked = co_await context_->txn->get(std::move(all), together);
    locks_ahead_ = locked.ok() || !range::is_get_too_large(locked.status());
    if (!locked.ok() && locks_ahead_) co_return locked.status();
    locked_.clear();
    if (locked.ok()) locked_rows_ = std::move(*locked);
    for (size_t i = 0; locked.ok() && i < locked_rows_.size(); ++i)
      locked_.emplace(locked_rows_.key(i), i);
    if (take_locked(keys, &rows)) co_return std::move(rows);
  }
  co_return co_await context_->txn->get(std::move(keys), options);
}

void ChildSearch::outdate_locked(BytesView primary) {
  if (context_->client != nullptr && context_->client->planted.has<"locked_child_stale">()) return;
  if (locked_.empty()) return;
  if (const auto at = locked_.find(Bytes(primary)); at != locked_.end()) at->second.reset();
}

void ChildSearch::note_removed(Oid table, BytesView primary, std::span<const Datum> row) {
  outdate_locked(primary);
  if (const auto at = scans_.find(table); at != scans_.end())
    for (const auto& [step, sought] : at->second) sought->remove(primary, row);
}

void ChildSearch::note_written(Oid table, BytesView primary, std::span<const Datum> row) {
  outdate_locked(primary);
  if (const auto at = scans_.find(table); at != scans_.end())
    for (const auto& [step, sought] : at->second) sought->add(primary, row);
}

}  // namespace quorate::sql
