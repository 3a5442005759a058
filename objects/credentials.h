// The keys that sign requests to S3. No error repeats any of their text.
#pragma once

#include "base/status.h"

namespace quorate::objects {

struct Credentials {
  // AWS's credentials file: lines of NAME = VALUE, under [default] or before any section.
  static Result<Credentials> parse(std::string_view text);
  // Whether they are complete, and fit into a header.
  Status check() const;

  std::string key_id, secret, session_token;
};

}  // namespace quorate::objects
