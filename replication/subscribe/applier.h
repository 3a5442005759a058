// Follows a stream: turns the publisher's transactions into ours.
//
// Those that arrive during a commit are joined in the next one. None is divided, but a large one is
// written while it arrives. The position commits with the rows, and only then is it confirmed
// (safety: applied-once).
//
// Readers abort a commit that takes seconds, as one may on an overloaded cluster. It is then repeated
// with fewer transactions, on the same stream.
#pragma once

#include "replication/subscribe/change_writer.h"
#include "replication/subscribe/receiver.h"

namespace quorate::replication {

struct ApplyProgress {
  uint64_t changes = 0, commits = 0;
  int64_t applied_until = 0;  // by the publisher's clock, in microseconds since 2000-01-01
  bool is_committing = false;
};

class Applier {
 public:
  // The client's stream has begun at the state's position.
  Applier(const SubscriberContext& context, ApplySession& session, pgwire::Client& client,
          const sql::SubscriptionState& state, sql::SubscribedTables tables,
          sql::SubscribedNames names, ApplyProgress* progress);

  // Ends only with an error. After a conflict all transactions before that one are applied.
  // `log_end` is where the publisher's log ended when the stream began.
  runtime::Task<Status> run(Lsn log_end, runtime::CancelToken cancel);

 private:
  struct Commit {
    size_t changes = 0;  // how many of pending_ are its own
    Lsn lsn = 0, end = 0;
    int64_t time = 0;
    bool is_skipped = false;
  };
  Status note(Bytes data);
  Status note_change(uint32_t relation, Bytes data);
  runtime::Task<Status> apply_commits();
  runtime::Task<Status> apply_together(std::span<const Commit> commits, size_t changes);
  runtime::Task<Status> commit(Lsn position, std::optional<int64_t> time);
  void forget_written();

  const SubscriberContext& context_;
  ApplySession& session_;
  ChangeWriter writer_;
  Receiver receiver_;
  ApplyProgress* const progress_;
  const Lsn skip_lsn_;
  Lsn position_;
  runtime::Instant next_idle_commit_;

  std::map<uint32_t, std::shared_ptr<Target>> targets_;
  pgwire::pgoutput::Message message_;
  int64_t last_sent_ = 0;
  Lsn idle_at_ = 0;                 // of a keepalive after the last Commit
  std::optional<Commit> arriving_;  // between its Begin and its Commit
  std::vector<Commit> arrived_;
  std::vector<ReceivedChange> pending_;  // of those
  size_t pending_bytes_ = 0;
  size_t joined_max_;       // how many changes may commit together at present
  size_t written_ = 0;      // of pending_
  size_t uncommitted_ = 0;  // changes of a large transaction that have left pending_
};

}  // namespace quorate::replication
