#include "sql/schema/online_fill.h"

#include "base/defect.h"
#include "base/limits.h"
#include "base/mark.h"
#include "runtime/memory_pressure.h"
#include "runtime/sync.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/stored_table.h"
#include "sql/exec/small_batches.h"
#include "sql/schema/index_entries.h"
#include "txn/bulk/row_pile.h"
#include "txn/retry.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr uint64_t kFillScanRows = 500;
// Each piece goes through the whole index, so pieces are as large as memory and the interval between
// records of progress allow. The first is small, so that a build soon shows progress.
constexpr uint64_t kFirstPieceRows = 16'000, kPieceRows = 1'000'000;
constexpr size_t kPieceBytes = limits::kTxnLoadBytesMax * 7 / 8;
constexpr auto kPieceTime = std::chrono::seconds(2);
// A writer that meets a slice waits for its commit.
constexpr size_t kSliceEntries = 8192, kSliceBytes = 1u << 20;
// After so many failures in a row, the history since the piece began may be what is missing.
constexpr int kSliceFailuresBeforeDoubt = 16;
// How often a range may have no room for another run before the build fails.
constexpr int kSliceRefusalsMax = 200;

class OnlineFill {
 public:
  OnlineFill(std::shared_ptr<const BackfillJob> job, IndexBuild* build, txn::Client* client,
             runtime::CancelToken cancel)
      : job_(std::move(job)),
        build_(build),
        client_(*client),
        cancel_(std::move(cancel)),
        entries_(job_),
        rest_(KeySpan::prefix(primary_prefix(*job_->from))),
        small_(wants_small_batches(client)),
        slice_entries_max_(small_ ? 2 : kSliceEntries),
        slice_entries_(slice_entries_max_) {}

  Task<Status> run() {
    resume();
    for (uint64_t rows = kFirstPieceRows; !rest_.empty(); rows = kPieceRows) {
      // While it is open, the ranges keep the tombstones of what is deleted from now on.
      const std::unique_ptr<txn::Transaction> history = begin({}, 0);
      since_ = history->read_timestamp();
      CO_RETURN_IF_ERROR(co_await read_piece(small_ ? 6 : rows));
      CO_RETURN_IF_ERROR(co_await piece_.sort(client_.env().executor));
      CO_RETURN_IF_ERROR(co_await write_piece());
      co_await record_progress();
    }
    co_return Status();
  }

 private:
  void resume() {
    if (build_ == nullptr || (build_->resumed == 0 && build_->next.empty())) return;
    MARK("sql: an index build is resumed");
    // Not if the table has got other storage since.
    if (build_->next >= rest_.start && build_->next < rest_.end) {
      rest_.start = build_->next;
      rows_done_ = build_->rows;
    }
    skips_a_row_ = client_.planted.has<"resume_skips_rows">();
  }

  // A lost record only costs work.
  Task<void> record_progress() {
    if (build_ == nullptr || rest_.empty()) co_return;
    build_->rows = rows_done_;
    build_->next = rest_.start;
    (void)co_await update_index_build(&client_, build_, build_->resumed);
  }

  std::unique_ptr<txn::Transaction> begin(Timestamp began, uint64_t lock_timeout_ms) {
    txn::TxnOptions options;
    options.isolation = txn::Isolation::kReadCommitted;
    options.began = began;
    options.lock_timeout_ms = lock_timeout_ms;
    std::unique_ptr<txn::Transaction> txn = client_.begin(options);
    txn->set_cancel(cancel_);
    txn->begin_statement();
    return txn;
  }

  // Pauses if another try may succeed, and otherwise returns the failure.
  Task<Status> pause_after(Status failure, int failures) {
    const StatusCode code = failure.code();
    const bool passes = code == StatusCode::kAborted || code == StatusCode::kUnavailable ||
                        code == StatusCode::kAmbiguous ||
                        failure.sqlstate() == sqlstate::kLockNotAvailable ||
                        failure.sqlstate() == sqlstate::kInsufficientResources;
    const bool lacks_room = failure.sqlstate() == sqlstate::kOutOfMemory;
    if (!passes && (!lacks_room || failures >= kSliceRefusalsMax)) co_return failure;
    const runtime::Duration pause = txn::backoff(failures, *client_.env().random);
    co_return co_await runtime::sleep_for(*client_.env().executor, pause, cancel_);
  }

  bool is_piece_full() const {
    return piece_.bytes() >= kPieceBytes || (piece_.bytes() >= kSliceBytes && is_memory_tight_);
  }

  Task<Status> read_piece(uint64_t rows_max) {
    runtime::Executor& executor = *client_.env().executor;
    const runtime::Instant end = executor.now() + kPieceTime;
    piece_.clear();
    for (const uint64_t rows_end = rows_done_ + rows_max;
         !rest_.empty() && rows_done_ < rows_end && !is_piece_full() && executor.now() < end;) {
      for (int failures = 1;; ++failures) {
        CO_RETURN_IF_ERROR(cancel_.status());
        Status read;
        CO_RETURN_IF_ERROR(co_await add_rows(&read));
        if (read.ok()) break;
        CO_RETURN_IF_ERROR(co_await pause_after(read, failures));
      }
      co_await let_others_run();
    }
    co_return Status();
  }

  Task<void> let_others_run() { co_await runtime::yield(*client_.env().executor); }

  // Adds the entries of the next rows to the piece. If a read fails, `*read` says why.
  Task<Status> add_rows(Status* read) {
    txn::ScanOptions scan;
    scan.span = rest_;
    scan.rows_max = small_ ? 3 : kFillScanRows;
    KeySpan rest;
    const std::unique_ptr<txn::Transaction> txn = begin({}, 0);
    const Result<range::RowSet> rows = co_await txn->scan(scan, &rest);
    *read = rows.status();
    if (!read->ok()) co_return Status();
    std::vector<IndexEntries::Entry> entries;
    for (size_t i = skips_a_row_ ? 1 : 0; i < rows->size(); ++i, ++rows_done_) {
      entries.clear();
      const bool is_full = is_piece_full();  // a row may have many entries in a GIN index
      if (!is_full) *read = co_await entries_.add_stored(txn.get(), &*rows, i, &entries);
      if (!read->ok() && read->code() != StatusCode::kUnavailable) co_return *read;
      if (is_full || !read->ok()) {
        rest_.start = rows->key(i);
        co_return Status();
      }
      for (const IndexEntries::Entry& e : entries) piece_.add({e.key, e.value, false, false, {}});
    }
    rest_ = std::move(rest);
    co_return Status();
  }

  Task<Status> write_piece() {
    int failures = 0;
    for (size_t first = 0; first < piece_.size();) {
      CO_RETURN_IF_ERROR(cancel_.status());
      const size_t end = slice_end(first);
      // A single entry holds nothing while it waits.
      const uint64_t lock_timeout_ms = end - first > 1 ? 1 : 0;
      const Timestamp began = since_ ? since_ : client_.now();
      const std::unique_ptr<txn::Transaction> txn = begin(began, lock_timeout_ms);
      const Status written = co_await write_slice(txn.get(), first, end);
      co_await txn->rollback();
      if (written.ok() || client_.planted.has<"failed_slice_skipped">()) {
        first = end;
        failures = 0;
        slice_entries_ = std::min(slice_entries_max_, slice_entries_ + slice_entries_ / 2 + 1);
        continue;
      }
      MARK("sql: a slice of an index is written again");
      CO_RETURN_IF_ERROR(co_await pause_after(written, ++failures));
      if (std::exchange(reads_first_, true)) slice_entries_ = (end - first + 1) / 2;
      if (failures >= (small_ ? 2 : kSliceFailuresBeforeDoubt)) since_ = Timestamp();
    }
    co_return Status();
  }

  // Equal keys go into different slices, so that the second finds the first in the index.
  size_t slice_end(size_t first) const {
    size_t end = first, bytes = 0;
    for (BytesView last; end < piece_.size() && end - first < slice_entries_; ++end) {
      const storage::RunRow entry = piece_.row(end);
      if (bytes >= kSliceBytes || entry.key == last) break;
      bytes += entry.key.size() + entry.value.size();
      last = entry.key;
    }
    return end;
  }

  Task<Status> write_slice(txn::Transaction* txn, size_t first, size_t end) {
    if (client_.planted.has<"fill_verifies_rows">()) {
      txn::ScanOptions scan;
      scan.span = KeySpan::prefix(primary_prefix(*job_->from));
      scan.check = true;
      while (!scan.span.empty()) CO_RETURN_IF_ERROR(co_await txn->scan(scan, &scan.span));
    }
    if (reads_first_) {
      CO_RETURN_IF_ERROR(co_await load_missing(txn, first, end));
    } else {
      for (size_t i = first; i < end; ++i) {
        const storage::RunRow entry = piece_.row(i);
        CO_RETURN_IF_ERROR(txn->load_from(entry.key, entry.value, Timestamp()));
      }
    }
    CO_RETURN_IF_ERROR(co_await txn->settle());
    co_return co_await txn->commit();
  }

  // Each call is a statement of its own, so it sees a later state than the one before.
  static Task<Result<range::RowSet>> read_now(txn::Transaction* txn, std::vector<Bytes> keys) {
    if (keys.empty()) co_return range::RowSet();
    txn->begin_statement();
    const txn::ReadOptions plain;
    co_return co_await txn->get(std::move(keys), plain);
  }

  // Reads the entries' keys, and then the rows of those that somebody else has written.
  Task<Status> load_missing(txn::Transaction* txn, size_t first, size_t end) {
    std::vector<Bytes> keys, row_keys;
    for (size_t i = first; i < end; ++i) keys.emplace_back(piece_.row(i).key);
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await read_now(txn, std::move(keys)));
    std::vector<size_t> untouched, doubtful;  // positions in `found`
    for (size_t i = 0; i < found.size(); ++i) {
      const storage::RunRow entry = piece_.row(first + i);
      if (found.present(i) && found.value(i) == entry.value) {
        MARK("sql: a backfill meets an entry that is there");
        continue;
      }
      const bool is_written = !since_ || found.ts(i);
      if (!is_written || client_.planted.has<"stale_entry_filled">()) {
        untouched.push_back(i);
        continue;
      }
      doubtful.push_back(i);
      CO_RETURN_IF_ERROR(row_key_of_entry(*job_->to, entries_.codec(), job_->indexes[0], entry.key,
                                          entry.value, &row_keys.emplace_back()));
    }
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await read_now(txn, std::move(row_keys)));
    for (size_t n = 0; n < doubtful.size(); ++n) {
      std::map<Bytes, Bytes> wanted;
      if (rows.present(n)) {
        CO_ASSIGN_OR_RETURN(wanted, co_await entries_.by_key(txn, &rows, n));
      }
      const size_t i = doubtful[n];
      const auto entry = wanted.find(Bytes(piece_.row(first + i).key));
      MARK_IF(entry == wanted.end(), "sql: a row has changed since an index build read it");
      if (entry == wanted.end() || (found.present(i) && found.value(i) == entry->second)) continue;
      if (found.present(i) && job_->to->indexes[job_->indexes[0]].unique)
        co_return co_await confirm_duplicate(txn, entry->first, entry->second, found.ts(i));
      CO_RETURN_IF_ERROR(txn->load_from(entry->first, entry->second, found.ts(i)));
    }
    for (const size_t i : untouched) {
      const storage::RunRow entry = piece_.row(first + i);
      CO_RETURN_IF_ERROR(txn->load_from(entry.key, entry.value, found.ts(i)));
    }
    co_return Status();
  }

  // Two rows have had the key at the same time only if the other's entry, of version `seen`, has
  // stayed while this row was read.
  Task<Status> confirm_duplicate(txn::Transaction* txn, Bytes key, Bytes value, Timestamp seen) {
    std::vector<Bytes> keys(1, key);
    CO_ASSIGN_OR_RETURN(const range::RowSet again, co_await read_now(txn, std::move(keys)));
    if (again.ts(0) != seen) co_return aborted("an index entry changed while it was checked");
    co_return entries_.duplicate(key, value);
  }

  const std::shared_ptr<const BackfillJob> job_;
  IndexBuild* const build_;
  txn::Client& client_;
  const runtime::CancelToken cancel_;
  const IndexEntries entries_;
  KeySpan rest_;  // the rows that no piece has had yet
  uint64_t rows_done_ = 0;
  const bool small_;
  const bool is_memory_tight_ = runtime::address_space_is_limited();
  const size_t slice_entries_max_;
  size_t slice_entries_;
  txn::RowPile piece_;
  Timestamp since_;           // before the piece was read; zero: each entry is computed again
  bool reads_first_ = false;  // a slice has failed, so others write the table too
  bool skips_a_row_ = false;  // a planted bug
};

}  // namespace

Task<Status> fill_online(std::shared_ptr<const BackfillJob> job, IndexBuild* build,
                         txn::Client* client, runtime::CancelToken cancel) try {
  CHECK(job->indexes.size() == 1 && job->indexes[0] > 0);
  OnlineFill fill(std::move(job), build, client, std::move(cancel));
  co_return co_await fill.run();
} catch (const Refusal& refusal) {
  co_return refusal.status();  // so that the change is undone as after any other error
}

}  // namespace quorate::sql
