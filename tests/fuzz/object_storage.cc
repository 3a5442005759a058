// The input as an S3 server's answer, a URL, an endpoint and a credentials file. What could go
// wrong: an answer passes its limit or depends on how it is cut, a URL leaves its folder, or a line
// break gets into a header.
#include "objects/credentials.h"
#include "objects/s3_answers.h"
#include "objects/url.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::objects {

static std::optional<HttpMessage> answer_in_pieces(BytesView input, size_t piece) {
  constexpr size_t kBodyBytesMax = 1000;
  const auto parser = HttpParser::of_answer(kBodyBytesMax);
  for (size_t at = 0; at < input.size() && !parser->done(); at += piece) {
    const Status fed = parser->feed(input.substr(at, piece));
    CHECK(parser->message.body.size() <= kBodyBytesMax);
    if (!fed.ok()) return std::nullopt;
  }
  if (!parser->done() && !parser->end_of_stream().ok()) return std::nullopt;
  return parser->message;
}

FUZZ_TARGET(object_storage) {
  const auto whole = answer_in_pieces(input, input.size());
  const auto cut = answer_in_pieces(input, 1 + input.size() % 7);
  if (whole) {
    CHECK(!cut || cut->body == whole->body);
    CHECK(status_of_answer(*whole, "b").message().size() < 200);
    if (const auto part = requested_part(*whole, 2, 3); part.ok()) CHECK(part->size() <= 3);
    (void)ListPage::parse(whole->body);
  }
  if (const auto url = Url::parse(input); url.ok()) {
    CHECK(Url::parse(url->text())->prefix == url->prefix);
    const std::string path = fmt::format("/{}", *url->object_path("x"));
    CHECK(path.find("/.") == path.npos && path.find("//") == path.npos);
  }
  if (const auto endpoint = Endpoint::parse(input); endpoint.ok())
    CHECK(endpoint->host.find_first_of("\r\n@/") == std::string::npos);
  if (const auto keys = Credentials::parse(input); keys.ok())
    CHECK((keys->key_id + keys->session_token).find_first_of("\r\n") == std::string::npos);
}

FUZZ_SEEDS(object_storage) {
  return {
      "HTTP/1.1 206 Partial\r\nContent-Range: bytes 2-4/9\r\nContent-Length: 3\r\n\r\nabc",
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x=\"y\"\r\nab\r\n0\r\nA: b\r\n\r\n",
      "HTTP/1.1 301 M\r\n\r\n<Error><Code>PermanentRedirect</Code><Region>r</Region></Error>",
      "HTTP/1.0 200 OK\r\n\r\n<ListBucketResult><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>t</NextContinuationToken><Contents><Key>a&amp;</Key></Contents>"
      "<CommonPrefixes><Prefix>b/</Prefix></CommonPrefixes><E/></ListBucketResult>",
      "s3://bucket/a/b/",
      "file://a/../b",
      "https://[::1]:9000/",
      "[default]\naws_access_key_id=a\naws_secret_access_key = b\naws_session_token=c"};
}

}  // namespace quorate::objects
