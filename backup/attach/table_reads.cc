#include "backup/attach/table_reads.h"

#include "base/limits.h"
#include "range/interleaving.h"
#include "range/large_gets.h"
#include "runtime/contain.h"
#include "runtime/sync.h"

namespace quorate::backup {

using runtime::Task;

namespace {

// A get looks up its keys in a few sorted runs, side by side.
constexpr size_t kGetRunsMax = 4, kGetRunKeysMin = 16;
// Of the rows of a get whose caller can ask for fewer, and of any other.
constexpr size_t kSplitGetBytesMax = 8u << 20, kWholeGetBytesMax = 512u << 20;

// What is left of `span` when a scan has come to `key`.
KeySpan span_beyond(KeySpan span, BytesView key, bool reverse) {
  if (reverse)
    span.end = key;
  else
    span.start = KeySpan::point(key).end;
  return span.empty() ? KeySpan::nothing() : span;
}

// It has other tables' rows too, if `span` reaches over several prefixes of an interleaved index.
KeySpan stored_span_of(const KeySpan& span) {
  if (!range::keys::in_index_form(span.start)) return span;
  const auto section = range::keys::first_section(span, false);
  return section && KeySpan::prefix(section->prefix).contains(span)
             ? section->stored
             : range::keys::stored_hull(span);
}

// Leaves out the other tables' rows that follow `key` within its prefix. It is one of them.
KeySpan past_other_tables(KeySpan stored, const KeySpan& span, BytesView key, bool reverse) {
  const KeySpan own = range::keys::section_beside(span, key).stored;
  const KeySpan prefix = KeySpan::prefix(range::keys::through_prefix(key));
  if (reverse)
    stored.end = !own.empty() && own.end <= key ? own.end : prefix.start;
  else
    stored.start = !own.empty() && own.start > key ? own.start : prefix.end;
  return stored;
}

}  // namespace

bool TableRead::tired(size_t bytes) {
  work_ += bytes + limits::kScanBytesMax / limits::kScanYieldRows;
  if (work_ < limits::kScanBytesMax) return false;
  work_ = 0;
  return true;
}

Task<Status> TableRead::look_up(std::span<Lookup*> lookups) {
  for (Lookup* lookup : lookups) {
    if (request_.caller_splits && found_bytes_ > kSplitGetBytesMax)
      co_return range::get_too_large();
    if (found_bytes_ > kWholeGetBytesMax)
      co_return resource_exhausted("rows that are read together exceed 512 MiB",
                                   sqlstate::kOutOfMemory);
    auto reading = image_.get(range::keys::stored_key(lookup->saved_key), cancel_);
    CO_ASSIGN_OR_RETURN(lookup->value, co_await reading);
    const size_t bytes = lookup->value ? lookup->value->size() : 0;
    found_bytes_ += bytes;
    if (tired(bytes)) co_await runtime::yield(executor_);
  }
  co_return Status();
}

Task<Result<txn::AttachedAnswer>> TableRead::get() {
  std::vector<Lookup> lookups(request_.keys.size());
  std::vector<Lookup*> sorted;
  for (size_t i = 0; i < lookups.size(); ++i) {
    CO_ASSIGN_OR_RETURN(lookups[i].saved_key, table_.saved_key(request_.keys[i]));
    sorted.push_back(&lookups[i]);
  }
  std::ranges::stable_sort(sorted, {}, &Lookup::saved_key);
  // The first one alone, so that what all of them need is fetched once.
  const std::span<Lookup*> all(sorted);
  CO_RETURN_IF_ERROR(co_await look_up(all.first(1)));
  const size_t run = std::max(kGetRunKeysMin, all.size() / kGetRunsMax + 1);
  std::vector<Task<Status>> runs;
  for (size_t at = 1; at < all.size(); at += run)
    runs.push_back(runtime::contained(&env_, "reading an attached backup",
                                      look_up(all.subspan(at, std::min(run, all.size() - at)))));
  const std::vector<Status> ends = co_await runtime::when_all(executor_, std::move(runs));
  for (const Status& end : ends) CO_RETURN_IF_ERROR(end);
  txn::AttachedAnswer out;
  for (size_t i = 0; i < lookups.size(); ++i) {
    const Lookup found = std::move(lookups[i]);
    if (!found.value) {
      out.rows.add_absent(request_.keys[i], Timestamp());
      continue;
    }
    CO_RETURN_IF_ERROR(table_.add_entry(found.saved_key, *found.value, &out.rows));
    if (tired(found.value->size())) co_await runtime::yield(executor_);
  }
  co_return std::move(out);
}

// Reads page after page until one has a row of the table.
Task<Result<txn::AttachedAnswer>> TableRead::scan() {
  const bool reverse = request_.reverse;
  const size_t wanted = request_.rows_max == 0 ? limits::kScanRowsMax
                                               : std::min(request_.rows_max, limits::kScanRowsMax);
  CO_ASSIGN_OR_RETURN(const KeySpan span, table_.saved_span(request_.span));
  txn::AttachedAnswer out;
  for (KeySpan stored = stored_span_of(span); !stored.empty();) {
    CO_ASSIGN_OR_RETURN(const RowChunk page, co_await image_.scan(stored, reverse, wanted,
                                                                  limits::kScanBytesMax, cancel_));
    Bytes key;
    for (size_t i = 0; i < page.size(); ++i) {
      range::keys::to_index_form(key.assign(page.key(i)));
      if (span.contains(key)) CO_RETURN_IF_ERROR(table_.add_entry(key, page.value(i), &out.rows));
      if (tired(page.value(i).size())) co_await runtime::yield(executor_);
    }
    if (page.size() < wanted && page.bytes() < limits::kScanBytesMax) break;
    if (out.rows.size() > 0) {
      out.rest = span_beyond(request_.span, out.rows.key(out.rows.size() - 1), reverse);
      break;
    }
    stored = past_other_tables(std::move(stored), span, page.key(page.size() - 1), reverse);
  }
  co_return std::move(out);
}

}  // namespace quorate::backup
