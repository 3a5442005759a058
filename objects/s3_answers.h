// What the answers of an S3 server mean. kUnavailable: ask again.
#pragma once

#include <vector>

#include "objects/credentials.h"
#include "objects/http.h"

namespace quorate::objects {

// Ok for 2xx. kNotFound only for an absent object, and kAlreadyExists for a failed condition. An
// error repeats the server's message, without the words that quote the request's `credentials`.
Status status_of_answer(const HttpMessage& answer, const std::string& bucket,
                        const Credentials& credentials = {});

// The body of a successful GET, if it is all that was asked for and nothing else.
Result<Bytes> requested_part(HttpMessage answer, uint64_t offset, size_t length);

// Undoes the %XX escapes of a URL.
std::string percent_decoded(std::string_view text);

struct ListPage {
  static Result<ListPage> parse(BytesView xml);
  std::vector<std::string> entries;  // keys and common prefixes, ascending
  std::string next;                  // the continuation token; empty on the last page
};

}  // namespace quorate::objects
