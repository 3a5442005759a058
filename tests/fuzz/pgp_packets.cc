// OpenPGP packets as a message, as the contents of one, as a key and as armor. What could go wrong:
// a read outside the input, or data that does not come back from its own encryption.
#include "tests/fuzz/fuzz_target.h"
#include "values/extensions/pgcrypto/armor.h"
#include "values/extensions/pgcrypto/pgp_message.h"

namespace quorate::sql::pgcrypto {
namespace {

constexpr size_t kExpandedBytesMax = 1 << 20;

Bytes fixed_bytes(size_t count) { return Bytes(count, 'r'); }

Bytes message_of(BytesView data, std::string_view options) {
  return encrypt_message(data, true, {"key"}, read_pgp_options(options).value(), fixed_bytes)
      .value();
}

// A message without a check whose decrypted packets are these, so that their reader is reached.
Bytes message_around(BytesView packets) {
  const PgpCipher& cipher = *pgp_cipher(7).value();
  const StringToKey recipe{StringToKey::kSimple};
  const Bytes key = recipe.key("key", cipher.key_bytes).value();
  const Bytes head = cipher.run(true, key, {}, fixed_bytes(cipher.block_bytes + 2)).value();
  return packet_bytes(PacketTag::kPasswordSession, "\4\7" + recipe.bytes()) +
         packet_bytes(PacketTag::kEncrypted,
                      head + cipher.run(true, key, head.substr(2), packets).value());
}

}  // namespace

FUZZ_TARGET(pgp_packets) {
  if (input.size() > 2000) return;
  const PgpOptions usual = read_pgp_options("").value();
  (void)decrypt_message(input, true, {"key"}, usual, kExpandedBytesMax);
  (void)decrypt_message(message_around(input), true, {"key"}, usual, kExpandedBytesMax);
  (void)key_id_in(input);
  (void)read_pgp_options(input);
  if (const Result<PgpKey> key = PgpKey::read_public(input); key.ok())
    (void)key->seal({pgp_cipher(7).value(), fixed_bytes(16)}, fixed_bytes);
  if (const Result<PgpKey> key = PgpKey::read_secret(input, "key"); key.ok())
    (void)decrypt_message(input, true, {.key = &*key}, usual, kExpandedBytesMax);
  (void)dearmored(input);
  (void)headers_of_armor(input);

  CHECK(dearmored(armored(input, {}).value()).value() == input);
  const Bytes own = message_of(
      input, input.size() % 2 == 0 ? "s2k-mode=0, compress-algo=1" : "s2k-mode=1, disable-mdc=1");
  CHECK(decrypt_message(own, true, {"key"}, usual, kExpandedBytesMax).value().data == input);
}

FUZZ_SEEDS(pgp_packets) {
  const Bytes literal = packet_bytes(PacketTag::kLiteral, "t\1nTIMEdata");
  const Bytes rsa = "\4TIME\1\1\7" + fixed_bytes(32) + "s" + Bytes("\0\2\3", 3);
  const Bytes secret = Bytes("\0\2\3\0\0\0\0\0\0", 9);
  return {message_of("data", "s2k-count=1024, sess-key=1, compress-algo=2"),
          message_of("data", "s2k-mode=0, disable-mdc=1, cipher-algo=3des"),
          literal,
          packet_bytes(PacketTag::kCompressed, '\0' + literal),
          packet_bytes(PacketTag::kPublicSubkey, rsa),
          packet_bytes(PacketTag::kSecretSubkey, rsa + '\0' + secret + checksum_of(secret)),
          armored("data", {{"key", "value"}}).value(),
          "cipher-algo=aes256, compress-level = 9"};
}

}  // namespace quorate::sql::pgcrypto
