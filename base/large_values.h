// Counts the bytes of all large SQL values in this process, and enforces a limit on the total.
//
// A statement's own memory limit covers single values and the rows that its operators store. It
// misses values that are only passing through, such as the columns of a wide row, or one row in
// each of many operators. This limit fails such a statement before the kernel kills the node.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace quorate::large_values {

// There is no limit by default, so that simulated nodes in one process don't affect each other.
void set_limit(size_t bytes);
// Fails with 53200 if allocating `bytes` more would exceed the limit.
Status check_room(size_t bytes);

// These two may be called from any thread.
void add(size_t bytes);
void remove(size_t bytes);

}  // namespace quorate::large_values
