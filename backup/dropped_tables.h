// The rows of dropped tables that a backup leaves out.
//
// Such rows stay in the store until they are collected, and a backup copies them like any others. No
// restore needs them, though, and they must not stop the backup if their range has lost its quorum.
// Only tables that have a span of their own can be left out, so not the interleaved ones.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// For work that reads the tables as of `from` or later: the spans, ascending, of dropped tables in
// ranges that have been without a quorum for a while. Also those of all tables that were dropped by
// `base`, because an incremental image must not refer to rows that its base has left out.
// 72000 if a table without a quorum was dropped only after `from`: that moment cannot be saved.
runtime::Task<Result<std::vector<KeySpan>>> spans_left_out(const Context* context, Timestamp from,
                                                           Timestamp base,
                                                           runtime::CancelToken cancel);

// What is left of `span`, ascending. `holes` ascend.
std::vector<KeySpan> span_without(KeySpan span, const std::vector<KeySpan>& holes);

}  // namespace quorate::backup
