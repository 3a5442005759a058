#include "sql/exec/spill/keyed_rows.h"

#include "values/types/hash.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// The hash decides nearly always, and costs one comparison of numbers.
const std::vector<SortKey> kByKey = {{.slot = 0, .type = {oid::kInt8, -1}},
                                     {.slot = 1, .type = {oid::kBytea, -1}}};
const std::vector<SortKey> kByNumber = {{.slot = 0, .type = {oid::kInt8, -1}}};

}  // namespace

KeyedRows::KeyedRows(ExecContext& context, uint32_t width)
    : row_(kRow + width), sorter_(context, kByKey, kRow + width, context.sort_share) {}

void KeyedRows::add(BytesView key, int64_t number, std::span<const Datum> row) {
  row_[0] = Datum::of_int(static_cast<int64_t>(hash_bytes(key)));
  row_[kKey] = Datum::view(key);
  row_[kNumber] = Datum::of_int(number);
  std::copy(row.begin(), row.end(), row_.begin() + kRow);
  sorter_.add(row_);
}

Task<Status> KeyedRows::next(RowBatch* out) {
  out->reset(static_cast<uint32_t>(row_.size()));
  return sorter_.next(out);
}

NumberedRows::NumberedRows(ExecContext& context, uint32_t width)
    : row_(1 + width), sorter_(context, kByNumber, 1 + width, context.sort_share) {}

void NumberedRows::add(int64_t number, std::span<const Datum> row) {
  row_[0] = Datum::of_int(number);
  std::copy(row.begin(), row.end(), row_.begin() + 1);
  sorter_.add(row_);
}

Task<Status> NumberedRows::next(RowBatch* out) {
  batch_.reset(static_cast<uint32_t>(row_.size()));
  CO_RETURN_IF_ERROR(co_await sorter_.next(&batch_));
  out->pin_input(batch_);
  for (size_t r = 0; r < batch_.rows(); ++r) {
    std::span<Datum> from = batch_.row(r).subspan(1);
    std::move(from.begin(), from.end(), out->add().begin());
  }
  co_return Status();
}

void FirstRows::clear() {
  seen_.clear();
  held_.clear();
  late_.reset();
  found_.reset();
  number_ = 0;
}

bool FirstRows::add(const Bytes& key, std::span<const Datum> row) {
  ++number_;
  if (late_ == nullptr) {
    if (!seen_.insert(key).second) return false;
    held_.add(key.size() + 48);
    return true;
  }
  if (!seen_.contains(key)) late_->add(key, number_, row);
  return false;
}

bool FirstRows::full() const {
  return late_ != nullptr ? late_->full() : held_.exceeds(context_.hash_share);
}

Task<Status> FirstRows::relieve() {
  if (late_ != nullptr) co_return co_await late_->relieve();
  if (context_.files == nullptr) co_return context_.memory.check();
  late_ = std::make_unique<KeyedRows>(context_, width_);
  co_return Status();
}

Task<Status> FirstRows::finish() {
  if (late_ == nullptr) co_return Status();
  CO_RETURN_IF_ERROR(co_await late_->finish());
  found_ = std::make_unique<NumberedRows>(context_, width_);
  Bytes key;
  bool any = false;
  for (RowBatch batch;;) {
    CO_RETURN_IF_ERROR(co_await late_->next(&batch));
    if (batch.rows() == 0) break;
    for (size_t r = 0; r < batch.rows(); ++r) {
      const std::span<const Datum> row = batch.row(r);
      if (any && row[KeyedRows::kKey].as_bytes() == key) continue;
      any = true;
      key = row[KeyedRows::kKey].as_bytes();
      found_->add(row[KeyedRows::kNumber].as_int(), row.subspan(KeyedRows::kRow));
      if (found_->full()) CO_RETURN_IF_ERROR(co_await found_->relieve());
    }
    CO_RETURN_IF_ERROR(co_await breathe(context_));
  }
  late_.reset();
  co_return co_await found_->finish();
}

Task<Status> FirstRows::next(RowBatch* out) {
  if (found_ == nullptr) co_return Status();
  co_return co_await found_->next(out);
}

}  // namespace quorate::sql
