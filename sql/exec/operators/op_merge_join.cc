#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/operator.h"
#include "sql/plan/nodes/join.h"

namespace quorate::sql {
namespace {

// Both sides ascend by their key, and only the first right row of a key counts: the planner has
// made sure that this is enough. So it holds one batch of each side and nothing else.
class MergeJoin : public OperatorOf<MergeJoinNode> {
 public:
  MergeJoin(const MergeJoinNode& node, ExecContext& context, const Frame* outer)
      : OperatorOf(node, context, outer),
        left_(make_operator(*node.children[0], context, outer)),
        right_(make_operator(*node.children[1], context, outer)),
        left_slot_(*node.left_keys[0].plain_slot()),
        right_slot_(*node.right_keys[0].plain_slot()),
        compare_(compare_fn(node.key_types[0].oid)) {}

  runtime::Task<Status> open() override {
    lefts_.reset(0);
    rights_.reset(0);
    left_at_ = right_at_ = 0;
    right_done_ = right_begun_ = false;
    second_.renew(*node_.children[1]);
    CO_RETURN_IF_ERROR(co_await left_->open());
    co_return co_await right_->open();
  }

  runtime::Task<Status> next(RowBatch* out) override {
    out->reset(node_.width);
    while (out->rows() == 0 && (!right_done_ || keeps_unmatched())) {
      if (left_at_ == lefts_.rows()) {
        const Foresight::Scope foreseen = second_.follows(!std::exchange(right_begun_, true));
        CO_RETURN_IF_ERROR(co_await left_->next(&lefts_));
        left_at_ = 0;
        if (lefts_.rows() == 0) break;
      }
      if (right_at_ == rights_.rows() && !right_done_) {
        CO_RETURN_IF_ERROR(co_await right_->next(&rights_));
        right_at_ = 0;
        right_done_ = rights_.rows() == 0;
      }
      CO_RETURN_IF_ERROR(merge(out));
    }
    out->pin_input(lefts_);
    out->pin_input(rights_);
    co_return Status();
  }

 private:
  bool keeps_unmatched() const {
    return node_.join == JoinKind::kLeft || node_.join == JoinKind::kAnti;
  }

  // Until one of the batches is used up.
  Status merge(RowBatch* out) {
    while (left_at_ < lefts_.rows() && (right_done_ || right_at_ < rights_.rows())) {
      const Datum& key = lefts_.row(left_at_)[left_slot_];
      int order = -1;
      if (!key.is_null() && !right_done_) {
        const Datum& other = rights_.row(right_at_)[right_slot_];
        order = other.is_null() ? 1 : compare_(key, other);
      }
      if (order > 0)
        ++right_at_;
      else
        RETURN_IF_ERROR(emit(lefts_.row(left_at_++), order == 0, out));
    }
    return Status();
  }

  Status emit(std::span<const Datum> left, bool matched, RowBatch* out) {
    if (matched && !node_.exprs.empty()) {
      pair_.assign(left.begin(), left.end());
      std::ranges::copy(rights_.row(right_at_), std::back_inserter(pair_));
      const Frame f = frame(pair_);
      for (const CompiledExpr& e : node_.exprs) matched = matched && e.holds(f);
      RETURN_IF_ERROR(f.error);
    }
    if (matched ? node_.join == JoinKind::kAnti : !keeps_unmatched()) return Status();
    const auto rest = std::ranges::copy(left, out->add().begin()).out;
    if (matched && node_.join != JoinKind::kSemi) std::ranges::copy(rights_.row(right_at_), rest);
    return Status();
  }

  OperatorPtr left_, right_;
  const uint32_t left_slot_, right_slot_;
  const CompareFn compare_;
  RowBatch lefts_, rights_;
  size_t left_at_ = 0, right_at_ = 0;
  SecondInput second_{context_, base_.outer};
  bool right_begun_ = false, right_done_ = false;
  std::vector<Datum> pair_;
};

}  // namespace

OperatorPtr make_merge_join(const PlanNode& node, ExecContext& context, const Frame* outer) {
  return make_as<MergeJoin>(node, context, outer);
}

}  // namespace quorate::sql
