#include "range/serve/cold_rows.h"

#include <algorithm>

#include "base/limits.h"
#include "storage/run_body.h"

namespace quorate::range {
namespace {

storage::Prefetcher::Read rows_scanned_by(const ScanRequest& scan) {
  constexpr size_t kReadPerGivenRow = 8;  // by a program, in a chunk of the largest size
  if (scan.rows_max != 0 && scan.rows_max < limits::kScanRowsMax)
    return {scan.span, scan.rows_max, scan.reverse};
  return {scan.span, limits::kScanRowsMax * (scan.program ? kReadPerGivenRow : 1), scan.reverse};
}

struct ColdRows {
  const storage::Prefetcher& prefetcher;
  std::vector<storage::Prefetcher::Read> reads;

  void add(BytesView key) {
    if (!prefetcher.is_recent(key)) reads.emplace_back().span.start = key;
  }
  void add_writes(const CommitRows& rows) {
    for (const RowWrite& write : rows.writes) add(write.key);
  }

  void operator()(const GetRequest& get) {
    for (const Bytes& key : get.keys) add(key);
  }
  void operator()(const ScanRequest& scan) {
    storage::Prefetcher::Read read = rows_scanned_by(scan);
    if (!prefetcher.is_recent(read)) reads.push_back(std::move(read));
  }
  void operator()(const CommitRequest& commit) {
    add_writes(commit);
    for (const CommitPart& part : commit.others) add_writes(part);
  }
  void operator()(const LayRunRequest& lay) {
    const Result<storage::RunReader> run = storage::RunReader::open(lay.body);
    if (!run.ok()) return;
    storage::RunRow row;
    for (size_t at = 1; run->next(&at, row);) add(row.key);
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

bool has_cold_rows(storage::Engine& engine, const GetView& get) {
  const storage::Prefetcher* prefetcher = engine.prefetcher_if_cold();
  return prefetcher != nullptr &&
         !std::ranges::all_of(get.keys, [&](BytesView key) { return prefetcher->is_recent(key); });
}

bool has_cold_rows(storage::Engine& engine, const ScanRequest& scan) {
  const storage::Prefetcher* prefetcher = engine.prefetcher_if_cold();
  return prefetcher != nullptr && !prefetcher->is_recent(rows_scanned_by(scan));
}

}  // namespace quorate::range
