// Objects in words, and operators as regoper and regoperator read and write them.
#pragma once

#include "sql/system/catalog_reader.h"

namespace quorate::sql::system {

// pg_describe_object(): "column b of table t". Empty: there is none.
Result<std::string> describe_object(const CatalogReader& r, Oid catalog, Oid object,
                                    int64_t column);

// `parts` is the name in `text`. With `signature`, the operands' types follow it.
Result<Oid> operator_named(const CatalogView& view, const std::vector<std::string>& parts,
                           std::string_view text, bool signature);
// Empty: there is none.
std::string name_of_operator(const CatalogView& view, Oid oid, bool signature);

}  // namespace quorate::sql::system
