// Reads of interleaved tables (range/interleaving.h). SQL gives and gets keys in the index form;
// these functions read the stored keys through the same transaction or client.
//
// A scan over several prefixes reads the index's section of one prefix after another. It finds the
// next prefix by a probe: a read of the next stored key, whatever its table. The probe counts as a
// read of the gap, so that a new prefix there is a conflict (safety: interleaved-scan).
#pragma once

#include "range/interleaving.h"
#include "txn/transaction.h"

namespace quorate::txn {

bool any_in_index_form(std::span<const Bytes> keys);
std::vector<Bytes> stored_keys(std::span<const Bytes> keys);
void to_index_form(range::RowSet* rows);

runtime::Task<Result<range::RowSet>> get_interleaved(Transaction* txn, std::vector<Bytes> keys,
                                                     ReadOptions options);
// `*sections` counts those that the transaction has read. Local reads never wait, so it yields to
// `executor` now and then.
runtime::Task<Result<range::RowSet>> scan_interleaved(Transaction* txn, ScanOptions options,
                                                      KeySpan* rest, runtime::Executor* executor,
                                                      uint32_t* sections, PlantedBugs planted);
// The first stored key of `span`, or the last; empty: none.
runtime::Task<Result<Bytes>> probe(Transaction* txn, KeySpan span, const ScanOptions* like);

// In place, within one prefix. `Reader`: SpanScanner or Client.
template <class Reader>
bool try_scan_interleaved(Reader& reader, const ScanOptions& options, KeySpan* rest,
                          range::RowSet* out) {
  const auto section = range::keys::first_section(options.span, options.reverse);
  if (!section || !KeySpan::prefix(section->prefix).contains(options.span)) return false;
  ScanOptions stored = options;
  stored.span = section->stored;
  KeySpan left;
  if (!reader.try_scan(stored, &left, out)) return false;
  to_index_form(out);
  *rest = range::keys::rest_after(options.span, *section, left, options.reverse);
  return true;
}

}  // namespace quorate::txn
