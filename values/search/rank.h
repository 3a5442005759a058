// How well a document fits a query. The results are PostgreSQL's to the last bit, so the order and
// the precision of the arithmetic matter.
#pragma once

#include <array>

#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

struct RankOptions {
  std::array<float, 4> weights = {0.1f, 0.2f, 0.4f, 1.0f};  // by Position::weight
  int64_t normalization = 0;
};

// ts_rank: by how often the lexemes occur, or for & and phrases by how close they stand.
float rank_by_frequency(Lexemes vector, const TsQuery& query, const RankOptions& options);
// ts_rank_cd: by the shortest stretches that match, the covers.
float rank_by_covers(Lexemes vector, const TsQuery& query, const RankOptions& options);

}  // namespace quorate::sql::search
