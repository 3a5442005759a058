// The operators -> and ->> of jsonb, for an evaluator that follows a chain of them in one search.
#pragma once

#include "values/functions/registry.h"
#include "values/types/json/jsonb_directory.h"

namespace quorate::sql {

bool is_jsonb_step(const FunctionInfo& function);
// The item of `part` at `key`, which is a text or an integer. Empty: there is none.
BytesView jsonb_step(const JsonbReader& document, BytesView part, const Datum& key);
// Null where `found` is empty. As text, a string loses its quotes and JSON's null is null.
Result<Datum> json_result(BytesView found, bool as_text);

}  // namespace quorate::sql
