// The expressions that descriptors keep as text, as clients are shown them.
#pragma once

#include "sql/catalog/descriptor.h"

namespace quorate::sql {

// An expression as kept in a descriptor (every operator in parentheses), without those that
// precedence makes needless.
std::string pretty_expression(std::string_view sql);

// A key of an index as CREATE INDEX names it, without its options.
std::string index_key_text(const TableDescriptor& table, const IndexColumn& key, bool pretty);

}  // namespace quorate::sql
