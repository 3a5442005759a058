// What the catalogs say of views.
#pragma once

#include "sql/system/catalog_view.h"
#include "sql/system/rows.h"

namespace quorate::sql::system {

inline constexpr Oid kRewriteClass = 2618;

// "NONE", "LOCAL" or "CASCADED"
std::string_view check_option_name(const Relation& r);
// By position; empty if no statement can write to the relation.
std::vector<bool> writable_columns(const Source& s, const Relation& r);
bool is_writable(const Source& s, const Relation& r);

void fill_rewrite(const Source& s, Rows* out);
// The rows of pg_depend for a view's rule.
void add_view_dependencies(const Source& s, const TableDescriptor& t, Rows* out);
// On the indexes that the constants of a view or a body name.
void add_index_dependencies(const Source& s, Oid cls, Oid object, const ViewDefinition& names,
                            Rows* out);

}  // namespace quorate::sql::system
