// Join conditions that follow from others. After a.k = b.k and b.k = c.k, the tables a and c can be
// joined before b is there.
//
// Such columns form a class. The planner gets an equality for each pair of them, and each join then
// tests one equality of the class, since the columns that were joined before are equal already.
#include "sql/plan/conditions.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// The number of equalities grows with the square of this.
constexpr size_t kEqualColumnsMax = 8;

bool is_same_column(const Expr& a, const Expr& b) {
  const Expr &x = *plain_column(a), &y = *plain_column(b);
  return x.relation == y.relation && x.index == y.index;
}

struct EqualColumns {
  std::vector<const Expr*> columns, equalities;

  bool has(const Expr& column) const {
    return std::ranges::any_of(columns, [&](const Expr* c) { return is_same_column(*c, column); });
  }
  bool is_written(const Expr& a, const Expr& b) const {
    return std::ranges::any_of(equalities, [&](const Expr* e) {
      return (is_same_column(*e->args[0], a) && is_same_column(*e->args[1], b)) ||
             (is_same_column(*e->args[0], b) && is_same_column(*e->args[1], a));
    });
  }
};

void add_to_classes(const Expr& equality, std::vector<EqualColumns>* classes) {
  EqualColumns joined;
  std::erase_if(*classes, [&](const EqualColumns& known) {
    if (!known.has(*equality.args[0]) && !known.has(*equality.args[1])) return false;
    std::ranges::copy(known.columns, std::back_inserter(joined.columns));
    std::ranges::copy(known.equalities, std::back_inserter(joined.equalities));
    return true;
  });
  for (const ExprPtr& side : equality.args)
    if (!joined.has(*side)) joined.columns.push_back(side.get());
  joined.equalities.push_back(&equality);
  classes->push_back(std::move(joined));
}

}  // namespace

void QueryPlanner::add_implied_equalities(FromParts* parts) {
  if (parts->items.size() < 3 || !enabled("implied_joins")) return;
  std::map<uint32_t, size_t> item_of;  // by relation
  for (size_t i = 0; i < parts->items.size(); ++i)
    for (const uint32_t relation : parts->items[i].relations)
      if (parts->items[i].nullable == nullptr) item_of[relation] = i;
  const auto is_joined_column = [&](const ExprPtr& side) {
    const Expr* column = plain_column(*side);
    return column != nullptr && item_of.contains(column->relation);
  };
  std::vector<EqualColumns> classes;
  for (const Expr* e : parts->conjuncts) {
    count_work(kItemWork * parts->items.size());
    equality_classes_.erase(e);  // this part of FROM may have been planned before
    if (is_transitive_equality(*e) && std::ranges::all_of(e->args, is_joined_column))
      add_to_classes(*e, &classes);
  }
  for (const EqualColumns& equal : classes) {
    std::set<size_t> items;
    for (const Expr* c : equal.columns) items.insert(item_of[plain_column(*c)->relation]);
    if (items.size() < 3 || items.size() > kEqualColumnsMax || items.size() < equal.columns.size())
      continue;
    MARK("sql: rule implied_joins");
    const uint32_t number = ++equality_class_count_;
    for (const Expr* e : equal.equalities) equality_classes_[e] = number;
    for (size_t i = 0; i < equal.columns.size(); ++i) {
      for (size_t j = 0; j < i; ++j) {
        const Expr &a = *equal.columns[j], &b = *equal.columns[i];
        if (equal.is_written(a, b)) continue;
        const ExprPtr& implied =
            implied_equalities_.emplace_back(equality_like(*equal.equalities[0], a, b));
        equality_classes_[implied.get()] = number;
        parts->conjuncts.push_back(implied.get());
      }
    }
  }
}

// It keeps those with the table that has most others, since together they may be a key of that table.
void QueryPlanner::drop_redundant_equalities(std::vector<const Expr*>* conditions) const {
  if (equality_classes_.empty()) return;
  std::map<uint32_t, int> mentions;  // by relation
  for (const Expr* e : *conditions)
    for (const uint32_t r : is_equality(*e) ? relations_of(*e) : std::vector<uint32_t>())
      ++mentions[r];
  const auto weight = [&](const Expr* e) {
    return mentions[plain_column(*e->args[0])->relation] +
           mentions[plain_column(*e->args[1])->relation];
  };
  std::map<uint32_t, const Expr*> kept;  // by class
  for (const Expr* e : *conditions) {
    const auto of = equality_classes_.find(e);
    if (of == equality_classes_.end()) continue;
    const Expr*& best = kept[of->second];
    if (best == nullptr || weight(e) > weight(best)) best = e;
  }
  std::erase_if(*conditions, [&](const Expr* e) {
    const auto of = equality_classes_.find(e);
    return of != equality_classes_.end() && kept[of->second] != e;
  });
}

}  // namespace quorate::sql
