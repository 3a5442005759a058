#include "sql/exec/gin_search.h"

#include <algorithm>

#include "sql/catalog/index_keys.h"
#include "sql/exec/operator.h"

namespace quorate::sql {
namespace {

// Of one condition. What goes beyond is left to the check of the row.
constexpr size_t kAllTermsMax = 32, kAnyTermsMax = 16384;
// Entries in memory: of all lists together, and of one.
constexpr size_t kSearchEntries = 16384, kListEntriesMin = 4, kListEntriesMax = 256;
constexpr size_t kListEntryOverhead = 32;
constexpr size_t kListReadsPerRest = 16;

}  // namespace

Result<bool> GinSearch::open(const Frame& frame) {
  const IndexDescriptor& index = node_.table->indexes[node_.range.index];
  for (const IndexRange::Search& search : node_.range.searches) {
    Datum value;
    if (!search.value.eval(frame, &value)) return frame.error;
    const GinQuery query = gin_query(index, search.column, search.op, value);
    const std::span<const uint64_t> terms = query.terms;
    const size_t lists = lists_.size();
    if (query.all) {
      for (size_t i = 0; i < std::min(terms.size(), kAllTermsMax); ++i)
        add_group(terms.subspan(i, 1));
    } else if (terms.size() <= kAnyTermsMax) {
      add_group(terms);
    }
    held_.add((lists_.size() - lists) * 2 * sizeof(List));
    if (held_.bytes() >= limits::kShareLeast) RETURN_IF_ERROR(context_.memory.check());
  }
  return !groups_.empty();
}

void GinSearch::add_group(std::span<const uint64_t> terms) {
  Group& group = groups_.emplace_back();
  for (uint64_t term : terms) {
    group.behind.push_back(lists_.size());
    List& list = lists_.emplace_back();
    list.prefix = gin_prefix(*node_.table, node_.range.index, term);
    list.rest = KeySpan::prefix(list.prefix);
  }
}

bool GinSearch::passed(BytesView row) const {
  return !position_.empty() && (given_ ? !before(position_, row) : before(row, position_));
}

GinSearch::List* GinSearch::advance(Group* group) {
  const auto later = [this](size_t a, size_t b) {
    return before(lists_[b].row(), lists_[a].row());
  };
  std::vector<size_t>& heap = group->heap;
  while (!heap.empty() && passed(lists_[heap.front()].row())) {
    std::pop_heap(heap.begin(), heap.end(), later);
    group->behind.push_back(heap.back());
    heap.pop_back();
  }
  for (; !group->behind.empty(); group->behind.pop_back()) {
    List& list = lists_[group->behind.back()];
    while (list.at < list.chunk.size() && passed(list.row())) ++list.at;
    if (list.at < list.chunk.size()) {
      heap.push_back(group->behind.back());
      std::push_heap(heap.begin(), heap.end(), later);
    } else if (!list.rest.empty()) {
      return &list;
    }
  }
  return nullptr;
}

runtime::Task<Status> GinSearch::read(List* list) {
  if (++reads_ % kListReadsPerRest == 0) CO_RETURN_IF_ERROR(co_await breathe(context_));
  txn::ScanOptions scan;
  scan.span = list->rest;
  scan.reverse = node_.reverse;
  scan.wait = node_.wait;
  scan.rows_max = std::clamp(kSearchEntries / lists_.size(), kListEntriesMin, kListEntriesMax);
  const Bytes from = list->prefix + position_;
  if (node_.reverse)
    scan.span.end = std::min(scan.span.end, prefix_successor(from));
  else
    scan.span.start = std::max(scan.span.start, from);
  list->at = 0;
  list->chunk = range::RowSet();
  if (!context_.txn->try_scan(scan, &list->rest, &list->chunk)) {
    auto chunk = co_await context_.txn->scan(scan, &list->rest);
    if (!chunk.ok()) co_return Operator::of_relation(chunk.status(), *node_.table);
    list->chunk = std::move(*chunk);
  }
  held_.remove(std::exchange(list->bytes, 0));
  for (size_t i = 0; i < list->chunk.size(); ++i)
    list->bytes += list->chunk.key(i).size() + kListEntryOverhead;
  held_.add(list->bytes);
  co_return held_.bytes() < limits::kShareLeast ? Status() : context_.memory.check();
}

runtime::Task<Status> GinSearch::next(size_t count, std::vector<Bytes>* keys) {
  const Bytes primary = primary_prefix(*node_.table);
  size_t agreeing = 0;  // groups that stand at the position
  for (size_t i = 0; keys->size() < count; i = (i + 1) % groups_.size()) {
    Group& group = groups_[i];
    for (List* list = advance(&group); list != nullptr; list = advance(&group))
      CO_RETURN_IF_ERROR(co_await read(list));
    if (group.heap.empty()) break;
    const BytesView row = lists_[group.heap.front()].row();
    if (row != position_) {
      position_ = row;
      agreeing = 0;
    }
    given_ = ++agreeing == groups_.size();
    if (given_) keys->push_back(primary + position_);
  }
  co_return Status();
}

}  // namespace quorate::sql
