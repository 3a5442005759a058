#include "txn/read/look.h"

#include "range/interleaving.h"

namespace quorate::txn {

namespace {

void add_gap(BytesView key, std::set<Bytes>* gaps) {
  // Each cuts a span in two, and the read set has room for a few thousand.
  constexpr size_t kGapsMax = 1024;
  if (gaps->size() < kGapsMax) gaps->insert(range::keys::stored_key(key));
}

void add_with_gaps(range::ReadSpan read, const std::set<Bytes>& gaps, ReadSet* out) {
  auto gap = gaps.lower_bound(read.span.start);
  for (; gap != gaps.end() && read.span.contains(*gap); ++gap) {
    range::ReadSpan before = read;
    before.span.end = *gap;
    out->add(std::move(before));
    read.span.start = key_successor(*gap);
  }
  out->add(std::move(read));
}

}  // namespace

void LookedRows::stop_at(BytesView key, bool reverse) {
  Bytes last = range::keys::stored_key(key);
  reached = reverse ? KeySpan{std::move(last), Bytes()} : KeySpan{Bytes(), key_successor(last)};
}

void LookedRows::leave_out(BytesView key) { add_gap(key, &left_out); }

void LookedRows::go_on() {
  wanted.reset();
  reached = KeySpan::all();
  left_out.clear();
}

void Look::pass_over(BytesView key) { add_gap(key, &passed_over_); }

void Look::add_to(ReadSet* out) {
  if (satisfied_) return;
  for (LookedRows& index : indexes_) {
    std::set<Bytes> gaps = index.left_out;
    gaps.insert(passed_over_.begin(), passed_over_.end());
    for (range::ReadSpan& read : index.reads.reads()) {
      if (!read.span.overlaps(index.reached)) continue;
      read.span = clip(read.span, index.reached);
      read.only_arrivals = proves_arrivals_;
      if (index.wanted) read.tests.push_back(*index.wanted);
      add_with_gaps(std::move(read), gaps, out);
    }
  }
}

void Look::advance(Timestamp to) {
  for (LookedRows& index : indexes_) index.reads.advance(to);
}

}  // namespace quorate::txn
