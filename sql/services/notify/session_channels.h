// LISTEN, UNLISTEN and NOTIFY of one session: what its open transaction has asked for, the channels
// it listens on, and what has arrived for its client.
#pragma once

#include <deque>
#include <functional>

#include "sql/services/notify/node_queue.h"

namespace quorate::sql::notify {

class SessionChannels final : private Subscriber {
 public:
  // In Notification::bytes().
  static constexpr size_t kTransactionBytesMax = 16 << 20, kInboxBytesMax = 32 << 20;
  static constexpr size_t kChannelsMax = 65'536;

  explicit SessionChannels(NodeQueue& queue) : queue_(queue) {}
  ~SessionChannels() override { queue_.unsubscribe(this); }
  SessionChannels(const SessionChannels&) = delete;

  std::function<void()> on_arrival;  // may be empty
  std::function<void()> on_lost;     // the session must end: its client would miss notifications

  // --- in a transaction; 22023 for bad names and payloads, 54000 beyond the limits ---
  Status notify(Notification notification);
  Status listen(uint32_t database, std::string channel);
  Status unlisten(std::string channel);  // empty: all
  struct Mark {
    size_t sent = 0, changes = 0;
  };
  Mark mark() const { return {sent_.size(), changes_.size()}; }
  void rollback_to(Mark mark);
  bool pending() const { return !sent_.empty() || !changes_.empty(); }

  // --- at its end, where something is pending ---
  // The last step before the commit of `txn`, which began `age_micros` ago. May lower `*deadline`.
  runtime::Task<Status> prepare(txn::Transaction* txn, int64_t age_micros, Timestamp* deadline,
                                runtime::CancelToken cancel);
  runtime::Task<void> finish(bool committed, runtime::CancelToken cancel);

  // --- for the client ---
  const std::vector<std::string>& channels() const { return channels_; }
  // Between transactions. Null: nothing has arrived.
  NotificationPtr take();
  double usage() const { return static_cast<double>(inbox_bytes_) / kInboxBytesMax; }

 private:
  struct Change {
    std::string channel;
    bool listens = false;
  };
  void receive(const NotificationPtr& notification) override;
  void lose() override;
  void apply_changes(bool committed);
  runtime::Task<Status> send_alone(Timestamp deadline, runtime::CancelToken cancel);

  NodeQueue& queue_;
  std::set<Notification> distinct_;
  std::vector<const Notification*> sent_;  // into distinct_, in order
  size_t sent_bytes_ = 0;
  std::vector<Change> changes_;

  uint32_t database_ = 0;
  std::vector<std::string> channels_;  // in the order of LISTEN
  std::set<std::string> wanted_;       // these, and those of a commit under way
  bool subscribed_ = false, lost_ = false;
  std::deque<NotificationPtr> inbox_;
  size_t inbox_bytes_ = 0;
};

}  // namespace quorate::sql::notify
