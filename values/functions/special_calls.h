// Functions that the analyzer calls for a piece of syntax. No name resolves to them.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

// f(..., VARIADIC array) for a function that takes VARIADIC "any"; null if there is none.
const FunctionInfo* spreading_function(const FunctionInfo& f);

// Assignment to subscripts. Arguments: the old value, the subscripts, the new part. A slice has two
// subscripts a dimension, INT32_MIN and INT32_MAX where they are left out.
const FunctionInfo* array_assignment(bool slice);
const FunctionInfo* jsonb_assignment();
// Arguments: the old composite value, the field's position from 0, its new value.
const FunctionInfo* field_assignment();

// XMLPARSE. Arguments: the text, whether it is a DOCUMENT, and PRESERVE WHITESPACE, which has no effect.
const FunctionInfo* xml_parse_function();
// name LIKE text as an index answers it: a pattern without a wildcard is only looked up, so an
// escape character at its end is no error.
const FunctionInfo* indexed_name_like();
inline constexpr Oid kNameLikeFunction = 858;

// rank(...) WITHIN GROUP and its like, or null. Arguments: the n values, the n sort keys, and a
// bytea with a digit for each key: 1 for DESC plus 2 for NULLS FIRST.
const AggregateInfo* hypothetical_aggregate(std::string_view name);

// The parameters of a built-in function that names them; empty for other functions.
struct BuiltinParameter {
  std::string_view name, default_text = {};  // empty: required
};
std::vector<BuiltinParameter> builtin_parameters(std::string_view function);

// Whether the name belongs to a family of PostgreSQL's functions that is missing or incomplete.
bool is_unsupported_function(std::string_view name);

}  // namespace quorate::sql
