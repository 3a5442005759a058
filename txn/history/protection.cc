#include "txn/history/protection.h"

#include <algorithm>

#include "base/archive.h"
#include "range/keys.h"

namespace quorate::txn {

using runtime::Task;

namespace {

// Frozen: on disk.
struct ProtectionRow {
  static constexpr uint8_t kFormat = 1;
  uint8_t format = kFormat;
  Timestamp at;
  template <class A>
  void serialize(A& a) {
    a(format, at);
  }
};

Bytes protection_prefix() { return range::keys::system_key("protection/"); }
// No row's key may begin another's.
Bytes protection_key(const std::string& id) { return protection_prefix() + id + '\0'; }

}  // namespace

// Who reads the protections at R and misses this one has read before its commit. That reader
// collects below R - least_history, which the deadline keeps below `at` (safety: gc-limit).
Task<Status> protect(const Client* client, Transaction* txn, std::string id, Timestamp at) {
  CommitDeadline deadline;
  deadline.fixed = at.add_micros(client->least_history / std::chrono::microseconds(1));
  if (!client->planted.has<"protect_late">()) txn->set_deadline(std::move(deadline));
  ProtectionRow row;
  row.at = at;
  co_return txn->put(protection_key(id), encode(row), range::kAllColumns, std::nullopt);
}

// Who misses this commit sees the earlier time, so it needs no deadline.
Task<Result<bool>> advance_protection(Transaction* txn, std::string id, Timestamp to) {
  std::vector<Bytes> keys(1, protection_key(id));
  const ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(keys, options));
  if (!found.present(0)) co_return false;
  ProtectionRow row;
  CO_RETURN_IF_ERROR(decode(found.value(0), row));
  if (to <= row.at) co_return true;
  row.at = to;
  CO_RETURN_IF_ERROR(txn->put(keys[0], encode(row), range::kAllColumns, std::nullopt));
  co_return true;
}

Task<Status> release_protection(Transaction* txn, std::string id) {
  co_return txn->remove(protection_key(id), std::nullopt);
}

Task<Result<bool>> protection_stands(Transaction* txn, std::string id) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, co_await protected_time(txn, std::move(id)));
  co_return static_cast<bool>(at);
}

Task<Result<Timestamp>> protected_time(Transaction* txn, std::string id) {
  std::vector<Bytes> keys(1, protection_key(id));
  const ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  ProtectionRow row;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), row));
  co_return row.at;
}

Task<Result<std::vector<Protection>>> list_protections(Transaction* txn) {
  const Bytes prefix = protection_prefix();
  std::vector<Protection> all;
  ScanOptions options;
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty();) {
    options.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      const std::string id(
          rows.key(i).substr(prefix.size(), rows.key(i).size() - prefix.size() - 1));
      ProtectionRow row;
      if (!decode(rows.value(i), row).ok() || row.format != ProtectionRow::kFormat)
        co_return corruption("the protection of " + id + " cannot be read");
      all.push_back({id, row.at});
    }
  }
  std::ranges::stable_sort(all, {}, &Protection::at);
  co_return std::move(all);
}

}  // namespace quorate::txn
