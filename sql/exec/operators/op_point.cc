#include "base/mark.h"
#include "base/work_meter.h"
#include "range/large_gets.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/leaseholder_work.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/skip_locked_reads.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/plan/nodes/join.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

// One item a key, in order. `rows_of` is null for index entries.
runtime::Task<Status> read_rows(ExecContext* context, const ScanNode* rows_of,
                                std::vector<Bytes> keys, txn::ReadOptions options,
                                range::RowSet* out) {
  constexpr size_t kNarrowedKeysLeast = 8;  // for fewer, a program costs more than it saves
  range::ScanProgram program;
  range::ScanSummary summary;
  if (rows_of != nullptr && keys.size() >= kNarrowedKeysLeast &&
      options.lock == range::LockMode::kNone)
    omit_unused_columns(*rows_of, *context, &program);
  if (program.unused_slots != 0) {
    options.program = &program;
    options.summary = &summary;
  }
  auto found = co_await get_looking_ahead(context, std::move(keys), options);
  if (!found.ok()) co_return found.status();
  *out = std::move(*found);
  co_return Status();
}

// A get with SKIP LOCKED does not tell a row that it has skipped from a key without a row. Only the
// second counts as read (safety: skip-locked).
runtime::Task<Status> look_at_missed_keys(ExecContext* context, const range::RowSet* found,
                                          txn::ReadOptions like) {
  std::vector<Bytes> keys;
  for (size_t i = 0; i < found->size(); ++i)
    if (!found->present(i) && !found->ts(i)) keys.emplace_back(found->key(i));
  const std::shared_ptr<txn::Look> look = keys.empty() ? nullptr : context->txn->begin_look();
  if (look == nullptr) co_return Status();
  txn::ReadOptions options;
  options.columns = like.columns;
  options.stored = like.stored;
  options.wait = like.wait;
  options.look = look->add_index();
  const Result<range::RowSet> rows = co_await get_or_wait(context, std::move(keys), options);
  for (size_t i = 0; rows.ok() && i < rows->size(); ++i)
    if (rows->present(i)) look->pass_over(rows->key(i));
  look->close();
  co_return rows.status();
}

// How many lookups are made at a time. A range refuses a get whose answer grows too large, so wide
// rows are read a few at a time.
class LookupPace {
 public:
  size_t next(size_t left) const { return std::min(most_, left); }
  // After `count` lookups. False: they are to be made again, in smaller parts.
  bool accepts(const Result<std::shared_ptr<range::RowSet>>& rows, size_t count) {
    const size_t referenced = rows.ok() ? referenced_bytes(**rows) : 0;
    if (rows.ok() && count == most_ && (*rows)->bytes() < limits::kScanBytesMax &&
        2 * referenced < kReferencedBytesMax)
      most_ *= 2;
    if (count == 1 ||
        (referenced <= kReferencedBytesMax && !range::is_get_too_large(rows.status())))
      return true;
    MARK("sql: wide rows are looked up in parts");
    most_ = count / 2;
    return false;
  }

 private:
  size_t most_ = SIZE_MAX;
};

// Rows by whole keys of a unique index, many at a time: one request a range for the index, one for
// the rows. The caller must follow a LookupPace.
runtime::Task<Result<std::shared_ptr<range::RowSet>>> fetch_rows(const ScanNode& node,
                                                                 ExecContext& context,
                                                                 std::vector<Bytes> keys) {
  CO_RETURN_IF_ERROR(context.cancel.status());
  const bool primary = node.range.index == 0;
  txn::Transaction* const txn = context.txn;
  // At READ COMMITTED nothing else has read the row, and the newest is the right one.
  txn::ReadOptions options =
      row_lock_options(context, primary ? node.lock : range::LockMode::kNone, node.wait,
                       txn->isolation() == txn::Isolation::kReadCommitted ? 0 : node.free_slots);
  const bool locks = options.lock != range::LockMode::kNone;
  options.caller_splits = true;
  if (primary && !locks) options.lock = scan_lock_mode(context, node);
  options.promised = locks && !node.with_version;
  options.look = SkipLockedReads::look_of(context, node, node.range.index);
  options.columns = node.used;
  options.postpone = postpone_in(context);
  options.stored = primary ? node.codec->stored_columns() : 0;
  auto found = std::make_shared<range::RowSet>();
  if (!txn->try_get(keys, options, found.get())) {
    const ScanNode* const rows_of = primary ? &node : nullptr;
    Status read = co_await read_rows(&context, rows_of, std::move(keys), options, found.get());
    if (!read.ok()) co_return locks ? row_lock_error(read, *node.table, node.with_version) : read;
  }
  if (locks && node.wait == range::WaitPolicy::kSkipLocked)
    CO_RETURN_IF_ERROR(co_await look_at_missed_keys(&context, found.get(), options));
  count_scanned(context, found->size());
  count_lookups(context, *node.table, node.range.index, *found);
  if (primary) co_return found;
  std::vector<Bytes> row_keys;
  std::vector<size_t> places;
  for (size_t i = 0; i < found->size(); ++i) {
    if (!found->present(i)) continue;
    Bytes key;
    CO_RETURN_IF_ERROR(
        node.codec->primary_key_of(node.range.index, found->key(i), found->value(i), &key));
    row_keys.push_back(std::move(key));
    places.push_back(i);
  }
  auto rows = std::make_shared<range::RowSet>();
  if (row_keys.empty()) {
    for (size_t i = 0; i < found->size(); ++i) rows->add_absent(found->key(i), Timestamp());
    co_return rows;
  }
  options.stored = node.codec->stored_columns();
  options.lock = scan_lock_mode(context, node);
  options.look = SkipLockedReads::look_of(context, node, 0);
  range::RowSet fetched;
  if (!txn->try_get(row_keys, options, &fetched)) {
    Status read = co_await read_rows(&context, &node, std::move(row_keys), options, &fetched);
    if (!read.ok()) co_return Operator::of_relation(read, *node.table);
  }
  for (size_t i = 0, next = 0; i < found->size(); ++i) {
    if (next < places.size() && places[next] == i) {
      if (fetched.present(next))
        rows->add(fetched.key(next), fetched.value(next), fetched.ts(next));
      else
        rows->add_absent(fetched.key(next), Timestamp());
      ++next;
    } else {
      rows->add_absent(found->key(i), Timestamp());
    }
  }
  co_return rows;
}

class PointGet : public OperatorOf<PointGetNode> {
 public:
  using OperatorOf::OperatorOf;

  runtime::Task<Status> open() override {
    has_keys_ = false;
    keys_.clear();
    next_ = 0;
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    if (!std::exchange(has_keys_, true)) CO_RETURN_IF_ERROR(make_keys(&keys_));
    while (out->rows() == 0 && next_ < keys_.size()) {
      const size_t count = pace_.next(keys_.size() - next_);
      const auto first = keys_.begin() + static_cast<ptrdiff_t>(next_);
      // One key is never asked for again.
      std::vector<Bytes> keys =
          keys_.size() == 1 ? std::exchange(keys_, {})
                            : std::vector<Bytes>(first, first + static_cast<ptrdiff_t>(count));
      auto rows = co_await fetch_rows(node_, context_, std::move(keys));
      if (!pace_.accepts(rows, count)) continue;
      if (!rows.ok()) co_return rows.status();
      next_ += count;
      out->reset(node_.width);
      out->pin(*rows, (*rows)->bytes());
      CO_RETURN_IF_ERROR(emit(**rows, out));
    }
    co_return Status();
  }

 private:
  Status emit(const range::RowSet& rows, RowBatch* out) {
    std::vector<Datum> scratch(node_.codec->read_width());
    for (size_t i = 0; i < rows.size(); ++i) {
      if (!rows.present(i)) continue;
      RETURN_IF_ERROR(decode_row(context_, *node_.codec, rows, i, node_.columns, scratch));
      std::span<Datum> row = out->add();
      for (size_t c = 0; c < node_.columns.size(); ++c)
        row[c] = std::move(scratch[node_.columns[c]]);
      if (node_.with_version)
        row[node_.columns.size()] = Datum::of_int(static_cast<int64_t>(rows.ts(i).packed));
    }
    return Status();
  }

  Status make_keys(std::vector<Bytes>* keys) {
    Frame f = frame({});
    std::vector<Datum> values;
    for (const auto& exprs : node_.keys) {
      values.resize(exprs.size());
      bool null = false;
      for (size_t i = 0; i < exprs.size(); ++i) {
        if (!exprs[i].eval(f, &values[i])) return f.error;
        null |= values[i].is_null();
      }
      if (null) continue;
      if (node_.key_array.valid()) {
        RETURN_IF_ERROR(make_array_keys(f, std::move(values), keys));
        break;
      }
      Bytes key;
      RETURN_IF_ERROR(node_.codec->encode_search(node_.range.index, values, &key));
      keys->push_back(std::move(key));
    }
    if (keys->size() > 1) {
      std::sort(keys->begin(), keys->end(), CountedLess());
      keys->erase(std::unique(keys->begin(), keys->end()), keys->end());
    }
    return Status();
  }

  Status make_array_keys(const Frame& f, std::vector<Datum> values, std::vector<Bytes>* keys) {
    Datum array;
    if (!node_.key_array.eval(f, &array)) return f.error;
    if (array.is_null()) return Status();
    values.emplace_back();
    const Array opened = Array::open(array);
    for (const Datum& element : opened.values) {
      if (element.is_null()) continue;
      values.back() = element;
      Bytes key;
      RETURN_IF_ERROR(node_.codec->encode_search(node_.range.index, values, &key));
      keys->push_back(std::move(key));
    }
    return Status();
  }
  bool has_keys_ = false;
  std::vector<Bytes> keys_;
  size_t next_ = 0;  // in keys_
  LookupPace pace_;
};

// For a batch of left rows: their keys, each once; the rows behind these; then the pairs, in the
// left order.
class LookupJoin : public OperatorOf<LookupJoinNode> {
 public:
  LookupJoin(const LookupJoinNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer), left_(make_operator(*node.children[0], context, outer)) {}

  runtime::Task<Status> open() override {
    has_read_ = false;
    batch_ = {};
    next_ = 0;
    return left_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0) {
      if (next_ == batch_.rows()) {
        const bool foresees = !std::exchange(has_read_, true) && has_fixed_key();
        if (foresees) fixed_lookup_.renew();
        const Foresight::Scope foreseen = fixed_lookup_.after(0, foresees ? 2 : 1);
        batch_ = {};
        next_ = 0;
        CO_RETURN_IF_ERROR(co_await left_->next(&batch_));
      }
      if (batch_.rows() == 0) co_return Status();
      const size_t count = pace_.next(batch_.rows() - next_);
      const RowBatch part = count < batch_.rows() ? part_of_batch(count) : RowBatch();
      const RowBatch& left = count < batch_.rows() ? part : batch_;
      std::vector<Bytes> keys;
      std::vector<int64_t> place(left.rows(), -1);
      CO_RETURN_IF_ERROR(make_keys(left, &keys, &place));
      auto rows = std::make_shared<range::RowSet>();
      if (!keys.empty()) {
        auto fetched = co_await fetch_rows(node_, context_, std::move(keys));
        if (!pace_.accepts(fetched, count)) continue;
        if (!fetched.ok()) co_return fetched.status();
        rows = *fetched;
      }
      next_ += count;
      out->pin_input(batch_);
      out->pin(rows, rows->bytes());
      CO_RETURN_IF_ERROR(emit(left, *rows, place, out));
    }
    co_return Status();
  }

 private:
  RowBatch part_of_batch(size_t count) const {
    RowBatch part;
    part.reset(batch_.width());
    for (size_t r = next_; r < next_ + count; ++r)
      std::ranges::copy(batch_.row(r), part.add().begin());
    return part;
  }

  Status make_keys(const RowBatch& left, std::vector<Bytes>* keys, std::vector<int64_t>* place) {
    std::map<Bytes, int64_t> known;
    std::vector<Datum> values(node_.key.size());
    for (size_t r = 0; r < left.rows(); ++r) {
      Frame f = frame(left.row(r));
      bool null = false;
      for (size_t i = 0; i < values.size(); ++i) {
        if (!node_.key[i].eval(f, &values[i])) return f.error;
        null |= values[i].is_null();
      }
      if (null) continue;
      Bytes key;
      RETURN_IF_ERROR(node_.codec->encode_search(node_.range.index, values, &key));
      auto [it, fresh] = known.emplace(std::move(key), static_cast<int64_t>(keys->size()));
      if (fresh) keys->push_back(it->first);
      (*place)[r] = it->second;
    }
    return Status();
  }

  // The same for all left rows, so that its row can be read together with the first of them.
  bool has_fixed_key() const {
    return node_.lock == range::LockMode::kNone &&
           std::ranges::all_of(node_.key, &CompiledExpr::is_plain_input);
  }

  runtime::Task<Status> rehearse_fixed_lookup(ExecContext* rehearsal) {
    RowBatch any_row;
    any_row.add();
    std::vector<Bytes> keys;
    std::vector<int64_t> place(1);
    CO_RETURN_IF_ERROR(make_keys(any_row, &keys, &place));
    if (keys.empty()) co_return Status();
    const auto fetched = co_await fetch_rows(node_, *rehearsal, std::move(keys));
    co_return fetched.status();
  }

  // The conditions on the pair may have sub-queries, as those of a policy often do.
  runtime::Task<Status> rehearse_pair(ExecContext* rehearsal, std::span<const Datum> left,
                                      const range::RowSet* rows, int64_t place) const {
    const auto at = static_cast<size_t>(place);
    if (place < 0 || !rows->present(at)) co_return Status();
    std::vector<Datum> scratch(node_.codec->read_width()), pair(left.begin(), left.end());
    CO_RETURN_IF_ERROR(decode_row(*rehearsal, *node_.codec, *rows, at, node_.columns, scratch));
    for (const uint32_t column : node_.columns) pair.push_back(scratch[column]);
    RehearsedRow row(rehearsal, frame(pair));
    row.test(node_.exprs);
    co_return co_await row.outcome();
  }

  Status emit(const RowBatch& left, const range::RowSet& rows, const std::vector<int64_t>& place,
              RowBatch* out) {
    std::vector<Datum> scratch(node_.codec->read_width());
    const size_t left_width = left.width();
    // Semi and anti joins give left rows alone: the pair only decides.
    const bool left_only = node_.join == JoinKind::kSemi || node_.join == JoinKind::kAnti;
    std::vector<Datum> pair(left_only ? left_width + node_.columns.size() : 0);
    size_t r = 0;
    Foresight later_rows(context_, [&](ExecContext* rehearsal, size_t row) {
      return rehearse_pair(rehearsal, left.row(row), &rows, place[row]);
    });
    const Foresight::Scope foreseen = later_rows.along(&r, left.rows());
    for (; r < left.rows(); ++r) {
      const bool found = place[r] >= 0 && rows.present(static_cast<size_t>(place[r]));
      if (!found && node_.join == JoinKind::kInner) continue;
      std::span<const Datum> from = left.row(r);
      std::span<Datum> row = left_only ? std::span<Datum>(pair) : out->add();
      std::copy(from.begin(), from.end(), row.begin());
      bool matches = found;
      if (found) {
        const size_t at = static_cast<size_t>(place[r]);
        RETURN_IF_ERROR(decode_row(context_, *node_.codec, rows, at, node_.columns, scratch));
        for (size_t c = 0; c < node_.columns.size(); ++c)
          row[left_width + c] = scratch[node_.columns[c]];
        for (const CompiledExpr& e : node_.exprs) {
          Frame f = frame(row);
          matches = e.holds(f);
          RETURN_IF_ERROR(f.error);
          if (!matches) break;
        }
      }
      if (left_only) {
        if (matches != (node_.join == JoinKind::kSemi)) continue;
        std::copy(from.begin(), from.end(), out->add().begin());
      } else if (found && !matches) {
        for (size_t c = 0; c < node_.columns.size(); ++c) row[left_width + c] = Datum::null();
      }
    }
    return Status();
  }

  OperatorPtr left_;
  bool has_read_ = false;
  RowBatch batch_;   // the last of left_
  size_t next_ = 0;  // its first row that has not been looked up
  LookupPace pace_;
  Foresight fixed_lookup_{context_, [this](ExecContext* rehearsal, size_t) {
                            return rehearse_fixed_lookup(rehearsal);
                          }};
};

}  // namespace

OperatorPtr make_point_get(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<PointGet>(node, context, outer);
}
OperatorPtr make_lookup_join(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<LookupJoin>(node, context, outer);
}

}  // namespace quorate::sql
