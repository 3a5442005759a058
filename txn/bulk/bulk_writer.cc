#include "txn/bulk/bulk_writer.h"

#include "base/mark.h"
#include "range/keys.h"
#include "runtime/memory_pressure.h"
#include "txn/commit/ender.h"

namespace quorate::txn {

using runtime::Task;
using storage::RunRow;

Status BulkWriter::load(const RunRow& row) {
  loading_ = true;
  return pile(row);
}

// With an empty buffer, this is as if each write were spilled at once (safety: streamed-writes). Below
// SERIALIZABLE a spill also hands its rows' locks over.
void BulkWriter::stream_writes(TableId table) {
  if (!runs_.active() || !buffer_.empty() || !state_.is_serializable()) return;
  MARK("txn: a statement writes straight into runs");
  streamed_ = range::keys::table_prefix(table);
}

Status BulkWriter::pile(const RunRow& row) {
  RETURN_IF_ERROR(buffer_.check_sizes(row.key, row.value));
  // Rows that wait have offsets of 32 bits.
  if (runs_.bytes() > size_t{1} << 30)
    return resource_exhausted("transaction exceeds the write buffer limit", sqlstate::kOutOfMemory);
  RETURN_IF_ERROR(runtime::claim_room_for_writes(buffer_.claim(), runs_.bytes(),
                                                 row.key.size() + row.value.size()));
  runs_.add(row);
  return Status();
}

bool BulkWriter::is_buffer_full() const {
  return buffer_.bytes() > channel_.node().options.spill_bytes ||
         should_shed(buffer_.bytes(), limits::kRunBytes, channel_.memory());
}

bool BulkWriter::needs_relief() const { return runs_.full() || is_buffer_full(); }

// Piles are cut into runs, of which only a few are on their way at a time.
Task<Status> BulkWriter::send_piles(bool all, uint64_t fixed) {
  if (!all && !runs_.full()) co_return Status();
  const Result<MemoryHold> copies = co_await channel_.hold_memory(2 * runs_.bytes());
  if (!copies.ok()) co_return copies.status();
  co_return co_await runs_.send(all, &buffer_, fixed);
}

Task<Status> BulkWriter::spill_idle() {
  constexpr size_t kIdleBytesLeast = 64u << 10;
  if (!should_shed(buffer_.bytes(), kIdleBytesLeast, channel_.memory()) ||
      !state_.usable(true).ok())
    co_return Status();
  MARK("txn: an idle transaction spills its writes");
  Status spilled = co_await spill();
  co_return state_.fail(std::move(spilled));
}

Task<Status> BulkWriter::relieve() {
  if (!needs_relief()) co_return Status();
  Status ready = state_.usable(true);
  if (!ready.ok()) co_return ready;
  // Rows of earlier statements come before those that are loaded.
  if (is_buffer_full() || (loading_ && !buffer_.empty())) {
    Status spilled = co_await spill();
    if (!spilled.ok()) co_return state_.fail(std::move(spilled));
  }
  Status sent = co_await send_piles(false);
  co_return state_.fail(std::move(sent));
}

Task<Status> BulkWriter::settle() {
  const bool overtakes =
      channel_.node().options.bugs.has<"stream_passes_buffer">() && !streamed_.empty();
  const uint64_t fixed = overtakes ? 1 : 0;
  streamed_.clear();
  if (runs_.empty()) co_return Status();
  Status ready = state_.usable(true);
  if (!ready.ok()) co_return ready;
  if (!buffer_.empty()) {
    Status spilled = co_await spill();
    if (!spilled.ok()) co_return state_.fail(std::move(spilled));
  }
  Status sent = co_await send_piles(true, fixed);
  co_return state_.fail(std::move(sent));
}

// What waits in the piles of a load has not been numbered yet, so that it counts as later.
Task<Status> BulkWriter::spill() {
  const Result<MemoryHold> copies = co_await channel_.hold_memory(kCopiesOfWrite * buffer_.bytes());
  if (!copies.ok()) co_return copies.status();
  RunWriter::Piles loaded = runs_.take_piles();
  runtime::Executor& executor = channel_.node().sender.executor();
  const size_t step = channel_.node().options.commit_rows_max;
  const auto add = [this](const Bytes& key, const WriteBuffer::Version& v,
                          std::optional<Timestamp> base) {
    const std::optional<HeldLocks::Handed> lock = locks_.hand_to_run(key);
    if (lock) base = lock->version;
    runs_.add({key, v.value, v.deleted, false, base});
    if (lock && lock->locked_at) runs_.add_lock(key, lock->locked_at);
  };
  uint64_t above = 0;
  const bool large = buffer_.bytes() > RunWriter::kOwnStepBytes;
  for (uint64_t last : buffer_.parts()) {
    if (large) co_await runtime::yield(executor);
    while ((above = buffer_.each_of_part(above, last, step, add)) < last)
      co_await runtime::yield(executor);
    if (large) co_await runtime::yield(executor);
    Status sent = co_await runs_.send(true, &buffer_, last);
    if (!sent.ok()) co_return sent;
  }
  while (buffer_.forget_writes(step)) co_await runtime::yield(executor);
  runs_.put_back(std::move(loaded));
  co_return Status();
}

// Whoever takes the transaction for dead aborts its record before he drops the first of its runs:
// while the record stands, all that was sent was there to be read.
Task<Status> BulkWriter::confirm_runs() {
  Result<range::TxnRecord> record =
      co_await read_record(channel_.node(), channel_.header, channel_.trace);
  if (!record.ok()) co_return state_.fail(record.status());
  // Of a record that was aborted and collected nothing is told: no attempt.
  if (record->status == range::TxnStatus::kPending && record->attempt) co_return Status();
  MARK("txn: a bulk transaction reads and finds itself aborted");
  co_return state_.fail(aborted("the transaction was aborted by another one")
                            .with_detail("Its coordinator's heartbeat timed out.")
                            .with_hint("The transaction might succeed if retried."));
}

void BulkWriter::undo_above(uint64_t mark) {
  streamed_.clear();
  runs_.clear();
  if (channel_.node().options.bugs.has<"undone_runs_stay">()) return;
  if (runs_.sent_after(mark)) {
    MARK("txn: runs are undone to a savepoint");
    channel_.header.own.undone.emplace_back(mark + 1, buffer_.sequence());
    // What was locked since may have been a row of these runs, with no version of its own.
    locks_.forget_rows_above(mark);
  }
}

}  // namespace quorate::txn
