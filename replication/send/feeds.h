// Answers the replication commands and the functions on slots, for the sessions of one reactor.
#pragma once

#include <memory>

#include "replication/send/store_side.h"
#include "sql/context/feeds.h"

namespace quorate::replication {

// `store` outlives it.
std::unique_ptr<sql::Feeds> make_feeds(const StoreSide& store);

}  // namespace quorate::replication
