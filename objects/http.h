// HTTP/1.1 messages, from and to bytes.
#pragma once

#include <map>
#include <memory>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::objects {

struct HttpMessage {
  std::string method, target;                  // of a request
  int status = 0;                              // of an answer
  std::map<std::string, std::string> headers;  // names in lower case
  Bytes body;

  std::string header(const std::string& name) const;  // empty if absent
  Bytes head() const;                                 // all that comes before the body
};

// Reads one message. Errors are kUnavailable.
class HttpParser {
 public:
  static std::unique_ptr<HttpParser> of_request(size_t body_bytes_max);
  static std::unique_ptr<HttpParser> of_answer(size_t body_bytes_max);
  virtual ~HttpParser() = default;

  // These two only until it is done or has failed.
  virtual Status feed(BytesView bytes) = 0;
  virtual Status end_of_stream() = 0;
  virtual bool done() const = 0;
  // Once done: whether the connection can carry another message.
  virtual bool reusable() const = 0;

  HttpMessage message;
};

}  // namespace quorate::objects
