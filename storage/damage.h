// A store that can't be used any more as a whole: a page of its checkpoint can't be read, and what
// was promised with it is unknown. That is written into a file beside it, by whoever finds it
// (storage/lmdb/lmdb_guard.h); the node's next start reads the file, takes a new place in its cluster
// and removes the store.
#pragma once

#include <string>

#include "runtime/env.h"

namespace quorate::storage {

constexpr std::string_view kDamageFile = "DAMAGED";  // in the store's directory

// What is damaged; empty: nothing that is known.
runtime::Task<Result<std::string>> read_damage(runtime::Env& env, std::string directory);
// Durable, and the file with the damage goes last: what a crash interrupts is begun again.
runtime::Task<Status> remove_damaged_store(runtime::Env& env, std::string directory);

}  // namespace quorate::storage
