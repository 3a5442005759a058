// URLs, credentials, signatures and answers, without any server.
#include <gmock/gmock.h>

#include "objects/s3_answers.h"
#include "objects/signature.h"
#include "objects/url.h"

namespace quorate::objects {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(Url, has_one_spelling) {
  for (const std::string text : {"s3://b", "s3://b/x/y.1", "file://x", "file://x/day=1+2"}) {
    EXPECT_EQ(Url::parse(text)->text(), text);
    EXPECT_EQ(Url::parse(text + "/")->text(), text);
  }
}

TEST(Url, stays_in_its_folder_and_repeats_no_key) {
  for (const char* text :
       {"", "x", "gs://SECRET", "file://", "file:///x", "file://..", "file://x/../../y",
        "file://x//", "file://%2e%2e", "file://x\\y", "s3://", "s3://b/./x", "s3://id:SECRET@b",
        "s3://id:SECRET/b", "s3://b?key=SECRET", "s3://b/x\r\n"}) {
    const Status refused = Url::parse(text).status();
    EXPECT_EQ(refused.code(), StatusCode::kInvalidArgument) << text;
    EXPECT_THAT(refused.to_string(), Not(HasSubstr("SECRET")));
  }
}

TEST(Endpoint, is_a_scheme_a_host_and_a_port) {
  EXPECT_EQ(Endpoint::parse("https://s3.test/")->address, "s3.test:443");
  EXPECT_EQ(Endpoint::parse("https://s3.test:443")->host, "s3.test");
  EXPECT_EQ(Endpoint::parse("http://[::1]")->address, "[::1]:80");
  EXPECT_EQ(Endpoint::parse("http://[::1]:443")->host, "[::1]:443");
  for (const char* text :
       {"h:1", "http://", "http://:1", "http://h:", "http://h:0", "http://h:65536", "http://h/b",
        "http://u:p@h", "http://::1", "http://[]"})
    EXPECT_FALSE(Endpoint::parse(text).ok()) << text;
}

TEST(Credentials, are_those_of_the_default_profile) {
  const auto keys = Credentials::parse(
      "# keys\r\n[default]\r\nAWS_ACCESS_KEY_ID=a\r\naws_secret_access_key = b/= \r\n"
      "aws_session_token=c\n[other]\naws_access_key_id=d");
  EXPECT_EQ(keys->key_id + keys->secret + keys->session_token, "ab/=c");
  EXPECT_FALSE(Credentials::parse("aws_access_key_id=a").ok());
  EXPECT_FALSE(Credentials::parse("aws_access_key_id=a\rb\naws_secret_access_key=c").ok());
}

// AWS's published examples, with their made-up key.
TEST(Signature, is_frozen) {
  const Credentials key{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  HttpMessage request{"GET", canonical_target("/", {{"prefix", "J"}, {"max-keys", "2"}})};
  request.headers = {{"host", "examplebucket.s3.amazonaws.com"},
                     {kDateHeader, amz_date(1'369'353'600'000'000)},
                     {kHashHeader, BodyHash().hex()}};
  EXPECT_EQ(authorization(request, key, "us-east-1"),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
            "SignedHeaders=host;x-amz-content-sha256;x-amz-date,"
            "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
  request.target = canonical_target("/test.txt");
  request.headers["range"] = "bytes=0-9";
  EXPECT_THAT(authorization(request, key, "us-east-1"),
              EndsWith("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  EXPECT_EQ(canonical_target("/a+b/=", {{"t", "/ ~\xe9"}}), "/a%2Bb/%3D?t=%2F%20~%E9");
}

TEST(HttpParser, takes_chunks_however_they_are_cut) {
  const BytesView text =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1;x=y\r\nc\r\n0\r\nT: "
      "u\r\n\r\n";
  for (size_t piece = 1; piece <= text.size(); ++piece) {
    const auto parser = HttpParser::of_answer(3);
    for (size_t at = 0; at < text.size(); at += piece)
      ASSERT_TRUE(parser->feed(text.substr(at, piece)).ok()) << piece;
    ASSERT_TRUE(parser->done() && parser->reusable()) << piece;
    EXPECT_EQ(parser->message.body, "abc");
  }
}

TEST(HttpParser, bounds_every_part) {
  for (const char* start :
       {"X: ", "\r\n", "Content-Length: 101\r\n\r\n", "Transfer-Encoding: chunked\r\n\r\nfffff\r\n",
        "Transfer-Encoding: chunked\r\n\r\n1;", "Transfer-Encoding: chunked\r\n\r\n0\r\n"}) {
    const auto parser = HttpParser::of_answer(100);
    Status fed = parser->feed(Bytes("HTTP/1.1 200 OK\r\n") + start);
    for (int i = 0; i < 100 && fed.ok() && !parser->done(); ++i)
      fed = parser->feed(Bytes(999, 'a'));
    EXPECT_FALSE(fed.ok()) << start;
  }
}

TEST(S3Answers, tell_what_may_pass) {
  const auto code = [](int status, const std::string& name) {
    const Bytes body = "<Error><Code>" + name + "</Code><Message>SECRET</Message></Error>";
    const Status meant =
        status_of_answer({.status = status, .body = body}, "b", {"id", "key", "SECRET"});
    EXPECT_THAT(meant.to_string(), Not(HasSubstr("SECRET")));
    return meant.code();
  };
  EXPECT_EQ(code(404, "NoSuchKey"), StatusCode::kNotFound);
  EXPECT_EQ(code(404, "<"), StatusCode::kFailedPrecondition);  // a proxy's page
  EXPECT_EQ(code(502, "<"), StatusCode::kUnavailable);
  EXPECT_EQ(code(400, "RequestTimeout"), StatusCode::kUnavailable);
  EXPECT_EQ(code(400, "ExpiredToken"), StatusCode::kUnavailable);
  EXPECT_EQ(code(501, "NotImplemented"), StatusCode::kFailedPrecondition);
  EXPECT_EQ(code(403, "QuotaExceeded"), StatusCode::kResourceExhausted);
  EXPECT_EQ(code(400, "XMinioAdminBucketQuotaExceeded"), StatusCode::kResourceExhausted);
}

TEST(S3Answers, repeat_the_message_without_the_credentials) {
  const auto meant = [](int status, const std::string& code, const std::string& message) {
    const Bytes body = "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
    return status_of_answer({.status = status, .body = body}, "b",
                            {"id", "the/secret/key", "a+long+session0123456789token"});
  };
  EXPECT_THAT(meant(400, "InvalidRequest", "A checksum\nis required.").message(),
              EndsWith("(HTTP 400 InvalidRequest: A checksum is required.)"));
  EXPECT_THAT(meant(403, "AccessDenied", "for a%2Blong%2Bsession0123 'the/secret/key' ä").message(),
              EndsWith("AccessDenied: for *** *** ?"
                       "?)"));
  EXPECT_LT(meant(400, "X", std::string(5000, 'x')).message().size(), 400u);

  const Status archived = meant(403, "InvalidObjectState", "");
  EXPECT_THAT(archived.message(), HasSubstr("is archived"));
  EXPECT_EQ(archived.sqlstate(), sqlstate::kObjectNotInPrerequisiteState);
}

TEST(S3Answers, keys_are_decoded_only_if_the_server_has_encoded_them) {
  const auto entries = [](const std::string& encoding) {
    return ListPage::parse("<ListBucketResult><IsTruncated>false</IsTruncated>" + encoding +
                           "<Contents><Key>a%2Bb+c%4</Key></Contents></ListBucketResult>")
        ->entries;
  };
  EXPECT_THAT(entries("<EncodingType>url</EncodingType>"), ElementsAre("a+b c%4"));
  EXPECT_THAT(entries(""), ElementsAre("a%2Bb+c%4"));
}

TEST(BodyHash, gives_the_checksum_as_the_header_needs_it) {
  EXPECT_EQ(BodyHash(BodyHash::Kind::kMd5).add("a").add("bc").base64(), "kAFQmDzST7DWlj99KOF/cg==");
}

TEST(S3Answers, hold_exactly_the_requested_part) {
  const auto taken = [](int status, const char* header, const char* value, uint64_t offset) {
    return requested_part({"", "", status, {{header, value}}, "abc"}, offset, 5).ok();
  };
  EXPECT_TRUE(taken(206, "content-range", "bytes 2-4/5", 2));
  EXPECT_FALSE(taken(206, "content-range", "bytes 2-4/6", 2));
  EXPECT_FALSE(taken(206, "content-range", "bytes 1-3/5", 2));
  EXPECT_TRUE(taken(200, "content-length", "3", 0));
  EXPECT_FALSE(taken(200, "content-length", "3", 2));
  EXPECT_FALSE(taken(200, "connection", "close", 0));
}

TEST(S3Answers, a_doubtful_list_is_not_an_empty_one) {
  const Bytes good =
      "<ListBucketResult xmlns='x'><Prefix>p</Prefix><IsTruncated>false</IsTruncated>"
      "<Contents><Key>b&amp;</Key></Contents><CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes>"
      "</ListBucketResult>";
  EXPECT_THAT(ListPage::parse(good)->entries, ElementsAre("a/", "b&"));
  for (size_t size = 0; size < good.size(); ++size)
    EXPECT_FALSE(ListPage::parse(good.substr(0, size)).ok());
  EXPECT_FALSE(ListPage::parse("<!DOCTYPE x [<!ENTITY e 'e'>]>" + good).ok());
  EXPECT_FALSE(ListPage::parse("<html/>").ok());
  EXPECT_FALSE(
      ListPage::parse("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>").ok());
}

}  // namespace
}  // namespace quorate::objects
