// What MultiRaft sends: the messages of all groups that two stores share, gathered in one step.
#pragma once

#include "base/proto.h"
#include "raft/core/types.h"

namespace quorate::raft {

// A point in the history of a store's log (range/cluster/store_history.h).
struct LogPosition {
  uint64_t timeline = 0;  // drawn at random at each start of the store; zero: no position
  uint64_t batch = 0;
  explicit operator bool() const { return timeline != 0; }
  bool operator==(const LogPosition&) const = default;
  template <class A>
  void serialize(A& a) {
    a(timeline, batch);
  }
};

// What each Raft frame and each liveness frame says about the logs of the two stores.
struct HistoryStamp {
  LogPosition own;   // how far the sender's log is durable
  LogPosition seen;  // the furthest `own` that the sender has had from the receiver
  // The receiver's last `seen`, which the sender has found in its history. Empty if that was on the
  // sender's present timeline.
  LogPosition confirmed;
  template <class A>
  void serialize(A& a) {
    a(own, seen, confirmed);
  }
};

struct RaftFrame {
  StoreId from, to;
  std::vector<Message> messages;
  HistoryStamp history;
  template <class A>
  void serialize(A& a) {
    a(from, to, messages, history);
  }
};

// Higher values are refused by proto::decode.
constexpr MessageType last_value(MessageType) { return MessageType::kSupportQuery; }
constexpr EntryType last_value(EntryType) { return EntryType::kConfChange; }

}  // namespace quorate::raft
