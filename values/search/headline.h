// ts_headline: the parts of a text that best show why it matches a query.
#pragma once

#include "values/search/document.h"

namespace quorate::sql::search {

struct HeadlineOptions {
  int64_t max_words = 35, min_words = 15, short_word = 3, max_fragments = 0;
  bool highlight_all = false;
  std::string start = "<b>", stop = "</b>", delimiter = " ... ";

  // "MaxWords=7, StartSel='<em>'"
  static Result<HeadlineOptions> parse(std::string_view text);
};

// May throw a Refusal.
std::string headline(Words words, std::string_view text, const TsQuery& query,
                     const HeadlineOptions& options);

}  // namespace quorate::sql::search
