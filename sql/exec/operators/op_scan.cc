#include <cmath>

#include "base/limits.h"
#include "base/mark.h"
#include "range/large_gets.h"
#include "runtime/fiber.h"
#include "sql/catalog/stored_table.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/index_span.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/extent_search.h"
#include "sql/exec/operators/gin_search.h"
#include "sql/exec/operators/leaseholder_work.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/scan_pieces.h"
#include "sql/exec/operators/skip_locked_reads.h"
#include "sql/exec/operators/skip_scan.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/exec/small_batches.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {
namespace {

constexpr uint64_t kFirstChunk = 256;
constexpr size_t kChunkCost = 16;         // in rows
constexpr size_t kProgramKeysLeast = 16;  // of a fetch in place

// Reads a part of an index in chunks, and the rows behind it where the index does not hold all.
class TableScan : public OperatorOf<TableScanNode> {
 public:
  using OperatorOf::OperatorOf;

  runtime::Task<Status> open() override {
    chunk_.reset();
    unfetched_.clear();
    gathered_.clear();
    pieces_.reset();
    work_.open();
    position_ = skip_ = 0;
    snapshot_ = context_.txn->read_timestamp();
    Frame f = frame({});
    if (node_.range.skipped > 0) {
      if (!skip_scan_) skip_scan_ = std::make_unique<SkipScan>(node_, context_);
      CO_ASSIGN_OR_RETURN(later_, co_await skip_scan_->spans(&f));
    }
    CO_RETURN_IF_ERROR(find_spans(f));
    count_use(1, 0);
    if (done_) co_return Status();
    if (search_) {
      CO_RETURN_IF_ERROR(co_await search_->start());
      if (!search_->narrows()) read_table_instead();
    }
    scan_.will_lock = range::LockMode::kNone;
    scan_.reverse = node_.reverse;
    scan_.columns = node_.used;
    scan_.wait = node_.wait;
    scan_.look = SkipLockedReads::look_of(context_, node_, index_);
    scan_.postpone = postpone_in(context_);
    scan_.stored = index_ == 0 ? node_.codec->stored_columns() : 0;
    goal_left_ = goal_rows(f);
    is_small_ = goal_left_ == 0 && wants_small_batches(context_.client);
    chunk_rows_ = goal_left_ > 0 ? std::min<uint64_t>(goal_left_, limits::kScanRowsMax)
                  : is_small_    ? 2
                                 : kFirstChunk;
    scratch_.assign(node_.codec->read_width(), Datum());
    co_return Status();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    referenced_ = 0;
    while (out->rows() == 0 || gathers(*out)) {
      if (chunk_ == nullptr || position_ >= chunk_->size()) {
        if (done_ && unfetched_.empty()) break;
        const size_t span = spans_ - later_.size() - (unfetched_.empty() || !span_ended_ ? 1 : 2);
        const Foresight::Scope foreseen = later_spans_.after(span, spans_, goal_or_all());
        runtime::Task<Status> read = !unfetched_.empty()   ? fetch()
                                     : search_ || extents_ ? search_chunk()
                                                           : read_chunk();
        CO_RETURN_IF_ERROR(co_await read);
        if (tired(kChunkCost)) CO_RETURN_IF_ERROR(co_await breathe());
        continue;
      }
      CO_RETURN_IF_ERROR(emit(out));
    }
    count_use(0, out->rows());
    if (tired(out->rows())) CO_RETURN_IF_ERROR(co_await breathe());
    co_return Status();
  }

  void skip(uint64_t rows) override { skip_ = rows; }
  void want(uint64_t rows) override { wants_all_ = rows == UINT64_MAX; }
  void will_lock(range::LockMode mode, uint64_t rows) override {
    if (index_ == 0 && !search_ && spans_ == 1 && chunk_rows_ <= rows && !done_)
      scan_.will_lock = mode;
  }
  void send_partials_to(PartialSink* sink) override { work_.send_partials_to(sink); }
  void skip_beyond(const SortKey& key, const Datum& last) override { work_.skip_beyond(key, last); }
  void keep_first(const SortKey& key, uint64_t rows) override { work_.keep_first(key, rows); }

 private:
  // The few rows of many spans leave in one batch, so that a join above needs one round trip for all.
  bool gathers(const RowBatch& out) const {
    return spans_ > 1 && reads_remotely(context_) && referenced_ < kReferencedBytesMax &&
           out.pinned_bytes() < 2 * limits::kScanBytesMax &&
           out.rows() < std::min<uint64_t>(RowBatch::kRows, goal_or_all());
  }
  // The rows behind the few entries of many spans are fetched together.
  bool gathers_keys() const { return spans_ > 1 && wants_all_ && !node_.goal.limit.valid(); }
  uint64_t goal_or_all() const { return goal_left_ > 0 ? goal_left_ : UINT64_MAX; }

  runtime::Task<Status> rehearse_span(ExecContext* rehearsal, size_t span) {
    TableScan copy(node_, *rehearsal, base_.outer);
    IgnoredPartials partials;
    copy.scan_ = scan_;
    copy.scan_.postpone = postpone_in(*rehearsal);
    if (spans_ - span <= later_.size()) copy.scan_.span = later_[spans_ - span - 1];
    copy.work_.imitate(work_, &partials);
    copy.is_small_ = is_small_;
    copy.index_ = index_;
    copy.covered_ = covered_;
    copy.reads_only_entries_ = gathers_keys();
    copy.chunk_rows_ = chunk_rows_;
    copy.goal_left_ = goal_left_;
    copy.scratch_.resize(scratch_.size());
    co_return co_await rehearse_rows(&copy);
  }

  // 0: there is no goal.
  uint64_t goal_rows(const Frame& f) const {
    if (!node_.goal.limit.valid()) return 0;
    double rows = 0;
    for (const CompiledExpr* e : {&node_.goal.limit, &node_.goal.offset}) {
      Datum value;
      if (!e->valid()) continue;
      if (!e->eval(f, &value) || value.is_null() || value.as_int() < 0) return 0;
      rows += static_cast<double>(value.as_int());
    }
    // The factor is an estimate, and must not make the read larger than usual.
    rows = std::min(std::ceil(rows * node_.goal.factor), std::max<double>(rows, kFirstChunk));
    return static_cast<uint64_t>(std::clamp(rows, 1.0, 1e18));
  }

  // Chunks end where the goal does. A goal that was too small has often missed only a few rows.
  void choose_next_chunk() {
    const uint64_t growth = goal_left_ > 0 ? 2 : 4;
    // A chunk may end early, at a range's border, and an offset must still be skipped in full.
    goal_left_ -= std::min<uint64_t>(goal_left_, skip_ > 0 ? index_chunk_->size() : chunk_rows_);
    chunk_rows_ = std::min<uint64_t>(goal_left_ > 0 ? goal_left_ : chunk_rows_ * growth,
                                     limits::kScanRowsMax);
  }

  Status find_spans(const Frame& f) {
    index_ = node_.range.index;
    covered_ = node_.covered;
    spans_ = 1;
    if (!node_.range.searches.empty()) return open_search(f);
    if (node_.range.is_plain()) {
      ASSIGN_OR_RETURN(std::optional<KeySpan> span, index_span(node_.range, *node_.codec, f));
      done_ = !span;
      if (span) scan_.span = std::move(*span);
      return Status();
    }
    if (!skip_scan_) {
      ASSIGN_OR_RETURN(later_, index_spans(node_.range, *node_.codec, f));
    }
    if (!node_.reverse) std::ranges::reverse(later_);
    spans_ = later_.size();
    later_spans_.renew();
    next_span();
    if (node_.range.optional && !done_ && scan_.span.contains(whole_index(*node_.table, index_)))
      read_table_instead();
    return Status();
  }

  Status open_search(const Frame& f) {
    if (has_extents(node_.table->indexes[index_])) {
      if (context_.rehearsal_of != nullptr) return not_rehearsed();
      txn::LookedRows* const look = SkipLockedReads::look_of(context_, node_, index_);
      ASSIGN_OR_RETURN(extents_, ExtentSearch::open(node_, f, look));
      done_ = extents_->done();
      return Status();
    }
    done_ = false;
    search_ = std::make_unique<GinSearch>(node_, context_);
    return search_->open(f);
  }

  void read_table_instead() {
    search_.reset();
    index_ = 0;
    covered_ = true;
    scan_.span = whole_index(*node_.table, 0);
  }

  void count_use(uint64_t scans, uint64_t rows) const {
    count_read(context_, *node_.table, index_ == node_.range.index ? index_read_by(node_) : 0,
               scans, rows);
  }

  void next_span() {
    done_ = later_.empty();
    if (done_) return;
    scan_.span = std::move(later_.back());
    later_.pop_back();
  }

  runtime::Task<Status> read_chunk() {
    CO_RETURN_IF_ERROR(context_.cancel.status());
    scan_.rows_max = chunk_rows_;
    scan_.lock = index_ == 0 ? scan_lock_mode(context_, node_) : range::LockMode::kNone;
    index_chunk_ = std::make_shared<range::RowSet>();
    if (!try_chunk()) {
      runtime::Task<Status> read = pieces_ ? take_piece() : request_chunk();
      CO_RETURN_IF_ERROR(co_await read);
    }
    scan_.will_lock = range::LockMode::kNone;
    count_scanned(context_, index_chunk_->size());
    if (scan_.look != nullptr)
      CO_RETURN_IF_ERROR(SkipLockedReads::note_entries(context_, node_, index_, *index_chunk_));
    span_ended_ = scan_.span.empty() && !later_.empty();
    if (scan_.span.empty())
      next_span();
    else
      choose_next_chunk();
    position_ = 0;
    if (covered_) {
      chunk_ = index_chunk_;
      co_return Status();
    }
    const size_t skipped = std::min<uint64_t>(skip_, index_chunk_->size());
    skip_ -= skipped;
    chunk_.reset();
    if (reads_only_entries_) co_return Status();
    size_t at = gathered_.size();
    gathered_.resize(at + index_chunk_->size() - skipped);
    for (size_t i = skipped; i < index_chunk_->size(); ++i) {
      CO_RETURN_IF_ERROR(node_.codec->primary_key_of(index_, index_chunk_->key(i),
                                                     index_chunk_->value(i), &gathered_[at++]));
    }
    if (span_ended_ && gathers_keys() && gathered_.size() < kFirstChunk) co_return Status();
    std::vector<Bytes> keys = std::exchange(gathered_, {});
    co_return co_await fetch_behind(std::move(keys));
  }

  // Rows that will be locked as they are fetched are not filtered by their entries.
  void prepare_scan(bool is_short) {
    const LeaseholderWork::Read read{.index = index_, .gives_rows = covered_};
    if (scan_lock_mode(context_, node_) != range::LockMode::kNone) return;
    if (is_short) return work_.prepare_short(read, frame({}), &scan_);
    work_.prepare(read, frame({}), &scan_);
  }

  bool try_chunk() {
    // The simulator's tables are so small that it would hardly ever run a program.
    if (pieces_ || chunk_rows_ > limits::kScanYieldRows || (is_small_ && chunk_rows_ > 2))
      return false;
    prepare_scan(true);
    return context_.txn->try_scan(scan_, &scan_.span, index_chunk_.get());
  }

  // Under a LIMIT, reading ahead would only add conflicts.
  bool wants_pieces() const {
    return !node_.goal.limit.valid() && !node_.reverse && scan_.lock == range::LockMode::kNone &&
           (work_.is_drained() || is_small_ || chunk_rows_ > kFirstChunk);
  }

  runtime::Task<Status> request_chunk() {
    prepare_scan(false);
    std::vector<txn::ScanCut> cuts;
    txn::ScanOptions options = scan_;
    options.cuts = wants_pieces() ? &cuts : nullptr;
    auto read = co_await scan_looking_ahead(&context_, std::move(options), &scan_.span);
    if (!read.ok() && scan_.will_lock != range::LockMode::kNone)
      co_return row_lock_error(read.status(), *node_.table, node_.with_version);
    if (!read.ok()) co_return of_relation(read.status(), *node_.table);
    *index_chunk_ = std::move(*read);
    if (!cuts.empty() && scan_.span.contains(cuts[0].key) && context_.rehearsal_of == nullptr) {
      pieces_ = std::make_unique<ScanPieces>(context_, scan_.span, std::move(cuts),
                                             work_.is_drained(), is_small_);
    }
    co_return scan_.summary != nullptr ? take_summary(*scan_.summary, index_chunk_->size())
                                       : Status();
  }

  runtime::Task<Status> take_piece() {
    if (!pieces_->has_chunk()) {
      prepare_scan(false);
      CO_ASSIGN_OR_RETURN(const auto summaries, co_await pieces_->read_round(scan_));
      for (const ScanPieces::Summary& done : summaries)
        CO_RETURN_IF_ERROR(take_summary(done.summary, done.returned));
    }
    if (pieces_->has_chunk()) *index_chunk_ = pieces_->take_chunk();
    if (!pieces_->is_done()) co_return Status();
    pieces_.reset();
    scan_.span = KeySpan::nothing();
    co_return Status();
  }

  Status take_summary(const range::ScanSummary& summary, size_t returned) {
    count_use(0, summary.rows());
    tired(summary.rows());
    return work_.take(summary, returned);
  }

  runtime::Task<Status> search_chunk() {
    CO_RETURN_IF_ERROR(context_.cancel.status());
    std::vector<Bytes> keys;
    if (extents_) {
      CO_ASSIGN_OR_RETURN(keys, co_await extents_->next(context_.txn));
    } else {
      CO_RETURN_IF_ERROR(co_await search_->next(chunk_rows_, &keys));
    }
    count_scanned(context_, keys.size());
    done_ = extents_ ? extents_->done() : keys.size() < chunk_rows_;
    chunk_rows_ = std::min(chunk_rows_ * 4, kFirstChunk);
    position_ = 0;
    co_return co_await fetch_behind(std::move(keys));
  }

  txn::ReadOptions fetch_options() const {
    txn::ReadOptions get;
    get.columns = node_.used;
    get.stored = node_.codec->stored_columns();
    get.wait = node_.wait;
    get.look = SkipLockedReads::look_of(context_, node_, 0);
    get.postpone = postpone_in(context_);
    get.lock = scan_lock_mode(context_, node_);
    return get;
  }

  runtime::Task<Status> fetch_behind(std::vector<Bytes> keys) {
    chunk_ = keys.empty() ? nullptr : std::make_shared<range::RowSet>();
    if (keys.empty()) co_return Status();
    txn::ReadOptions get = fetch_options();
    if (keys.size() < kProgramKeysLeast && !is_small_ && get.look == nullptr)
      work_.prepare_short({.keys = keys.size()}, frame({}), &get);
    else
      work_.prepare({.keys = keys.size()}, frame({}), &get);
    if (context_.txn->try_get(keys, get, chunk_.get())) co_return take_fetched(get);
    unfetched_ = std::move(keys);
    fetch_rows_ = unfetched_.size();
    co_return co_await fetch();
  }

  Status take_fetched(const txn::ReadOptions& get) {
    if (get.summary == nullptr) return Status();
    return take_summary(*get.summary, chunk_->size() - get.summary->rows());
  }

  runtime::Task<Status> fetch() {
    txn::ReadOptions get = fetch_options();
    work_.prepare({.keys = unfetched_.size()}, frame({}), &get);
    get.caller_splits = true;
    chunk_.reset();
    position_ = 0;
    const size_t count = std::min(fetch_rows_, unfetched_.size());
    const auto end = unfetched_.begin() + static_cast<ptrdiff_t>(count);
    std::vector<Bytes> keys(unfetched_.begin(), end);
    auto rows = co_await get_looking_ahead(&context_, std::move(keys), get);
    if (!rows.ok()) {
      fetch_rows_ = count / 2;
      co_return count > 1 && range::is_get_too_large(rows.status()) ? Status() : rows.status();
    }
    unfetched_.erase(unfetched_.begin(), end);
    if (rows->bytes() < limits::kScanBytesMax) fetch_rows_ = 2 * count;
    chunk_ = std::make_shared<range::RowSet>(std::move(*rows));
    CO_RETURN_IF_ERROR(take_fetched(get));
    if (chunk_->bytes() < limits::kScanBytesMax) co_return Status();
    co_return co_await breathe();
  }

  // As quorate.verify() judges a row: bytes of another table may decode, and yet be no values.
  Result<bool> is_damaged(BytesView key, BytesView value, Timestamp at) {
    if ((covered_ && index_ != 0) || node_.table->partition_key || !context_.system.catalog)
      return false;
    Result<Bytes> whole = Bytes();
    if (range::has_references(value)) {
      whole = runtime::Fiber::wait(with_large_values(pieces_in(context_.txn, at), key, value));
      if (whole.status().code() == StatusCode::kCorruption) return true;
      RETURN_IF_ERROR(whole.status());
      value = *whole;
    }
    const TypeScope types(context_.eval->io);
    if (!stored_)
      stored_ =
          std::make_unique<StoredTable>(*context_.system.catalog, node_.table, context_.eval->io);
    std::vector<Datum> row;
    return !stored_->decode(key, value, &row).ok();
  }

  // The read timestamp may have moved since the chunk was read.
  Timestamp time_of_row() const { return std::max(snapshot_, chunk_->ts(position_)); }

  Status emit(RowBatch* out) {
    out->pin(chunk_, chunk_->bytes());
    // The chunk bounds the bytes, but for those of large values.
    for (; position_ < chunk_->size() && out->rows() < RowBatch::kRows &&
           referenced_ < kReferencedBytesMax;
         ++position_) {
      // At READ COMMITTED a row may have gone between its index entry and itself.
      if (!chunk_->present(position_)) continue;
      const BytesView key = chunk_->key(position_), value = chunk_->value(position_);
      if (context_.skips_damaged_rows) {
        ASSIGN_OR_RETURN(const bool damaged, is_damaged(key, value, time_of_row()));
        if (damaged) continue;
      }
      Status decoded = covered_ && index_ != 0
                           ? node_.codec->decode_index(index_, key, value, node_.columns, scratch_)
                           : node_.codec->decode_primary(key, value, node_.columns, scratch_);
      if (!decoded.ok()) {
        if (context_.skips_damaged_rows && decoded.code() == StatusCode::kCorruption) continue;
        return decoded;
      }
      std::span<Datum> row = out->add();
      for (size_t i = 0; i < node_.columns.size(); ++i)
        row[i] = std::move(scratch_[node_.columns[i]]);
      if (range::has_references(value)) {
        adopt_large_values(context_, row, time_of_row());
        for (const Datum& d : row) referenced_ += d.deferred() != nullptr ? d.byte_size() : 0;
      }
      if (node_.with_version)
        row[node_.columns.size()] =
            Datum::of_int(static_cast<int64_t>(chunk_->ts(position_).packed));
    }
    return Status();
  }

  txn::ScanOptions scan_;       // of what is still to be read
  std::vector<KeySpan> later_;  // the next one last
  size_t spans_ = 1;            // in all
  bool span_ended_ = false;     // with the last chunk, so that scan_ has the next one
  Foresight later_spans_{context_,
                         [this](ExecContext* c, size_t span) { return rehearse_span(c, span); }};
  std::unique_ptr<SkipScan> skip_scan_;
  std::unique_ptr<GinSearch> search_;
  std::unique_ptr<ExtentSearch> extents_;
  std::unique_ptr<StoredTable> stored_;
  LeaseholderWork work_{node_, context_};
  std::unique_ptr<ScanPieces> pieces_;  // if set, they are what is left of scan_.span
  bool is_small_ = false;               // see small_batches.h
  size_t index_ = 0;
  bool covered_ = false, done_ = false, wants_all_ = true;
  bool reads_only_entries_ = false;  // a rehearsal of one of the spans whose keys are gathered
  uint64_t chunk_rows_ = kFirstChunk;
  uint64_t goal_left_ = 0;  // rows, with those of the next chunk
  uint64_t skip_ = 0;       // index entries whose rows are not wanted
  std::shared_ptr<range::RowSet> index_chunk_, chunk_;
  size_t position_ = 0;
  Timestamp snapshot_;            // no row was read before it
  size_t referenced_ = 0;         // bytes of the large values in the present batch
  std::vector<Bytes> gathered_;   // keys of the rows behind earlier spans
  std::vector<Bytes> unfetched_;  // keys of the rows behind the index chunk
  size_t fetch_rows_ = 0;         // how many of them are asked for at a time
  std::vector<Datum> scratch_;
};

}  // namespace

OperatorPtr make_table_scan(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<TableScan>(node, context, outer);
}

}  // namespace quorate::sql
