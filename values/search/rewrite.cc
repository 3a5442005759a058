#include "values/search/rewrite.h"

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql::search {
namespace {

void enter_level(size_t depth = 0) {
  check_stack();
  count_work(kCallWork);
  if (depth > kTreeDepthMax) throw Refusal(too_deep());
}

bool is_commutative(const QueryTree& t) {
  return t.node.kind == NodeKind::kAnd || t.node.kind == NodeKind::kOr;
}

QueryTree tree_of(const TsQuery& query, size_t node, size_t depth = 0) {
  enter_level(depth);
  QueryTree t{query.nodes[node]};
  if (t.node.kind != NodeKind::kLexeme)
    t.operands.push_back(tree_of(query, query.right(node), depth + 1));
  if (t.node.kind > NodeKind::kNot)
    t.operands.push_back(tree_of(query, query.left(node), depth + 1));
  return t;
}

// The order shows in the result, so it is PostgreSQL's.
std::strong_ordering tree_order(const QueryTree& a, const QueryTree& b) {
  enter_level();
  const auto head = [](const QueryTree& t) {
    return std::tuple(-static_cast<int>(t.node.kind), -std::ssize(t.operands),
                      lexeme_order(t.node.text), std::string_view(t.node.text));
  };
  std::strong_ordering order = head(a) <=> head(b);
  for (size_t i = 0; order == 0 && i < a.operands.size(); ++i)
    order = tree_order(a.operands[i], b.operands[i]);
  return order != 0 ? order : b.node.distance <=> a.node.distance;
}

bool tree_less(const QueryTree& a, const QueryTree& b) { return tree_order(a, b) < 0; }

void sort_tree(QueryTree& t) {
  enter_level();
  for (QueryTree& operand : t.operands) sort_tree(operand);
  if (is_commutative(t)) std::ranges::stable_sort(t.operands, tree_less);
}

void flatten_tree(QueryTree& t, size_t depth = 0) {
  enter_level(depth);
  for (QueryTree& operand : std::exchange(t.operands, {})) {
    flatten_tree(operand, depth + 1);
    count_work(kItemWork * operand.operands.size());
    if (is_commutative(t) && operand.node.kind == t.node.kind)
      std::ranges::move(operand.operands, std::back_inserter(t.operands));
    else
      t.operands.push_back(std::move(operand));
  }
}

struct Replacement {
  QueryTree target;
  const TsQuery& substitute;
  size_t& added;

  std::optional<QueryTree> new_substitute() const {
    if (substitute.empty()) return std::nullopt;
    for (const QueryNode& n : substitute.nodes) added += 1 + n.text.size();
    if (added > kValueBytesMax) throw Refusal(query_too_large());
    return tree_of(substitute, substitute.root());
  }

  // If the target's operands are among those of `t`, takes them out.
  bool take_target_from(QueryTree& t) const {
    if (!is_commutative(t) || t.node.kind != target.node.kind ||
        !std::ranges::includes(t.operands, target.operands, tree_less))
      return false;
    auto wanted = target.operands.begin();
    for (QueryTree& operand : std::exchange(t.operands, {})) {
      if (wanted != target.operands.end() && tree_order(operand, *wanted) == 0)
        ++wanted;
      else
        t.operands.push_back(std::move(operand));
    }
    return true;
  }

  std::optional<QueryTree> apply(QueryTree t) const {
    if (tree_order(t, target) == 0) return new_substitute();
    if (t.node.kind == NodeKind::kLexeme) return t;
    const QueryTree* put_in = nullptr;
    if (auto fresh = take_target_from(t) ? new_substitute() : std::nullopt) {
      sort_tree(*fresh);
      const auto place = std::ranges::upper_bound(t.operands, *fresh, tree_less);
      put_in = &*t.operands.insert(place, std::move(*fresh));
    }
    for (QueryTree& operand : std::exchange(t.operands, {})) {
      if (&operand == put_in)
        t.operands.push_back(std::move(operand));
      else if (std::optional<QueryTree> kept = apply(std::move(operand)))
        t.operands.push_back(std::move(*kept));
    }
    if (t.operands.empty()) return std::nullopt;
    if (t.operands.size() == 1 && t.node.kind != NodeKind::kNot) return std::move(t.operands[0]);
    return t;
  }
};

// PostgreSQL writes the operands 0 to 4 as 2 & (3 & (4 & (1 & 0))).
void push_tree(const QueryTree& t, TsQuery& out) {
  enter_level();
  const size_t count = t.operands.size();
  for (size_t i = 2; i < count; ++i) push_tree(t.operands[i], out);
  for (size_t i = std::min<size_t>(count, 2); i-- > 0;) push_tree(t.operands[i], out);
  for (size_t i = 1; i < std::max<size_t>(count, 2); ++i) out.push(t.node);
}

}  // namespace

Rewriter::Rewriter(const TsQuery& query) {
  if (!query.empty()) tree_ = tree_of(query, query.root());
  normalize();
}

void Rewriter::normalize() {
  if (!tree_) return;
  flatten_tree(*tree_);
  sort_tree(*tree_);
}

void Rewriter::replace(const TsQuery& target, const TsQuery& substitute) {
  if (tree_ && !target.empty())
    tree_ = Replacement{*Rewriter(target).tree_, substitute, added_}.apply(std::move(*tree_));
}

TsQuery Rewriter::result() const {
  TsQuery out;
  if (tree_) push_tree(*tree_, out);
  return out;
}

}  // namespace quorate::sql::search
