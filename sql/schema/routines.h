// Changes of routines and triggers.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

// 42501 unless the current role may run the statement.
Status authorize_routine_change(const CatalogData& data, const DdlContext& c,
                                const RoutineStatement& s);
// Tables that nobody may write meanwhile.
std::vector<Oid> tables_of_routine_change(const CatalogData& data, const DdlContext& c,
                                          const RoutineStatement& s);
Status change_routines(CatalogWriter& w, DdlContext& c, const RoutineStatement& s);
bool creates_temporary_routine(const Ddl& ddl);

// --- for ALTER TABLE, which is making `t` ---
Status set_trigger_mode(const CatalogData& data, const DdlContext& c, const SetTriggerMode& s,
                        TableDescriptor* t);
// Removes the triggers that went with a column.
void settle_triggers(const CatalogData& data, TableDescriptor* t);

}  // namespace quorate::sql
