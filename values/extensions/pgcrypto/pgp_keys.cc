#include "values/extensions/pgcrypto/pgp_keys.h"

#include <openssl/bn.h>
#include <openssl/err.h>

#include <bit>

#include "base/work_meter.h"
#include "values/types/text/letters.h"

namespace quorate::sql::pgcrypto {
namespace {

constexpr uint64_t kRsa = 1, kRsaToEncrypt = 2, kRsaToSign = 3, kElgamal = 16, kDsa = 17;
// A power cannot be interrupted. With numbers of this size it takes about a second.
constexpr size_t kNumberBitsMax = 8192;
constexpr size_t kKeyIdBytes = 8;

Status wrong_key() { return failure("Wrong key"); }
Status no_usable_key() { return failure("No encryption key found"); }
Status several_keys() { return failure("Several keys given - pgcrypto does not handle keyring"); }
Status unknown_algorithm() { return failure("Unknown public-key encryption algorithm"); }

bool can_encrypt(uint64_t algorithm) {
  return algorithm == kRsa || algorithm == kRsaToEncrypt || algorithm == kElgamal;
}

bool is_remark(PacketTag tag) {
  using enum PacketTag;
  return tag == kSignature || tag == kMarker || tag == kTrust || tag == kUserId ||
         tag == kUserAttribute || tag == kPrivate;
}

Bytes take_integer(WireReader& in) { return Bytes(in.bytes((in.number(2) + 7) / 8)); }

// `number` has no leading zeros.
Bytes integer_bytes(BytesView number) {
  const auto unused = number.empty() ? 0 : std::countl_zero(static_cast<uint8_t>(number[0]));
  return big_endian(8 * number.size() - static_cast<size_t>(unused), 2).append(number);
}

// factor * base ^ exponent modulo an odd number. With `inverted`, the power divides the factor.
Result<Bytes> scaled_power(Bytes factor, Bytes base, Bytes exponent, Bytes modulus,
                           bool inverted = false) {
  if (std::max({factor.size(), base.size(), exponent.size(), modulus.size()}) > kNumberBitsMax / 8)
    return resource_exhausted("a key of more than 8192 bits takes too long");
  return apart([=]() -> Result<Bytes> {
    const std::unique_ptr<BN_CTX, void (*)(BN_CTX*)> owner(BN_CTX_secure_new(), BN_CTX_free);
    BN_CTX* const context = owner.get();
    if (context == nullptr) return failure("Math operation failed");
    BN_CTX_start(context);
    const auto number = [context](BytesView bytes) {
      BIGNUM* const n = BN_CTX_get(context);
      return n == nullptr ? n
                          : BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()),
                                      static_cast<int>(bytes.size()), n);
    };
    BIGNUM *const f = number(factor), *const b = number(base), *const e = number(exponent),
                  *const m = number(modulus), *const r = number("");
    const bool ok = f && b && e && m && r &&
                    BN_mod_exp_mont_consttime(r, b, e, m, context, nullptr) == 1 &&
                    (!inverted || BN_mod_inverse(r, r, m, context) != nullptr) &&
                    BN_mod_mul(r, r, f, m, context) == 1;
    Bytes out(ok ? static_cast<size_t>(BN_num_bytes(r)) : 0, '\0');
    if (ok) BN_bn2bin(r, reinterpret_cast<unsigned char*>(out.data()));
    BN_CTX_end(context);
    ERR_clear_error();
    if (!ok) return failure("Math operation failed");
    return out;
  });
}

Result<PgpKey> take_public_part(WireReader& in) {
  const BytesView start = in.rest;
  if (in.number(1) != 4) return failure("Only V4 key packets are supported");
  in.bytes(4);  // when it was made
  PgpKey out;
  out.algorithm = in.number(1);
  const bool rsa = out.algorithm >= kRsa && out.algorithm <= kRsaToSign;
  if (!rsa && out.algorithm != kElgamal && out.algorithm != kDsa) return unknown_algorithm();
  out.numbers.resize(rsa ? 2 : out.algorithm == kElgamal ? 3 : 4);
  for (Bytes& number : out.numbers) number = take_integer(in);
  if (in.overrun) return corrupt("a key ends early");
  const BytesView read = start.substr(0, start.size() - in.rest.size());
  ASSIGN_OR_RETURN(const Bytes fingerprint,
                   sha1_of(("\x99" + big_endian(read.size() & 0xffff, 2)).append(read)));
  out.id = fingerprint.substr(fingerprint.size() - kKeyIdBytes);
  return out;
}

Status take_secret_part(WireReader& in, std::optional<BytesView> password, PgpKey* key) {
  constexpr uint64_t kClear = 0, kWithDigest = 254, kWithChecksum = 255;
  const uint64_t protection = in.number(1);
  Bytes clear(in.rest);
  if (protection == kWithDigest || protection == kWithChecksum) {
    if (!password) return failure("Need password for secret key");
    ASSIGN_OR_RETURN(const PgpCipher* cipher, pgp_cipher(static_cast<int64_t>(in.number(1))));
    ASSIGN_OR_RETURN(const StringToKey recipe, StringToKey::take(in));
    ASSIGN_OR_RETURN(const Bytes unlocking, recipe.key(*password, cipher->key_bytes));
    const BytesView iv = in.bytes(cipher->block_bytes);
    ASSIGN_OR_RETURN(clear, cipher->run(false, unlocking, iv, in.rest));
  } else if (protection != kClear) {
    return failure("Corrupt key packet");
  }
  WireReader secret{clear};
  key->secret = take_integer(secret);
  for (int unused = key->algorithm <= kRsaToSign ? 3 : 0; unused > 0; --unused)
    take_integer(secret);
  const BytesView numbers = BytesView(clear).substr(0, clear.size() - secret.rest.size());
  ASSIGN_OR_RETURN(const Bytes digest, sha1_of(numbers));
  const Bytes expected = protection == kWithDigest ? digest : checksum_of(numbers);
  const BytesView check = secret.bytes(expected.size());
  if (in.overrun || secret.overrun) return corrupt("a secret key ends early");
  return check == expected && secret.rest.empty() ? Status() : failure("Corrupt key packet");
}

Result<PgpKey> read_subkey(BytesView packets, bool secret, std::optional<BytesView> password) {
  using enum PacketTag;
  std::optional<PgpKey> found;
  bool has_main_key = false;
  for (WireReader in{packets}; !in.rest.empty();) {
    ASSIGN_OR_RETURN(const Packet packet, take_packet(in));
    if (packet.tag == kPublicKey || packet.tag == kSecretKey) {
      if (std::exchange(has_main_key, true)) return several_keys();
    } else if (packet.tag == (secret ? kSecretSubkey : kPublicSubkey)) {
      WireReader body{packet.body};
      ASSIGN_OR_RETURN(PgpKey key, take_public_part(body));
      if (!can_encrypt(key.algorithm)) continue;
      if (found) return failure("Several subkeys not supported");
      if (secret) RETURN_IF_ERROR(take_secret_part(body, password, &key));
      found = std::move(key);
    } else if (packet.tag == kSecretSubkey || packet.tag == kPublicSubkey) {
      return failure(secret ? "Cannot decrypt with public key"
                            : "Refusing to encrypt with secret key");
    } else if (!is_remark(packet.tag)) {
      return failure("Unexpected packet in key data");
    }
  }
  if (!found) return no_usable_key();
  return std::move(*found);
}

}  // namespace

Result<PgpKey> PgpKey::read_public(BytesView packets) { return read_subkey(packets, false, {}); }

Result<PgpKey> PgpKey::read_secret(BytesView packets, std::optional<BytesView> password) {
  return read_subkey(packets, true, password);
}

// The padding is EME-PKCS1-v1_5: 2, at least eight random bytes that are not zero, and 0.
Result<Bytes> PgpKey::seal(const SessionKey& session, const RandomBytes& random) const {
  const Bytes& modulus = numbers[0];
  if (algorithm == kElgamal && modulus.size() < 1024 / 8)
    return failure("Elgamal keys must be at least 1024 bits long");
  const Bytes content =
      static_cast<char>(session.cipher->code) + session.key + checksum_of(session.key);
  if (modulus.size() < content.size() + 11) return failure("Session key too big");
  Bytes padded = "\2";
  while (padded.size() + content.size() + 2 < modulus.size())
    if (const Bytes byte = random(1); byte[0] != '\0') padded += byte;
  padded += '\0' + content;
  const Bytes head = "\3" + id + big_endian(algorithm, 1);
  if (algorithm != kElgamal) {
    ASSIGN_OR_RETURN(const Bytes sealed, scaled_power("\1", padded, numbers[1], modulus));
    return head + integer_bytes(sealed);
  }
  const Bytes exponent = random(modulus.size() - 1);
  ASSIGN_OR_RETURN(const Bytes hint, scaled_power("\1", numbers[1], exponent, modulus));
  ASSIGN_OR_RETURN(const Bytes sealed, scaled_power(padded, numbers[2], exponent, modulus));
  return head + integer_bytes(hint) + integer_bytes(sealed);
}

Result<SessionKey> PgpKey::unseal(BytesView body) const {
  WireReader in{body};
  if (in.number(1) != 3) return corrupt("unknown version of a session key");
  const BytesView wanted = in.bytes(kKeyIdBytes);
  if (wanted != id && from_big_endian(wanted) != 0) return wrong_key();
  const uint64_t used = in.number(1);
  if (!can_encrypt(used)) return unknown_algorithm();
  const bool elgamal = used == kElgamal;
  if (elgamal != (algorithm == kElgamal)) return wrong_key();
  const Bytes base = take_integer(in), factor = elgamal ? take_integer(in) : "\1";
  if (in.overrun || !in.rest.empty()) return corrupt("a session key has the wrong size");
  ASSIGN_OR_RETURN(const Bytes padded, scaled_power(factor, base, secret, numbers[0], elgamal));
  const size_t zero = padded.find('\0');
  if (zero == padded.npos || zero < 9 || padded[0] != 2 || padded.size() < zero + 4)
    return wrong_key();
  SessionKey out{nullptr, padded.substr(zero + 2, padded.size() - zero - 4)};
  if (!padded.ends_with(checksum_of(out.key))) return wrong_key();
  if (out.key.size() > 32) return failure("Session key too big");
  ASSIGN_OR_RETURN(out.cipher, pgp_cipher(padded[zero + 1]));
  if (out.key.size() != out.cipher->key_bytes) return corrupt("a session key has the wrong size");
  return out;
}

Result<std::string> key_id_in(BytesView packets) {
  using enum PacketTag;
  std::vector<Bytes> ids;
  bool has_main_key = false, has_password = false;
  for (WireReader in{packets}; !in.rest.empty() && ids.size() < 2;) {
    ASSIGN_OR_RETURN(const Packet packet, take_packet(in));
    WireReader body{packet.body};
    if (packet.tag == kEncrypted || packet.tag == kEncryptedWithCheck) break;
    if (packet.tag == kPublicKey || packet.tag == kSecretKey) {
      if (std::exchange(has_main_key, true)) return several_keys();
    } else if (packet.tag == kPublicSubkey || packet.tag == kSecretSubkey) {
      ASSIGN_OR_RETURN(const PgpKey key, take_public_part(body));
      if (can_encrypt(key.algorithm)) ids.push_back(key.id);
    } else if (packet.tag == kPublicKeySession && body.number(1) == 3 &&
               body.rest.size() >= kKeyIdBytes) {
      ids.emplace_back(body.bytes(kKeyIdBytes));
    } else if (packet.tag == kPasswordSession) {
      has_password = true;
    } else if (!is_remark(packet.tag)) {
      return corrupt("unexpected packet");
    }
  }
  if (ids.size() > 1) return several_keys();
  if (ids.empty() && !has_password) return no_usable_key();
  if (ids.empty()) return std::string("SYMKEY");
  return from_big_endian(ids[0]) == 0 ? "ANYKEY" : upper_text(to_hex(ids[0]));
}

}  // namespace quorate::sql::pgcrypto
