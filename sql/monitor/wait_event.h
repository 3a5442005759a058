// What a session waits for, as pg_stat_activity names it.
#pragma once

#include <string_view>
#include <utility>

namespace quorate::sql {

struct WaitEvent {
  std::string_view type, name;
};

namespace wait_event {
inline constexpr WaitEvent kClientRead{"Client", "ClientRead"};
inline constexpr WaitEvent kClientWrite{"Client", "ClientWrite"};
inline constexpr WaitEvent kRowLock{"Lock", "transactionid"};
inline constexpr WaitEvent kAdvisoryLock{"Lock", "advisory"};
inline constexpr WaitEvent kTableLock{"Lock", "relation"};
inline constexpr WaitEvent kCommit{"IPC", "SyncRep"};
inline constexpr WaitEvent kAdmission{"IPC", "Admission"};
inline constexpr WaitEvent kMemory{"IPC", "Memory"};
inline constexpr WaitEvent kClockCheck{"IPC", "ClockCheck"};
inline constexpr WaitEvent kDelegate{"IPC", "Delegate"};
inline constexpr WaitEvent kJob{"IPC", "Job"};
inline constexpr WaitEvent kSleep{"Timeout", "PgSleep"};
inline constexpr WaitEvent kRetry{"Timeout", "RetryBackoff"};
}  // namespace wait_event

// Sets a session's event until the end of the scope.
class WaitScope {
 public:
  WaitScope(const WaitEvent*& current, const WaitEvent& event)
      : current_(current), before_(std::exchange(current, &event)) {}
  ~WaitScope() { current_ = before_; }
  WaitScope(const WaitScope&) = delete;

 private:
  const WaitEvent*& current_;
  const WaitEvent* before_;
};

}  // namespace quorate::sql
