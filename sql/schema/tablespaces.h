// The statements on tablespaces, and what puts other objects into one. Each checks the role's rights.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

Status change_tablespace(CatalogWriter& w, DdlContext& c, const ChangeTablespace& s);

// Of a new table: the named one, else its parent's, else that of `default_tablespace`.
Status choose_tablespace(const CatalogData& data, const DdlContext& c, const CreateTable& s,
                         TableDescriptor* t);
// Of a new index of `t`: the named one, else that of `default_tablespace`.
Status choose_tablespace(const CatalogData& data, const DdlContext& c, const std::string& name,
                         const TableDescriptor& t, IndexDescriptor* index);
Status set_tablespace(const CatalogData& data, const DdlContext& c, const SetTablespace& s,
                      TableDescriptor* t);
// An empty name changes nothing.
Status set_tablespace(const CatalogData& data, const DdlContext& c, const std::string& name,
                      DatabaseDescriptor* d);

}  // namespace quorate::sql
