// Dropping objects together with what depends on them.
//
// A new kind of ObjectDescriptor needs only its `depends_on` and description(). A new part of a
// table needs an ObjectPart::Kind, its edges in dependency_graph.cc, and a case in describe_part()
// and remove_part().
#pragma once

#include <string>
#include <vector>

#include "sql/catalog/dependency_graph.h"
#include "sql/schema/schema_change.h"

namespace quorate::sql {

// "table t", "view s.v", "type e": with the schema if the search path does not find it.
std::string describe_object(const CatalogData& data, const DdlContext& c, Oid object);

// Drops schemas, relations and other objects. What else has to go is named in a notice with
// `cascade`, and is 2BP01 without.
Status drop_with_dependents(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& objects,
                            bool cascade);
// The tables and views that would go, or lose a part other than a foreign key: nobody may use them
// meanwhile. Temporary ones that go have no other user.
std::vector<Oid> tables_of_drop(const CatalogData& data, const DdlContext& c,
                                const std::vector<Oid>& objects, bool cascade);

// DROP COLUMN: the same for what depends on the column outside its table.
Status drop_column_dependents(CatalogWriter& w, DdlContext& c, Oid table, ColumnId column,
                              bool cascade);

// DROP CONSTRAINT: the same for views whose GROUP BY relies on the table's primary key.
Status drop_key_dependents(CatalogWriter& w, DdlContext& c, const TableDescriptor& table,
                           bool cascade);

// ALTER COLUMN TYPE: 0A000 if a view, a bound body or a trigger uses the column. As in PostgreSQL,
// also if the type stays the same.
Status check_column_may_be_retyped(const CatalogData& data, const DdlContext& c,
                                   const TableDescriptor& table, const ColumnDescriptor& column);

}  // namespace quorate::sql
