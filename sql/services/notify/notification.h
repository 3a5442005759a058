// What NOTIFY sends. Stored: see queue_store.h.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>

namespace quorate::sql::notify {

struct Notification {
  uint32_t database = 0;
  int32_t pid = 0;  // of the sender
  std::string channel, payload;

  // What it counts for in limits.
  size_t bytes() const { return channel.size() + payload.size() + 100; }
  friend auto operator<=>(const Notification&, const Notification&) = default;
  template <class A>
  void serialize(A& a) {
    a(database, pid, channel, payload);
  }
};
using NotificationPtr = std::shared_ptr<const Notification>;

}  // namespace quorate::sql::notify
