// Gets strong locks (safety: claim-or-lease).
//
//   1. The claim is put at the end of the queue. A node that reads it closes its tables to new
//      statements that conflict with it.
//   2. The leases are read. A node that takes one later reads the claim before it serves.
//   3. It is granted when no earlier claim conflicts, and each lease has answered or is ended.
//
// A claim that has kept others waiting for too long opens its tables, waits for those before it, and
// begins again at the end of the queue. So it does while a node is silent.
#pragma once

#include "sql/catalog/locks/lock_wait.h"
#include "sql/catalog/locks/reactor_locks.h"

namespace quorate::sql::locks {

Status locks_lost();  // 40001

// For the last entry of a holder, which is waiting.
class ClaimRequest {
 public:
  // 53200 beyond these, in the whole cluster.
  static constexpr size_t kClaimsMax = 10'000, kClaimedTablesMax = 100'000;

  ClaimRequest(CatalogManager& catalog, Holder& holder, const WaitOptions& options);

  // Gives a time after all commits of those that it has waited for.
  runtime::Task<Result<Timestamp>> run();

 private:
  enum class Outcome : uint8_t { kClear, kTooLong, kGivesWay };
  struct Asked {
    Timestamp cleared_at;    // zero: it has not cleared the claim
    runtime::Instant heard;  // when it last answered
    bool blocks = false, asking = false, ended = false;
  };
  Entry& entry() { return holder_.entries.back(); }
  // `at_end`: it gives up its place.
  runtime::Task<Status> put(bool closes, bool at_end);
  runtime::Task<Status> put_once(bool closes, bool at_end);
  Status place(Claims& claims, bool closes, bool at_end);
  runtime::Task<Result<Outcome>> wait_until_clear();
  runtime::Task<Status> look_at_leases(bool first);
  runtime::Task<void> ask(LeaseId lease);
  void note(const Answer& answer);

  CatalogManager& catalog_;
  txn::Client& client_;
  runtime::Executor& executor_;
  Holder& holder_;
  LockWait wait_;
  Claim claim_;
  runtime::Duration silence_;  // of a node, after which the tables open
  std::map<LeaseId, Asked> asked_;
  runtime::Event news_{executor_};
};

}  // namespace quorate::sql::locks
