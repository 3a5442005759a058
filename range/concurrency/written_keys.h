// The keys that a store's leaseholders have lately written, so that a change read need not scan.
// Nothing is kept while nobody reads changes.
//
// A key is added before its write is proposed, and stays if that fails. Keys lie in generations, each
// in key order. The oldest generation goes when no reader should need it, or when room is short.
#pragma once

#include <absl/container/btree_map.h>

#include <deque>

#include "base/shared.h"
#include "base/timestamp.h"
#include "runtime/executor.h"
#include "runtime/task.h"
#include "storage/changed_keys.h"

namespace quorate::range {

class WrittenKeys {
 public:
  WrittenKeys(runtime::Executor& executor, size_t bytes_max)
      : bytes_max_(bytes_max), aging_(executor) {}

  // Session reactors may call this one beside each other, under the store lock.
  void add(BytesView key, Timestamp ts);
  // Somebody reads the changes of so long a time, and will probably do so again.
  void note_reader(runtime::Duration window);
  // Whether all that was added above `after` is still here (safety: changes-complete).
  bool covers(Timestamp after) const { return after >= forgotten_; }
  void find_changed(Timestamp after, storage::ChangedKeys& out) const;
  size_t bytes() const { return bytes_; }

 private:
  struct Generation {
    absl::btree_map<Bytes, Timestamp> keys;  // each with its greatest timestamp
    Timestamp newest;
    size_t bytes = 0;
    runtime::Instant begun;
  };
  runtime::Task<void> age();
  void drop_oldest();

  const size_t bytes_max_;
  Mutex adding_;
  std::deque<Generation> generations_;
  size_t bytes_ = 0;
  Timestamp forgotten_;
  bool listing_ = false;
  bool last_is_open_ = false;  // the last generation takes keys
  runtime::Duration kept_for_{0};
  runtime::Instant wanted_until_;
  runtime::TaskScope aging_;
};

}  // namespace quorate::range
