// What MultiRaft sends: the messages of all groups that two stores share, gathered in one step.
#pragma once

#include "base/proto.h"
#include "raft/core/types.h"

namespace quorate::raft {

struct RaftFrame {
  StoreId from, to;
  std::vector<Message> messages;
  template <class A>
  void serialize(A& a) {
    a(from, to, messages);
  }
};

// Higher values are refused by proto::decode.
constexpr MessageType last_value(MessageType) { return MessageType::kSupportQuery; }
constexpr EntryType last_value(EntryType) { return EntryType::kConfChange; }

}  // namespace quorate::raft
