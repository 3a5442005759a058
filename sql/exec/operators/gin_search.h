// Finds the rows whose terms satisfy a TermQuery, in the order of the primary key.
//
// The entries of one term are a list in that order. Those of a range of terms are read whole and
// sorted. Each part of the query knows a row before which it holds for none: where k of its own
// parts are needed, that is the k-th earliest of theirs. The search skips ahead to that row until
// it stands on it. A stretch of a list is only skipped where enough others were read and had
// nothing, so a phantom always conflicts with a read.
#pragma once

#include <deque>

#include "sql/exec/execution.h"
#include "sql/plan/nodes/scan.h"

namespace quorate::sql {

class GinSearch {
 public:
  GinSearch(const TableScanNode& node, ExecContext& context)
      : node_(node), context_(context), held_(context.memory) {}

  Status open(const Frame& frame);
  runtime::Task<Status> start();
  // After start(). False: the table must be read instead, as for `@> '{}'`.
  bool narrows() const { return !parts_.empty() && !parts_.front().always; }
  // The next primary keys. Fewer than `count`: there are no more.
  runtime::Task<Status> next(size_t count, std::vector<Bytes>* keys);

 private:
  // A row is the columns of its primary key.
  struct Part {
    std::optional<BytesView> earliest;  // none: no more rows
    bool always = false;                // it is taken to hold for every row

    // Of a list.
    Bytes prefix;  // of its first term
    KeySpan rest;
    bool is_range = false;
    std::vector<Bytes> rows;
    size_t at = 0, bytes = 0;
    size_t remote_chunks = 0;
    std::optional<size_t> stops;  // at rows of its last chunk

    // Of a combination.
    size_t needed = 0;
    std::vector<Part*> heap;    // the earliest on top
    std::vector<Part*> behind;  // have yet to reach the position
  };

  Result<TermQuery> query_of(const IndexRange::Search& search, const Frame& frame) const;
  Part* add_part(const TermQuery& query);
  bool before(BytesView a, BytesView b) const { return node_.reverse ? b < a : a < b; }
  bool passed(BytesView row) const;
  // Moves the part to the position. Stops at a list that needs its next chunk, and returns it.
  Part* advance(Part* part);
  Part* advance_list(Part* list);
  void forget_rows(Part* list);
  txn::ScanOptions next_scan(const Part& list) const;
  runtime::Task<Status> rehearse_list(ExecContext* rehearsal, size_t part);
  runtime::Task<Status> read_rows(Part* list);
  runtime::Task<Status> read_range(Part* list);
  runtime::Task<Status> rest();

  const TableScanNode& node_;
  ExecContext& context_;
  HeldMemory held_;
  std::deque<Part> parts_;  // each before its own parts
  Bytes position_;          // empty: the beginning
  bool given_ = false;      // the row at the position was returned
  size_t steps_ = 0;        // since the last rest
  size_t range_bytes_ = 0;  // read of all ranges
};

}  // namespace quorate::sql
