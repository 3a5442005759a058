#include "txn/read/look.h"

#include "range/interleaving.h"

namespace quorate::txn {

// Each cuts a span in two, and the read set has room for a few thousand.
constexpr size_t kPassedOverRowsMax = 1024;

void Look::pass_over(BytesView key) {
  if (passed_over_.size() >= kPassedOverRowsMax) return;
  passed_over_.insert(range::keys::in_index_form(key) ? range::keys::stored_key(key) : Bytes(key));
}

void Look::add_to(ReadSet* out) {
  if (satisfied_) return;
  for (LookedRows& index : indexes_) {
    for (range::ReadSpan& read : index.reads.reads()) {
      read.only_arrivals = proves_arrivals_;
      if (index.wanted) read.tests.push_back(*index.wanted);
      add_with_gaps(std::move(read), out);
    }
  }
}

void Look::add_with_gaps(range::ReadSpan read, ReadSet* out) const {
  auto gap = passed_over_.lower_bound(read.span.start);
  for (; gap != passed_over_.end() && read.span.contains(*gap); ++gap) {
    range::ReadSpan before = read;
    before.span.end = *gap;
    out->add(std::move(before));
    read.span.start = key_successor(*gap);
  }
  out->add(std::move(read));
}

void Look::advance(Timestamp to) {
  for (LookedRows& index : indexes_) index.reads.advance(to);
}

}  // namespace quorate::txn
