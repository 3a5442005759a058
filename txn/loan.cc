// A transaction is lent to another node for some statements (docs/decisions/0135-delegated-statements.md).
//
// The borrower reads and locks under the transaction's own id and coordinator, and only buffers its
// writes. It never commits and never ends the transaction (safety: lent-transaction).
#include "base/archive.h"
#include "base/mark.h"
#include "txn/transaction_impl.h"

namespace quorate::txn {
namespace {

// What the lender must know, whatever became of the statements.
struct LoanHead {
  Timestamp clock;
  Bytes anchor;
  std::vector<std::pair<RangeId, KeySpan>> locked_ranges;
  uint64_t sequence = 0;
  TxnStats stats;
  Status failure;
  Obstacle obstacle;
  Bytes work;  // see TransactionImpl::carry()

  template <class A>
  void serialize(A& a) {
    a(clock, anchor, locked_ranges, sequence, stats, failure, obstacle.range, obstacle.key,
      obstacle.txn, obstacle.node, work);
  }
};

}  // namespace

template <class A>
void TransactionImpl::carry(A& a) {
  TxnOptions& o = state_.options;
  a(o.isolation, o.read_only, o.interactive, o.may_infer_keys);
  a(channel_, buffer_, tracker_, snapshot_, locks_, getter_);
}

std::optional<size_t> TransactionImpl::bytes_to_lend() const {
  if (!state_.is(Phase::kOpen) || state_.options.as_of || state_.options.began ||
      buffer_.has_savepoints() || snapshot_.is_suspended() || bulk_.has_runs() ||
      bulk_.has_piles() || has_guessed())
    return std::nullopt;
  return buffer_.bytes() + locks_.bytes() + tracker_.bytes();
}

NodeId TransactionImpl::likely_peer(BytesView key) {
  RangeSender& sender = channel_.node().sender;
  const range::RangeDescriptor* const range = sender.cached(key);
  const NodeId leaseholder = range != nullptr ? sender.likely_leaseholder(range->id) : NodeId();
  return leaseholder != sender.node() ? leaseholder : NodeId();
}

Bytes TransactionImpl::image(Share share) {
  LoanHead head{.clock = channel_.node().sender.clock().now(),
                .anchor = channel_.header.anchor,
                .locked_ranges = locks_.ranges(),
                .sequence = buffer_.sequence(),
                .stats = channel_.stats,
                .failure = state_.failure(),
                .obstacle = channel_.obstacle != nullptr ? *channel_.obstacle : Obstacle(),
                .work = {}};
  if (share == Share::kAll) {
    tracker_.close_looks();
    Encoder out(head.work);
    carry(out);
  }
  return encode(head);
}

Status TransactionImpl::adopt(BytesView image, Share share) {
  LoanHead head;
  RETURN_IF_ERROR(decode(image, head));
  channel_.header.anchor = std::move(head.anchor);
  locks_.set_ranges(std::move(head.locked_ranges));
  buffer_.continue_after(head.sequence);
  channel_.stats = head.stats;
  RETURN_IF_ERROR(channel_.node().sender.clock().update(head.clock));
  if (share == Share::kLocks) return Status();
  if (channel_.obstacle != nullptr) *channel_.obstacle = std::move(head.obstacle);
  if (share == Share::kFailure) {
    (void)state_.fail(std::move(head.failure));
    return Status();
  }
  locked_rows_.clear();
  ahead_.forget();
  Decoder in(head.work);
  carry(in);
  if (channel_.node().options.bugs.has<"loan_forgets_reads">()) tracker_.clear();
  channel_.header.own.upto = buffer_.begin_statement();
  return in.ok() && in.at_end() ? Status() : unavailable("a transaction could not be taken over");
}

Status TransactionImpl::borrow(BytesView image) {
  CHECK(!locks_.any() && buffer_.empty());
  channel_.node().open.erase(channel_.header.id);
  is_borrowed_ = true;
  return adopt(image, Share::kAll);
}

Status TransactionImpl::take_back(BytesView image, Share share) {
  if (adopt(image, share).ok()) return state_.failure();
  // Locks of this id may name an anchor that it does not know. So the id must not commit.
  MARK("txn: a lent transaction does not come back");
  locks_.note_lost();
  return state_.fail(aborted("could not serialize access because a node did not answer")
                         .with_detail("The statement ran on the node that holds its rows."));
}

}  // namespace quorate::txn
