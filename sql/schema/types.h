// Changes of user-defined types, and the rules for what holds their values.
#pragma once

#include "sql/catalog/types.h"
#include "sql/schema/changes.h"

namespace quorate::sql {

// --- types.cc ---
Status create_type(CatalogWriter& w, DdlContext& c, const CreateType& s);
// With its multirange and the constructors of both (range_types.cc). `t` has its name and `created`.
Status create_range_type(CatalogWriter& w, DdlContext& c, const RangeDefinition& s,
                         TypeDescriptor t);
// The jobs prove that stored values keep a new constraint of a domain.
Result<Change> alter_type(CatalogWriter& w, DdlContext& c, const AlterType& s);
// 42710. Tables and views have a type of their name too.
Status check_type_name_free(const CatalogData& data, Oid schema, const std::string& name);

// --- type_users.cc ---
// The tables that those jobs read.
std::vector<Oid> tables_to_prove(const CatalogData& data, const AlterType& s);
// `check` null: NOT NULL.
Result<Change> prove_domain(CatalogWriter& w, DdlContext& c, const TypeDescriptor& domain,
                            const CheckDescriptor* check);
// Whether `container` may hold a `member`: it exists, and makes no cycle or too deep a nesting.
Status check_member_type(const CatalogData& data, Oid container, Oid member);
// 0A000 if stored values or expressions need the row type as the catalog has it.
Status check_row_type_change(const CatalogData& data, Oid database, const TableDescriptor& changed);

}  // namespace quorate::sql
