// Estimates the size of an index from this node's store.
#pragma once

#include "storage/engine.h"

namespace quorate::node {

// `prefix`: sql::index_prefix(). On the store reactor, or under the store lock.
storage::SpanStats index_size(storage::Engine& engine, BytesView prefix);

}  // namespace quorate::node
