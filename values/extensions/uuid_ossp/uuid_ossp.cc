// uuid-ossp: UUIDs of versions 1, 3, 4 and 5.
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/functions/bytes/crypto.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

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
constexpr FunctionInfo kUuidOssp[] = {
    {13750, "uuid_nil", 2950, {}, Volatility::kImmutable, true, uuid_nil},
    {13751, "uuid_ns_dns", 2950, {}, Volatility::kImmutable, true, uuid_namespace<0>},
    {13752, "uuid_ns_url", 2950, {}, Volatility::kImmutable, true, uuid_namespace<1>},
    {13753, "uuid_ns_oid", 2950, {}, Volatility::kImmutable, true, uuid_namespace<2>},
    {13754, "uuid_ns_x500", 2950, {}, Volatility::kImmutable, true, uuid_namespace<4>},
    {13755, "uuid_generate_v1", 2950, {}, Volatility::kVolatile, true, uuid_by_time},
    {13756, "uuid_generate_v1mc", 2950, {}, Volatility::kVolatile, true, uuid_by_time},
    {13757, "uuid_generate_v3", 2950, {2950, 25}, Volatility::kImmutable, true, uuid_by_name<3>},
    {13758, "uuid_generate_v4", 2950, {}, Volatility::kVolatile, true, uuid_by_chance},
    {13759, "uuid_generate_v5", 2950, {2950, 25}, Volatility::kImmutable, true, uuid_by_name<5>},
};
// clang-format on

}  // namespace

ExtensionInfo uuid_ossp_extension() {
  return {.name = "uuid-ossp",
          .version = "1.1",
          .comment = "generate universally unique identifiers (UUIDs)",
          .first_oid = 13750,
          .last_oid = 13769,
          .functions = kUuidOssp};
}

}  // namespace quorate::sql
