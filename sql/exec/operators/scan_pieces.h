// The rest of a large scan, cut into pieces that are read at the same time, so that all cores of all
// leaseholders work on it. Chunks are given out in key order.
//
// Pieces are read in rounds, and nothing is in flight between two rounds. Each request is an ordinary
// Transaction::scan(), so what a chunk holds has been remembered as read, and has the transaction's own
// writes laid over it, before it waits here (safety: scan-pieces).
#pragma once

#include <deque>
#include <list>

#include "runtime/sync.h"
#include "sql/exec/execution.h"

namespace quorate::sql {

class ScanPieces {
 public:
  // What a leaseholder has done with the rows that are not in a chunk.
  struct Summary {
    range::ScanSummary summary;
    size_t returned = 0;
  };

  // `is_drained`: all rows will be taken, so it need not begin with small rounds.
  // `is_small`: for the simulator, whose tables have few rows.
  ScanPieces(ExecContext& context, KeySpan rest, std::vector<txn::ScanCut> cuts, bool is_drained,
             bool is_small);

  bool is_done() const { return pieces_.empty(); }
  bool has_chunk() const { return !pieces_.empty() && !pieces_.front().chunks.empty(); }
  range::RowSet take_chunk();
  // While there is no chunk and it is not done. `options` are those of the whole scan.
  runtime::Task<Result<std::vector<Summary>>> read_round(txn::ScanOptions options);

 private:
  struct Piece {
    KeySpan unread;
    bool is_measured = false;  // by its leaseholder; else it may be of any size
    uint64_t range = 0;        // the same number for pieces that are known to share a range
    bool is_in_flight = false;
    std::deque<range::RowSet> chunks = {};
    std::vector<Summary> summaries = {};
  };
  using Place = std::list<Piece>::iterator;

  void cut(Place piece, std::vector<txn::ScanCut> cuts);
  Place next_to_read();
  bool has_room() const;
  runtime::Task<void> read_piece(Place piece, txn::ScanOptions options, runtime::Event* answered);
  void drop_finished();

  ExecContext& context_;
  const bool is_small_;
  HeldMemory held_;
  std::list<Piece> pieces_;
  uint64_t ranges_ = 0;
  size_t round_requests_;  // doubles with each round
  size_t in_flight_ = 0;
  size_t last_chunk_bytes_ = 0;  // what a request in flight is taken to bring
  Status failure_;
};

}  // namespace quorate::sql
