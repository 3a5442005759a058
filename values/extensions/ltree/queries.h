// The two ways to describe paths. Each value is held as the text that PostgreSQL prints for it.
// Frozen: on disk.
//
//   lquery      a pattern of levels:       top.*{1,2}.!news|sport@
//   ltxtquery   words anywhere in a path:  europe & !( news | sport* )
#pragma once

#include "values/extensions/boolean_query.h"
#include "values/extensions/ltree/path.h"

namespace quorate::sql::ltree {

// A label with the modifiers that follow it.
struct Word {
  std::string_view text;
  bool by_parts = false;  // %: each of its parts between underscores is one of the label's
  bool any_case = false;  // @
  bool prefix = false;    // *
  size_t written_size = 0;

  // Reads as much of `source` as a word can have.
  static Word read(std::string_view source);
  bool matches(std::string_view label) const;
};

struct Level {
  absl::InlinedVector<Word, 1> words;  // empty: any label
  bool negated = false;
  bool counted = false;        // written with braces
  size_t least = 1, most = 1;  // how many labels it stands for
};
using Pattern = std::vector<Level>;

// Both keep views of the text.
Result<Pattern> parse_pattern(std::string_view text);
Result<BooleanQuery> parse_text_query(std::string_view text);

Result<Datum> read_pattern(Type, std::string_view text, const IoContext&);
Result<Datum> read_text_query(Type, std::string_view text, const IoContext&);

// The time is at most proportional to levels times labels.
bool matches(const Pattern& pattern, std::string_view path);
bool matches(const BooleanQuery& query, std::string_view path);

}  // namespace quorate::sql::ltree
