// Protected timestamps. While one stands, no range of the cluster collects a version that a read at
// or above it sees (safety: gc-limit). Each is a system row, written in its owner's transaction.
//
// The cluster ends a protection when space is short, and that of a job after quorate.max_protection
// (txn/history/gc_limit.h). A read that collection has overtaken fails with kAborted; it never has a gap.
// `txn` is serializable and has begun a statement.
#pragma once

#include <string>

#include "txn/transaction.h"

namespace quorate::txn {

// How the id of a replication slot's protection begins. Such a one has no age limit. Frozen: on disk.
inline constexpr std::string_view kSlotProtectionPrefix = "replication slot ";

// `id` is unique in the cluster and appears in logs, such as "job 17". One of that id is replaced.
// `at` is the present or a little ahead of it: this sets the transaction's deadline, and a commit
// that comes `client->least_history` after `at` fails with kAborted. Try again with a new time.
runtime::Task<Status> protect(const Client* client, Transaction* txn, std::string id, Timestamp at);
// Moves it to a later time, which may be long past. False, and nothing is done, unless it stands.
runtime::Task<Result<bool>> advance_protection(Transaction* txn, std::string id, Timestamp to);
// Does nothing where there is none.
runtime::Task<Status> release_protection(Transaction* txn, std::string id);
// False once it is released, or the cluster has ended it.
runtime::Task<Result<bool>> protection_stands(Transaction* txn, std::string id);
// Zero in those cases.
runtime::Task<Result<Timestamp>> protected_time(Transaction* txn, std::string id);

struct Protection {
  std::string id;
  Timestamp at;
};
// The oldest first.
runtime::Task<Result<std::vector<Protection>>> list_protections(Transaction* txn);

}  // namespace quorate::txn
