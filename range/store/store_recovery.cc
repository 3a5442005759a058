// Replicas whose logs a recovery has written (range/recovery/steps.h). Neither call waits, so no message
// finds the replica missing.
#include "range/store/store_internal.h"

namespace quorate::range {

runtime::Task<Status> Store::restart_replica(RangeId range) {
  stop_replica(range);
  return start_replica(range);
}

runtime::Task<Status> Store::create_replica(RangeDescriptor descriptor,
                                            std::vector<LogEntry> entries) {
  const RangeId range = descriptor.id;
  const ReplicaId id = own_replica(descriptor, options_.id);
  storage::LogStore& log = engine_->log();
  CO_RETURN_IF_ERROR(span_free(RangeId(), descriptor.span));
  if (!id || id < log.tombstone(range) || engine_->applied_index(range) || find(range) != nullptr)
    co_return unavailable("this node has another replica of range " + range.to_string());
  const raft::HardState hard{.term = entries.back().term, .commit = entries.back().index};
  log.reset(range, id, kBirthIndex, kBirthTerm);
  log.append(range, id, entries);
  log.set_hard_state(range, id, encode(hard));
  births_->put(range, {1, descriptor, conf_of(descriptor), kBirthIndex, kBirthTerm});
  co_return co_await start_replica(range);
}

}  // namespace quorate::range
