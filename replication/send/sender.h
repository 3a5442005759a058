// START_REPLICATION: streams a slot to the session's client until that ends the copy.
#pragma once

#include "replication/send/command.h"
#include "replication/send/store_side.h"
#include "sql/context/context.h"

namespace quorate::replication {

runtime::Task<Status> stream_slot(sql::SessionContext* session, const StoreSide* store,
                                  SlotHold hold, const Command* command);

}  // namespace quorate::replication
