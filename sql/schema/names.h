// Names that PostgreSQL chooses, and where the names of a DDL statement lead.
#pragma once

#include "sql/catalog/types.h"
#include "sql/schema/schema_change.h"

namespace quorate::sql {

// name1_name2_label, each part cut so that the whole has at most 63 bytes.
std::string make_object_name(std::string_view name1, std::string_view name2,
                             std::string_view label);
// The first of these that is free in the schema: a number is added to the label.
std::string choose_relation_name(const CatalogData& data, Oid schema, std::string_view table,
                                 std::string_view columns, std::string_view label);
// The same for an index of `table`. That of a constraint also avoids the schema's constraints.
std::string choose_index_name(const TableDescriptor& table, const CatalogData& data,
                              std::string_view columns, std::string_view label, bool constraint);
// The same among the schema's constraints, for one without an index.
std::string choose_constraint_name(const TableDescriptor& table, const CatalogData& data,
                                   std::string_view columns, std::string_view label);
std::string choose_check_name(const TypeDescriptor& domain, const CatalogData& data);
bool constraint_exists(const TableDescriptor& table, std::string_view name);
// The statement may have added indexes to `t` or dropped some, which the catalog does not show yet.
bool index_name_taken(const CatalogData& data, const TableDescriptor& t, const std::string& name);

// Where a new object goes: 3F000 where there is no such schema, or none to create in.
Result<const SchemaDescriptor*> creation_schema(const CatalogData& data, const DdlContext& context,
                                                const ObjectName& name);
// By the search path; null where there is none.
TablePtr lookup_table(const CatalogData& data, const DdlContext& context, const ObjectName& name);
SequencePtr lookup_sequence(const CatalogData& data, const DdlContext& context,
                            const ObjectName& name);
TablePtr lookup_index(const CatalogData& data, const DdlContext& context, const ObjectName& name,
                      size_t* position);
// 42P01 `relation "x" does not exist`; 42809 for a view.
Result<TablePtr> require_table(const CatalogData& data, const DdlContext& context,
                               const ObjectName& name);
// For the name of an index: a column that comes again gets a number.
void add_distinct_name(const std::string& name, std::vector<std::string>* names);
std::string display_name(const ObjectName& name);
// 42P01, or with IF EXISTS the notice that nothing is done.
Status no_relation(DdlContext* context, const ObjectName& name, bool if_exists);

Status ddl_error(SqlState state, std::string message, int32_t position = 0);
// What the analysis saw is no longer so. Not kAborted: running the same step again would not help.
Status changed_since_analysis();
void notice(DdlContext* context, std::string message, SqlState state = sqlstate::kSuccess);

}  // namespace quorate::sql
