#include "range/recovery/forced_entries.h"

#include "base/mark.h"
#include "range/eval/records.h"
#include "range/keys.h"
#include "range/recovery/plan.h"
#include "range/recovery_mark.h"
#include "range/route/receipts.h"
#include "range/store/store_internal.h"

namespace quorate::range::recovery {
namespace {

using keys::RangeRecord;
using storage::Keyspace;

class EntryWriter {
 public:
  EntryWriter(Store& store, Term term, LogIndex after) : store_(store), term_(term), last_(after) {}

  // These go with the next command.
  storage::WriteBatch writes;
  template <class T>
  void put(RangeId range, RangeRecord record, const T& value) {
    writes.put(Keyspace::kRange, keys::range_record_key(range, record), encode(value));
  }

  void add_command(Trigger trigger) {
    runtime::Random& random = *store_.env().random;
    const Command command{.id_high = random.next(),
                          .id_low = random.next(),
                          .lease_term = term_,
                          .clock = store_.clock().now(),
                          .trigger = std::move(trigger),
                          .operations = writes.take_bytes()};
    add(raft::EntryType::kNormal, encode(command));
  }
  void add_state(const RangeDescriptor& descriptor, const MergeState& state) {
    put(descriptor.id, RangeRecord::kDescriptor, descriptor);
    put(descriptor.id, RangeRecord::kMerge, state);
    add_command(MergeTrigger{0, descriptor, state});
  }
  void add_members(const raft::ConfState& before, const RangeDescriptor& after) {
    using enum raft::ConfChangeOp;
    const raft::ConfChange leave;
    raft::ConfChange enter{.transition = raft::ConfTransition::kJointExplicit};
    for (const auto& [id, store] : before.stores) enter.steps.push_back({kRemove, id, store});
    for (const ReplicaDescriptor& r : after.replicas)
      enter.steps.push_back({r.votes() ? kAddVoter : kAddLearner, r.replica, r.store});
    MARK_IF(before.joint(), "range: a recovery ends a joint configuration");
    if (before.joint()) add(raft::EntryType::kConfChange, encode(leave));
    add(raft::EntryType::kConfChange, encode(enter));
    add(raft::EntryType::kConfChange, encode(leave));
  }
  std::vector<LogEntry> take() { return std::move(entries_); }

 private:
  void add(raft::EntryType type, Bytes payload) {
    last_ = last_.next();
    entries_.push_back({term_, last_, static_cast<uint8_t>(type),
                        std::make_shared<const Bytes>(std::move(payload))});
  }

  Store& store_;
  const Term term_;
  LogIndex last_;
  std::vector<LogEntry> entries_;
};

// Before the range serves: its last counts may be lost (safety: recover-skips-ahead).
Status raise_counters(Store& store, const RecoveryStep& step, const KeySpan& span,
                      storage::WriteBatch& writes) {
  for (const auto& [name, least] :
       {std::pair("next_node", step.next_node), std::pair("next_range", step.next_range)}) {
    const Bytes key = keys::system_key(name);
    if (!span.contains(key)) continue;
    ASSIGN_OR_RETURN(const auto row, store.engine().view_now().newest(key));
    uint64_t stored = 0;
    if (row) {
      RETURN_IF_ERROR(decode(row->value, stored));
      store.clock().forward(row->ts);
    }
    writes.put_version(key, store.clock().now(), encode(std::max(stored, least)));
  }
  return Status();
}

// safety: recover-marked
Status put_recovery_mark(Store& store, const KeySpan& span, storage::WriteBatch& writes) {
  const Bytes key = recovery_mark_key();
  if (!span.contains(key)) return Status();
  ASSIGN_OR_RETURN(const auto row, store.engine().view_now().newest(key));
  if (row) store.clock().forward(row->ts);
  const Timestamp now = store.clock().now();
  writes.put_version(key, now, encode(now));
  return Status();
}

// Undoing such a part, or publishing such a run, would write outside of the range.
Status drop_what_crosses(storage::ReadView& view, const RecoveryStep& step,
                         storage::WriteBatch& writes) {
  const KeySpan records = KeySpan::prefix(keys::range_record_key(step.range, RangeRecord::kPart));
  const auto parts = view.plains(Keyspace::kRange, records);
  for (; parts->valid(); parts->next()) writes.remove(Keyspace::kRange, parts->key());
  RETURN_IF_ERROR(parts->status());
  for (const RangeDescriptor& piece : step.pieces) {
    if (piece.span.empty()) continue;
    const auto runs = view.plains(Keyspace::kRun, piece.span);
    for (; runs->valid(); runs->next()) {
      ASSIGN_OR_RETURN(const RunRecord run, parse_run_record(runs->value()));
      if (piece.span.contains(run.last)) continue;
      writes.remove(Keyspace::kRun, runs->key());
      writes.remove(Keyspace::kRunBody, runs->key());
    }
    RETURN_IF_ERROR(runs->status());
  }
  return Status();
}

}  // namespace

Result<std::vector<LogEntry>> revival_entries(Store& store, const Replica& replica,
                                              const RecoveryStep& step, SkipCounters skip) {
  EntryWriter out(store, Term(replica.group().core().term().value + kTermSkip), replica.applied());
  RangeDescriptor left = replica.descriptor();
  RETURN_IF_ERROR(raise_counters(store, step, left.span, out.writes));
  RETURN_IF_ERROR(skip(store, left.span, out.writes));
  RETURN_IF_ERROR(put_recovery_mark(store, left.span, out.writes));
  if (step.pieces.size() > 1)
    RETURN_IF_ERROR(drop_what_crosses(store.engine().view_now(), step, out.writes));
  for (size_t i = step.pieces.size() - 1; i > 0; --i) {
    MARK("range: a recovery cuts a replica that has missed a split");
    const RangeDescriptor& right = step.pieces[i];
    const Timestamp now = store.clock().now();
    left.span.end = right.span.start;
    out.put(left.id, RangeRecord::kDescriptor, left);
    out.put(right.id, RangeRecord::kDescriptor, right);
    out.put(right.id, RangeRecord::kConf, conf_of(right));
    out.put(right.id, RangeRecord::kGc, GcTrigger{replica.gc_threshold(), replica.record_mark()});
    out.put(right.id, RangeRecord::kMerge, MergeState{.pinned = false, .born = now});
    out.add_command(SplitTrigger{left, right, now, store.options().id});
  }
  MergeState state = replica.merge_state();
  MARK_IF(state.frozen, "range: a recovery thaws a range");
  state.frozen.reset();
  out.add_state(step.pieces[0], state);
  // Last, so that it cannot lead with only some of these entries.
  out.add_members(replica.conf(), step.pieces[0]);
  return out.take();
}

Result<std::vector<LogEntry>> creation_entries(Store& store, const RecoveryStep& step,
                                               SkipCounters skip) {
  const RangeDescriptor& range = step.pieces[0];
  EntryWriter out(store, Term(kTermSkip), kBirthIndex);
  const Timestamp now = store.clock().now();
  const GcTrigger no_past{now, now};
  RETURN_IF_ERROR(raise_counters(store, step, range.span, out.writes));
  RETURN_IF_ERROR(skip(store, range.span, out.writes));
  RETURN_IF_ERROR(put_recovery_mark(store, range.span, out.writes));
  out.put(range.id, RangeRecord::kConf, conf_of(range));
  out.add_state(range, {.pinned = false, .born = now});
  out.put(range.id, RangeRecord::kGc, no_past);
  out.add_command(no_past);
  return out.take();
}

}  // namespace quorate::range::recovery
