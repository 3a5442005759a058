// URLs of stores, names of objects, and S3 endpoints. No error repeats a refused URL or endpoint,
// since it may hold a key.
#pragma once

#include "objects/store.h"

namespace quorate::objects {

// Letters, digits and ._=+- but no dot in front. So no path leaves its folder, and a backup can be
// copied between a directory and a bucket.
bool is_name_part(std::string_view part);

struct Url {
  static Result<Url> parse(std::string_view text);
  std::string text() const;

  // These are from the top of the bucket or directory.
  Result<std::string> object_path(std::string_view name) const;
  Result<std::string> folder_path(std::string_view folder) const;  // empty, or ends with '/'

  Status absent(std::string_view name) const;
  Status taken(std::string_view name) const;

  std::string bucket;  // empty: file://
  std::string prefix;  // empty, or ends with '/'
};

// Entries that end with '/' are folders.
Listing listing_of(std::vector<std::string> entries);

struct Endpoint {
  static Result<Endpoint> parse(std::string_view text);
  bool tls = false;
  std::string address;  // host:port
  std::string host;     // for the header: without the scheme's own port
};

}  // namespace quorate::objects
