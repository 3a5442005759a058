#include "objects/signature.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <fmt/chrono.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace quorate::objects {
namespace {

Bytes hmac_sha256(BytesView key, BytesView text) {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(), out,
             &size) != nullptr);
  return Bytes(out, out + size);
}

std::string percent_encoded(std::string_view text, std::string_view kept = "-._~") {
  std::string out;
  for (const char c : text) {
    if (absl::ascii_isalnum(c) || kept.find(c) != kept.npos)
      out += c;
    else
      out += fmt::format("%{:02X}", static_cast<uint8_t>(c));
  }
  return out;
}

}  // namespace

BodyHash::BodyHash(Kind kind) : state_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  const EVP_MD* digest = kind == Kind::kMd5 ? EVP_md5() : EVP_sha256();
  CHECK(state_ != nullptr && EVP_DigestInit_ex(state_.get(), digest, nullptr) == 1);
}

BodyHash& BodyHash::add(BytesView bytes) {
  CHECK(EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size()) == 1);
  return *this;
}

std::string BodyHash::base64() { return absl::Base64Escape(finish()); }

Bytes BodyHash::finish() {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  CHECK(EVP_DigestFinal_ex(state_.get(), out, &size) == 1);
  return Bytes(out, out + size);
}

std::string amz_date(uint64_t wall_micros) {
  return fmt::format("{:%Y%m%dT%H%M%SZ}",
                     fmt::gmtime(static_cast<time_t>(wall_micros / 1'000'000)));
}

std::string canonical_target(std::string_view path,
                             const std::map<std::string, std::string>& query) {
  std::string out = percent_encoded(path, "-._~/");
  char before = '?';
  for (const auto& [name, value] : query)
    out += fmt::format("{}{}={}", std::exchange(before, '&'), name, percent_encoded(value));
  return out;
}

std::string authorization(const HttpMessage& request, const Credentials& credentials,
                          const std::string& region) {
  std::string lines, names;
  for (const auto& [name, value] : request.headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names += fmt::format("{}{}", names.empty() ? "" : ";", name);
  }
  const std::string_view target = request.target;
  const size_t mark = target.find('?');
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, target.substr(0, mark),
                  mark == target.npos ? "" : target.substr(mark + 1), lines, names,
                  request.header(kHashHeader));

  const std::string date = request.header(kDateHeader);
  const std::string parts[] = {date.substr(0, 8), region, "s3", "aws4_request"};
  const std::string scope = fmt::format("{}", fmt::join(parts, "/"));
  Bytes key = "AWS4" + credentials.secret;
  for (const std::string& part : parts) key = hmac_sha256(key, part);
  const std::string text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, BodyHash().add(canonical).hex());
  return fmt::format("AWS4-HMAC-SHA256 Credential={}/{},SignedHeaders={},Signature={}",
                     credentials.key_id, scope, names, to_hex(hmac_sha256(key, text)));
}

}  // namespace quorate::objects
