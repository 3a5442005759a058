// A replica proposes and applies the steps of a merge (range/upkeep/merger.h).
#include "base/mark.h"
#include "range/store/merge_steps.h"
#include "range/store/store.h"

namespace quorate::range {

runtime::Task<Status> Replica::change_merge_state(MergeState state) {
  return propose(state_command(*this, std::move(state)));
}

runtime::Task<Status> Replica::admin_merge(MergeRequest request) {
  if (request.latches_range()) {
    Replica* other = store_.find(request.other);
    Result<Command> command = request.step == MergeStep::kFreeze
                                  ? freeze_command(other, *this, request.generation)
                                  : absorb_command(*this, other, request.generation);
    CO_RETURN_IF_ERROR(command.status());
    co_return co_await propose(std::move(*command));
  }
  MergeState state = merges_;
  if (request.step == MergeStep::kPass) {
    if (state.absorbing && state.absorbing->range == request.other)
      co_return unavailable("range " + request.other.to_string() + " is being absorbed");
    if (descriptor_.generation > request.generation) co_return Status();
    MARK("range: a left range gives a merge up");
  } else {
    const bool pinned = request.step == MergeStep::kPin;
    if (std::exchange(state.pinned, pinned) == pinned) co_return Status();
  }
  co_return co_await change_merge_state(std::move(state));
}

void Replica::apply_merge(const MergeTrigger& step) {
  const bool serves = leaseholder_ != nullptr && !handing_over_;
  // While the descriptor still has the span that this lease was for.
  const Bytes of_left = serves && step.absorbed ? leaseholder_->export_locks() : Bytes();
  descriptor_ = step.descriptor;
  merges_ = step.state;
  group_->tell_commit();  // the next step waits for all stores
  if (!step.absorbed) return;
  load_records();
  Leaseholder* const right = store_.local_leaseholder(step.absorbed->id);
  if (serves) {
    record_event("merge", lease_term_, "absorbed range " + step.absorbed->id.to_string());
    // It begins anew, as after a hand-over. This store has applied the freeze, so its clock has
    // passed all that the right range served (safety: merge-frozen).
    const std::shared_ptr<Leaseholder> left = std::move(leaseholder_);
    const bool forgets = store_.options().planted.has<"merge_forgets_reads">();
    const Timestamp low_water = forgets ? lease_start_ : clock().now();
    leaseholder_ = Leaseholder::create(*this, store_.resolver(), low_water, planted());
    // Since both leases are here, all writes have gone by this store's clock (safety: observed).
    lease_start_.forward(right != nullptr ? store_.find(step.absorbed->id)->lease_start_
                                          : low_water);
    if (!forgets) (void)leaseholder_->import_locks(of_left);
    if (!forgets && right != nullptr) (void)leaseholder_->import_locks(right->export_locks());
    left->close(node());
    store_.lease_dropped(left);
  }
  store_.merge_applied(*step.absorbed, {range(), descriptor_.span.start, step.from_generation});
}

}  // namespace quorate::range
