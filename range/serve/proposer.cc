#include "range/serve/proposer.h"

#include "base/limits.h"
#include "range/check_rule.h"

namespace quorate::range {

Status Proposer::check_size(const Evaluation& e) {
  constexpr size_t kBesideRowBytes = 1u << 20;
  constexpr size_t kCommandBytesMax = limits::kValueBytesMax + kBesideRowBytes;
  if (e.writes.bytes().size() <= kCommandBytesMax) return Status();
  return resource_exhausted("a commit to one range exceeds " + std::to_string(kCommandBytesMax) +
                            " bytes");
}

Command Proposer::command_of(Evaluation& e, Term term) {
  Command command;
  command.lease_term = term;
  command.trigger = std::move(e.trigger);
  command.operations = e.writes.take_bytes();
  return command;
}

void Proposer::stamp(Command& command, Timestamp write_ts) {
  command.id_high = context_.env().random->next();
  command.id_low = context_.env().random->next();
  if (write_ts) context_.clock().forward(write_ts);
  command.clock = context_.clock().now();
}

// Not a coroutine: the caller awaits the replica's own task.
runtime::Task<Status> Proposer::propose(Command command, Latches::Guard& guard, Timestamp write_ts,
                                        Entry entry) {
  CHECK_RULE("shared-entry", planted_, guard.granted());
  CHECK_RULE("hand-over", planted_, !closed_);
  if (write_ts) latches_.raise(guard, write_ts);
  guard.keep_if_dropped();
  switch (entry) {
    case Entry::kOwn:
      return context_.propose(std::move(command));
    case Entry::kShared:
      return shared_.propose(std::move(command));
    case Entry::kAtOnce:
      return context_.propose_now(std::move(command));
  }
  UNREACHABLE("kind of entry");
}

runtime::Task<Status> Proposer::propose_now(Command command) {
  CHECK_RULE("queue-checks", planted_, !closed_);
  return context_.propose_now(std::move(command));
}

runtime::Task<Status> Proposer::propose(const storage::WriteBatch& writes) {
  CHECK_RULE("hand-over", planted_, !closed_);
  Command command;
  command.lease_term = context_.lease(Timestamp()).term;
  command.operations = writes.bytes();
  return context_.propose(std::move(command));
}

}  // namespace quorate::range
