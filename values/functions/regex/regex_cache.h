// Compiled patterns of one statement.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/status.h"
#include "values/functions/regex/regex_syntax.h"
#include "values/types/type.h"

namespace quorate::sql {

class Regex;

// At most kPatternsMax are kept; when more come, all are dropped (a pattern that differs row by row
// gains nothing from being kept).
class RegexCache {
 public:
  static constexpr size_t kPatternsMax = 64;
  RegexCache();
  ~RegexCache();
  // 2201B where the pattern is none, 0A000 where it asks for what there isn't. The pointer is good
  // until the next call.
  Result<Regex*> regex(std::string_view pattern, const RegexOptions& options);

  // What to_tsquery() and its like gave, by configuration, syntax and text. The same bound holds.
  std::map<std::tuple<Oid, int, std::string>, Datum> search_queries;

 private:
  struct Entry {
    RegexOptions options;
    std::unique_ptr<Regex> regex;
  };
  std::map<std::string, std::vector<Entry>, std::less<>> compiled_;  // by pattern
  size_t count_ = 0;
};

}  // namespace quorate::sql
