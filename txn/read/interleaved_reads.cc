#include "txn/read/interleaved_reads.h"

#include <algorithm>

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::txn {

namespace keys = range::keys;
using range::RowSet;
using runtime::Task;

bool any_in_index_form(std::span<const Bytes> list) {
  return std::ranges::any_of(list, [](const Bytes& key) { return keys::in_index_form(key); });
}

std::vector<Bytes> stored_keys(std::span<const Bytes> list) {
  std::vector<Bytes> out;
  out.reserve(list.size());
  for (const Bytes& key : list) out.push_back(keys::stored_key(key));
  return out;
}

void to_index_form(RowSet* rows) {
  for (size_t i = 0; i < rows->size(); ++i) keys::to_index_form(rows->key_bytes(i));
}

Task<Result<RowSet>> get_interleaved(Transaction* txn, std::vector<Bytes> list,
                                     ReadOptions options) {
  Result<RowSet> rows = co_await txn->get(stored_keys(list), options);
  if (rows.ok()) to_index_form(&*rows);
  co_return std::move(rows);
}

Task<Result<Bytes>> probe(Transaction* txn, KeySpan span, const ScanOptions* like) {
  ScanOptions options;
  options.span = std::move(span);
  options.reverse = like->reverse;
  options.check = like->check;
  options.postpone = like->postpone;
  if (like->wait == WaitPolicy::kSkipLocked) options.wait = like->wait;
  options.look = like->look;
  options.rows_max = 1;
  options.keys_only = true;
  // A column that few tables have: updates of the row that is found are no conflict.
  options.columns = range::column_bit(63);
  KeySpan rest;
  CO_ASSIGN_OR_RETURN(const RowSet found, co_await txn->scan(std::move(options), &rest));
  co_return found.size() == 0 ? Bytes() : Bytes(found.key(0));
}

Task<Result<RowSet>> scan_interleaved(Transaction* txn, ScanOptions options, KeySpan* rest,
                                      runtime::Executor* executor, uint32_t* sections,
                                      PlantedBugs planted) {
  constexpr uint32_t kSectionsPerStep = 64;
  KeySpan span = options.span;
  options.cuts = nullptr;  // they would be stored keys
  ScanOptions probing = options;
  if (planted.has<"probe_unnoted">()) probing.wait = WaitPolicy::kSkipLocked;
  // Consecutive integers need no probe. After an empty section one is due.
  std::optional<keys::Section> section = keys::first_section(span, options.reverse);
  for (; !span.empty(); section.reset()) {
    if (++*sections % kSectionsPerStep == 0) co_await runtime::yield(*executor);
    if (!section) {
      MARK("txn: a scan looks for the next prefix");
      CO_ASSIGN_OR_RETURN(const Bytes next, co_await probe(txn, keys::stored_hull(span), &probing));
      if (next.empty()) break;
      section = keys::section_beside(span, next);
    }
    options.span = section->stored;
    KeySpan left;
    CO_ASSIGN_OR_RETURN(RowSet rows, co_await txn->scan(options, &left));
    span = keys::rest_after(span, *section, left, options.reverse);
    if (rows.size() == 0 && (options.program == nullptr || options.summary->rows() == 0)) continue;
    to_index_form(&rows);
    *rest = std::move(span);
    co_return std::move(rows);
  }
  *rest = KeySpan::nothing();
  co_return RowSet();
}

}  // namespace quorate::txn
