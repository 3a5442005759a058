#include "replication/subscribe/applier.h"

#include "base/mark.h"
#include "replication/subscribe/errors.h"

namespace quorate::replication {

using runtime::Task;

namespace {

constexpr size_t kJoinedChangesMax = 4096, kKnownRelationsMax = 100'000;
constexpr runtime::Duration kIdleCommitInterval = std::chrono::milliseconds(400);
// Only after a commit that was quicker than this may the next one be larger.
constexpr runtime::Duration kQuickApply = std::chrono::seconds(1);
constexpr int kAbortsInARowMax = 10;

size_t held_bytes(const ReceivedChange& change) { return sizeof change + change.data.size(); }

Status naming_transaction(const Status& error, Lsn commit) {
  if (error.ok()) return error;
  return with_detail_line(error,
                          "The publisher's transaction finished at " + lsn_text(commit) + ".");
}

}  // namespace

Applier::Applier(const SubscriberContext& context, ApplySession& session, pgwire::Client& client,
                 const sql::SubscriptionState& state, sql::SubscribedTables tables,
                 sql::SubscribedNames names, ApplyProgress* progress)
    : context_(context),
      session_(session),
      writer_(context, session, std::move(tables), std::move(names)),
      receiver_(client, context.options.batch_bytes, state.position),
      progress_(progress),
      skip_lsn_(state.skip_lsn),
      position_(state.position),
      next_idle_commit_(context.env.executor->now()),
      joined_max_(kJoinedChangesMax) {}

Status Applier::note_change(uint32_t relation, Bytes data) {
  const auto target = targets_.find(relation);
  if (target == targets_.end())
    return pgwire::violation("a change of a relation that the publisher has not described");
  const size_t columns = target->second->remote.columns.size();
  if (message_.kind != ChangeKind::kTruncate &&
      ((message_.has_old && message_.old_row.size() != columns) ||
       (message_.kind != ChangeKind::kDelete && message_.new_row.size() != columns)))
    return pgwire::violation("a change has the wrong number of columns");
  pending_.push_back({message_.kind, arriving_->lsn, target->second, std::move(data)});
  pending_bytes_ += held_bytes(pending_.back());
  ++arriving_->changes;
  return Status();
}

Status Applier::note(Bytes data) {
  ASSIGN_OR_RETURN(const auto envelope, pgwire::pgoutput::read_stream_message(data));
  last_sent_ = envelope.sent;
  idle_at_ = envelope.keepalive && !arriving_ ? std::max(envelope.lsn, position_) : 0;
  if (envelope.keepalive) return Status();
  RETURN_IF_ERROR(pgwire::pgoutput::read_message(envelope.payload, &message_));
  const ChangeKind kind = message_.kind;
  if (kind == ChangeKind::kType) return Status();
  if (kind == ChangeKind::kRelation) {
    std::shared_ptr<Target>& known = targets_[message_.relation_id];
    if (known == nullptr || known->remote != message_.relation)
      known = std::make_shared<Target>(message_.relation);
    // A new connection starts without them.
    return targets_.size() <= kKnownRelationsMax
               ? Status()
               : unavailable("the publisher has described too many relations");
  }
  if (arriving_.has_value() == (kind == ChangeKind::kBegin))
    return pgwire::violation("the publisher's messages are out of order");
  if (kind == ChangeKind::kBegin) {
    arriving_ = Commit{.lsn = message_.commit_lsn, .time = message_.committed};
    arriving_->is_skipped = arriving_->lsn == skip_lsn_;
    return Status();
  }
  if (kind == ChangeKind::kCommit) {
    arriving_->end = message_.end_lsn;
    arrived_.push_back(*std::exchange(arriving_, std::nullopt));
    if (context_.services.client.planted.has<"confirmed_before_commit">())
      receiver_.confirm(message_.end_lsn);
    return Status();
  }
  if (kind == ChangeKind::kOrigin) {
    arriving_->is_skipped |= session_.subscription().skips_replicated;
    return Status();
  }
  if (arriving_->is_skipped) return Status();
  if (kind != ChangeKind::kTruncate) return note_change(message_.relation_id, std::move(data));
  for (size_t i = 0; i < message_.truncated.size(); ++i) {
    RETURN_IF_ERROR(note_change(message_.truncated[i], {}));
    pending_.back().continues = i > 0;
    pending_.back().restarts_identity = message_.restarts_identity;
  }
  return Status();
}

Task<Status> Applier::commit(Lsn position, std::optional<int64_t> time) {
  position = std::max(position, position_);
  const ApplySession::StateChange advance = [this, position](sql::SubscriptionState& state) {
    state.position = position;
    state.slot_is_new = false;
    if (state.skip_lsn < position) state.skip_lsn = 0;
    state.sent = last_sent_;
    state.received = protocol_time(static_cast<int64_t>(context_.env.clock->wall_micros()));
  };
  session_.origin_time = time.value_or(0);
  progress_->is_committing = true;
  const Status committed = co_await session_.commit(&advance);
  progress_->is_committing = false;
  CO_RETURN_IF_ERROR(committed);
  if (time || position > position_) ++progress_->commits;
  if (time) progress_->applied_until = *time;
  position_ = position;
  receiver_.confirm(position);
  next_idle_commit_ = context_.env.executor->now() + kIdleCommitInterval;
  co_return Status();
}

Task<Status> Applier::apply_together(std::span<const Commit> commits, size_t changes) {
  const ChangeWriter::Changes own = std::span(pending_).subspan(written_, changes);
  CO_RETURN_IF_ERROR(co_await writer_.write(own, uncommitted_ > 0));
  CO_RETURN_IF_ERROR(co_await commit(commits.back().end, commits.back().time));
  written_ += changes;
  changes += std::exchange(uncommitted_, 0);
  progress_->changes += changes;
  context_.changes.add(changes);
  co_return Status();
}

Task<Status> Applier::apply_commits() {
  size_t most = SIZE_MAX;  // halved until the transaction that fails is alone
  int aborts = 0;
  for (std::span<const Commit> rest = arrived_; !rest.empty();) {
    size_t count = 1, changes = rest[0].changes;
    while (uncommitted_ == 0 && count < std::min(most, rest.size()) &&
           changes + rest[count].changes <= joined_max_)
      changes += rest[count++].changes;
    const runtime::Instant began = context_.env.executor->now();
    const Status applied = co_await apply_together(rest.first(count), changes);
    if (applied.ok()) {
      if (context_.env.executor->now() - began < kQuickApply)
        joined_max_ = std::min(kJoinedChangesMax, 2 * joined_max_);
      rest = rest.subspan(count);
      aborts = 0;
      continue;
    }
    // The first part of a large transaction is no longer at hand.
    if (applied.code() == StatusCode::kAborted && uncommitted_ == 0 &&
        ++aborts <= kAbortsInARowMax) {
      MARK("replication: an aborted commit of a subscription is repeated");
      CO_RETURN_IF_ERROR(co_await session_.rollback());
      joined_max_ = std::max<size_t>(changes / 2, 1);
      continue;
    }
    if (count == 1) co_return naming_transaction(applied, rest[0].lsn);
    // After any other, only the stored position tells whether it has committed.
    if (sql::is_passing(applied) && applied.sqlstate() != sqlstate::kObjectNotInPrerequisiteState)
      co_return applied;
    CO_RETURN_IF_ERROR(co_await session_.rollback());
    most = count / 2;
  }
  arrived_.clear();
  forget_written();
  co_return Status();
}

void Applier::forget_written() {
  for (const ReceivedChange& change : std::span(pending_).first(written_))
    pending_bytes_ -= held_bytes(change);
  pending_.erase(pending_.begin(),
                 pending_.begin() + static_cast<ptrdiff_t>(std::exchange(written_, 0)));
}

Task<Status> Applier::run(Lsn log_end, runtime::CancelToken cancel) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(std::vector<Bytes> messages, co_await receiver_.take(cancel));
    for (Bytes& data : messages) CO_RETURN_IF_ERROR(note(std::move(data)));
    CO_RETURN_IF_ERROR(co_await apply_commits());
    if (pending_bytes_ >= context_.options.batch_bytes) {
      const Status written = co_await writer_.write(pending_, true);
      CO_RETURN_IF_ERROR(naming_transaction(written, arriving_->lsn));
      written_ = std::exchange(arriving_->changes, 0);
      uncommitted_ += written_;
      forget_written();
    }
    // Otherwise the slot would keep all that the publisher writes to other tables.
    if (idle_at_ != 0 && context_.env.executor->now() >= next_idle_commit_) {
      // A keepalive has the present time, also when a backlog is still to come.
      std::optional<int64_t> time;
      if (idle_at_ >= log_end) time = last_sent_;
      CO_RETURN_IF_ERROR(co_await commit(idle_at_, time));
    }
  }
}

}  // namespace quorate::replication
