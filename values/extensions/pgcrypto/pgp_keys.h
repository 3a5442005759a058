// OpenPGP's public and secret keys, for RSA and Elgamal. As in PostgreSQL, the key that counts is the
// one subkey that can encrypt, and signatures are not checked.
#pragma once

#include <optional>

#include "values/extensions/pgcrypto/pgp_packets.h"

namespace quorate::sql::pgcrypto {

struct PgpKey {
  uint64_t algorithm = 0;
  Bytes id;
  std::vector<Bytes> numbers;  // big-endian. RSA: n and e; Elgamal: p, g and y
  Bytes secret;                // RSA: d; Elgamal: x

  static Result<PgpKey> read_public(BytesView packets);
  static Result<PgpKey> read_secret(BytesView packets, std::optional<BytesView> password);

  // To and from the body of a kPublicKeySession packet.
  Result<Bytes> seal(const SessionKey& session, const RandomBytes& random) const;
  Result<SessionKey> unseal(BytesView body) const;
};

// Of a key, or of the key that a message needs: 16 hex digits, "SYMKEY" or "ANYKEY".
Result<std::string> key_id_in(BytesView packets);

}  // namespace quorate::sql::pgcrypto
