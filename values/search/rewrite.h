// ts_rewrite: replaces parts of a query. Order and grouping among the operands of & and | do not
// matter for what is found. Throws a Refusal for a query that is too deep or grows too large.
#pragma once

#include <optional>

#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

// An operator with any number of operands, from right to left. At most twice kTreeDepthMax deep.
struct QueryTree {
  QueryNode node;
  std::vector<QueryTree> operands = {};
};

class Rewriter {
 public:
  explicit Rewriter(const TsQuery& query);
  // An empty substitute removes the target. What was put in is not searched again.
  void replace(const TsQuery& target, const TsQuery& substitute);
  // Needed before the next replace().
  void normalize();
  TsQuery result() const;

 private:
  std::optional<QueryTree> tree_;
  size_t added_ = 0;  // nodes and bytes
};

}  // namespace quorate::sql::search
