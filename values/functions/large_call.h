// Calls with megabytes of arguments. Even one pass over them takes too long for a reactor, so they
// run apart (base/work_meter.h), on copies. That needs a function that asks nothing of the session
// and types that need no catalog; other calls run in place and count their work.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

// Of all arguments together. A loop that does not count may take 40 ns a byte below it.
inline constexpr size_t kLargeCallBytes = 2u << 20;

inline size_t size_of(const Datum& v) { return v.byte_size(); }

Result<Datum> large_call(const FunctionInfo& function, const std::vector<Type>& types, Type result,
                         EvalContext& context, std::span<const Datum> args);
Result<Datum> large_cast(CastFn cast, const IoContext& io, Type source, Type target,
                         bool is_explicit, const Datum& v);

}  // namespace quorate::sql
