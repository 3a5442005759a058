// Stored queries as a reader is shown them: in PostgreSQL's normal form, or where there is none, as
// they were written, with today's names.
#pragma once

#include "sql/system/catalog_view.h"

namespace quorate::sql::system {

// pg_get_viewdef(); null for what is not a view of a user.
Datum view_definition(const CatalogView& catalog, const Relation& r, Style style = Style::kPlain,
                      int wrap_column = 0);
// With its RETURN or BEGIN ATOMIC.
std::string standard_body(const CatalogView& catalog, const RoutineDescriptor& r);

// These two give null if the policy lacks the condition.
Datum policy_condition(const CatalogView& catalog, const TableDescriptor& table,
                       const std::optional<ViewDefinition>& condition, Style style = Style::kPlain);
// What pg_policy has in its place, for pg_get_expr() to find it by.
Datum condition_handle(const PolicyDescriptor& policy,
                       const std::optional<ViewDefinition>& condition);
inline constexpr std::string_view kConditionHandle = "{POLICY ";

}  // namespace quorate::sql::system
