#include "range/serve/cold_rows.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/limits.h"
#include "range/key_lead.h"
#include "storage/run_body.h"

namespace quorate::range {
namespace {

// New rows often lie together, although the old ones of their index are read at random.
enum class Access : uint8_t { kGet, kScan, kWrite };

uint32_t kind_of_read(BytesView key, Access access) {
  return crc32c(index_part(key), static_cast<uint32_t>(access));
}

storage::Prefetcher::Read rows_scanned_by(const ScanRequest& scan) {
  constexpr size_t kReadPerGivenRow = 8;  // by a program, in a chunk of the largest size
  const bool is_limited = scan.rows_max != 0 && scan.rows_max < limits::kScanRowsMax;
  const size_t rows =
      is_limited ? scan.rows_max : limits::kScanRowsMax * (scan.program ? kReadPerGivenRow : 1);
  return {scan.span, rows, scan.reverse, kind_of_read(scan.span.start, Access::kScan)};
}

struct ColdRows {
  const storage::Prefetcher& prefetcher;
  std::vector<storage::Prefetcher::Read> reads;

  void add(BytesView key, Access access) {
    const uint32_t kind = kind_of_read(key, access);
    if (!prefetcher.is_warm(key, kind)) reads.push_back({.span = {Bytes(key), {}}, .kind = kind});
  }
  void add_writes(const CommitRows& rows) {
    for (const RowWrite& write : rows.writes) add(write.key, Access::kWrite);
  }

  void operator()(const GetRequest& get) {
    for (const Bytes& key : get.keys) add(key, Access::kGet);
  }
  void operator()(const ScanRequest& scan) {
    storage::Prefetcher::Read read = rows_scanned_by(scan);
    if (!prefetcher.is_warm(read)) reads.push_back(std::move(read));
  }
  void operator()(const CommitRequest& commit) {
    add_writes(commit);
    for (const CommitPart& part : commit.others) add_writes(part);
  }
  void operator()(const LayRunRequest& lay) {
    const Result<storage::RunReader> run = storage::RunReader::open(lay.body);
    if (!run.ok()) return;
    storage::RunRow row;
    for (size_t at = 1; run->next(&at, row);) add(row.key, Access::kWrite);
  }
  template <class Other>
  void operator()(const Other&) {}
};

}  // namespace

std::vector<storage::Prefetcher::Read> cold_rows(const storage::Prefetcher& prefetcher,
                                                 const BatchRequest& batch) {
  ColdRows rows{prefetcher, {}};
  for (const Request& request : batch.requests) std::visit(rows, request);
  return std::move(rows.reads);
}

bool is_cold_row(storage::Engine& engine, BytesView key) {
  const storage::Prefetcher* prefetcher = engine.prefetcher_if_cold();
  return prefetcher != nullptr && !prefetcher->is_warm(key, kind_of_read(key, Access::kGet));
}

bool has_cold_rows(storage::Engine& engine, const GetView& get) {
  const storage::Prefetcher* prefetcher = engine.prefetcher_if_cold();
  return prefetcher != nullptr && !std::ranges::all_of(get.keys, [&](BytesView key) {
           return prefetcher->is_warm(key, kind_of_read(key, Access::kGet));
         });
}

bool has_cold_rows(storage::Engine& engine, const ScanRequest& scan) {
  const storage::Prefetcher* prefetcher = engine.prefetcher_if_cold();
  return prefetcher != nullptr && !prefetcher->is_warm(rows_scanned_by(scan));
}

}  // namespace quorate::range
