// CheckpointStore on LMDB. lmdb_env.cc alone includes lmdb.h.
//
// Every write is a full-sync transaction (outside of the simulator never MDB_NOSYNC, never
// MDB_WRITEMAP: a power cut must not corrupt a store). The map is reserved at open, address space
// only, larger than the device, and never resized (safety: map). MDB_MAP_FULL and a full disk are
// kResourceExhausted 53100; MDB_CORRUPTED and its like are kCorruption, and the store stops; a page
// that can't be read ends the process (storage/lmdb/lmdb_guard.h).
//
// Free pages go back to the file system after a write (storage/lmdb/lmdb_holes.h), except for as many as
// recent writes have changed, up to `free_bytes_kept`.
//
// Readers are pooled: making one renews a transaction and allocates no pages. All readers and
// cursors must be gone before the store is. An environment is opened once in a process at a time.
#pragma once

#include "base/planted.h"
#include "runtime/env.h"
#include "storage/lmdb/checkpoint_store.h"

namespace quorate::storage {

struct LmdbOptions {
  // The most that the store can grow to. Zero: by the device, as the log then says.
  uint64_t map_bytes = 0;
  uint32_t readers_max = 256;
  std::optional<uint64_t> free_bytes_kept = 256u << 20;  // nullopt: all
  // For the simulator, whose power cuts are not the host's.
  bool sync = true;
  std::string host_directory;  // where the file is, if not in the node's data directory
  // Where damage to the whole store is written down (storage/damage.h), in the node's data
  // directory. Empty: nowhere.
  std::string damage_file;
  // The pages of so much of the file stay in memory once they have been read.
  uint64_t locked_bytes = 0;
  PlantedBugs planted;
};

// `directory` is made if need be, relative to the node's data directory.
runtime::Task<Result<std::unique_ptr<CheckpointStore>>> open_lmdb(runtime::Env& env,
                                                                  std::string directory,
                                                                  LmdbOptions options = {});

}  // namespace quorate::storage
