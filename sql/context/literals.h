// The literals of a simple query as its plan's parameters.
#pragma once

#include "sql/parse/normalize.h"
#include "values/types/type.h"

namespace quorate::sql {

// What the parameter in a literal's place is declared as; kUnknown for strings.
Type literal_type(const Literal& literal);
// Its value as the parameter's type. Errors are told at the literal's position.
Result<Datum> literal_value(std::string_view sql, const Literal& literal, Type type,
                            const IoContext& io);

}  // namespace quorate::sql
