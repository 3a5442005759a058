#include "values/search/match.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql::search {
namespace {

constexpr size_t kHitsMax = 4'000'000;

// The positions at which the matches of a part of a phrase end.
struct Ends {
  std::vector<int64_t> listed = {};  // ascending
  bool inverted = false;             // all but those
  bool unknown = false;              // the vector lacks the positions that would tell
  int64_t width = 0;                 // from the first word of a match to its last

  bool is_empty() const { return listed.empty() && !inverted && !unknown; }
  void invert() { inverted = !inverted; }
  void shift(int64_t by) {
    count_work(kByteWork * listed.size());
    for (int64_t& end : listed) end += by;
  }
};

Ends intersection(const Ends& a, const Ends& b) {
  Ends both{.inverted = a.inverted && b.inverted};
  const auto out = std::back_inserter(both.listed);
  if (both.inverted)
    std::ranges::set_union(a.listed, b.listed, out);
  else if (a.inverted)
    std::ranges::set_difference(b.listed, a.listed, out);
  else if (b.inverted)
    std::ranges::set_difference(a.listed, b.listed, out);
  else
    std::ranges::set_intersection(a.listed, b.listed, out);
  return both;
}

struct Matcher {
  const TsQuery& query;
  // Both are asked about the query's lexemes.
  absl::FunctionRef<bool(size_t node)> occurs;
  absl::FunctionRef<Ends(size_t node)> positions;

  bool holds(size_t node) const {
    check_stack();
    count_work(kItemWork);
    switch (query.nodes[node].kind) {
      case NodeKind::kLexeme:
        return occurs(node);
      case NodeKind::kNot:
        return !holds(query.right(node));
      case NodeKind::kAnd:
        return holds(query.right(node)) && holds(query.left(node));
      case NodeKind::kOr:
        return holds(query.right(node)) || holds(query.left(node));
      case NodeKind::kPhrase:
        break;
    }
    const Ends found = ends(node);
    return !found.is_empty() && !found.unknown;
  }

  // A chain of operators is as deep as it is long, so a loop follows the left operands.
  Ends ends(size_t node) const {
    check_stack();
    absl::InlinedVector<size_t, 8> operators;
    for (;; node = query.left(node)) {
      count_work(kCallWork);
      const NodeKind kind = query.nodes[node].kind;
      if (kind == NodeKind::kLexeme || kind == NodeKind::kNot) break;
      operators.push_back(node);
    }
    const bool is_negated = query.nodes[node].kind == NodeKind::kNot;
    Ends found = is_negated ? ends(query.right(node)) : positions(node);
    if (is_negated) found.invert();
    for (; !operators.empty(); operators.pop_back())
      found = with_right_operand(operators.back(), std::move(found));
    return found;
  }

  Ends with_right_operand(size_t node, Ends left) const {
    count_work(kCallWork);
    const QueryNode& n = query.nodes[node];
    const bool either = n.kind == NodeKind::kOr;
    if (!either && left.is_empty()) return {};
    Ends right = ends(query.right(node));
    if (right.is_empty()) return either && !left.is_empty() ? left : Ends();
    if (left.is_empty()) return right;
    if (left.unknown || right.unknown) return {.unknown = true};
    // The operands of & and | begin at the same word.
    const bool phrase = n.kind == NodeKind::kPhrase;
    const int64_t width =
        phrase ? left.width + n.distance + right.width : std::max(left.width, right.width);
    left.shift(width - left.width);
    right.shift(phrase ? 0 : width - right.width);
    if (either) {  // a | b is !(!a & !b)
      left.invert();
      right.invert();
    }
    Ends joined = intersection(left, right);
    if (either) joined.invert();
    joined.width = width;
    return joined;
  }
};

}  // namespace

bool matches(const TsQuery& query, Lexemes vector) {
  const auto positions = [&](size_t node) -> Ends {
    const QueryNode& n = query.nodes[node];
    std::vector<int64_t> all;
    for (const Lexeme& lexeme : find_lexemes(vector, n.text, n.prefix)) {
      if (lexeme.count() == 0) return {.unknown = true};
      for (const Position p : lexeme.positions())
        if (n.accepts(p.weight)) all.push_back(p.at);
    }
    std::sort(all.begin(), all.end(), CountedLess());
    all.erase(std::unique(all.begin(), all.end()), all.end());
    return {std::move(all)};
  };
  const auto occurs = [&](size_t node) {
    const QueryNode& n = query.nodes[node];
    return n.weights == 0 ? !find_lexemes(vector, n.text, n.prefix).empty()
                          : !positions(node).is_empty();
  };
  return !query.empty() && Matcher{query, occurs, positions}.holds(query.root());
}

void check_hit_count(size_t hits) {
  count_work(kItemWork);
  if (hits > kHitsMax)
    throw Refusal(resource_exhausted("tsquery matches too many words of the document"));
}

void Excerpt::add(size_t node, int position) {
  count_work(kItemWork);
  std::vector<int>& all = positions_[node];
  const auto at = std::ranges::lower_bound(all, position);
  if (at == all.end() || *at != position) all.insert(at, position);
}

bool Excerpt::matches() const {
  count_work(positions_.size());
  const auto occurs = [&](size_t node) { return !positions_[node].empty(); };
  const auto positions = [&](size_t node) {
    return Ends{std::vector<int64_t>(positions_[node].begin(), positions_[node].end())};
  };
  return Matcher{query_, occurs, positions}.holds(query_.root());
}

}  // namespace quorate::sql::search
