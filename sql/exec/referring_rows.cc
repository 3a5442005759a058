#include "sql/exec/referring_rows.h"

#include <numeric>

#include "base/work_meter.h"
#include "sql/exec/foreign_keys.h"
#include "sql/exec/index_span.h"
#include "sql/exec/row_locks.h"
#include "sql/plan/pushdown.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

using runtime::Task;

// The keys of a scan go with its proof to each range.
constexpr size_t kKeysPerScan = 256, kKeyBytesPerScan = 16u << 10;
constexpr size_t kFoundBytesMax = 4u << 20;  // unless all belong to the first key

// The keys that a scan looks for, and what it has found.
class SoughtKeys {
 public:
  SoughtKeys(const ChildStep& step, std::span<const KeyValues> keys, size_t enough)
      : step_(step), enough_(enough) {
    size_t count = 0;
    for (size_t bytes = 0; count < std::min(keys.size(), keys_per_search(step)); ++count) {
      for (const Datum& d : keys[count]) bytes += sizeof d + d.heap_bytes();
      if (count > 0 && bytes > kKeyBytesPerScan) break;
    }
    keys_ = keys.first(count);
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

  void offer(BytesView primary, std::span<const Datum> row, const IoContext& io) {
    if (keys_.size() == 1) {
      if (refers(step_, row, keys_[0], io)) add(0, primary);
      return;
    }
    offered_.clear();
    for (const uint32_t c : step_.columns) {
      if (row[c].is_null()) return;
      offered_.push_back(row[c]);
    }
    auto at = std::ranges::partition_point(sorted_,
                                           [&](size_t i) { return order(keys_[i], offered_) < 0; });
    for (; at != sorted_.end() && order(keys_[*at], offered_) == 0; ++at) add(*at, primary);
  }

  bool first_has_enough() const { return found_[0].size() >= enough_; }
  // `whole`: all rows were offered.
  std::vector<PrimaryKeys> take(bool whole) {
    if (!whole) found_.resize(1);
    return std::move(found_);
  }

 private:
  static size_t bytes_of(BytesView primary) { return sizeof(Bytes) + primary.size(); }

  int order(const KeyValues& a, const KeyValues& b) const {
    for (size_t i = 0; i < a.size(); ++i) {
      count_work(kItemWork);
      const Oid type = step_.child->columns[step_.columns[i]].type.oid;
      if (const int result = compare(type, a[i], b[i]); result != 0) return result;
    }
    return 0;
  }

  // The last keys give way when memory is short.
  void add(size_t key, BytesView primary) {
    if (key >= found_.size() || found_[key].size() >= enough_) return;
    found_[key].emplace_back(primary);
    found_bytes_ += bytes_of(primary);
    for (; found_bytes_ > kFoundBytesMax && found_.size() > 1; found_.pop_back())
      for (const Bytes& dropped : found_.back()) found_bytes_ -= bytes_of(dropped);
  }

  const ChildStep& step_;
  const size_t enough_;
  std::span<const KeyValues> keys_;
  std::vector<size_t> sorted_;      // positions in keys_
  std::vector<PrimaryKeys> found_;  // of the first ones in keys_
  size_t found_bytes_ = 0;
  KeyValues offered_;
};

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
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty() && found->size() < enough;) {
    CO_RETURN_IF_ERROR(context->cancel.status());
    txn::ScanOptions options = child_scan(*step, rest);
    CO_ASSIGN_OR_RETURN(const range::RowSet entries,
                        co_await context->txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < entries.size(); ++i) {
      Bytes& primary = found->emplace_back(entries.key(i));
      if (index != 0)
        CO_RETURN_IF_ERROR(
            step->codec->primary_key_of(index, entries.key(i), entries.value(i), &primary));
    }
  }
  co_return Status();
}

// At READ COMMITTED each parent has a snapshot of its own. Its lock keeps new children out, but those
// that were found may have left since, or moved to another key (safety: changed-row).
Task<Status> confirm_found(ExecContext* context, const PendingChild* parent) {
  if (parent->found->empty() || context->txn->isolation() != txn::Isolation::kReadCommitted)
    co_return Status();
  const ChildStep& step = *parent->step;
  const txn::ReadOptions options;
  PrimaryKeys keys = *parent->found;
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
                                                      const std::vector<KeyValues>* keys,
                                                      size_t enough) {
  if (step->index) {
    std::vector<PrimaryKeys> found(1);
    CO_RETURN_IF_ERROR(co_await search_index(context, step, &keys->front(), enough, &found[0]));
    co_return std::move(found);
  }
  SoughtKeys sought(*step, *keys, enough);
  std::vector<range::ColumnTest> tests;
  if (has_fine_locks(*context)) tests = sought.tests();
  std::vector<Datum> row(step->codec->row_width());
  KeySpan rest = whole_index(*step->child, 0);
  while (!rest.empty() && !sought.first_has_enough()) {
    CO_RETURN_IF_ERROR(context->cancel.status());
    txn::ScanOptions options = child_scan(*step, rest);
    options.tests = &tests;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                        co_await context->txn->scan(std::move(options), &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      CO_RETURN_IF_ERROR(
          step->codec->decode_primary(rows.key(i), rows.value(i), step->columns, row));
      sought.offer(rows.key(i), row, context->eval->io);
    }
  }
  co_return sought.take(rest.empty());
}

Task<Result<PrimaryKeys>> children_of(ExecContext* context, PendingChild* parent,
                                      std::span<PendingChild> later) {
  if (parent->found) {
    CO_RETURN_IF_ERROR(co_await confirm_found(context, parent));
    co_return std::move(*parent->found);
  }
  std::vector<PendingChild*> served(1, parent);
  std::vector<KeyValues> keys(1, parent->values);
  for (size_t i = 0; i < later.size() && keys.size() < keys_per_search(*parent->step); ++i) {
    count_work(kByteWork);
    if (later[i].step != parent->step) continue;
    served.push_back(&later[i]);
    keys.push_back(later[i].values);
  }
  CO_ASSIGN_OR_RETURN(std::vector<PrimaryKeys> found,
                      co_await referring_rows(context, parent->step, &keys, SIZE_MAX));
  for (size_t i = 1; i < found.size(); ++i) served[i]->found = std::move(found[i]);
  co_return std::move(found[0]);
}

}  // namespace quorate::sql
