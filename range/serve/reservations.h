// Keeps a stream of readers from starving a commit.
//
// A commit that is bound to a timestamp is refused if others have read its rows above it. It
// refreshes its reads and comes back, but by then a busy row has been read again. So from its second
// refusal on its rows are reserved: gets and scans that would refuse it again wait until it is back.
//
// The timestamp cache is coarse, so reads of other rows refuse a large commit too. From its fourth
// refusal on the whole range is reserved, also against the refreshes of younger transactions. That
// reservation stays when the range accepts a staging, since another range may refuse it.
//
// A reservation only delays reads, so no safety rule rests on it. It ends by itself after a few of
// the commit's round trips, in case the commit has failed elsewhere.
#pragma once

#include <list>
#include <map>

#include "range/api.h"
#include "range/concurrency/latches.h"

namespace quorate::range {

class Reservations {
 public:
  explicit Reservations(runtime::Executor& executor) : executor_(executor), ended_(executor) {}

  // The commit of `txn`, which had these latches, was told to come back at `need`.
  void refused(const TxnHeader& txn, std::vector<Latch> latches, Timestamp need);
  // It is back, and holds its latches.
  void accepted(TxnId txn, CommitKind kind);
  // Ends the reservations of the transactions whose outcome the batch brings.
  void end_decided(const BatchRequest& batch);
  void close() { ended_.wake_all(); }  // the lease has ended

  bool empty() const { return reserved_.empty(); }
  // For a batch that can't write: until when it has to wait, or nullopt.
  std::optional<runtime::Instant> delay(const BatchRequest& batch, Timestamp read_ts);
  // Returns early when a reservation ends.
  runtime::Waiter wait(const runtime::CancelToken& token, runtime::Instant until) {
    return ended_.wait(token, until);
  }

 private:
  struct Reservation {
    explicit Reservation(runtime::Executor& executor) : rows(executor) {}
    TxnId txn;
    Timestamp began;
    bool whole_range = false;
    runtime::Instant until;
    Latches rows;
    Latches::Guard guard;
  };
  struct Refusals {
    int count = 0;
    runtime::Instant last_attempt;
  };
  // Notes an attempt. Returns the end of a reservation that is made for the next one.
  runtime::Instant note_attempt(Refusals& refusals);
  void end(TxnId txn);

  runtime::Executor& executor_;
  std::map<TxnId, Refusals> refusals_;
  runtime::Instant forget_at_;
  std::list<Reservation> reserved_;
  runtime::WaitList ended_;
};

}  // namespace quorate::range
