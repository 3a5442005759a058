// The bytes of all large SQL values that live in this process, and a limit for them.
//
// A statement's own limit holds for one value and for what its operators store. It does not see
// values that are only passing through: the columns of a wide row, or one row in each of many
// operators. This limit ends such a statement before the system ends the node.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace quorate::large_values {

// None by default, so that simulated nodes don't affect each other.
void set_limit(size_t bytes);
// 53200 if so many more would exceed the limit.
Status check_room(size_t bytes);

// For any thread.
void add(size_t bytes);
void remove(size_t bytes);

}  // namespace quorate::large_values
