#include "objects/s3_answers.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <expat.h>
#include <fmt/format.h>

#include "objects/url.h"

namespace quorate::objects {
namespace {

// The texts of a document's elements, by paths such as "/Error/Code". None if it is malformed.
class XmlTexts {
 public:
  explicit XmlTexts(BytesView xml) : parser_(XML_ParserCreate(nullptr), XML_ParserFree) {
    XML_Parser parser = parser_.get();
    if (parser == nullptr) return;
    XML_SetUserData(parser, this);
    XML_SetElementHandler(parser, on_start, on_end);
    XML_SetCharacterDataHandler(parser, on_text);
    XML_SetStartDoctypeDeclHandler(parser, on_doctype);
    if (XML_Parse(parser, xml.data(), static_cast<int>(xml.size()), XML_TRUE) != XML_STATUS_OK)
      texts_.clear();
  }
  std::vector<std::string>& all(const std::string& path) { return texts_[path]; }
  std::string one(const std::string& path) { return all(path).empty() ? "" : all(path)[0]; }

 private:
  static constexpr size_t kPathBytesMax = 256, kElementsMax = 50'000;

  static XmlTexts& of(void* data) { return *static_cast<XmlTexts*>(data); }
  static void on_start(void* data, const char* name, const char**) {
    XmlTexts& x = of(data);
    x.path_.append("/").append(name);
    x.text_.clear();
    if (x.path_.size() > kPathBytesMax || ++x.elements_ > kElementsMax) x.refuse();
  }
  static void on_end(void* data, const char*) {
    XmlTexts& x = of(data);
    x.texts_[x.path_].push_back(std::exchange(x.text_, {}));
    x.path_.resize(x.path_.rfind('/'));
  }
  static void on_text(void* data, const char* text, int size) { of(data).text_.append(text, size); }
  // It could declare entities that grow without bound.
  static void on_doctype(void* data, const char*, const char*, const char*, int) {
    of(data).refuse();
  }
  void refuse() { XML_StopParser(parser_.get(), XML_FALSE); }

  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_;
  std::map<std::string, std::vector<std::string>> texts_;
  std::string path_, text_;
  size_t elements_ = 0;
};

std::string if_word(const std::string& text) {
  return text.size() <= 64 && is_name_part(text) ? text : "";
}

bool among(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

// Also in part, or with some characters escaped.
bool quotes(std::string_view word, std::string_view secret) {
  const size_t length = std::min<size_t>(8, secret.size());
  for (size_t at = 0; length > 0 && at + length <= word.size(); ++at)
    if (secret.find(word.substr(at, length)) != secret.npos) return true;
  return false;
}

// Bounded, printable, and on one line.
std::string safe_server_message(std::string_view text, const Credentials& credentials) {
  constexpr size_t kBytesMax = 300;
  std::string out;
  for (const absl::string_view part :
       absl::StrSplit(std::string(text), absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty())) {
    if (out.size() + part.size() > kBytesMax) return out + " ...";
    std::string word(part);
    if (quotes(word, credentials.secret) || quotes(word, credentials.session_token)) word = "***";
    std::ranges::replace_if(word, [](char c) { return c < ' ' || c > '~'; }, '?');
    out += " " + word;
  }
  return out;
}

}  // namespace

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    Bytes byte;
    const bool escaped =
        text[i] == '%' && i + 2 < text.size() && from_hex(text.substr(i + 1, 2), byte);
    out += escaped ? byte[0] : text[i];
    if (escaped) i += 2;
  }
  return out;
}

Status status_of_answer(const HttpMessage& answer, const std::string& bucket,
                        const Credentials& credentials) {
  const int status = answer.status;
  if (status / 100 == 2) return {};
  XmlTexts xml(answer.body);
  const std::string code = if_word(xml.one("/Error/Code"));
  const std::string said = safe_server_message(xml.one("/Error/Message"), credentials);
  const std::string told = fmt::format("HTTP {}{}{}{}{}", status, code.empty() ? "" : " ", code,
                                       said.empty() ? "" : ":", said);
  const std::string named = fmt::format("bucket \"{}\"", bucket);
  const auto refusal = [&told](const std::string& why, SqlState state = sqlstate::kIoError) {
    return failed_precondition(fmt::format("{} ({})", why, told), state);
  };

  if (status == 404 && code == "NoSuchKey") return not_found(told);
  if (status == 412) return Status(StatusCode::kAlreadyExists, sqlstate::kIoError, told);
  if (code == "NoSuchBucket")
    return failed_precondition(named + " does not exist", sqlstate::kUndefinedObject);
  if (status == 507 || code.ends_with("QuotaExceeded"))
    return resource_exhausted(fmt::format("{} is full ({})", named, told), sqlstate::kDiskFull);
  if (code == "RequestTimeTooSkewed")
    return refusal("this node's clock is too far from the S3 server's");
  // The credentials file may be renewed in a moment.
  if (code == "ExpiredToken") return unavailable("this node's session token has expired");
  if (among(code,
            {"InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "InvalidTokenId"}))
    return refusal("the S3 server does not accept this node's access key",
                   sqlstate::kInvalidAuthorizationSpecification)
        .with_hint("Check --s3-credentials, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
  if (code == "InvalidObjectState")
    return refusal("an object in " + named + " is archived",
                   sqlstate::kObjectNotInPrerequisiteState)
        .with_hint(
            "Restore the backup's objects from the archive storage class, and keep lifecycle "
            "rules from archiving backups that are in use.");
  if (status == 401 || status == 403)
    return refusal("permission denied for " + named, sqlstate::kInsufficientPrivilege)
        .with_hint("The key needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject.");
  if (status / 100 == 3 || among(code, {"AuthorizationHeaderMalformed", "InvalidRegion"})) {
    std::string region = if_word(answer.header("x-amz-bucket-region"));
    if (region.empty()) region = if_word(xml.one("/Error/Region"));
    Status moved = refusal(named + " needs another --s3-endpoint or --s3-region");
    if (region.empty()) return moved;
    return std::move(moved).with_hint(fmt::format("The server names the region {}.", region));
  }
  if ((status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 ||
      among(code, {"RequestTimeout", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch"}))
    return unavailable(told);
  return refusal(code.empty() ? "the server at --s3-endpoint does not answer as S3 does"
                              : "the S3 server refused a request for " + named);
}

Result<Bytes> requested_part(HttpMessage answer, uint64_t offset, size_t length) {
  const size_t size = answer.body.size();
  bool right = false;
  if (answer.status == 206) {
    const std::string range = answer.header("content-range");
    const std::string expected = fmt::format("bytes {}-{}/", offset, offset + size - 1);
    uint64_t total = 0;
    right = range.starts_with(expected) &&
            absl::SimpleAtoi(range.substr(expected.size()), &total) && total >= offset &&
            size == std::min(length, total - offset);
  } else if (answer.status == 200) {
    // The whole object. A body that only the connection's end delimits may have been cut.
    right = (offset == 0 || size == 0) && size <= length &&
            (answer.headers.contains("content-length") ||
             answer.header("transfer-encoding") == "chunked");
  }
  if (!right) return unavailable("it sent another part of an object than was asked for");
  return std::move(answer.body);
}

Result<ListPage> ListPage::parse(BytesView xml) {
  XmlTexts texts(xml);
  ListPage page;
  const std::string truncated = texts.one("/ListBucketResult/IsTruncated");
  if (truncated == "true") page.next = texts.one("/ListBucketResult/NextContinuationToken");
  if (truncated != "false" && page.next.empty()) return unavailable("it sent a malformed list");
  page.entries = std::move(texts.all("/ListBucketResult/Contents/Key"));
  std::ranges::move(texts.all("/ListBucketResult/CommonPrefixes/Prefix"),
                    std::back_inserter(page.entries));
  // A server that does not know encoding-type leaves the keys as they are, and does not name it.
  if (texts.one("/ListBucketResult/EncodingType") == "url") {
    for (std::string& entry : page.entries) {
      std::ranges::replace(entry, '+', ' ');
      entry = percent_decoded(entry);
    }
  }
  std::ranges::sort(page.entries);
  return page;
}

}  // namespace quorate::objects
