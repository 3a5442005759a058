// Whether a query matches. Throws a Refusal for one that is too deep.
#pragma once

#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

bool matches(const TsQuery& query, Lexemes vector);

// Ranks and headlines multiply the operands of a query with the words that match them. 54000 if
// that gives too many pairs to hold.
void check_hit_count(size_t hits);

// A part of a document that grows word by word.
class Excerpt {
 public:
  explicit Excerpt(const TsQuery& query) : query_(query), positions_(query.nodes.size()) {}
  // The query's lexeme `node` stands there.
  void add(size_t node, int position);
  bool matches() const;

 private:
  const TsQuery& query_;
  std::vector<std::vector<int>> positions_;
};

}  // namespace quorate::sql::search
