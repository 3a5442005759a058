// A node's end of the queue of notifications (queue_store.h).
//
// While it has subscribers it polls the queue, and hands each of them every notification once, in
// commit order. While rows that it wrote may be left, it removes old rows. Otherwise it is idle.
#pragma once

#include "runtime/sync.h"
#include "sql/services/notify/queue_store.h"

namespace quorate::sql::notify {

// Its members must not call NodeQueue.
class Subscriber {
 public:
  virtual ~Subscriber() = default;
  virtual void receive(const NotificationPtr& notification) = 0;
  // Notifications may have been removed before they were read.
  virtual void lose() = 0;
};

class NodeQueue {
 public:
  explicit NodeQueue(txn::Client& client)
      : client_(client),
        executor_(*client.env().executor),
        hurry_(executor_),
        polled_(executor_),
        scope_(executor_) {}

  void subscribe(Subscriber* subscriber);
  void unsubscribe(Subscriber* subscriber) { std::erase(subscribers_, subscriber); }
  // For a subscriber: waits until all that has committed up to now is handed out. What commits
  // afterwards is still to come, whatever the clock of its node. 57P03, or the token's reason.
  runtime::Task<Status> catch_up(runtime::Duration patience, runtime::CancelToken cancel);
  // Adds to the transaction's writes. Gives the deadline that its commit must have.
  Result<Timestamp> write(txn::Transaction* txn, std::span<const Notification* const> list,
                          int64_t extra_micros);
  // This node has committed notifications.
  void poll_soon() { hurry_.set(); }
  txn::Client& client() { return client_; }

 private:
  runtime::Task<void> follow();
  runtime::Task<Status> poll();
  runtime::Task<void> sweep();

  txn::Client& client_;
  runtime::Executor& executor_;
  std::vector<Subscriber*> subscribers_;
  Position position_;        // all up to it is handed out
  Timestamp last_deadline_;  // of the rows that this node wrote
  bool following_ = false, sweeping_ = false;
  uint64_t polls_ = 0, last_complete_poll_ = 0;
  runtime::Event hurry_;
  runtime::WaitList polled_;
  runtime::TaskScope scope_;  // last: its tasks use the rest
};

}  // namespace quorate::sql::notify
