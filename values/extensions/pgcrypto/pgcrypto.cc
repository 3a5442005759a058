// pgcrypto: digests, password hashes, random bytes and encryption.
#include <crypt.h>

#include "base/work_meter.h"
#include "values/extensions/available.h"
#include "values/extensions/pgcrypto/encryption.h"
#include "values/functions/bytes/crypto.h"
#include "values/functions/text/raw_text.h"
#include "values/types/scan.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace pgcrypto {
namespace {

using Args = std::span<const Datum>;

Result<Datum> named_digest(EvalContext&, Args a) {
  return digest_by(a.back().as_bytes(), a[0].as_bytes(), a.size() == 3 ? &a[1] : nullptr);
}

Result<Datum> gen_random_bytes(EvalContext& ctx, Args a) {
  if (a[0].as_int() < 1 || a[0].as_int() > 1024)
    return invalid_argument("Length not in range", sqlstate::kExternalRoutineInvocationException);
  return Datum::of_bytes(random_bytes(ctx, static_cast<size_t>(a[0].as_int())));
}

Result<Datum> gen_salt(EvalContext& ctx, Args a) {
  struct Method {
    const char *name, *prefix;
    int64_t usual, least, most;
  };
  static constexpr Method kMethods[] = {{"des", "", 25, 25, 25},
                                        {"md5", "$1$", 1000, 1000, 1000},
                                        {"xdes", "_", 725, 1, 0xffffff},
                                        {"bf", "$2a$", 6, 4, 31}};
  for (const Method& m : kMethods) {
    if (!equals_ignoring_case(a[0].as_bytes(), m.name)) continue;
    const int64_t rounds = a.size() > 1 && a[1].as_int() != 0 ? a[1].as_int() : m.usual;
    const Bytes random = random_bytes(ctx, 16);
    char out[CRYPT_GENSALT_OUTPUT_SIZE];
    if (rounds < m.least || rounds > m.most ||
        crypt_gensalt_rn(m.prefix, static_cast<uint64_t>(m.least == m.most ? 0 : rounds),
                         random.data(), 16, out, sizeof out) == nullptr)
      return invalid_argument("gen_salt: Incorrect number of rounds");
    return Datum::of_bytes(out);
  }
  return invalid_argument("gen_salt: Unknown salt algorithm");
}

Result<Datum> hash_password(EvalContext&, Args a) {
  const std::string salt(a[1].as_bytes());
  const bool blowfish = salt.starts_with("$2a$") || salt.starts_with("$2x$");
  const std::string password(a[0].as_bytes().substr(0, blowfish ? 72 : BytesView::npos));
  // A call goes on to its end when its statement is cancelled, so it may take about a second.
  if ((blowfish && salt.substr(4, 2) > "14" && salt.substr(4, 2) <= "31") ||
      (salt.size() > 8 && salt[0] == '_' && salt[4] > 'D'))
    return resource_exhausted("crypt() with this many rounds takes too long",
                              sqlstate::kProgramLimitExceeded);
  if (password.size() >= CRYPT_MAX_PASSPHRASE_SIZE)
    return resource_exhausted("password is too long for crypt()", sqlstate::kProgramLimitExceeded);
  if (!blowfish && !salt.starts_with("$1$") && salt.starts_with('$'))
    return invalid_argument("invalid salt");
  return apart([password, salt]() -> Result<Datum> {
    const auto state = std::make_unique<crypt_data>();
    const char* hash = crypt_rn(password.c_str(), salt.c_str(), state.get(), sizeof *state);
    if (hash == nullptr) return invalid_argument("invalid salt");
    return Datum::of_bytes(hash);
  });
}

Result<Datum> encipher(EvalContext&, Args a) {
  return raw_cipher(a, a.size() == 4 ? "encrypt_iv" : "encrypt");
}

Result<Datum> decipher(EvalContext&, Args a) {
  return raw_cipher(a, a.size() == 4 ? "decrypt_iv" : "decrypt");
}

constexpr bool kByPassword = false, kByKey = true, kOfBytes = false, kOfText = true;

template <bool kWithKey, bool kText>
Result<Datum> seal(EvalContext& ctx, Args a) {
  return pgp_encrypt(ctx, a, {kWithKey, kText});
}

template <bool kWithKey, bool kText>
Result<Datum> unseal(EvalContext& ctx, Args a) {
  return pgp_decrypt(ctx, a, {kWithKey, kText});
}

template <bool kWithKey>
Result<Datum> unseal_utf8(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(Datum text, pgp_decrypt(ctx, a, {kWithKey, kOfText}));
  RETURN_IF_ERROR(check_utf8(text.as_bytes()));
  return text;
}

constexpr OutColumn kHeaderColumns[] = {{"key", oid::kText}, {"value", oid::kText}};

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    {13700, "digest", 17, {25, 25}, Volatility::kImmutable, true, named_digest},
    {13701, "digest", 17, {17, 25}, Volatility::kImmutable, true, named_digest},
    {13702, "hmac", 17, {25, 25, 25}, Volatility::kImmutable, true, named_digest},
    {13703, "hmac", 17, {17, 17, 25}, Volatility::kImmutable, true, named_digest},
    {13704, "crypt", 25, {25, 25}, Volatility::kImmutable, true, hash_password},
    {13705, "gen_salt", 25, {25}, Volatility::kVolatile, true, gen_salt},
    {13706, "gen_salt", 25, {25, 23}, Volatility::kVolatile, true, gen_salt},
    {13707, "gen_random_bytes", 17, {23}, Volatility::kVolatile, true, gen_random_bytes},
    {13708, "gen_random_uuid", 2950, {}, Volatility::kVolatile, true, uuid_by_chance},
    {13709, "encrypt", 17, {17, 17, 25}, Volatility::kImmutable, true, encipher},
    {13710, "decrypt", 17, {17, 17, 25}, Volatility::kImmutable, true, decipher},
    {13711, "encrypt_iv", 17, {17, 17, 17, 25}, Volatility::kImmutable, true, encipher},
    {13712, "decrypt_iv", 17, {17, 17, 17, 25}, Volatility::kImmutable, true, decipher},
    {13713, "pgp_sym_encrypt", 17, {25, 25}, Volatility::kVolatile, true, seal<kByPassword, kOfText>},
    {13714, "pgp_sym_encrypt", 17, {25, 25, 25}, Volatility::kVolatile, true, seal<kByPassword, kOfText>},
    {13715, "pgp_sym_encrypt_bytea", 17, {17, 25}, Volatility::kVolatile, true, seal<kByPassword, kOfBytes>},
    {13716, "pgp_sym_encrypt_bytea", 17, {17, 25, 25}, Volatility::kVolatile, true, seal<kByPassword, kOfBytes>},
    {13717, "pgp_sym_decrypt", 25, {17, 25}, Volatility::kImmutable, true, unseal_utf8<kByPassword>},
    {13718, "pgp_sym_decrypt", 25, {17, 25, 25}, Volatility::kImmutable, true, unseal_utf8<kByPassword>},
    {13719, "pgp_sym_decrypt_bytea", 17, {17, 25}, Volatility::kImmutable, true, unseal<kByPassword, kOfBytes>},
    {13720, "pgp_sym_decrypt_bytea", 17, {17, 25, 25}, Volatility::kImmutable, true, unseal<kByPassword, kOfBytes>},
    {13721, "pgp_pub_encrypt", 17, {25, 17}, Volatility::kVolatile, true, seal<kByKey, kOfText>},
    {13722, "pgp_pub_encrypt", 17, {25, 17, 25}, Volatility::kVolatile, true, seal<kByKey, kOfText>},
    {13723, "pgp_pub_encrypt_bytea", 17, {17, 17}, Volatility::kVolatile, true, seal<kByKey, kOfBytes>},
    {13724, "pgp_pub_encrypt_bytea", 17, {17, 17, 25}, Volatility::kVolatile, true, seal<kByKey, kOfBytes>},
    {13725, "pgp_pub_decrypt", 25, {17, 17}, Volatility::kImmutable, true, unseal_utf8<kByKey>},
    {13726, "pgp_pub_decrypt", 25, {17, 17, 25}, Volatility::kImmutable, true, unseal_utf8<kByKey>},
    {13727, "pgp_pub_decrypt", 25, {17, 17, 25, 25}, Volatility::kImmutable, true, unseal_utf8<kByKey>},
    {13728, "pgp_pub_decrypt_bytea", 17, {17, 17}, Volatility::kImmutable, true, unseal<kByKey, kOfBytes>},
    {13729, "pgp_pub_decrypt_bytea", 17, {17, 17, 25}, Volatility::kImmutable, true, unseal<kByKey, kOfBytes>},
    {13730, "pgp_pub_decrypt_bytea", 17, {17, 17, 25, 25}, Volatility::kImmutable, true, unseal<kByKey, kOfBytes>},
    {13731, "pgp_key_id", 25, {17}, Volatility::kImmutable, true, pgp_key_id},
    {13732, "armor", 25, {17}, Volatility::kImmutable, true, armor},
    {13733, "armor", 25, {17, 1009, 1009}, Volatility::kImmutable, true, armor},
    {13734, "dearmor", 17, {25}, Volatility::kImmutable, true, dearmor},
    {13735, "pgp_armor_headers", 2249, {25}, Volatility::kImmutable, true, nullptr, armor_headers, 0, false, 0, kHeaderColumns},
};

// Those that take data or a password as text.
constexpr FunctionInfo kRawTextVariants[] = {
    with_raw_text<13700>(), with_raw_text<13702>(), with_raw_text<13704>(),
    with_raw_text<13713>(), with_raw_text<13714>(), with_raw_text<13715>(), with_raw_text<13716>(),
    with_raw_text<13717, unseal<kByPassword, kOfText>>(), with_raw_text<13718, unseal<kByPassword, kOfText>>(),
    with_raw_text<13719>(), with_raw_text<13720>(), with_raw_text<13721>(), with_raw_text<13722>(),
    with_raw_text<13725, unseal<kByKey, kOfText>>(), with_raw_text<13726, unseal<kByKey, kOfText>>(),
    with_raw_text<13727, unseal<kByKey, kOfText>>(), with_raw_text<13729>(), with_raw_text<13730>(),
};
// clang-format on

}  // namespace
}  // namespace pgcrypto

ExtensionInfo pgcrypto_extension() {
  return {.name = "pgcrypto",
          .version = "1.3",
          .comment = "cryptographic functions",
          .first_oid = 13700,
          .last_oid = 13749,
          .functions = pgcrypto::kFunctions,
          .raw_text_functions = pgcrypto::kRawTextVariants};
}

}  // namespace quorate::sql
