// What storage asks of LMDB. One implementation is LMDB (storage/lmdb/lmdb_env.cc, the only file that
// knows it), one an ordered map with crash semantics for the simulator
// (storage/sim/map_checkpoint_store): LMDB maps and writes its own file, so no simulated disk
// can stand under it.
//
// Keys and values are byte strings; the first key byte is the keyspace ('h' is history). A write is
// all or nothing and synced. Readers see the state at the moment they were made and block nobody,
// but pin pages: short-lived and bounded in number.
//
// Both implementations store keys of up to 511 bytes, and look for keys of any length. The engine
// puts storage/lmdb/key_chain.h over them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/status.h"
#include "runtime/task.h"

namespace quorate::storage {

struct StoredRecord {
  BytesView key, value;
};

// Without a value it removes the key.
struct StoredChange {
  BytesView key;
  std::optional<BytesView> value;
};

class CheckpointCursor {
 public:
  virtual ~CheckpointCursor() = default;
  virtual bool seek(BytesView key) = 0;  // first key >= key
  virtual bool seek_before(
      BytesView key) = 0;  // last key < key; an empty key means the last of all
  virtual bool next() = 0;
  // Gives some of the records after the present one, and stands on the last of them. They live as
  // long as the reader, except for keys that it has written to `room`, which it shortens by them.
  // Zero: it has not moved, and next() tells what follows.
  virtual size_t next_records(std::span<StoredRecord>, std::span<char>& /*room*/) { return 0; }
  virtual bool prev() = 0;
  virtual bool valid() const = 0;
  virtual BytesView key()
      const = 0;  // both live until the cursor moves, and at most as long as the reader
  virtual BytesView value() const = 0;
};

class CheckpointReader {
 public:
  virtual ~CheckpointReader() = default;
  virtual std::optional<BytesView> get(BytesView key) = 0;
  // The same without read-ahead, where only the value's first bytes may be needed.
  virtual std::optional<BytesView> peek(BytesView key) { return get(key); }
  virtual std::unique_ptr<CheckpointCursor> cursor() = 0;
  virtual Status status() const = 0;  // e.g. MDB_CORRUPTED met on the way
};

using StoredRecords = std::vector<std::pair<Bytes, Bytes>>;  // keys and values

// Given to the writer function, on a helper thread in the real world.
class CheckpointWriter {
 public:
  virtual ~CheckpointWriter() = default;
  // Lets this write use a layout that release 0.3 cannot read (storage/lmdb/row_block.h).
  virtual void allow_blocks() {}
  // As put() or remove() for each in turn. It takes less time and space where the keys ascend.
  virtual Status apply(std::span<const StoredChange> changes) {
    for (const auto& [key, value] : changes)
      RETURN_IF_ERROR(value ? put(key, *value) : remove(key));
    return Status();
  }
  Status put_all(const StoredRecords& records) {
    std::vector<StoredChange> changes;
    for (const auto& [key, value] : records) changes.push_back({key, value});
    return apply(changes);
  }
  Status remove_all(std::span<const Bytes> keys) {
    std::vector<StoredChange> changes;
    for (const Bytes& key : keys) changes.push_back({key, std::nullopt});
    return apply(changes);
  }
  virtual Status put(BytesView key, BytesView value) = 0;
  virtual Status remove(BytesView key) = 0;
  virtual Status remove_span(BytesView start, BytesView end) = 0;
  virtual std::optional<BytesView> get(BytesView key) = 0;  // sees this write's own changes
  virtual std::unique_ptr<CheckpointCursor> cursor() = 0;
};

class CheckpointStore {
 public:
  virtual ~CheckpointStore() = default;
  // One synced transaction: `fill` runs where it may block and touches nothing of the executor's.
  // One at a time.
  virtual runtime::Task<Status> write(std::function<Status(CheckpointWriter&)> fill) = 0;
  virtual std::unique_ptr<CheckpointReader> read() = 0;
  virtual uint64_t used_bytes() const = 0;
  virtual uint64_t free_bytes() const = 0;  // left in the map and on the disk, the lesser
  // Whether the next writes would give disk space back to the file system.
  virtual bool has_space_to_return() const { return false; }
};

}  // namespace quorate::storage
