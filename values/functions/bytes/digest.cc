#include "values/functions/bytes/digest.h"

#include <openssl/evp.h>

#include "fmt/format.h"
#include "values/types/scalar_io.h"

namespace quorate::sql {
namespace {

bool is_base64_digit(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '+' ||
         c == '/';
}

}  // namespace

Result<Bytes> md5_digest(BytesView v) {
  // Looking the algorithm up costs more than hashing a short text.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", nullptr);
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (algorithm == nullptr ||
      EVP_Digest(v.data(), v.size(), digest, &size, algorithm, nullptr) != 1)
    return invalid_argument("could not compute MD5 hash: unsupported",
                            sqlstate::kFeatureNotSupported);
  return Bytes(reinterpret_cast<const char*>(digest), size);
}

Bytes base64_encode(BytesView v) {
  constexpr size_t kLineBytes = 57;
  Bytes out;
  for (size_t at = 0; at < v.size(); at += kLineBytes) {
    const BytesView part = v.substr(at, kLineBytes);
    unsigned char line[kLineBytes / 3 * 4 + 1];
    const int size = EVP_EncodeBlock(line, reinterpret_cast<const unsigned char*>(part.data()),
                                     static_cast<int>(part.size()));
    out.append(reinterpret_cast<const char*>(line), static_cast<size_t>(size));
    if (part.size() == kLineBytes) out.push_back('\n');
  }
  return out;
}

// OpenSSL does not say what is wrong with an input, so it only gets groups that are valid.
Result<Bytes> base64_decode(BytesView v) {
  Bytes out;
  unsigned char group[4], decoded[3];
  size_t digits = 0;
  size_t group_bytes = 3;  // as in PostgreSQL, the first padding also shortens all later groups
  for (; !v.empty(); v.remove_prefix(1)) {
    const char c = v.front();
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') continue;
    if (c != '=' && !is_base64_digit(c)) {
      return invalid_argument(
          fmt::format("invalid symbol \"{}\" found while decoding base64 sequence",
                      v.substr(0, utf8_prefix(v, 1))));
    }
    if (c == '=' && group_bytes == 3) {
      if (digits < 2) return invalid_argument("unexpected \"=\" while decoding base64 sequence");
      group_bytes = digits - 1;
    }
    group[digits++] = static_cast<unsigned char>(c == '=' ? 'A' : c);
    if (digits < 4) continue;
    EVP_DecodeBlock(decoded, group, 4);
    out.append(reinterpret_cast<const char*>(decoded), group_bytes);
    digits = 0;
  }
  if (digits != 0) {
    return invalid_argument("invalid base64 end sequence")
        .with_hint("Input data is missing padding, is truncated, or is otherwise corrupted.");
  }
  return out;
}

}  // namespace quorate::sql
