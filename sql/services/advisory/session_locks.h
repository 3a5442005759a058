// The advisory locks of one session: how often it holds each, and for how long.
#pragma once

#include "sql/services/advisory/node_locks.h"

namespace quorate::sql::advisory {

// What a session is told whose locks have expired.
Status locks_lost();

class SessionLocks {
 public:
  explicit SessionLocks(NodeLocks& node) : node_(node) {}
  SessionLocks(const SessionLocks&) = delete;
  ~SessionLocks();  // releases all in the background

  std::function<void()> on_lost;  // ends the session

  struct Request {
    LockName name;
    bool shared = false;
    friend auto operator<=>(const Request&, const Request&) = default;
  };
  // As NodeLocks::acquire().
  runtime::Task<Result<bool>> lock(Request request, bool for_transaction, int32_t pid,
                                   WaitOptions options);
  bool has_claim(const Request& request) const { return held_.contains(request); }
  const Claim& claim_of(const Request& request) const { return held_.at(request).ticket->claim; }
  // Of session-level locks. False: it holds none of that name and mode.
  bool unlock(const Request& request);
  void unlock_all();
  // Of transaction-level locks: releases those taken since mark(); all since 0.
  size_t mark() const { return of_transaction_.size(); }
  void unlock_since(size_t mark);
  // Waits until other sessions can see what was unlocked. Gives up after some seconds or when
  // cancelled; the release then goes on in the background.
  bool is_releasing() const { return !releasing_.empty(); }
  runtime::Task<void> await_releases(runtime::CancelToken cancel);

  // The session's commits must stay below this time, which grows. Null: it holds no lock.
  std::shared_ptr<const Timestamp> fence() const;
  bool is_lost() const { return lost_; }
  // The fence has passed, although the node may not have noticed yet, as after a pause.
  bool has_expired() const;
  // Around each commit. While one may yet take effect, no lock is released below the fence.
  Status begin_commit();
  void end_commit(const Status& outcome);

 private:
  struct Held {
    TicketPtr ticket;
    uint64_t by_session = 0;  // times
    bool by_transaction = false;
  };
  void lose();
  void release_unused(std::span<const Request> requests);

  NodeLocks& node_;
  uint64_t number_ = 0;  // 0 until the first lock
  std::map<Request, Held> held_;
  std::vector<Request> of_transaction_;  // oldest first
  std::vector<TicketPtr> releasing_;
  bool lost_ = false, committing_ = false;
  Timestamp in_doubt_until_;
};

}  // namespace quorate::sql::advisory
