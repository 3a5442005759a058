// Keys of any length in a checkpoint store that takes 511 bytes, in their order
// (docs/decisions/0034-long-keys.md; drawn in FORMAT.md).
//
// A key of up to 510 bytes is stored as it is. Of a longer one the first 511 bytes are a link. It
// stands where the key belongs, and leads to a node that holds the rests of all keys that begin so.
// A rest that is too long goes on in the same way. A link exists exactly while its node is not
// empty (safety: key-chain).
#pragma once

#include "base/planted.h"
#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

// No key may begin with byte 0xff: the nodes lie there. While the store holds no long key, its
// readers are those of `pieces`.
std::unique_ptr<CheckpointStore> with_long_keys(std::unique_ptr<CheckpointStore> pieces,
                                                PlantedBugs planted = {});

}  // namespace quorate::storage
