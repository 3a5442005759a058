// The SQL functions of pgcrypto that encrypt, decrypt and armor.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql::pgcrypto {

// Arguments: the data, the key, perhaps an IV, and the cipher.
Result<Datum> raw_cipher(std::span<const Datum> args, std::string_view function);

struct PgpCall {
  bool with_key = false;  // not with a password
  bool text = false;
};
// Arguments: the data, the password or key, perhaps options. To decrypt with a key, its password may
// come before the options. Decrypted text is not checked for its encoding.
Result<Datum> pgp_encrypt(EvalContext& ctx, std::span<const Datum> args, PgpCall call);
Result<Datum> pgp_decrypt(EvalContext& ctx, std::span<const Datum> args, PgpCall call);
Result<Datum> pgp_key_id(EvalContext& ctx, std::span<const Datum> args);

Result<Datum> armor(EvalContext& ctx, std::span<const Datum> args);
Result<Datum> dearmor(EvalContext& ctx, std::span<const Datum> args);
Result<std::unique_ptr<RowGenerator>> armor_headers(EvalContext& ctx, std::span<const Datum> args);

}  // namespace quorate::sql::pgcrypto
