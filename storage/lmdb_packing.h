// LMDB splits a full page near its middle, so keys that ascend leave pages half empty. MDB_APPEND
// avoids that, but only at the end of the whole store.
//
// So the first key of each future page is put ahead, with a filler of nearly half a page. Splits
// leave each filler alone in a page. The real values then replace them, and split nothing.
#pragma once

#include "storage/checkpoint_store.h"

namespace quorate::storage {

// The caller must then put all records, in the same transaction.
Status put_page_fillers(CheckpointWriter& writer, const StoredRecords& records, size_t page_bytes);

}  // namespace quorate::storage
