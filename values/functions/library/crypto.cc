// SHA-2, and the extensions pgcrypto and uuid-ossp.
#include <crypt.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/library/extensions.h"
#include "values/types/letters.h"
#include "values/types/scan.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

// With a key, the HMAC.
Result<Datum> digest_by(BytesView algorithm, BytesView data, const Datum* key = nullptr) {
  const EVP_MD* md = EVP_get_digestbyname(lower_text(algorithm).c_str());
  const auto* bytes = reinterpret_cast<const unsigned char*>(data.data());
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (md == nullptr ||
      (key == nullptr ? EVP_Digest(bytes, data.size(), out, &size, md, nullptr) != 1
                      : HMAC(md, key->as_bytes().data(), static_cast<int>(key->as_bytes().size()),
                             bytes, data.size(), out, &size) == nullptr))
    return invalid_argument(fmt::format("Cannot use \"{}\": No such hash algorithm", algorithm));
  return Datum::of_bytes({reinterpret_cast<const char*>(out), size});
}
template <int kBits>
Result<Datum> sha2(EvalContext&, Args a) {
  return digest_by(fmt::format("sha{}", kBits), a[0].as_bytes());
}
Result<Datum> named_digest(EvalContext&, Args a) {
  return digest_by(a.back().as_bytes(), a[0].as_bytes(), a.size() == 3 ? &a[1] : nullptr);
}

Bytes random_bytes(EvalContext& ctx, size_t count) {
  Bytes out;
  while (out.size() < count) {
    const uint64_t v = ctx.session->random_u64();
    out.append(reinterpret_cast<const char*>(&v), sizeof v);
  }
  return out.substr(0, count);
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

Datum uuid_of(int version, Bytes b) {
  b[6] = static_cast<char>((b[6] & 0x0f) | version << 4);
  b[8] = static_cast<char>((b[8] & 0x3f) | 0x80);
  return Datum::of_bytes(BytesView(b).substr(0, 16));
}
Result<Datum> uuid_by_chance(EvalContext& ctx, Args) { return uuid_of(4, random_bytes(ctx, 16)); }
// The node is a random multicast address.
Result<Datum> uuid_by_time(EvalContext& ctx, Args) {
  constexpr int64_t kTicksTo2000 = 131'659'776'000'000'000;  // of 100 ns, from 1582-10-15
  const int64_t ticks = kTicksTo2000 + ctx.session->clock_micros() * 10;
  Bytes b;
  for (const int byte : {3, 2, 1, 0, 5, 4, 7, 6}) b.push_back(static_cast<char>(ticks >> byte * 8));
  b += random_bytes(ctx, 8);
  b[10] |= 3;
  return uuid_of(1, b);
}
template <int kVersion>
Result<Datum> uuid_by_name(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Datum d, digest_by(kVersion == 3 ? "md5" : "sha1",
                                            Bytes(a[0].as_bytes()).append(a[1].as_bytes())));
  return uuid_of(kVersion, Bytes(d.as_bytes()));
}
Result<Datum> uuid_nil(EvalContext&, Args) { return Datum::of_bytes(Bytes(16, '\0')); }
template <int kNumber>
Result<Datum> uuid_namespace(EvalContext& ctx, Args) {
  return input_text(Type{oid::kUuid}, fmt::format("6ba7b81{}-9dad-11d1-80b4-00c04fd430c8", kNumber),
                    ctx.io);
}

// clang-format off
constexpr FunctionInfo kPgcrypto[] = {
    {13700, "public.digest", 17, {25, 25}, Volatility::kImmutable, true, named_digest},
    {13701, "public.digest", 17, {17, 25}, Volatility::kImmutable, true, named_digest},
    {13702, "public.hmac", 17, {25, 25, 25}, Volatility::kImmutable, true, named_digest},
    {13703, "public.hmac", 17, {17, 17, 25}, Volatility::kImmutable, true, named_digest},
    {13704, "public.crypt", 25, {25, 25}, Volatility::kImmutable, true, hash_password},
    {13705, "public.gen_salt", 25, {25}, Volatility::kVolatile, true, gen_salt},
    {13706, "public.gen_salt", 25, {25, 23}, Volatility::kVolatile, true, gen_salt},
    {13707, "public.gen_random_bytes", 17, {23}, Volatility::kVolatile, true, gen_random_bytes},
    {13708, "public.gen_random_uuid", 2950, {}, Volatility::kVolatile, true, uuid_by_chance},
};
constexpr FunctionInfo kUuidOssp[] = {
    {13750, "public.uuid_nil", 2950, {}, Volatility::kImmutable, true, uuid_nil},
    {13751, "public.uuid_ns_dns", 2950, {}, Volatility::kImmutable, true, uuid_namespace<0>},
    {13752, "public.uuid_ns_url", 2950, {}, Volatility::kImmutable, true, uuid_namespace<1>},
    {13753, "public.uuid_ns_oid", 2950, {}, Volatility::kImmutable, true, uuid_namespace<2>},
    {13754, "public.uuid_ns_x500", 2950, {}, Volatility::kImmutable, true, uuid_namespace<4>},
    {13755, "public.uuid_generate_v1", 2950, {}, Volatility::kVolatile, true, uuid_by_time},
    {13756, "public.uuid_generate_v1mc", 2950, {}, Volatility::kVolatile, true, uuid_by_time},
    {13757, "public.uuid_generate_v3", 2950, {2950, 25}, Volatility::kImmutable, true, uuid_by_name<3>},
    {13758, "public.uuid_generate_v4", 2950, {}, Volatility::kVolatile, true, uuid_by_chance},
    {13759, "public.uuid_generate_v5", 2950, {2950, 25}, Volatility::kImmutable, true, uuid_by_name<5>},
};
// The views and the function are built in. The extension adds their names to its schema.
Result<Datum> reset_statements(EvalContext& ctx, std::span<const Datum> a) { return find_function(13790)->fn(ctx, a); }
constexpr FunctionInfo kStatStatements[] = {
    {13791, "public.pg_stat_statements_reset", 2278, {26, 26, 20}, Volatility::kVolatile, true, reset_statements, nullptr, 0, false, 3, {}, true},
};
// clang-format on
constexpr ExtensionInfo kExtensions[] = {
    {"pg_stat_statements", "1.10",
     "track planning and execution statistics of all SQL statements executed", kStatStatements},
    {"pgcrypto", "1.3", "cryptographic functions", kPgcrypto},
    {"plpgsql", "1.0", "PL/pgSQL procedural language", {}},
    {"uuid-ossp", "1.1", "generate universally unique identifiers (UUIDs)", kUuidOssp},
};

constexpr FunctionInfo kDigestFunctions[] = {
    // clang-format off
    {3419, "sha224", 17, {17}, Volatility::kImmutable, true, sha2<224>},
    {3420, "sha256", 17, {17}, Volatility::kImmutable, true, sha2<256>},
    {3421, "sha384", 17, {17}, Volatility::kImmutable, true, sha2<384>},
    {3422, "sha512", 17, {17}, Volatility::kImmutable, true, sha2<512>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> digest_functions() { return kDigestFunctions; }

std::span<const ExtensionInfo> available_extensions() { return kExtensions; }

const ExtensionInfo* find_extension(std::string_view name) {
  const auto* found = std::ranges::find(kExtensions, name, &ExtensionInfo::name);
  return found == std::end(kExtensions) ? nullptr : found;
}

const ExtensionInfo* extension_of(const FunctionInfo* function) {
  for (const ExtensionInfo& e : kExtensions)
    for (const FunctionInfo& f : e.functions)
      if (&f == function) return &e;
  return nullptr;
}

}  // namespace quorate::sql
