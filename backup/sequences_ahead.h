// A transaction may commit below an image's time with a value that nextval() took above it. So an
// image has each sequence's furthest value from its time until now (safety: sequence-ahead).
#pragma once

#include "backup/context.h"

namespace quorate::backup {

struct DefinedSequence {
  sql::SequencePtr sequence;  // null: there is none
  Timestamp since;
};
// The descriptor for a key of saved_sequences().
runtime::Task<Result<DefinedSequence>> define_sequence(const Context* context, Bytes key,
                                                       Timestamp as_of,
                                                       runtime::CancelToken cancel);

// Of two encoded states, the one that is further in the sequence's direction, within its bounds.
Result<Bytes> further_state(const sql::SequenceDescriptor& sequence, BytesView earlier,
                            BytesView later);

// The values to save for `rows` of saved_sequences(), which were read at `as_of`.
// Call it when all tables have been scanned.
runtime::Task<Result<std::vector<Bytes>>> sequences_ahead(const Context* context,
                                                          const range::RowSet* rows,
                                                          Timestamp as_of,
                                                          runtime::CancelToken cancel);

}  // namespace quorate::backup
