#include "values/extensions/pgcrypto/encryption.h"

#include "fmt/format.h"
#include "values/extensions/pgcrypto/armor.h"
#include "values/extensions/pgcrypto/pgp_message.h"
#include "values/functions/bytes/crypto.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql::pgcrypto {
namespace {

using Args = std::span<const Datum>;

Result<Datum> as_datum(const Result<Bytes>& bytes) {
  if (!bytes.ok()) return Status(bytes.status()).with_detail("");  // see corrupt()
  return Datum::of_bytes(*bytes);
}

Result<PgpOptions> options_at(Args a, size_t at) {
  return read_pgp_options(at < a.size() ? a[at].as_bytes() : "");
}

void tell(EvalContext& ctx, std::string message) {
  if (ctx.session != nullptr)
    ctx.session->notice(invalid_argument(std::move(message), sqlstate::kSuccess));
}

// An option "expect-NAME" asks for a notice if the message was made with another value of NAME.
void tell_surprises(EvalContext& ctx, const PgpOptions& options, const PgpOptions& found) {
  for (const auto& [name, value] : found) {
    const auto expected = options.find("expect-" + name);
    if (expected == options.end() || expected->second == value) continue;
    std::string shown = name == "sess-key" ? "use-sess-key" : name;
    std::ranges::replace(shown, '-', '_');
    tell(ctx, fmt::format("pgp_decrypt: unexpected {}: expected {} got {}", shown, expected->second,
                          value));
  }
}

Result<Bytes> encrypted_for(EvalContext& ctx, Args a, PgpCall call) {
  ASSIGN_OR_RETURN(const PgpOptions options, options_at(a, 2));
  const RandomBytes random = [&ctx](size_t count) { return random_bytes(ctx, count); };
  if (!call.with_key)
    return encrypt_message(a[0].as_bytes(), call.text, {a[1].as_bytes()}, options, random);
  ASSIGN_OR_RETURN(const PgpKey key, PgpKey::read_public(a[1].as_bytes()));
  return encrypt_message(a[0].as_bytes(), call.text, {.key = &key}, options, random);
}

Result<Bytes> decrypted_by(EvalContext& ctx, Args a, PgpCall call, const PgpOptions& options) {
  PgpKey key;
  if (call.with_key) {
    const auto password = a.size() > 2 ? std::optional(a[2].as_bytes()) : std::nullopt;
    ASSIGN_OR_RETURN(key, PgpKey::read_secret(a[1].as_bytes(), password));
  }
  const Recipient recipient = call.with_key ? Recipient{.key = &key} : Recipient{a[1].as_bytes()};
  ASSIGN_OR_RETURN(Decrypted out, decrypt_message(a[0].as_bytes(), call.text, recipient, options,
                                                  ctx.io.memory_limit));
  tell_surprises(ctx, options, out.found);
  return std::move(out.data);
}

}  // namespace

Result<Datum> raw_cipher(Args a, std::string_view function) {
  return as_datum(run_named_cipher(function, a.back().as_bytes(), a[1].as_bytes(),
                                   a.size() == 4 ? a[2].as_bytes() : "", a[0].as_bytes()));
}

Result<Datum> pgp_encrypt(EvalContext& ctx, Args a, PgpCall call) {
  return as_datum(encrypted_for(ctx, a, call));
}

Result<Datum> pgp_decrypt(EvalContext& ctx, Args a, PgpCall call) {
  ASSIGN_OR_RETURN(const PgpOptions options, options_at(a, call.with_key ? 3 : 2));
  const Result<Bytes> data = decrypted_by(ctx, a, call, options);
  if (!data.ok() && options.at("debug") != 0 && !data.status().fields().detail.empty())
    tell(ctx, "dbg: " + data.status().fields().detail);
  return as_datum(data);
}

Result<Datum> pgp_key_id(EvalContext&, Args a) { return as_datum(key_id_in(a[0].as_bytes())); }

Result<Datum> armor(EvalContext&, Args a) {
  if (a.size() == 1) return as_datum(armored(a[0].as_bytes(), {}));
  const Array keys = Array::open(a[1]), values = Array::open(a[2]);
  if (keys.dimensions.size() > 1 || keys.dimensions.size() != values.dimensions.size())
    return invalid_argument("wrong number of array subscripts", sqlstate::kArraySubscriptError);
  if (keys.values.size() != values.values.size())
    return invalid_argument("mismatched array dimensions", sqlstate::kArraySubscriptError);
  ArmorHeaders headers;
  for (size_t i = 0; i < keys.values.size(); ++i) {
    if (const bool no_key = keys.values[i].is_null(); no_key || values.values[i].is_null())
      return invalid_argument(
          fmt::format("null value not allowed for header {}", no_key ? "key" : "value"),
          sqlstate::kNullValueNotAllowed);
    headers.emplace_back(keys.values[i].as_bytes(), values.values[i].as_bytes());
  }
  return as_datum(armored(a[0].as_bytes(), headers));
}

Result<Datum> dearmor(EvalContext&, Args a) { return as_datum(dearmored(a[0].as_bytes())); }

Result<std::unique_ptr<RowGenerator>> armor_headers(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const ArmorHeaders headers, headers_of_armor(a[0].as_bytes()));
  std::vector<Datum> values;
  for (const auto& [key, value] : headers)
    values.insert(values.end(), {Datum::of_bytes(key), Datum::of_bytes(value)});
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 2));
}

}  // namespace quorate::sql::pgcrypto
