#include "range/serve/key_sample.h"

#include <algorithm>

#include "base/limits.h"
#include "range/interleaving.h"

namespace quorate::range {
namespace {

constexpr size_t kSampledLeast = 32;
// Shares of the transactions.
constexpr double kSideLeast = 0.2, kAcrossMost = 0.15, kLaterSideLeast = 0.08;

struct Division {
  size_t smaller_side() const { return std::min(left, right); }
  // One across costs about as much as two that stay on their side.
  double merit() const {
    return static_cast<double>(smaller_side()) - 2 * static_cast<double>(across);
  }
  size_t left = 0, right = 0, across = 0;
};

Division divide(const std::vector<KeyExtent>& sample, BytesView key) {
  Division out;
  for (const KeyExtent& e : sample)
    ++(e.greatest < key ? out.left : e.least >= key ? out.right : out.across);
  return out;
}

double share_of(size_t part, const std::vector<KeyExtent>& sample) {
  return static_cast<double>(part) / static_cast<double>(sample.size());
}

// The greatest key at or below it at which a range may begin.
BytesView border_at(BytesView key) {
  const BytesView prefix = keys::through_prefix(key);
  return prefix.empty() ? key : prefix;
}

Status too_few_sampled() { return failed_precondition("too few transactions to choose a key"); }

}  // namespace

void KeySample::add(const TxnHeader& txn, BytesView least, BytesView greatest, Access access) {
  const bool writes = access == Access::kWrite, is_row = access != Access::kScan;
  const auto extents = extents_.lock();
  const std::pair name(txn.id, txn.id ? Timestamp() : txn.read_ts);
  if (extents->size() == kTransactions && !extents->contains(name)) return;
  const auto [found, added] = extents->try_emplace(name);
  KeyExtent& e = found->second;
  if (added || writes > e.writes) {
    e = {Bytes(least), Bytes(greatest), writes, is_row};
  } else if (writes == e.writes) {
    if (least < e.least) {
      e.least = least;
      e.begins_at_row = is_row;
    }
    if (greatest > e.greatest) e.greatest = greatest;
  }
}

void KeySample::add(const TxnHeader& txn, const GetView& get) {
  if (get.keys.empty()) return;
  const auto [least, greatest] = std::ranges::minmax_element(get.keys);
  add(txn, *least, *greatest, Access::kGet);
}

// One with a small limit ends near where it begins.
void KeySample::add(const TxnHeader& txn, const ScanRequest& scan) {
  const BytesView start = scan.span.start,
                  end = scan.span.end.empty() ? BytesView("\xff") : BytesView(scan.span.end);
  const bool short_scan = scan.rows_max > 0 && scan.rows_max < limits::kScanYieldRows;
  add(txn, short_scan && scan.reverse ? end : start, short_scan && !scan.reverse ? start : end,
      Access::kScan);
}

void KeySample::add(const BatchRequest& batch) {
  for (const Request& request : batch.requests) {
    if (const auto* get = std::get_if<GetRequest>(&request)) add(batch.txn, get->view());
    if (const auto* scan = std::get_if<ScanRequest>(&request)) add(batch.txn, *scan);
    const auto* commit = std::get_if<CommitRequest>(&request);
    if (commit == nullptr || commit->writes.empty()) continue;
    const auto [least, greatest] = std::ranges::minmax_element(commit->writes, {}, &RowWrite::key);
    add(batch.txn, least->key, greatest->key, Access::kWrite);
  }
}

std::vector<KeyExtent> KeySample::extents() const {
  std::vector<KeyExtent> out;
  const auto extents = extents_.lock();
  for (const auto& [name, extent] : *extents) out.push_back(extent);
  return out;
}

Result<Bytes> choose_split(const std::vector<KeyExtent>& sample, BytesView start) {
  if (sample.size() < kSampledLeast) return too_few_sampled();
  BytesView best;
  Division best_division;
  std::map<BytesView, size_t> alone;  // transactions that no split would divide, by their place
  for (const KeyExtent& e : sample) {
    const BytesView key = border_at(e.least);
    if (key == border_at(e.greatest) && 2 * ++alone[key] > sample.size())
      return failed_precondition("hot, but one row or interleaved prefix has most of the load");
    const Division division = divide(sample, key);
    if (key <= start || share_of(division.smaller_side(), sample) < kSideLeast ||
        share_of(division.across, sample) > kAcrossMost)
      continue;
    if (!best.empty() && division.merit() <= best_division.merit()) continue;
    best = key;
    best_division = division;
  }
  if (!best.empty()) return Bytes(best);
  return failed_precondition(
      "hot, but many transactions would cross any border; interleave the tables that they write");
}

Status confirm_split(const std::vector<KeyExtent>& later, BytesView key) {
  if (later.size() < kSampledLeast) return too_few_sampled();
  if (share_of(divide(later, key).smaller_side(), later) >= kLaterSideLeast) return Status();
  return failed_precondition("hot, but its keys are sequential; PARTITION BY HASH spreads them");
}

Result<Bytes> boundary_at_row(const std::vector<KeyExtent>& sample, storage::ReadView& view,
                              KeySpan rest) {
  for (const KeyExtent& e : sample)
    if (e.begins_at_row && border_at(e.least) == rest.start) return std::move(rest.start);
  const auto rows =
      view.rows({.span = std::move(rest), .ts = Timestamp::max(), .with_deleted = true});
  RETURN_IF_ERROR(rows->status());
  if (!rows->valid()) return failed_precondition("hot, but its scans begin behind its last row");
  return Bytes(border_at(rows->key()));
}

}  // namespace quorate::range
