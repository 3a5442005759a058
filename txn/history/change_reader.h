// Reads one window of changes: all versions of some spans with a timestamp in (after, upto].
//
// It asks each node for the ranges that it leads (range/route/led_changes.h), so an idle range costs no
// message. A page is used only if it begins exactly where the last one ended. Where none does, as after
// a lease move, the router finds the range (safety: changes-complete).
//
// On the store's reactor. Keys are in the stored form.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "range/route/range_router.h"
#include "range/wire/messages.h"

namespace quorate::txn {

class ChangeReader {
 public:
  static constexpr size_t kAheadBytes = 16u << 20;

  // A good `upto`: the end of a microsecond, whose closing pushes no short transaction. It may lie below
  // an earlier answer.
  static runtime::Task<Result<Timestamp>> choose_upto(range::RangeRouter* router);
  // Whether the error says that versions of the window may be collected. No retry helps then.
  static bool overtaken(const Status& error);

  // `spans` ascend and don't overlap. With `after` equal to `upto` it only closes.
  // It holds at most three times `ahead_bytes`, and one version of any size.
  ChangeReader(range::RangeRouter& router, std::vector<KeySpan> spans, Timestamp after,
               Timestamp upto, size_t ahead_bytes = kAheadBytes);

  // The next versions, as in range::ChangesResponse: keys ascend, and the versions of a key descend.
  // No row: the window is complete, and `upto` is closed. After kUnavailable it may be called again.
  runtime::Task<Result<range::RowSet>> next(runtime::CancelToken token);

 private:
  using Position = range::ChangePosition;

  void begin_span();
  void forget_answers();
  range::ChangesQuery query() const;
  bool holds_next_page();
  runtime::Task<Result<range::ChangePage>> next_page(runtime::CancelToken token);
  runtime::Task<Status> ask_nodes();
  runtime::Task<Result<range::ChangePage>> ask_range(runtime::CancelToken token);

  range::RangeRouter& router_;
  runtime::Executor& executor_;
  std::vector<KeySpan> spans_;  // that are not complete, the present one last
  const Timestamp after_, upto_;
  const size_t ahead_bytes_;
  Position position_;
  std::map<Position, range::ChangePage> pages_;       // by their start
  std::map<NodeId, std::optional<Position>> untold_;  // from where on; nothing: a node has no more
  size_t gaps_ = 0;
};

}  // namespace quorate::txn
