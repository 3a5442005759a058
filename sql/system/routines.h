// Routines and triggers of users in the system catalogs, and their definitions as SQL.
#pragma once

#include "sql/catalog/language.h"
#include "sql/catalog/routine.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

inline constexpr Oid kTriggerClass = 2620, kUserOperatorClass = 2617, kUserCastClass = 2605,
                     kUserOpclassClass = 2616;

// --- fill_routines.cc ---
// pg_proc, pg_operator, pg_opclass or pg_cast. The first for null.
Oid catalog_of(const RoutinePtr& r);
// `listed_in` 0: all.
std::vector<RoutinePtr> routines_in(const CatalogSnapshot& catalog, Oid database,
                                    Oid listed_in = kProcClass);
void add_user_procedures(const Source& s, Rows* pg_proc);
void add_user_aggregates(const Source& s, Rows* pg_aggregate);
std::span<const SystemRelation> routine_tables();
std::span<const SystemRelation> routine_information_tables();

// --- user_classes.cc ---
void add_user_classes(const Source& s, Rows* pg_opclass);
void add_class_members(const Source& s, Rows* pg_depend);
std::span<const SystemRelation> class_member_tables();

// --- routine_text.cc ---
// "EXECUTE FUNCTION f('a')"
std::string trigger_action(const CatalogView& view, const TriggerDescriptor& t);

}  // namespace quorate::sql::system
