#include "values/types/password.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <charconv>

#include "base/check.h"
#include "values/types/text/sasl_prep.h"

namespace quorate::sql::scram {
namespace {

const unsigned char* in(BytesView v) { return reinterpret_cast<const unsigned char*>(v.data()); }
unsigned char* into(Bytes& v) { return reinterpret_cast<unsigned char*>(v.data()); }
int length(const auto& v) { return static_cast<int>(v.size()); }

Bytes salted_as_given(std::string_view prepared, BytesView salt, int iterations) {
  Bytes salted(kKeyBytes, 0);
  CHECK(PKCS5_PBKDF2_HMAC(prepared.data(), length(prepared), in(salt), length(salt), iterations,
                          EVP_sha256(), length(salted), into(salted)) == 1);
  return salted;
}

}  // namespace

Bytes sha256(BytesView data) {
  Bytes out(kKeyBytes, 0);
  CHECK(EVP_Digest(data.data(), data.size(), into(out), nullptr, EVP_sha256(), nullptr) == 1);
  return out;
}

Bytes hmac(BytesView key, BytesView data) {
  Bytes out(kKeyBytes, 0);
  CHECK(HMAC(EVP_sha256(), key.data(), length(key), in(data), data.size(), into(out), nullptr) !=
        nullptr);
  return out;
}

bool same(BytesView a, BytesView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string to_base64(BytesView data) {
  Bytes out(data.size() / 3 * 4 + 5, 0);
  out.resize(static_cast<size_t>(EVP_EncodeBlock(into(out), in(data), length(data))));
  return out;
}

std::optional<Bytes> from_base64(std::string_view text) {
  if (text.empty()) return std::nullopt;
  Bytes out(text.size(), 0);
  const int size = EVP_DecodeBlock(into(out), in(text), length(text)) - text.ends_with('=') -
                   text.ends_with("==");
  if (size < 0) return std::nullopt;
  out.resize(static_cast<size_t>(size));
  if (to_base64(out) != text) return std::nullopt;
  return out;
}

Bytes salted_password(std::string_view password, BytesView salt, int iterations) {
  return salted_as_given(sasl_prep(password), salt, iterations);
}

Verifier Verifier::of(std::string_view password, Bytes salt, int iterations) {
  const Bytes salted = salted_password(password, salt, iterations);
  return {iterations, std::move(salt), sha256(hmac(salted, "Client Key")),
          hmac(salted, "Server Key")};
}

std::optional<Verifier> Verifier::parse(std::string_view text) {
  const auto until = [&text](char end) {
    const std::string_view part = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    return part;
  };
  if (until('$') != "SCRAM-SHA-256") return std::nullopt;
  const std::string_view count = until(':');
  const auto salt = from_base64(until('$'));
  const auto stored = from_base64(until(':'));
  const auto server = from_base64(text);
  int iterations = 0;
  if (std::from_chars(count.begin(), count.end(), iterations).ptr != count.end() ||
      iterations < 1 || !salt || !stored || !server || stored->size() != kKeyBytes ||
      server->size() != kKeyBytes)
    return std::nullopt;
  return Verifier{iterations, *salt, *stored, *server};
}

std::string Verifier::text() const {
  return std::string("SCRAM-SHA-256$") + std::to_string(iterations) + ':' + to_base64(salt) + '$' +
         to_base64(stored_key) + ':' + to_base64(server_key);
}

bool Verifier::matches(std::string_view password) const {
  const auto fits = [this](std::string_view prepared) {
    return same(hmac(salted_as_given(prepared, salt, iterations), "Server Key"), server_key);
  };
  const std::string now = sasl_prep(password), before = sasl_prep_of_icu(password);
  return fits(now) || (before != now && fits(before));
}

}  // namespace quorate::sql::scram
