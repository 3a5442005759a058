// MD5 and base64 from OpenSSL, with PostgreSQL's line breaks and errors.
#pragma once

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::sql {

Result<Bytes> md5_digest(BytesView v);     // 16 bytes; fails if OpenSSL is configured without MD5
Bytes base64_encode(BytesView v);          // in lines of 76 characters
Result<Bytes> base64_decode(BytesView v);  // skips spaces, tabs and line breaks

}  // namespace quorate::sql
