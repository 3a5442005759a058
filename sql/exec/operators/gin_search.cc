#include "sql/exec/operators/gin_search.h"

#include <algorithm>

#include "base/work_meter.h"
#include "sql/catalog/index_keys.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/operators/skip_locked_reads.h"
#include "values/types/array.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Entries in memory: of all lists together, and of one. A list's chunk doubles each time that it has
// cost a round trip.
constexpr size_t kSearchEntries = 16384, kListEntriesMin = 4, kListEntries = 256;
constexpr size_t kListDoublingsMax = 4;
// A list at hand that the search mostly skips is read in smaller chunks.
constexpr size_t kEntriesPerSeek = 16;
// Ranges of terms with more than this are left to the check of the row.
constexpr size_t kTermRangeBytesMax = 4u << 20;
constexpr size_t kListReadSteps = 1024, kSearchStepsPerRest = 16 * kListReadSteps;

}  // namespace

Result<TermQuery> GinSearch::query_of(const IndexRange::Search& search, const Frame& frame) const {
  const TableDescriptor& table = *node_.table;
  const IndexColumn& key = table.indexes[node_.range.index].columns[search.column];
  const TermColumn column{search.column, indexed_type(table, key), collation_of_order(key.order)};
  const TermOps& ops = *class_of(table, key)->terms;
  std::vector<TermQuery> alternatives;
  size_t leaves = 0;
  for (const CompiledExpr& expression : search.values) {
    Datum value;
    if (!expression.eval(frame, &value)) return frame.error;
    if (value.is_null()) continue;
    const std::vector<Datum> operands =
        search.of_array ? Array::open(value).values : std::vector{value};
    for (const Datum& operand : operands) {
      if (operand.is_null()) continue;
      ASSIGN_OR_RETURN(alternatives.emplace_back(),
                       ops.search({column, search.op, operand, *context_.eval}));
      leaves += std::max<size_t>(1, alternatives.back().leaves);
      if (leaves > kQueryLeavesMax) return TermQuery::everything();
    }
  }
  return TermQuery::any(std::move(alternatives));
}

Status GinSearch::open(const Frame& frame) {
  std::vector<TermQuery> conditions;
  size_t leaves = 0;
  for (const IndexRange::Search& search : node_.range.searches) {
    if (leaves >= kQueryLeavesMax) break;
    ASSIGN_OR_RETURN(conditions.emplace_back(), query_of(search, frame));
    leaves += conditions.back().leaves;
  }
  const TermQuery query = TermQuery::all(std::move(conditions));
  if (query.kind != TermQuery::Kind::kEverything) add_part(query);
  held_.add(parts_.size() * 2 * sizeof(Part));
  return held_.bytes() < limits::kShareLeast ? Status() : context_.memory.check();
}

GinSearch::Part* GinSearch::add_part(const TermQuery& query) {
  Part& part = parts_.emplace_back();
  if (query.kind == TermQuery::Kind::kTerms) {
    part.prefix = gin_prefix(*node_.table, node_.range.index, query.low);
    part.rest = {part.prefix,
                 prefix_successor(gin_prefix(*node_.table, node_.range.index, query.high))};
    part.is_range = query.low != query.high;
    return &part;
  }
  part.needed = std::max<size_t>(1, query.needed);
  for (const TermQuery& inner : query.parts) part.behind.push_back(add_part(inner));
  return &part;
}

runtime::Task<Status> GinSearch::start() {
  for (size_t i = parts_.size(); i-- > 0;) {
    Part& part = parts_[i];
    if (part.is_range) CO_RETURN_IF_ERROR(co_await read_range(&part));
    if (part.needed == 0) continue;
    const size_t given_up = std::erase_if(part.behind, std::mem_fn(&Part::always));
    part.needed -= std::min(part.needed, given_up);
    part.always = part.needed == 0;
  }
  co_return Status();
}

bool GinSearch::passed(BytesView row) const {
  return !position_.empty() && (given_ ? !before(position_, row) : before(row, position_));
}

GinSearch::Part* GinSearch::advance_list(Part* list) {
  while (list->at < list->rows.size() && passed(list->rows[list->at])) ++list->at;
  if (list->at == list->rows.size()) return list->rest.empty() ? nullptr : list;
  list->earliest = list->rows[list->at];
  ++*list->stops;
  return nullptr;
}

GinSearch::Part* GinSearch::advance(Part* part) {
  ++steps_;
  part->earliest.reset();
  if (part->needed == 0) return advance_list(part);
  const auto later = [this](const Part* a, const Part* b) {
    return before(*b->earliest, *a->earliest);
  };
  std::vector<Part*>&heap = part->heap, &behind = part->behind;
  // A combination that names the position itself may not have looked at it yet.
  const bool resumed = !behind.empty();
  while (!resumed && !heap.empty() && !before(position_, *heap.front()->earliest)) {
    std::ranges::pop_heap(heap, later);
    behind.push_back(heap.back());
    heap.pop_back();
  }
  for (; !behind.empty() && heap.size() + behind.size() >= part->needed; behind.pop_back()) {
    if (Part* list = advance(behind.back())) return list;
    if (!behind.back()->earliest) continue;
    heap.push_back(behind.back());
    std::ranges::push_heap(heap, later);
  }
  if (heap.size() < part->needed) return nullptr;
  auto end = heap.end();
  for (size_t i = 1; i < part->needed; ++i) std::pop_heap(heap.begin(), end--, later);
  part->earliest = heap.front()->earliest;
  while (end != heap.end()) std::push_heap(heap.begin(), ++end, later);
  return nullptr;
}

void GinSearch::forget_rows(Part* list) {
  list->rows = std::vector<Bytes>();
  list->at = 0;
  held_.remove(std::exchange(list->bytes, 0));
}

// A list that is not a range of terms is read from the position on.
txn::ScanOptions GinSearch::next_scan(const Part& list) const {
  txn::ScanOptions scan;
  scan.span = list.rest;
  scan.reverse = node_.reverse;
  scan.wait = node_.wait;
  scan.look = SkipLockedReads::look_of(context_, node_, node_.range.index);
  scan.rows_max = kListReadSteps;
  if (list.is_range) return scan;
  const Bytes from = list.prefix + position_;
  if (node_.reverse)
    scan.span.end = std::min(scan.span.end, prefix_successor(from));
  else
    scan.span.start = std::max(scan.span.start, from);
  size_t most = kListEntries << std::min(list.remote_chunks, kListDoublingsMax);
  if (list.remote_chunks == 0 && list.stops)
    most = std::min(most, kEntriesPerSeek * (*list.stops + 1));
  scan.rows_max = std::clamp(kSearchEntries / parts_.size(), kListEntriesMin, most);
  return scan;
}

// Asks for the chunk that the part needs at the present position, if it needs one.
runtime::Task<Status> GinSearch::rehearse_list(ExecContext* rehearsal, size_t part) {
  const Part& list = parts_[part];
  if (list.needed > 0 || list.always || list.rest.empty() ||
      (!list.is_range && !list.rows.empty() && !passed(list.rows.back())))
    co_return Status();
  txn::ScanOptions scan = next_scan(list);
  KeySpan rest;
  const Result<range::RowSet> read = co_await scan_looking_ahead(rehearsal, std::move(scan), &rest);
  co_return read.status();
}

runtime::Task<Status> GinSearch::read_rows(Part* list) {
  steps_ += kListReadSteps;
  txn::ScanOptions scan = next_scan(*list);
  scan.postpone = postpone_in(context_);
  range::RowSet chunk;
  if (!context_.txn->try_scan(scan, &list->rest, &chunk)) {
    Foresight lists(context_,
                    [this](ExecContext* c, size_t part) { return rehearse_list(c, part); });
    const size_t first = 0;
    const Foresight::Scope foreseen = lists.along(&first, parts_.size());
    auto read = co_await scan_looking_ahead(&context_, scan, &list->rest);
    if (!read.ok()) co_return Operator::of_relation(read.status(), *node_.table);
    chunk = std::move(*read);
    if (reads_remotely(context_)) ++list->remote_chunks;
  }
  list->stops = 0;
  size_t bytes = 0;
  for (size_t i = 0; i < chunk.size(); ++i)
    bytes +=
        sizeof(Bytes) + list->rows.emplace_back(chunk.key(i).substr(list->prefix.size())).size();
  list->bytes += bytes;
  held_.add(bytes);
  co_return held_.bytes() < limits::kShareLeast ? Status() : context_.memory.check();
}

runtime::Task<Status> GinSearch::read_range(Part* list) {
  while (!list->rest.empty() && range_bytes_ + list->bytes < kTermRangeBytesMax) {
    CO_RETURN_IF_ERROR(co_await read_rows(list));
    if (steps_ >= kSearchStepsPerRest) CO_RETURN_IF_ERROR(co_await rest());
  }
  range_bytes_ += list->bytes;
  list->always = !list->rest.empty();
  if (list->always) forget_rows(list);
  if (context_.client != nullptr && context_.client->planted.has<"gin_range_unsorted">())
    co_return Status();
  std::sort(list->rows.begin(), list->rows.end(), CountedLess());
  if (node_.reverse) std::ranges::reverse(list->rows);
  co_return Status();
}

runtime::Task<Status> GinSearch::rest() {
  steps_ = 0;
  co_return co_await breathe(context_);
}

runtime::Task<Status> GinSearch::next(size_t count, std::vector<Bytes>* keys) {
  const Bytes primary = primary_prefix(*node_.table);
  Part& whole = parts_.front();
  while (keys->size() < count) {
    if (steps_ >= kSearchStepsPerRest) CO_RETURN_IF_ERROR(co_await rest());
    Part* list = advance(&whole);
    if (list != nullptr) {
      forget_rows(list);
      CO_RETURN_IF_ERROR(co_await read_rows(list));
      continue;
    }
    if (!whole.earliest) break;
    given_ = *whole.earliest == position_;
    if (given_)
      keys->push_back(primary + position_);
    else
      position_ = *whole.earliest;
  }
  co_return Status();
}

}  // namespace quorate::sql
