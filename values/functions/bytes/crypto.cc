#include "values/functions/bytes/crypto.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

template <int kBits>
Result<Datum> sha2(EvalContext&, Args a) {
  return digest_by(fmt::format("sha{}", kBits), a[0].as_bytes());
}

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

Result<Datum> digest_by(BytesView algorithm, BytesView data, const Datum* key) {
  constexpr size_t kNameBytesMax = 63;
  const EVP_MD* md = algorithm.size() <= kNameBytesMax
                         ? EVP_get_digestbyname(lower_text(algorithm).c_str())
                         : nullptr;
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

Bytes random_bytes(EvalContext& ctx, size_t count) {
  Bytes out;
  while (out.size() < count) {
    const uint64_t v = ctx.session->random_u64();
    out.append(reinterpret_cast<const char*>(&v), sizeof v);
  }
  return out.substr(0, count);
}

Datum uuid_of(int version, Bytes b) {
  b[6] = static_cast<char>((b[6] & 0x0f) | version << 4);
  b[8] = static_cast<char>((b[8] & 0x3f) | 0x80);
  return Datum::of_bytes(BytesView(b).substr(0, 16));
}
Result<Datum> uuid_by_chance(EvalContext& ctx, Args) { return uuid_of(4, random_bytes(ctx, 16)); }

}  // namespace quorate::sql
