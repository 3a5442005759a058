// LISTEN and NOTIFY in a session: their functions, and their part in its transactions.
#pragma once

#include "sql/services/services.h"
#include "values/functions/registry.h"

namespace quorate::sql::notify {

std::span<const FunctionInfo> functions();

// The session's channels, for a change that belongs to its transaction.
SessionChannels& in_transaction(SessionServices& services);

}  // namespace quorate::sql::notify
