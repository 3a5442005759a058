#include "txn/read/read_pacer.h"

#include "base/mark.h"

namespace quorate::txn {

using range::BatchResponse;
using range::Outcome;
using runtime::Task;

Task<Status> ReadPacer::prepare_resend(BatchResponse response, int n) {
  switch (response.outcome) {
    case Outcome::kOk:  // the read timestamp moved while it was on its way
      co_return Status();
    case Outcome::kNeedTimestamp:
      co_return co_await snapshot_.raise_for_read(response.need);
    case Outcome::kRangeMismatch:
      MARK("txn: a read's range has changed");
      break;
    case Outcome::kError:
      if (response.error.code() == StatusCode::kDeadlineExceeded &&
          response.error.sqlstate() != sqlstate::kLockNotAvailable) {
        MARK("txn: a read waits longer");
        break;  // patience was over: a lock may be waited for longer
      }
      if (response.error.code() == StatusCode::kAmbiguous) {
        co_return unavailable(response.error.message());  // it only read
      }
      co_return state_.fail(std::move(response.error));
    case Outcome::kNotLeaseholder:
      UNREACHABLE("unexpected not-leaseholder response from the router");
  }
  bool moved = response.outcome == Outcome::kRangeMismatch;
  if (moved && n >= kRegroupsMax)
    co_return unavailable("range lookup did not stabilize during a read");
  NodeParts& node = channel_.node();
  co_return co_await runtime::sleep_for(node.sender.executor(), backoff(n, node.random),
                                        channel_.token);
}

Task<Status> ReadPacer::let_others_run() {
  bytes_since_yield_ = 0;
  co_await runtime::yield(channel_.node().sender.executor());
  CO_RETURN_IF_ERROR(channel_.token.status());
  // A get of many wide rows gathers them without counting its work.
  co_return channel_.memory() != nullptr ? channel_.memory()->check(0) : Status();
}

}  // namespace quorate::txn
