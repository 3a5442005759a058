// quorate.verify() in a session.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

class SessionContext;

// Its findings. `relation`: null for all tables of the database. On a fiber.
Result<std::unique_ptr<RowGenerator>> verify_tables(SessionContext& session, const Datum* relation);

}  // namespace quorate::sql
