// Functions of a tsquery, and of one with a tsvector.
#include <set>

#include "values/search/calls.h"
#include "values/search/match.h"
#include "values/search/rank.h"
#include "values/search/rewrite.h"

namespace quorate::sql::search {
namespace {

using extended::swapped;
using oid::kFloat4, oid::kFloat4Array;

Result<Datum> vector_matches(EvalContext&, Args a) {
  return Datum::of_bool(matches(TsQuery::open(a[1]), lexemes_of(a[0])));
}

template <NodeKind kKind>
Result<Datum> join_queries(EvalContext&, Args a) {
  const int64_t distance = a.size() > 2 ? a[2].as_int() : 1;
  RETURN_IF_ERROR(check_distance(distance));
  TsQuery left = TsQuery::open(a[0]), right = TsQuery::open(a[1]);
  if (left.empty() || right.empty()) return a[left.empty() ? 1 : 0];
  for (QueryNode& n : right.nodes) left.push(std::move(n));
  left.push({kKind, static_cast<int16_t>(distance)});
  return left.to_datum();
}

Result<Datum> negate_query(EvalContext&, Args a) {
  TsQuery query = TsQuery::open(a[0]);
  if (!query.empty()) query.push({NodeKind::kNot});
  return query.to_datum();
}

Result<Datum> count_nodes(EvalContext&, Args a) {
  return Datum::of_int(std::ssize(TsQuery::open(a[0]).nodes));
}

// What an index can search for: the query without its negations. "T" if nothing is left.
Result<Datum> indexable_part(EvalContext&, Args a) {
  TsQuery out;
  std::vector<size_t> starts;  // of the operands so far, in `out`
  for (const QueryNode& n : TsQuery::open(a[0]).nodes) {
    if (n.kind == NodeKind::kLexeme) {
      starts.push_back(out.nodes.size());
      out.push(n);
      continue;
    }
    const size_t right = starts.back();
    if (n.kind != NodeKind::kNot) starts.pop_back();
    if (starts.back() < right && right < out.nodes.size())
      out.push(n);
    else if (n.kind == NodeKind::kNot || n.kind == NodeKind::kOr)
      out.nodes.resize(starts.back());
  }
  return Datum::of_bytes(out.empty() && !starts.empty() ? "T" : out.to_text());
}

Result<Datum> query_contains(EvalContext&, Args a) {
  std::set<std::string, CountedLess> missing;
  for (const QueryNode& n : TsQuery::open(a[1]).nodes)
    if (n.kind == NodeKind::kLexeme) missing.insert(n.text);
  for (const QueryNode& n : TsQuery::open(a[0]).nodes) missing.erase(n.text);
  return Datum::of_bool(missing.empty());
}

Result<Datum> rewrite_once(EvalContext&, Args a) {
  const TsQuery target = TsQuery::open(a[1]);
  if (target.empty()) return a[0];
  Rewriter rewriter(TsQuery::open(a[0]));
  rewriter.replace(target, TsQuery::open(a[2]));
  return rewriter.result().to_datum();
}

Result<Datum> rewrite_by_rows(EvalContext& context, Args a) {
  const TsQuery query = TsQuery::open(a[0]);
  if (query.empty()) return a[0];
  Rewriter rewriter(query);
  const auto replace = [&](Args row) -> Status {
    if (row[0].is_null() || row[1].is_null()) return {};
    rewriter.replace(TsQuery::open(row[0]), TsQuery::open(row[1]));
    rewriter.normalize();
    return {};
  };
  RETURN_IF_ERROR(read_query(context, a[1], {kTsquery, kTsquery},
                             invalid_argument("ts_rewrite query must return two tsquery columns"),
                             replace));
  return rewriter.result().to_datum();
}

Status read_weights(const Array& given, RankOptions* options) {
  if (given.dimensions.size() != 1)
    return invalid_argument("array of weight must be one-dimensional",
                            sqlstate::kArraySubscriptError);
  if (given.values.size() < options->weights.size())
    return invalid_argument("array of weight is too short", sqlstate::kArraySubscriptError);
  if (std::ranges::any_of(given.values, &Datum::is_null))
    return invalid_argument("array of weight must not contain nulls",
                            sqlstate::kNullValueNotAllowed);
  for (size_t i = 0; i < options->weights.size(); ++i) {
    const auto weight = static_cast<float>(given.values[i].as_double());
    if (weight > 1) return invalid_argument("weight out of range");
    if (weight >= 0) options->weights[i] = weight;
  }
  return {};
}

// ([weights,] vector, query [, normalization])
template <auto kRank>
Result<Datum> ranked(EvalContext&, Args a) {
  RankOptions options;
  if (a.back().holds_int()) {
    options.normalization = a.back().as_int();
    a = a.first(a.size() - 1);
  }
  if (a.size() > 2) RETURN_IF_ERROR(read_weights(Array::open(a[0]), &options));
  return Datum::of_double(kRank(lexemes_of(a[a.size() - 2]), TsQuery::open(a.back()), options));
}

constexpr FunctionInfo kQueryFunctions[] = {
    // clang-format off
    scalar<vector_matches>(3634, "ts_match_vq", kBool, {kTsvector, kTsquery}),
    scalar<swapped<vector_matches>>(3635, "ts_match_qv", kBool, {kTsquery, kTsvector}),
    scalar<join_queries<NodeKind::kAnd>>(3669, "tsquery_and", kTsquery, {kTsquery, kTsquery}),
    scalar<join_queries<NodeKind::kOr>>(3670, "tsquery_or", kTsquery, {kTsquery, kTsquery}),
    scalar<join_queries<NodeKind::kPhrase>>(5003, "tsquery_phrase", kTsquery, {kTsquery, kTsquery}),
    scalar<join_queries<NodeKind::kPhrase>>(5004, "tsquery_phrase", kTsquery, {kTsquery, kTsquery, kInt4}),
    scalar<negate_query>(3671, "tsquery_not", kTsquery, {kTsquery}),
    scalar<count_nodes>(3672, "numnode", kInt4, {kTsquery}),
    scalar<indexable_part>(3673, "querytree", kText, {kTsquery}),
    scalar<query_contains>(3691, "tsq_mcontains", kBool, {kTsquery, kTsquery}),
    scalar<swapped<query_contains>>(3692, "tsq_mcontained", kBool, {kTsquery, kTsquery}),
    scalar<rewrite_once>(3684, "ts_rewrite", kTsquery, {kTsquery, kTsquery, kTsquery}),
    running_queries(scalar<rewrite_by_rows>(3685, "ts_rewrite", kTsquery, {kTsquery, kText})),
    scalar<ranked<rank_by_frequency>>(3703, "ts_rank", kFloat4, {kFloat4Array, kTsvector, kTsquery, kInt4}),
    scalar<ranked<rank_by_frequency>>(3704, "ts_rank", kFloat4, {kFloat4Array, kTsvector, kTsquery}),
    scalar<ranked<rank_by_frequency>>(3705, "ts_rank", kFloat4, {kTsvector, kTsquery, kInt4}),
    scalar<ranked<rank_by_frequency>>(3706, "ts_rank", kFloat4, {kTsvector, kTsquery}),
    scalar<ranked<rank_by_covers>>(3707, "ts_rank_cd", kFloat4, {kFloat4Array, kTsvector, kTsquery, kInt4}),
    scalar<ranked<rank_by_covers>>(3708, "ts_rank_cd", kFloat4, {kFloat4Array, kTsvector, kTsquery}),
    scalar<ranked<rank_by_covers>>(3709, "ts_rank_cd", kFloat4, {kTsvector, kTsquery, kInt4}),
    scalar<ranked<rank_by_covers>>(3710, "ts_rank_cd", kFloat4, {kTsvector, kTsquery}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> query_functions() { return kQueryFunctions; }

}  // namespace quorate::sql::search
