#include "values/search/rank.h"

#include <algorithm>
#include <cmath>

#include "base/work_meter.h"
#include "values/search/match.h"

namespace quorate::sql::search {
namespace {

// The bits of RankOptions::normalization: what the rank is divided by.
constexpr int kByLogLength = 1, kByLength = 2, kByCoverDistance = 4, kByLexemes = 8,
              kByLogLexemes = 16, kByItself = 32;

template <class Real>
float normalized_rank(Real rank, Lexemes vector, int64_t by, double log_of_base,
                      double cover_distance) {
  size_t words = 0;
  for (const Lexeme& l : vector) words += std::max<size_t>(l.count(), 1);
  const auto length = static_cast<double>(words), lexemes = static_cast<double>(vector.size());
  const auto divide = [&](int bit, double divisor) {
    if ((by & bit) != 0) rank = static_cast<Real>(rank / divisor);
  };
  divide(kByLogLength, std::log(length + 1) / log_of_base);
  divide(kByLength, length);
  divide(kByCoverDistance, cover_distance);
  divide(kByLexemes, lexemes);
  divide(kByLogLexemes, std::log(lexemes + 1) / std::log(2.0));
  divide(kByItself, rank + 1);
  return static_cast<float>(rank);
}

// For each distinct text among the query's lexemes, what it finds.
std::vector<Lexemes> found_terms(Lexemes vector, const TsQuery& query) {
  std::map<std::string_view, bool, CountedLess> is_prefix;
  for (const QueryNode& n : query.nodes)
    if (n.kind == NodeKind::kLexeme) is_prefix[n.text] = n.prefix;
  std::vector<Lexemes> terms;
  for (const auto& [text, prefix] : is_prefix) terms.push_back(find_lexemes(vector, text, prefix));
  return terms;
}

std::vector<Position> ranked_positions(const Lexeme& l) {
  count_work(kItemWork);
  return l.count() > 0 ? l.positions() : std::vector<Position>(1, {kLastPosition});
}

// The n-th occurrence counts 1/n² of its weight, but the heaviest counts in full.
float frequency_score(const std::vector<Lexemes>& terms, const RankOptions& options) {
  constexpr double kSumOfInverseSquares = 1.64493406685;
  float score = 0;
  for (const Lexemes term : terms) {
    for (const Lexeme& lexeme : term) {
      float n = 0, sum = 0, heaviest = -1, its_share = 0;
      for (const Position p : ranked_positions(lexeme)) {
        ++n;
        const float weight = options.weights[p.weight], share = weight / (n * n);
        sum += share;
        if (weight > heaviest) std::tie(heaviest, its_share) = std::pair(weight, share);
      }
      score = static_cast<float>(score + (heaviest + sum - its_share) / kSumOfInverseSquares);
    }
  }
  return score / static_cast<float>(terms.size());
}

float closeness(int distance) {
  if (distance == 0 || distance > 100) return 1e-30f;
  return static_cast<float>(1 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2)));
}

// Each pair of occurrences is an independent chance that the document is relevant.
void add_pairs(const Lexeme& a, const Lexeme& b, const RankOptions& options,
               std::optional<float>& score) {
  const std::vector<Position> others = ranked_positions(b);
  for (const Position p : ranked_positions(a)) {
    count_work(kItemWork * others.size());
    for (const Position q : others) {
      if (p.at == q.at && a.count() > 0 && b.count() > 0) continue;
      const float chance = std::sqrt(options.weights[p.weight] * options.weights[q.weight] *
                                     closeness(std::abs(p.at - q.at)));
      score = score ? static_cast<float>(1.0 - (1.0 - *score) * (1.0 - chance)) : chance;
    }
  }
}

float proximity_score(const std::vector<Lexemes>& terms, const RankOptions& options) {
  std::optional<float> score;
  std::vector<Lexeme> earlier;  // of a prefix only its last lexeme
  for (const Lexemes term : terms) {
    for (const Lexeme& lexeme : term)
      for (const Lexeme& other : earlier) add_pairs(lexeme, other, options, score);
    if (!term.empty()) earlier.push_back(term.back());
  }
  return score.value_or(1e-20f);
}

// A word of the document, and the query's lexemes that it matches.
struct Occurrence {
  Position position;
  std::vector<size_t> nodes;
};

std::vector<Occurrence> occurrences_in(Lexemes vector, const TsQuery& query) {
  std::map<std::tuple<int, int, const Lexeme*>, std::vector<size_t>> sorted;
  size_t hits = 0;
  for (size_t i = 0; i < query.nodes.size(); ++i) {
    const QueryNode& n = query.nodes[i];
    if (n.kind != NodeKind::kLexeme) continue;
    for (const Lexeme& lexeme : find_lexemes(vector, n.text, n.prefix)) {
      check_hit_count(hits += lexeme.count());
      for (const Position p : lexeme.positions())
        if (n.accepts(p.weight)) sorted[{p.at, p.weight, &lexeme}].push_back(i);
    }
  }
  std::vector<Occurrence> all;
  for (auto& [key, nodes] : sorted)
    all.push_back({{std::get<0>(key), std::get<1>(key)}, std::move(nodes)});
  return all;
}

// The first occurrence with which those from `at` on match, or `end`.
template <class Iterator>
Iterator completing(const TsQuery& query, Iterator at, Iterator end) {
  for (Excerpt excerpt(query); at != end; ++at) {
    for (const size_t node : at->nodes) excerpt.add(node, at->position.at);
    if (excerpt.matches()) break;
  }
  return at;
}

// The harmonic mean of its weights, lessened by the other words in it.
double cover_score(std::span<const Occurrence> cover, const RankOptions& options) {
  double inverses = 0;
  for (const Occurrence& o : cover) inverses += 1.0 / options.weights[o.position.weight];
  const int steps = static_cast<int>(cover.size()) - 1;
  const int others = cover.back().position.at - cover.front().position.at - steps;
  return (steps + 1) / inverses / (1 + (others >= 0 ? others : steps / 2));
}

}  // namespace

float rank_by_frequency(Lexemes vector, const TsQuery& query, const RankOptions& options) {
  if (vector.empty() || query.empty()) return 0;
  const std::vector<Lexemes> terms = found_terms(vector, query);
  const NodeKind top = query.nodes.back().kind;
  const bool together = (top == NodeKind::kAnd || top == NodeKind::kPhrase) && terms.size() > 1;
  const float score = together ? proximity_score(terms, options) : frequency_score(terms, options);
  return normalized_rank(score, vector, options.normalization, std::log(2.0), 1);
}

float rank_by_covers(Lexemes vector, const TsQuery& query, const RankOptions& options) {
  const std::vector<Occurrence> all = occurrences_in(vector, query);
  if (all.empty()) return 0;
  double score = 0, covers = 0, inverse_distances = 0, last_middle = 0;
  for (auto first = all.begin();; ++first, ++covers) {
    const auto last = completing(query, first, all.end());
    if (last == all.end()) break;
    first =
        completing(query, std::reverse_iterator(last + 1), std::reverse_iterator(first)).base() - 1;
    score += cover_score({first, last + 1}, options);
    const double middle = (first->position.at + last->position.at) / 2.0;
    if (covers > 0 && middle > last_middle) inverse_distances += 1 / (middle - last_middle);
    last_middle = middle;
  }
  return normalized_rank(score, vector, options.normalization, 1,
                         inverse_distances > 0 ? covers / inverse_distances : 1);
}

}  // namespace quorate::sql::search
