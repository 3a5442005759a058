// Digests and random values, for SHA-2 and the extensions pgcrypto and uuid-ossp.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

// With a key, the HMAC. 22023 for an algorithm that OpenSSL lacks.
Result<Datum> digest_by(BytesView algorithm, BytesView data, const Datum* key = nullptr);
Bytes random_bytes(EvalContext& ctx, size_t count);
// The first 16 bytes, with the bits of the version and variant set.
Datum uuid_of(int version, Bytes b);
Result<Datum> uuid_by_chance(EvalContext& ctx, std::span<const Datum> args);

}  // namespace quorate::sql
