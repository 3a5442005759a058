#include "sql/exec/operators/skip_scan.h"

#include "sql/catalog/index_keys.h"
#include "sql/exec/index_span.h"
#include "sql/exec/look_ahead.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {

runtime::Task<Result<std::vector<KeySpan>>> SkipScan::spans(const Frame* frame) {
  CO_ASSIGN_OR_RETURN(const std::optional<SkippingSpan> wanted,
                      skipping_span(node_.range, *node_.codec, *frame));
  std::vector<KeySpan> out;
  if (!wanted) co_return std::move(out);
  if (prefix_ != wanted->prefix) {
    Bytes prefix = wanted->prefix;
    CO_RETURN_IF_ERROR(co_await find_groups(std::move(prefix)));
  }
  for (const Bytes& group : groups_)
    if (std::optional<KeySpan> span = wanted->within(group)) out.push_back(std::move(*span));
  if (!rest_.empty()) out.push_back(rest_);
  co_return std::move(out);
}

runtime::Task<Status> SkipScan::find_groups(Bytes prefix) {
  prefix_.reset();
  groups_.clear();
  txn::ScanOptions seek;
  seek.span = KeySpan::prefix(prefix);
  seek.rows_max = 1;
  seek.columns = node_.used;
  seek.stored = node_.range.index == 0 ? node_.codec->stored_columns() : 0;
  seek.postpone = postpone_in(context_);
  const Bytes end = seek.span.end;
  while (!seek.span.empty() && groups_.size() < node_.range.skipped_values_max) {
    CO_RETURN_IF_ERROR(context_.cancel.status());
    range::RowSet first;
    KeySpan after;
    if (!context_.txn->try_scan(seek, &after, &first)) {
      txn::ScanOptions options = seek;
      CO_ASSIGN_OR_RETURN(first,
                          co_await scan_looking_ahead(&context_, std::move(options), &after));
    }
    seek.span = std::move(after);
    if (first.size() == 0) continue;
    CO_ASSIGN_OR_RETURN(groups_.emplace_back(), group_of(first.key(0), prefix.size()));
    seek.span = {std::min(prefix_successor(groups_.back()), end), end};
  }
  rest_ = std::move(seek.span);
  prefix_ = std::move(prefix);
  co_return Status();
}

Result<Bytes> SkipScan::group_of(BytesView key, size_t prefix_bytes) const {
  const IndexRange& range = node_.range;
  const std::span<const IndexColumn> columns = node_.table->indexes[range.index].columns;
  BytesView rest = key.substr(prefix_bytes);
  for (const IndexColumn& c : columns.subspan(range.equal.size(), range.skipped))
    RETURN_IF_ERROR(skip_key(key_type(*node_.table, c), rest, c.descending));
  return Bytes(key.substr(0, key.size() - rest.size()));
}

}  // namespace quorate::sql
