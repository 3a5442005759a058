#include "sql/statistics/sample.h"

#include <algorithm>
#include <cmath>

#include "runtime/random.h"
#include "runtime/sync.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/row_codec.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr size_t kSampleRowsMax = 20'000, kSampleBytesMax = 8u << 20;
constexpr size_t kSampledValueBytesMax = 256;   // longer values count as all different
constexpr size_t kListMax = 100;                // common values, and parts of a histogram
constexpr size_t kListedBytesMax = 128u << 10;  // of all lists of a table
constexpr size_t kSampleChunkRows = 1024, kSampleChunkBytes = 64u << 10, kSampleChunkRanges = 100;
constexpr int kRestFactor = 50;  // background work rests this many times as long as it took
constexpr runtime::Duration kRestMax = std::chrono::milliseconds(250);

struct ValueCount {
  BytesView value;
  size_t count = 0;
};

// The most frequent first.
std::vector<ValueCount> count_values(const std::vector<BytesView>& sorted) {
  std::vector<ValueCount> counts;
  for (BytesView v : sorted) {
    if (counts.empty() || counts.back().value != v) counts.push_back({v, 0});
    ++counts.back().count;
  }
  std::ranges::stable_sort(counts, std::greater(), &ValueCount::count);
  return counts;
}

// Each row is kept with the same chance, which is halved whenever the sample is full.
class RowSample {
 public:
  explicit RowSample(const TablePtr& table)
      : codec_(RowCodec::create(table)), row_(codec_->row_width()) {
    for (uint32_t i = 0; i < table->columns.size(); ++i)
      if (!table->columns[i].dropped) positions_.push_back(i);
  }
  double rows_seen() const { return seen_; }
  size_t columns() const { return rows_.empty() ? 0 : positions_.size(); }

  Status add(BytesView key, BytesView value) {
    ++seen_;
    if (!random_.chance(chance_)) return Status();
    RETURN_IF_ERROR(codec_->decode_primary(key, value, positions_, row_));
    std::vector<Cell>& cells = rows_.emplace_back();
    cells.reserve(positions_.size());
    for (uint32_t p : positions_) cells.push_back(cell(codec_->table().columns[p].type, row_[p]));
    bytes_ += bytes_of(cells);
    if (rows_.size() <= kSampleRowsMax && bytes_ <= kSampleBytesMax) return Status();
    chance_ /= 2;
    std::erase_if(rows_, [this](const auto&) { return random_.chance(0.5); });
    bytes_ = 0;
    for (const auto& kept : rows_) bytes_ += bytes_of(kept);
    return Status();
  }

  ColumnStatistics summarize(size_t column) const {
    const ColumnDescriptor& descriptor = codec_->table().columns[positions_[column]];
    ColumnStatistics out;
    out.id = descriptor.id;
    out.type = descriptor.type.oid;
    std::vector<BytesView> values;
    double present = 0, bytes = 0;
    for (const auto& cells : rows_) {
      const Cell& c = cells[column];
      present += c.width > 0;
      bytes += c.width;
      if (!c.key.empty()) values.push_back(c.key);
    }
    out.null_share = 1 - present / size();
    if (present == 0) return out;
    out.width = static_cast<uint32_t>(bytes / present);
    if (!is_listed(out.type)) return out;
    std::ranges::sort(values);
    const std::vector<ValueCount> counts = count_values(values);
    const double wide = present - static_cast<double>(values.size());
    const double found = static_cast<double>(counts.size()) + wide;
    const double once =
        static_cast<double>(std::ranges::count(counts, size_t{1}, &ValueCount::count)) + wide;
    // The estimator of Haas and Stokes: values that were seen once stand for those not seen.
    out.distinct = std::round(present * found / (present - once + once * size() / seen_));
    add_lists(std::move(values), counts, &out);
    return out;
  }

 private:
  struct Cell {
    Bytes key;           // empty: not kept
    uint32_t width = 0;  // 0: null
  };

  double size() const { return static_cast<double>(rows_.size()); }

  static bool is_listed(Oid type) {
    const Oid stored = stored_as(type);
    return can_be_key(type) && !is_row_type(stored) && element_type(stored) == oid::kInvalid;
  }

  static Cell cell(Type type, const Datum& v) {
    Cell out;
    if (v.is_null()) return out;
    if (v.holds_bytes()) {
      out.width = static_cast<uint32_t>(v.as_bytes().size()) + 1;
    } else {
      const TypeInfo* info =
          is_user_type(stored_as(type.oid)) ? nullptr : find_type(stored_as(type.oid));
      out.width = info != nullptr && info->len > 0 ? info->len : 8;
    }
    if (out.width <= kSampledValueBytesMax && is_listed(type.oid))
      encode_key(type, v, false, false, out.key);
    return out;
  }

  static size_t bytes_of(const std::vector<Cell>& cells) {
    size_t bytes = 0;
    for (const Cell& c : cells) bytes += sizeof c + c.key.size();
    return bytes;
  }

  void add_lists(std::vector<BytesView> sorted, const std::vector<ValueCount>& counts,
                 ColumnStatistics* out) const {
    size_t longest = 1;
    for (const ValueCount& c : counts) longest = std::max(longest, c.value.size());
    const size_t room = std::min(kListMax, kListedBytesMax / positions_.size() / (2 * longest));
    // Where not all values fit, a common one is more frequent than chance explains.
    const double average = static_cast<double>(sorted.size()) / out->distinct;
    const double least = counts.size() <= room ? 2 : average + 4 * std::sqrt(average) + 2;
    std::set<BytesView> common;
    for (const ValueCount& c : counts) {
      if (common.size() == room || static_cast<double>(c.count) < least) break;
      common.insert(c.value);
      out->common.emplace_back(c.value, static_cast<double>(c.count) / size());
    }
    std::erase_if(sorted, [&](BytesView v) { return common.contains(v); });
    const size_t bounds = std::min(room + 1, counts.size() - common.size());
    for (size_t i = 0; bounds > 1 && i < bounds; ++i)
      out->bounds.emplace_back(sorted[i * (sorted.size() - 1) / (bounds - 1)]);
  }

  const std::shared_ptr<const RowCodec> codec_;
  std::vector<Datum> row_;
  std::vector<uint32_t> positions_;
  std::vector<std::vector<Cell>> rows_;
  runtime::Random random_{1};  // the same rows give the same plans
  double seen_ = 0, chance_ = 1;
  size_t bytes_ = 0;
};

Task<Result<range::RowSet>> read_sample_chunk(txn::Client* client, const SampleOptions* options,
                                              KeySpan* rest) {
  txn::ScanOptions scan;
  scan.span = *rest;
  scan.rows_max = kSampleChunkRows;
  scan.wait = txn::WaitPolicy::kSkipLocked;  // without a lock: the read is not remembered
  if (options->txn != nullptr) co_return co_await options->txn->scan(scan, rest);
  txn::TxnOptions reading;
  reading.read_only = true;
  if (options->automatic) reading.as_of = client->now().add_micros(-kSampleLag.count());
  const auto own = client->begin(reading);
  own->set_cancel(options->cancel);
  own->begin_statement();
  Result<range::RowSet> rows = co_await own->scan(scan, rest);
  (void)co_await own->commit();
  co_return std::move(rows);
}

Task<Status> rest_after(runtime::Executor* executor, runtime::Instant begun,
                        const SampleOptions* options) {
  const runtime::Duration pause = std::min(kRestMax, (executor->now() - begun) * kRestFactor);
  if (options->automatic) co_return co_await runtime::sleep_for(*executor, pause);
  co_await runtime::yield(*executor);
  co_return options->cancel.status();
}

}  // namespace

Task<Result<StatisticsPtr>> sample_table(txn::Client* client, TablePtr table,
                                         SampleOptions options) {
  runtime::Executor* executor = client->env().executor;
  auto out = std::make_shared<TableStatistics>();
  out->storage = table->storage;
  out->automatic = options.automatic;
  // Of the oldest data, so that they never replace those of an ANALYZE that has seen more.
  out->taken = client->now();
  if (options.automatic) out->taken = out->taken.add_micros(-kSampleLag.count());
  RowSample sample(table);
  KeySpan rest = KeySpan::prefix(primary_prefix(*table));
  while (!rest.empty()) {
    const runtime::Instant begun = executor->now();
    // A read ends with its range. To rest after each of many small ones would take minutes.
    for (size_t reads = 0, count = 0, bytes = 0;
         !rest.empty() && reads < kSampleChunkRanges && count < kSampleChunkRows &&
         bytes < kSampleChunkBytes;
         ++reads) {
      CO_ASSIGN_OR_RETURN(const range::RowSet rows,
                          co_await read_sample_chunk(client, &options, &rest));
      for (size_t i = 0; i < rows.size(); ++i, ++count) {
        CO_RETURN_IF_ERROR(sample.add(rows.key(i), rows.value(i)));
        bytes += rows.value(i).size();
      }
    }
    CO_RETURN_IF_ERROR(co_await rest_after(executor, begun, &options));
  }
  out->rows = sample.rows_seen();
  for (size_t i = 0; i < sample.columns(); ++i) {
    const runtime::Instant begun = executor->now();
    out->columns.push_back(sample.summarize(i));
    CO_RETURN_IF_ERROR(co_await rest_after(executor, begun, &options));
  }
  co_return StatisticsPtr(std::move(out));
}

}  // namespace quorate::sql
