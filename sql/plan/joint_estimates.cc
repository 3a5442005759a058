// Estimates from the statistics objects of CREATE STATISTICS, for columns that are not independent.
#include "sql/plan/conditions.h"
#include "sql/plan/distribution.h"
#include "sql/plan/estimate.h"

namespace quorate::sql {
namespace {

// A combination that the sample does not have may have been added since.
constexpr double kUnseenCombinationFactor = 0.01;

// One key of a statistics object, and the condition on it if there is one.
struct TestedKey {
  const ColumnStatistics* column = nullptr;
  const ColumnCondition* condition = nullptr;
  std::optional<std::vector<Bytes>> values = {};  // that it is compared with, if they are known

  bool is_fixed() const {
    return condition != nullptr &&
           (condition->is_null || condition->kind == ComparisonKind::kEqual);
  }
  // An empty key stands for null.
  bool accepts(const Bytes& key) const {
    if (condition == nullptr) return true;
    if (key.empty() || condition->is_null) return key.empty() == condition->is_null;
    return condition->is_not_null || std::ranges::any_of(*values, [&](const Bytes& value) {
             return holds_for_order(condition->kind, key.compare(value));
           });
  }
};

std::optional<std::vector<Bytes>> compared_values(const ColumnCondition& c, Type type,
                                                  EvalContext* clock) {
  std::vector<Bytes> out;
  if (c.is_null || c.is_not_null) return out;
  if (c.kind == ComparisonKind::kLike || c.array != nullptr) return std::nullopt;
  for (const Expr* e : c.value != nullptr ? std::vector{c.value} : c.list) {
    const std::optional<Datum> value = likely_value(*e, clock);
    if (!value) return std::nullopt;
    if (!value->is_null()) out.push_back(statistics_key(type, *value));
  }
  return out;
}

std::optional<double> distinct_of_subset(const GroupStatistics& group, uint32_t subset) {
  const auto found = std::ranges::find(group.distinct, subset, &std::pair<uint32_t, double>::first);
  return found != group.distinct.end() ? std::optional(found->second) : std::nullopt;
}

// Of the equalities, by the strongest dependencies among them, or else by their combinations.
double factor_of_dependencies(const GroupStatistics& group, const std::vector<TestedKey>& keys) {
  uint32_t fixed = 0;
  for (size_t i = 0; i < keys.size(); ++i) fixed |= keys[i].is_fixed() ? 1u << i : 0;
  const auto least_share = [&](uint32_t subset) {
    double share = 1;
    for (size_t i = 0; i < keys.size(); ++i)
      if ((subset >> i & 1) != 0) share = std::min(share, keys[i].condition->share);
    return std::max(share, 1e-12);
  };
  double factor = 1;
  if (const auto combinations = distinct_of_subset(group, fixed);
      combinations && group.dependencies.empty()) {
    for (const TestedKey& key : keys) factor *= key.is_fixed() ? key.column->distinct : 1;
    return std::max(1.0, factor / *combinations);
  }
  for (;;) {
    const GroupStatistics::Dependency* strongest = nullptr;
    for (const GroupStatistics::Dependency& d : group.dependencies)
      if (((d.from | d.to) & ~fixed) == 0 && (strongest == nullptr || d.degree > strongest->degree))
        strongest = &d;
    if (strongest == nullptr) return factor;
    const double larger = std::max(least_share(strongest->from), least_share(strongest->to));
    factor *= strongest->degree / larger + 1 - strongest->degree;
    fixed &= ~strongest->to;
  }
}

// The common combinations count as they are. The other rows count as if their keys were independent.
double joint_share(const GroupStatistics& group, const std::vector<TestedKey>& keys,
                   double independent) {
  const double by_dependencies = independent * factor_of_dependencies(group, keys);
  const auto is_unknown = [](const TestedKey& k) { return k.condition != nullptr && !k.values; };
  if (group.common.empty() || std::ranges::any_of(keys, is_unknown)) return by_dependencies;
  double accepted = 0, expected = 0, unlisted = 1;
  for (const auto& [values, share] : group.common) {
    unlisted -= share;
    double if_independent = 1;
    for (size_t i = 0; i < keys.size() && if_independent > 0; ++i) {
      const Distribution d{*keys[i].column, std::max(1.0, keys[i].column->distinct)};
      if_independent *= !keys[i].accepts(values[i]) ? 0
                        : values[i].empty()         ? d.column.null_share
                                                    : d.of_key(values[i]);
    }
    accepted += if_independent > 0 ? share : 0;
    expected += if_independent;
  }
  const double others =
      accepted > 0 ? independent - expected : std::min(by_dependencies, group.common.back().second);
  return std::max(accepted + std::clamp(others, 0.0, std::max(0.0, unlisted)),
                  independent * kUnseenCombinationFactor);
}

}  // namespace

// Null where a key no longer is what was sampled.
std::vector<const ColumnStatistics*> Estimator::keys_of(uint32_t relation,
                                                        const GroupStatistics& group) const {
  const std::vector<ColumnDescriptor>& columns = table(relation)->columns;
  std::vector<const ColumnStatistics*> out;
  for (const ColumnId id : group.keys) {
    const auto at = std::ranges::find(columns, id, &ColumnDescriptor::id) - columns.begin();
    out.push_back(statistics_of(
        relation, id >= ExpressionStatistics::kFirstId ? id : static_cast<uint32_t>(at)));
  }
  return out;
}

double Estimator::correlation(uint32_t relation,
                              std::vector<const ColumnCondition*> conditions) const {
  if (!analyzed(relation) || conditions.size() < 2) return 1;
  double factor = 1;
  for (const GroupStatistics& group : facts(relation).statistics->groups) {
    std::vector<TestedKey> keys;
    double independent = 1, least = 1;
    for (const ColumnStatistics* column : keys_of(relation, group)) {
      if (column == nullptr) break;
      TestedKey& key = keys.emplace_back(TestedKey{column});
      for (const ColumnCondition* c : conditions)
        if (!c->search && statistics_of(relation, c->column) == column &&
            (key.condition == nullptr || c->share < key.condition->share))
          key.condition = c;
      if (key.condition == nullptr) continue;
      independent *= key.condition->share;
      least = std::min(least, key.condition->share);
      // An estimate must not tell which values the hidden rows have.
      if (!query_.relations[relation].policy)
        key.values = compared_values(*key.condition, {column->type, -1}, context_.clock);
    }
    const auto tested = std::ranges::count_if(keys, [](const auto& k) { return k.condition; });
    if (keys.size() < group.keys.size() || tested < 2 || independent <= 0) continue;
    factor *= std::min(least, joint_share(group, keys, independent)) / independent;
    for (const TestedKey& key : keys) std::erase(conditions, key.condition);
  }
  return factor;
}

std::optional<double> Estimator::take_combinations(uint32_t relation,
                                                   std::vector<uint32_t>* columns) const {
  if (!analyzed(relation)) return std::nullopt;
  const Facts& f = facts(relation);
  std::optional<double> out;
  std::vector<uint32_t> taken;
  for (const GroupStatistics& group : f.statistics->groups) {
    const std::vector<const ColumnStatistics*> keys = keys_of(relation, group);
    std::vector<uint32_t> covered;
    uint32_t subset = 0;
    for (const uint32_t column : *columns) {
      const auto key = std::ranges::find(keys, statistics_of(relation, column));
      if (key == keys.end() || *key == nullptr) continue;
      subset |= 1u << (key - keys.begin());
      covered.push_back(column);
    }
    const std::optional<double> combinations = distinct_of_subset(group, subset);
    if (!combinations || covered.size() <= taken.size()) continue;
    out = f.statistics->grows({.distinct = *combinations})
              ? *combinations * f.rows / f.statistics->rows
              : *combinations;
    taken = std::move(covered);
  }
  for (const uint32_t column : taken) std::erase(*columns, column);
  return out;
}

}  // namespace quorate::sql
