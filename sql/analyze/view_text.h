// The text of a view's query: cut out of CREATE VIEW, and shown with today's names. So is the
// bound body of a routine.
#pragma once

#include <functional>
#include <string>

#include "sql/catalog/routine.h"
#include "sql/parse/parse.h"
#include "values/types/io_context.h"

namespace quorate::sql {

std::string view_query_text(const ParsedStatement& create_view);

// A relation's name for the reader's search path, or with its schema; empty if there is none.
using RelationNamer = std::function<std::string(Oid relation, bool qualified)>;

// A query that makes the same view in the present catalog. It is the text as written, with each *
// spelled out, and with aliases for what has been renamed.
std::string shown_view_query(const TableDescriptor& view, const CatalogSnapshot& catalog,
                             const RelationNamer& name_of, const CatalogNames& objects);
// The same for RoutineDescriptor::body, if it is bound.
std::string shown_routine_body(const RoutineDescriptor& routine, const CatalogSnapshot& catalog,
                               const RelationNamer& name_of, const CatalogNames& objects);

}  // namespace quorate::sql
