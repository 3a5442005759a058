#include "sql/exec/referring_rows.h"

#include <absl/container/btree_set.h>

#include <numeric>

#include "base/work_meter.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/foreign_keys.h"
#include "sql/exec/index_span.h"
#include "sql/exec/row_locks.h"
#include "sql/plan/pushdown.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {

using runtime::Task;

// The keys of a scan go with its proof to each range.
constexpr size_t kKeysPerScan = 256, kKeyBytesPerScan = 16u << 10;
constexpr size_t kFoundBytesMax = 4u << 20;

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
  for (uint32_t c : step.columns) options.columns |= range::column_bit(c);
  return options;
}

Task<Status> search_index(ExecContext* context, const ChildStep* step, const KeyValues* key,
                          size_t enough, PrimaryKeys* found) {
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
  count_read(*context, *step->child, counted, 1, 0);
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty() && found->size() < enough;) {
    CO_RETURN_IF_ERROR(context->cancel.status());
    txn::ScanOptions options = child_scan(*step, rest);
    CO_ASSIGN_OR_RETURN(const range::RowSet entries,
                        co_await context->txn->scan(std::move(options), &rest));
    count_read(*context, *step->child, counted, 0, entries.size());
    for (size_t i = 0; i < entries.size(); ++i) {
      Bytes& primary = found->emplace_back(entries.key(i));
      if (index != 0)
        CO_RETURN_IF_ERROR(
            step->codec->primary_key_of(index, entries.key(i), entries.value(i), &primary));
    }
  }
  co_return Status();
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
      CO_RETURN_IF_ERROR(
          step->codec->decode_primary(rows.key(i), rows.value(i), step->columns, row));
      sought->add(rows.key(i), row);
    }
    count_read(*context, *step->child, 0, 0, rows.size());
    sought->shrink_to(bytes_max);
  }
  if (!rest.empty()) sought->shrink_to(0);
  co_return Status();
}

// At READ COMMITTED each parent has a snapshot of its own. Its lock keeps new children out, but those
// that were found may have left since, or moved to another key (safety: changed-row).
Task<Status> confirm_found(ExecContext* context, const PendingChild* parent, PrimaryKeys keys) {
  const ChildStep& step = *parent->step;
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                      co_await context->txn->get(std::move(keys), options));
  std::vector<Datum> row(step.codec->row_width());
  for (size_t i = 0; i < rows.size(); ++i) {
    if (rows.present(i))
      CO_RETURN_IF_ERROR(step.codec->decode_primary(rows.key(i), rows.value(i), step.columns, row));
    if (!rows.present(i) || !refers(step, row, parent->values, context->eval->io))
      co_return run_statement_again(*context);
  }
  co_return Status();
}

}  // namespace

size_t keys_per_search(const ChildStep& step) {
  return step.index || !step.conversions.empty() ? 1 : kKeysPerScan;
}

Task<Result<std::vector<PrimaryKeys>>> referring_rows(ExecContext* context, const ChildStep* step,
                                                      std::vector<KeyValues> keys, size_t enough) {
  std::vector<PrimaryKeys> found;
  if (step->index) {
    CO_RETURN_IF_ERROR(
        co_await search_index(context, step, &keys.front(), enough, &found.emplace_back()));
    co_return std::move(found);
  }
  SoughtKeys sought(*step, std::move(keys), context->eval->io);
  CO_RETURN_IF_ERROR(co_await search_table(context, step, &sought, enough, kFoundBytesMax));
  while (!sought.done()) found.push_back(sought.take_next());
  co_return std::move(found);
}

ChildSearch::ChildSearch(ExecContext* context) : context_(context) {}
ChildSearch::~ChildSearch() = default;

Task<Result<PrimaryKeys>> ChildSearch::children_of(const PendingChild* parent,
                                                   std::span<const PendingChild> later) {
  const ChildStep* const step = parent->step;
  const size_t enough = parent->writes() ? SIZE_MAX : 1;
  PrimaryKeys found;
  if (step->index) {
    CO_RETURN_IF_ERROR(co_await search_index(context_, step, &parent->values, enough, &found));
    co_return std::move(found);
  }
  auto& of_child = scans_[step->child->oid];
  const bool scanned = of_child.contains(step);
  if (!scanned) {
    std::vector<KeyValues> keys(1, parent->values);
    for (size_t i = 0; i < later.size() && keys.size() < keys_per_search(*step); ++i) {
      count_work(kByteWork);
      if (later[i].step == step) keys.push_back(later[i].values);
    }
    auto sought = std::make_unique<SoughtKeys>(*step, std::move(keys), context_->eval->io);
    // The more scans are kept, the less each may hold.
    const size_t bytes_max = kFoundBytesMax / ++scans_kept_;
    CO_RETURN_IF_ERROR(co_await search_table(context_, step, sought.get(), enough, bytes_max));
    of_child[step] = std::move(sought);
  }
  found = of_child[step]->take_next();
  if (of_child[step]->done()) scans_kept_ -= of_child.erase(step);
  if (scanned && !found.empty() && context_->txn->isolation() == txn::Isolation::kReadCommitted) {
    PrimaryKeys keys = found;
    CO_RETURN_IF_ERROR(co_await confirm_found(context_, parent, std::move(keys)));
  }
  co_return std::move(found);
}

void ChildSearch::note_removed(Oid table, BytesView primary, std::span<const Datum> row) {
  if (const auto at = scans_.find(table); at != scans_.end())
    for (const auto& [step, sought] : at->second) sought->remove(primary, row);
}

void ChildSearch::note_written(Oid table, BytesView primary, std::span<const Datum> row) {
  if (const auto at = scans_.find(table); at != scans_.end())
    for (const auto& [step, sought] : at->second) sought->add(primary, row);
}

}  // namespace quorate::sql
