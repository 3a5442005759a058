#include "range/route/receipts.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "range/keys.h"
#include "range/recovery_mark.h"

namespace quorate::range {
namespace {

Bytes receipt_key(RangeId range) { return keys::system_key("merged/" + range.to_string()); }

// A range's start may be too long for a key.
Bytes receipts_at(BytesView start) {
  return keys::system_key(fmt::format("merged-at/{:08x}/", crc32c(start)));
}

Bytes recovered_key() { return keys::system_key("recovered"); }

// T() where there is no row.
template <class T>
runtime::Task<Result<T>> read_receipt_row(SystemKv* system, Bytes key) {
  CO_ASSIGN_OR_RETURN(const SystemKv::Entry entry, co_await system->get(key));
  T value{};
  if (!entry.value.empty()) CO_RETURN_IF_ERROR(decode(entry.value, value));
  co_return value;
}

runtime::Task<Status> put_if_other(SystemKv* system, Bytes key, Bytes value) {
  CO_ASSIGN_OR_RETURN(const SystemKv::Entry entry, co_await system->get(key));
  if (entry.value == value) co_return Status();
  co_return co_await system->put(std::move(key), std::move(value), entry.version);
}

}  // namespace

runtime::Task<Status> write_receipt(SystemKv* system, MergeReceipt receipt) {
  const Bytes by_start = receipts_at(receipt.start) + receipt.range.to_string();
  CO_RETURN_IF_ERROR(co_await put_if_other(system, by_start, encode(receipt)));
  co_return co_await put_if_other(system, receipt_key(receipt.range), encode(receipt.generation));
}

runtime::Task<Result<uint64_t>> absorbed_at(SystemKv* system, RangeId range) {
  return read_receipt_row<uint64_t>(system, receipt_key(range));
}

runtime::Task<Status> mark_recovery(SystemKv* system, Timestamp now) {
  return put_if_other(system, recovery_mark_key(), encode(now));
}

runtime::Task<Result<Timestamp>> last_recovery(SystemKv* system) {
  return read_receipt_row<Timestamp>(system, recovery_mark_key());
}

runtime::Task<Status> note_lost_receipts(SystemKv* system, Timestamp until) {
  return put_if_other(system, recovered_key(), encode(until));
}

runtime::Task<Result<bool>> part_in_receipt(SystemKv* system, QueryPartRequest query) {
  const KeySpan span = KeySpan::prefix(receipts_at(query.range_start));
  CO_ASSIGN_OR_RETURN(const std::vector<SystemKv::Entry> rows, co_await system->scan(span));
  MergeReceipt owner;  // the last that was born there before the part
  for (const SystemKv::Entry& row : rows) {
    MergeReceipt receipt;
    CO_RETURN_IF_ERROR(decode(row.value, receipt));
    if (receipt.start == query.range_start && receipt.born <= query.stamp &&
        receipt.generation > owner.generation)
      owner = std::move(receipt);
  }
  if (owner.range) co_return owner.has_part(query.term, query.stamp);
  auto reading = read_receipt_row<Timestamp>(system, recovered_key());
  CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await reading);
  if (query.stamp > recovered) co_return unavailable("the range of a part has no receipt");
  co_return true;  // its commit may have been acknowledged (safety: recover-whole-log)
}

}  // namespace quorate::range
