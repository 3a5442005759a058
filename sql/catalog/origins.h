// The replication origins that users create, in a reserved table. Frozen: on disk.
//
//   index 1   key: name   value: format, id
//   index 2   key: id     value: format. It keeps two origins from taking one id
//   index 3   key: id     value: format, the LSN up to which the origin has been replayed
//
// They belong to the cluster, and no backup has them. A subscription's origin is not stored here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "txn/transaction.h"

namespace quorate::sql {

struct OriginProgress {
  uint64_t remote = 0;  // zero: nothing has been replayed
  uint64_t local = 0;   // the position of the commit that stored it
};

// The transaction has begun a statement.
class OriginRows {
 public:
  // Ids count from 1, and stay below the OIDs of subscriptions.
  static constexpr uint32_t kOriginsMax = 4096;
  static constexpr size_t kNameBytesMax = 512;

  explicit OriginRows(txn::Transaction* txn) : txn_(txn) {}

  // Zero: there is none.
  runtime::Task<Result<uint32_t>> find(std::string name,
                                       txn::LockMode lock = txn::LockMode::kNone) const;
  // Ids and names, by name.
  runtime::Task<Result<std::vector<std::pair<uint32_t, std::string>>>> list() const;
  runtime::Task<Result<OriginProgress>> progress(uint32_t id) const;

  // Gives the lowest free id. 23505 if the name is taken, and 54000 at the limits.
  runtime::Task<Result<uint32_t>> create(std::string name) const;
  // After find() with a lock.
  Status remove(const std::string& name, uint32_t id) const;
  Status set_progress(uint32_t id, uint64_t lsn) const;
  // Leaves a later one as it is.
  runtime::Task<Status> raise_progress(uint32_t id, uint64_t lsn) const;

 private:
  runtime::Task<Result<range::RowSet>> read(Bytes key, txn::LockMode lock) const;

  txn::Transaction* txn_;
};

// "pg_" and the subscription's OID.
std::string origin_of_subscription(uint32_t subscription);

}  // namespace quorate::sql
