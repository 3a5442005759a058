#include "sql/exec/operators/scan_pieces.h"

#include <absl/container/flat_hash_map.h>

#include "base/mark.h"

namespace quorate::sql {
namespace {

constexpr size_t kPiecesInFlightMax = 16, kRoundRequestsMax = 256;
// Of the chunks that wait, unless work_mem is less.
constexpr size_t kAheadBytesMax = 8u << 20;
// The first request for a piece of unknown size is short, since it is to bring that piece's cuts.
constexpr uint64_t kMeasuringRows = 1024;

size_t bytes_of_summary(const range::ScanSummary& summary) {
  size_t bytes = 0;
  for (const range::PartialGroup& group : summary.groups)
    bytes += sizeof group + group.key.size() + group.values.size() * sizeof(range::PartialValue);
  return bytes;
}

}  // namespace

ScanPieces::ScanPieces(ExecContext& context, KeySpan rest, std::vector<txn::ScanCut> cuts,
                       bool is_drained, bool is_small)
    : context_(context),
      is_small_(is_small),
      held_(context.memory),
      round_requests_(is_drained && !is_small ? kRoundRequestsMax : 2) {
  MARK("sql: a scan is read in pieces");
  pieces_.push_back({std::move(rest)});
  cut(pieces_.begin(), std::move(cuts));
}

void ScanPieces::cut(Place piece, std::vector<txn::ScanCut> cuts) {
  for (txn::ScanCut& at : cuts) {
    if (at.key <= piece->unread.start) continue;
    piece->is_measured = at.ends_piece;
    if (!at.ends_piece) piece->range = ++ranges_;
    if (!piece->unread.contains(at.key)) return;
    Piece after{{at.key, std::exchange(piece->unread.end, at.key)}, false, piece->range};
    if (context_.client->planted.has<"pieces_overlap">()) piece->unread.end.push_back('\0');
    piece = pieces_.insert(std::next(piece), std::move(after));
  }
  piece->range = ++ranges_;
}

bool ScanPieces::has_room() const {
  const size_t budget = std::min(kAheadBytesMax, context_.sort_share);
  return held_.bytes() + in_flight_ * last_chunk_bytes_ < budget && !context_.memory.is_short();
}

// The first piece is always read, so that a statement that is short of memory goes on one by one.
// While answers are small, the order does not matter, and requests are spread over the ranges.
ScanPieces::Place ScanPieces::next_to_read() {
  const Place first = pieces_.begin();
  const auto is_open = [](const Piece& piece) {
    return !piece.is_in_flight && !piece.unread.empty();
  };
  if (is_open(*first) && first->chunks.empty() && first->summaries.empty()) return first;
  if (!has_room()) return pieces_.end();
  const Place next = std::ranges::find_if(pieces_, is_open);
  if (4 * kPiecesInFlightMax * last_chunk_bytes_ > kAheadBytesMax) return next;
  absl::flat_hash_map<uint64_t, size_t> busy;
  for (const Piece& piece : pieces_)
    if (piece.is_in_flight) ++busy[piece.range];
  Place best = next;
  size_t least = SIZE_MAX;
  for (Place piece = next; piece != pieces_.end() && least > 0; ++piece) {
    if (!is_open(*piece) || busy[piece->range] >= least) continue;
    least = busy[piece->range];
    best = piece;
  }
  return best;
}

runtime::Task<void> ScanPieces::read_piece(Place piece, txn::ScanOptions options,
                                           runtime::Event* answered) {
  Summary done;
  std::vector<txn::ScanCut> cuts;
  options.span = piece->unread;
  options.summary = &done.summary;
  options.is_piece = piece->is_measured;
  options.cuts = piece->is_measured ? nullptr : &cuts;
  if (!is_small_) options.rows_max = piece->is_measured ? limits::kScanRowsMax : kMeasuringRows;
  runtime::Task<Result<range::RowSet>> reading =
      context_.txn->scan(std::move(options), &piece->unread);
  Result<range::RowSet> rows = co_await reading;
  piece->is_in_flight = false;
  --in_flight_;
  answered->set();
  if (!rows.ok()) {
    if (failure_.ok()) failure_ = rows.status();
    co_return;
  }
  done.returned = rows->size();
  last_chunk_bytes_ = rows->bytes() + bytes_of_summary(done.summary);
  held_.add(last_chunk_bytes_);
  piece->summaries.push_back(std::move(done));
  if (rows->size() > 0) piece->chunks.push_back(std::move(*rows));
  if (piece->unread.empty() || piece->is_measured) co_return;
  piece->is_measured = cuts.empty();
  if (!cuts.empty()) cut(piece, std::move(cuts));
}

runtime::Task<Result<std::vector<ScanPieces::Summary>>> ScanPieces::read_round(
    txn::ScanOptions options) {
  runtime::Event answered(*context_.executor);
  runtime::TaskScope scope(*context_.executor);
  for (size_t requests = 0;;) {
    if (failure_.ok()) failure_ = context_.cancel.status();
    const bool may_send =
        failure_.ok() && requests < round_requests_ && in_flight_ < kPiecesInFlightMax;
    if (const Place piece = may_send ? next_to_read() : pieces_.end(); piece != pieces_.end()) {
      MARK_IF(in_flight_ > 0, "sql: pieces of a scan are in flight together");
      ++requests;
      ++in_flight_;
      piece->is_in_flight = true;
      scope.spawn_now(read_piece(piece, options, &answered));
      continue;
    }
    if (in_flight_ == 0) break;
    answered.reset();
    runtime::Task<Status> waiting = answered.wait();
    (void)co_await waiting;
  }
  CO_RETURN_IF_ERROR(failure_);
  round_requests_ = std::min(2 * round_requests_, kRoundRequestsMax);
  std::vector<Summary> out;
  for (Piece& piece : pieces_) {
    for (Summary& done : std::exchange(piece.summaries, {})) {
      held_.remove(bytes_of_summary(done.summary));
      out.push_back(std::move(done));
    }
  }
  drop_finished();
  co_return std::move(out);
}

void ScanPieces::drop_finished() {
  pieces_.remove_if(
      [](const Piece& piece) { return piece.unread.empty() && piece.chunks.empty(); });
}

range::RowSet ScanPieces::take_chunk() {
  Piece& first = pieces_.front();
  range::RowSet out = std::move(first.chunks.front());
  first.chunks.pop_front();
  held_.remove(out.bytes());
  if (first.unread.empty() && first.chunks.empty()) pieces_.pop_front();
  return out;
}

}  // namespace quorate::sql
