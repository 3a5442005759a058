// OpenPGP messages: a packet with the session key, then the encrypted packets of the data.
#pragma once

#include <map>

#include "values/extensions/pgcrypto/pgp_keys.h"

namespace quorate::sql::pgcrypto {

// pgcrypto's options by their names, such as "cipher-algo". Algorithms have OpenPGP's numbers.
using PgpOptions = std::map<std::string, int, std::less<>>;
// "name=value, ...". The result has a value for each option that has a default.
Result<PgpOptions> read_pgp_options(std::string_view text);

// A message is for a password or for a key.
struct Recipient {
  BytesView password = {};
  const PgpKey* key = nullptr;
};

Result<Bytes> encrypt_message(BytesView data, bool is_text, Recipient recipient,
                              const PgpOptions& options, const RandomBytes& random);

struct Decrypted {
  Bytes data;
  PgpOptions found;  // with which options the message was made
};
// Compressed data may grow to `bytes_max`.
Result<Decrypted> decrypt_message(BytesView message, bool as_text, Recipient recipient,
                                  const PgpOptions& options, size_t bytes_max);

}  // namespace quorate::sql::pgcrypto
