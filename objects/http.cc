#include "objects/http.h"

#include <absl/strings/ascii.h>

// Boost 1.81 wrongly asserts that an empty chunked body does not pause before its last byte.
#define BOOST_DISABLE_ASSERTS
#include <boost/beast/http/basic_parser.hpp>

namespace quorate::objects {
namespace {

namespace http = boost::beast::http;

constexpr size_t kHeadBytesMax = 32 << 10;
// What a mere Content-Length can make us allocate.
constexpr uint64_t kReservedBytesMax = 32 << 20;

// Beast hands over the body in whole pieces, so it costs nothing that this file is not optimized.
template <bool kRequest>
class BeastParser final : public HttpParser, private http::basic_parser<kRequest> {
 public:
  explicit BeastParser(size_t body_bytes_max) {
    this->header_limit(kHeadBytesMax);
    this->body_limit(body_bytes_max);
  }

  Status feed(BytesView bytes) override {
    pending_ += bytes;
    received_ += bytes.size();
    size_t used = 0;
    Error error;
    while (!error && !done() && used < pending_.size())
      used += this->put(boost::asio::const_buffer(&pending_[used], pending_.size() - used), error);
    pending_.erase(0, used);
    if (error && error != http::error::need_more)
      return failure("invalid HTTP: " + error.message());
    // Beast limits neither chunks' extensions nor trailers.
    if (received_ > 2 * (message.body.size() + kHeadBytesMax))
      return failure("invalid HTTP: too many headers");
    return {};
  }
  Status end_of_stream() override {
    Error error;
    if (this->got_some()) this->put_eof(error);
    return done() ? Status() : failure("the connection ended early");
  }
  bool done() const override { return this->is_done(); }
  bool reusable() const override { return this->keep_alive() && pending_.empty(); }

 private:
  using Text = boost::beast::string_view;
  using Error = boost::beast::error_code;

  static Status failure(std::string why) {
    return unavailable(std::move(why), sqlstate::kConnectionFailure);
  }

  void on_request_impl(http::verb, Text method, Text target, int, Error&) override {
    message.method = std::string(method);
    message.target = std::string(target);
  }
  void on_response_impl(int status, Text, int, Error&) override { message.status = status; }
  void on_field_impl(http::field, Text name, Text value, Error&) override {
    message.headers[absl::AsciiStrToLower(std::string(name))] = std::string(value);
  }
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>& length, Error&) override {
    message.body.reserve(std::min(length.value_or(0), kReservedBytesMax));
  }
  size_t on_body_impl(Text piece, Error&) override {
    message.body.append(piece.data(), piece.size());
    return piece.size();
  }
  void on_chunk_header_impl(uint64_t, Text, Error&) override {}
  size_t on_chunk_body_impl(uint64_t, Text piece, Error& error) override {
    return on_body_impl(piece, error);
  }
  void on_finish_impl(Error&) override {}

  Bytes pending_;
  size_t received_ = 0;
};

}  // namespace

std::string HttpMessage::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

Bytes HttpMessage::head() const {
  Bytes out = status == 0 ? method + " " + target + " HTTP/1.1\r\n"
                          : "HTTP/1.1 " + std::to_string(status) + " \r\n";
  for (const auto& [name, value] : headers) out += name + ": " + value + "\r\n";
  if (status != 0 || method == "PUT")
    out += "content-length: " + std::to_string(body.size()) + "\r\n";
  return out + "\r\n";
}

std::unique_ptr<HttpParser> HttpParser::of_request(size_t body_bytes_max) {
  return std::make_unique<BeastParser<true>>(body_bytes_max);
}

std::unique_ptr<HttpParser> HttpParser::of_answer(size_t body_bytes_max) {
  return std::make_unique<BeastParser<false>>(body_bytes_max);
}

}  // namespace quorate::objects
