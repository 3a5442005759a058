#include "sql/catalog/origins.h"

#include <fmt/format.h>

#include <set>

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr IndexId kOriginNames{1}, kOriginIds{2}, kOriginPositions{3};

struct OriginValue {
  uint8_t format = 1;
  uint64_t number = 0;  // an id, nothing, or an LSN
  template <class A>
  void serialize(A& a) {
    a(format, number);
  }
};

Bytes origin_index(IndexId index) {
  return range::keys::index_prefix(reserved_table::kOrigins, index);
}

Bytes origin_key(const std::string& name) {
  Bytes key = origin_index(kOriginNames);
  put_ordered_bytes(name, key);
  return key;
}

Bytes origin_key(IndexId index, uint32_t id) {
  Bytes key = origin_index(index);
  put_ordered_u32(id, key);
  return key;
}

Status put_origin_value(txn::Transaction* txn, const Bytes& key, uint64_t number) {
  OriginValue value;
  value.number = number;
  return txn->put(key, encode(value), range::kAllColumns, std::nullopt);
}

// Zero for an absent row.
Result<uint64_t> origin_number(const range::RowSet& rows, size_t i) {
  OriginValue value;
  if (rows.present(i)) RETURN_IF_ERROR(decode(rows.value(i), value));
  return value.number;
}

}  // namespace

Task<Result<range::RowSet>> OriginRows::read(Bytes key, txn::LockMode lock) const {
  txn::ReadOptions options;
  options.lock = lock;
  std::vector<Bytes> keys(1, std::move(key));
  co_return co_await txn_->get(std::move(keys), options);
}

Task<Result<uint32_t>> OriginRows::find(std::string name, txn::LockMode lock) const {
  if (name.size() > kNameBytesMax) co_return uint32_t{0};
  Task<Result<range::RowSet>> reading = read(origin_key(name), lock);
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reading);
  CO_ASSIGN_OR_RETURN(const uint64_t id, origin_number(rows, 0));
  co_return static_cast<uint32_t>(id);
}

Task<Result<std::vector<std::pair<uint32_t, std::string>>>> OriginRows::list() const {
  std::vector<std::pair<uint32_t, std::string>> out;
  const Bytes prefix = origin_index(kOriginNames);
  txn::ScanOptions options;
  for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty();) {
    options.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn_->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      CO_ASSIGN_OR_RETURN(const uint64_t id, origin_number(rows, i));
      BytesView key = rows.key(i).substr(prefix.size());
      if (!take_ordered_bytes(key, out.emplace_back(static_cast<uint32_t>(id), "").second))
        co_return corruption("the name of a replication origin cannot be read");
    }
  }
  co_return std::move(out);
}

Task<Result<OriginProgress>> OriginRows::progress(uint32_t id) const {
  Task<Result<range::RowSet>> reading =
      read(origin_key(kOriginPositions, id), txn::LockMode::kNone);
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reading);
  OriginProgress out;
  CO_ASSIGN_OR_RETURN(out.remote, origin_number(rows, 0));
  if (rows.present(0)) out.local = Timestamp::from_micros(rows.ts(0).micros() + 1).prev().packed;
  co_return out;
}

Task<Result<uint32_t>> OriginRows::create(std::string name) const {
  if (name.size() > kNameBytesMax) {
    co_return resource_exhausted("replication origin name is too long",
                                 sqlstate::kProgramLimitExceeded);
  }
  CO_ASSIGN_OR_RETURN(const uint32_t taken, co_await find(name, txn::LockMode::kExclusive));
  if (taken != 0) {
    co_return Status(
        StatusCode::kAlreadyExists, sqlstate::kUniqueViolation,
        "duplicate key value violates unique constraint \"pg_replication_origin_roname_index\"")
        .with_detail("Key (roname)=(" + name + ") already exists.");
  }
  CO_ASSIGN_OR_RETURN(const auto others, co_await list());
  std::set<uint32_t> used;
  for (const auto& other : others) used.insert(other.first);
  for (uint32_t id = 1; id <= kOriginsMax; ++id) {
    if (used.contains(id)) continue;
    const Bytes key = origin_key(kOriginIds, id);
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await read(key, txn::LockMode::kExclusive));
    if (rows.present(0)) continue;
    CO_RETURN_IF_ERROR(put_origin_value(txn_, key, 0));
    CO_RETURN_IF_ERROR(put_origin_value(txn_, origin_key(name), id));
    CO_RETURN_IF_ERROR(txn_->remove(origin_key(kOriginPositions, id), std::nullopt));
    co_return id;
  }
  co_return resource_exhausted("could not find free replication origin ID",
                               sqlstate::kProgramLimitExceeded);
}

Status OriginRows::remove(const std::string& name, uint32_t id) const {
  for (const Bytes& key :
       {origin_key(name), origin_key(kOriginIds, id), origin_key(kOriginPositions, id)})
    RETURN_IF_ERROR(txn_->remove(key, std::nullopt));
  return Status();
}

Status OriginRows::set_progress(uint32_t id, uint64_t lsn) const {
  return put_origin_value(txn_, origin_key(kOriginPositions, id), lsn);
}

Task<Status> OriginRows::raise_progress(uint32_t id, uint64_t lsn) const {
  Task<Result<range::RowSet>> reading =
      read(origin_key(kOriginPositions, id), txn::LockMode::kExclusive);
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await reading);
  CO_ASSIGN_OR_RETURN(const uint64_t reached, origin_number(rows, 0));
  co_return set_progress(id, std::max(lsn, reached));
}

std::string origin_of_subscription(uint32_t subscription) {
  return fmt::format("pg_{}", subscription);
}

}  // namespace quorate::sql
