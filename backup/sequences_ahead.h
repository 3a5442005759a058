// A transaction may commit below an image's time with a value that nextval() took above it. So an
// image has each sequence's furthest value from its time until now (safety: sequence-ahead).
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// The values to save for `rows` of saved_sequences(), which were read at `as_of`.
// Call it when all tables have been scanned.
runtime::Task<Result<std::vector<Bytes>>> sequences_ahead(const Context* context,
                                                          const range::RowSet* rows,
                                                          Timestamp as_of,
                                                          runtime::CancelToken cancel);

}  // namespace quorate::backup
