#include "range/upkeep/directory.h"

#include "range/keys.h"

namespace quorate::range {
namespace {

Result<uint64_t> generation_of(const SystemKv::Entry& row) {
  RangeDescriptor known;
  if (!row.value.empty()) RETURN_IF_ERROR(decode(row.value, known));
  return known.generation;
}

}  // namespace

runtime::Task<Result<std::vector<RangeDescriptor>>> read_directory(SystemKv* system) {
  const KeySpan all = KeySpan::prefix(Bytes(1, keys::kDirectoryPrefix));
  CO_ASSIGN_OR_RETURN(const std::vector<SystemKv::Entry> rows, co_await system->scan(all));
  std::vector<RangeDescriptor> ranges;
  for (const SystemKv::Entry& row : rows)
    CO_RETURN_IF_ERROR(decode(row.value, ranges.emplace_back()));
  co_return std::move(ranges);
}

runtime::Task<Status> publish(Store* store, SystemKv* system, RangeDescriptor descriptor) {
  const Bytes key = keys::directory_key(descriptor.span.start);
  const Timestamp before = store->clock().now();
  CO_ASSIGN_OR_RETURN(const SystemKv::Entry row, co_await system->get(key));
  CO_ASSIGN_OR_RETURN(const uint64_t known, generation_of(row));
  if (known >= descriptor.generation) co_return Status();
  if (known > 0) co_return co_await system->put(key, encode(descriptor), row.version);
  // A range that serves now was not absorbed before the read. A later removal fails the write.
  Replica* replica = store->find(descriptor.id);
  if (replica == nullptr || !replica->lease(Timestamp()).held)
    co_return unavailable("this node does not serve the range");
  co_return co_await system->put(key, encode(descriptor), row.version, before);
}

// Also where there is no row: its first write may be on the way.
runtime::Task<Status> unpublish(SystemKv* system, MergeReceipt absorbed) {
  const Bytes key = keys::directory_key(absorbed.start);
  CO_ASSIGN_OR_RETURN(const SystemKv::Entry row, co_await system->get(key));
  CO_ASSIGN_OR_RETURN(const uint64_t known, generation_of(row));
  if (known > absorbed.generation) co_return Status();
  co_return co_await system->remove(key, row.version);
}

runtime::Task<Status> rebuild_directory(SystemKv* system, std::vector<RangeDescriptor> ranges) {
  std::map<Bytes, const RangeDescriptor*> wanted;
  for (const RangeDescriptor& d : ranges) wanted[keys::directory_key(d.span.start)] = &d;
  std::map<Bytes, const RangeDescriptor*> missing = wanted;
  const KeySpan all = KeySpan::prefix(Bytes(1, keys::kDirectoryPrefix));
  CO_ASSIGN_OR_RETURN(const std::vector<SystemKv::Entry> rows, co_await system->scan(all));
  for (const SystemKv::Entry& row : rows) {
    const RangeDescriptor& owner = *std::prev(wanted.upper_bound(row.key))->second;
    const bool is_start = missing.erase(row.key) > 0;
    CO_ASSIGN_OR_RETURN(const uint64_t known, generation_of(row));
    if (known >= owner.generation) continue;
    runtime::Task<Status> write = is_start ? system->put(row.key, encode(owner), row.version)
                                           : system->remove(row.key, row.version);
    const Status written = co_await write;
    // Its leaseholder has been faster.
    if (!is_start || written.code() != StatusCode::kAborted) CO_RETURN_IF_ERROR(written);
  }
  for (const auto& range : missing) {
    CO_ASSIGN_OR_RETURN(const SystemKv::Entry row, co_await system->get(range.first));
    if (row.value.empty())
      CO_RETURN_IF_ERROR(co_await system->put(row.key, encode(*range.second), row.version));
  }
  co_return missing.empty() ? Status() : unavailable("the directory is being rebuilt");
}

}  // namespace quorate::range
