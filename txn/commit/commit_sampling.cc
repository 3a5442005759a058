#include "txn/commit/commit_sampling.h"

#include <absl/container/inlined_vector.h>

#include "range/route/commit_sampler.h"

namespace quorate::txn {
namespace {

using range::CommitSampler;

// Of the ascending keys that share an index and a range, it keeps the first and the last.
class KeyThinner {
 public:
  // False when there is no room for the key.
  bool add(BytesView key, RangeId written_range) {
    const auto is_alike = [&](const Kept& kept) {
      return kept.written_range == written_range &&
             range::index_part(kept.key) == range::index_part(key);
    };
    if (kept_.size() >= 2 && is_alike(kept_.back()) && is_alike(kept_[kept_.size() - 2]))
      kept_.pop_back();
    if (kept_.size() == CommitSampler::kKeysMax) return false;
    kept_.push_back({key.substr(0, CommitSampler::kKeyBytesMax), written_range});
    return true;
  }

  std::vector<range::TouchedKey> copies() const {
    std::vector<range::TouchedKey> keys;
    keys.reserve(kept_.size());
    for (const Kept& kept : kept_) keys.push_back({Bytes(kept.key), kept.written_range});
    return keys;
  }

 private:
  struct Kept {
    BytesView key;
    RangeId written_range;
  };
  absl::InlinedVector<Kept, CommitSampler::kKeysMax> kept_;
};

}  // namespace

void sample_commit(RangeSender& sender, TxnId txn, const CommitWork& work) {
  CommitSampler* const sampler = sender.sampler();
  if (sampler == nullptr || !sampler->wants(txn)) return;
  KeyThinner thinner;
  const auto add_written = [&](BytesView key) {
    const range::RangeDescriptor* const range = sender.cached(key);
    return range != nullptr && thinner.add(key, range->id);
  };
  if (!std::ranges::all_of(work.writes, add_written, &range::RowWrite::key) ||
      !std::ranges::all_of(work.locked_reads, add_written))
    return;
  for (const range::ReadSpan& read : work.reads) {
    if (!thinner.add(read.span.start, RangeId())) break;
  }
  sampler->note(txn, thinner.copies());
}

}  // namespace quorate::txn
