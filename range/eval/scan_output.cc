#include "range/eval/scan_output.h"

#include <algorithm>

#include "range/eval/give_row.h"
#include "storage/row_weight.h"

namespace quorate::range {
namespace {

uint64_t within_scan_limit(uint64_t wanted, uint64_t most) {
  return wanted == 0 ? most : std::min(wanted, most);
}

}  // namespace

// Rows that a program consumes count too: a LIMIT reads no further than without one. In a chunk of the
// largest size they count less, which saves round trips, and a piece is meant to be read at once.
ScanOutput::ScanOutput(const ScanRequest& request, const RangeLimits& limits, bool is_remote,
                       RowSet rows)
    : rows_max_(within_scan_limit(request.rows_max, limits::kScanRowsMax)),
      bytes_max_(within_scan_limit(request.bytes_max, limits::kScanBytesMax)),
      piece_rows_max_(limits.scan_piece_rows),
      keys_only_(request.keys_only),
      rows_(std::move(rows)) {
  constexpr uint64_t kConsumedPerRow = 8;
  if (rows_max_ == limits::kScanRowsMax) consumed_per_row_ = kConsumedPerRow;
  if (request.is_piece)
    consumed_per_row_ = std::max(consumed_per_row_, 2 * piece_rows_max_ / limits::kScanRowsMax);
  if (request.program && request.lock == LockMode::kNone && !keys_only_)
    program_ = std::make_unique<ProgramRunner>(*request.program, ProgramRunner::Answer::kOfScan,
                                               is_remote);
}

uint64_t ScanOutput::room() const {
  const uint64_t counted = rows_.size() + consumed() / consumed_per_row_;
  return bytes() >= bytes_max_ ? 0 : rows_max_ - std::min(rows_max_, counted);
}

ScanOutput::Stop ScanOutput::read(storage::RowIterator& rows, size_t step_rows) {
  storage::RowRef page[kPageRows];
  for (size_t work = 0; rows.valid() && !is_full() && work < step_rows;) {
    const size_t wanted = std::min<uint64_t>({kPageRows, room(), step_rows - work});
    const size_t count = rows.take({page, wanted});
    work += count - 1 + storage::row_weight(page[count - 1].value);  // only the last can be large
    // A program must see each row once, so it may pass the limit of bytes by a page.
    for (size_t at = 0, each = program_ ? count : 1; at < count; at += each) {
      if (bytes() >= bytes_max_) return {Status(), Bytes(page[at].key)};
      if (Status added = add_page({page + at, each}); !added.ok()) return {std::move(added), {}};
    }
  }
  return {rows.status(), rows.valid() ? std::optional(Bytes(rows.key())) : std::nullopt};
}

Status ScanOutput::add_page(std::span<const storage::RowRef> page) {
  const storage::RowRef& last = page.back();
  const BytesView value = keys_only_ ? BytesView() : last.value;
  if (!has_room_for_row(rows_, value, refuses_large_rows)) return out_of_memory();
  if (program_)
    program_->run(page, first_lanes(page.size()), rows_);
  else
    rows_.add(last.key, value, last.ts);
  return Status();
}

// A little less than would fit, since a piece that does not fit takes a second request.
uint64_t ScanOutput::rows_of_piece() const {
  const uint64_t read = rows_.size() + consumed();
  const uint64_t by_rows = read * limits::kScanRowsMax / (rows_.size() + 1);
  const uint64_t by_bytes = read * limits::kScanBytesMax / (rows_.bytes() + 1);
  return std::clamp<uint64_t>(std::min(by_rows, by_bytes) * 7 / 8, 1, piece_rows_max_);
}

void ScanOutput::finish(ScanResponse& out) {
  if (program_) out.summary = program_->finish(rows_);
  out.rows = std::move(rows_);
}

}  // namespace quorate::range
