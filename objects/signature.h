// AWS Signature Version 4, as S3 uses it.
#pragma once

#include "objects/credentials.h"
#include "objects/http.h"

struct evp_md_ctx_st;

namespace quorate::objects {

inline constexpr char kDateHeader[] = "x-amz-date";
inline constexpr char kHashHeader[] = "x-amz-content-sha256";
inline constexpr char kChecksumHeader[] = "content-md5";

class BodyHash {
 public:
  enum class Kind : uint8_t { kSha256, kMd5 };
  explicit BodyHash(Kind kind = Kind::kSha256);
  BodyHash& add(BytesView bytes);
  // Only one of these two, and once.
  std::string hex() { return to_hex(finish()); }
  std::string base64();

 private:
  Bytes finish();

  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> state_;
};

std::string amz_date(uint64_t wall_micros);  // 20130524T000000Z
// Encoded and ordered as the signature needs it.
std::string canonical_target(std::string_view path,
                             const std::map<std::string, std::string>& query = {});
// Signs all headers, among which must be the host and the two above. The target must be canonical.
std::string authorization(const HttpMessage& request, const Credentials& credentials,
                          const std::string& region);

}  // namespace quorate::objects
