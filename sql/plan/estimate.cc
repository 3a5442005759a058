#include "sql/plan/estimate.h"

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/catalog/partition.h"
#include "sql/plan/conditions.h"
#include "sql/plan/cost.h"
#include "sql/plan/scope.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

constexpr double kGuessedDistinct = 200;
// A range with two unknown ends is taken to be short, as those of transactions are.
constexpr double kUnknownRangeRows = 500;
// Rows may have been added since the sample: with a new value, or above all that it had.
constexpr double kNewValueShare = 0.001, kNewRangeShare = 0.01;
constexpr double kRoundingError = 1e-9;

Bytes statistics_key(Type type, const Datum& value) {
  Bytes key;
  encode_key(type, value, false, false, key);
  return key;
}

// Where `key` lies between two others, from 0 to 1, by the first bytes in which these differ.
double interpolate(BytesView low, BytesView key, BytesView high) {
  const auto same = static_cast<size_t>(std::ranges::mismatch(low, high).in1 - low.begin());
  const auto number = [same](BytesView v) {
    uint64_t n = 0;
    for (size_t i = same; i < same + 8; ++i)
      n = n << 8 | (i < v.size() ? static_cast<uint8_t>(v[i]) : 0);
    return n;
  };
  return static_cast<double>(number(key) - number(low)) /
         std::max(1.0, static_cast<double>(number(high) - number(low)));
}

struct Distribution {
  const ColumnStatistics& column;
  double distinct;

  double not_null() const { return 1 - column.null_share; }
  double uncommon() const {
    double share = not_null();
    for (const auto& value : column.common) share -= value.second;
    return std::max(0.0, share);
  }
  double equal(Type type, const std::optional<Datum>& value) const {
    if (!value) return not_null() / distinct;
    if (value->is_null()) return 0;
    const Bytes key = statistics_key(type, *value);
    for (const auto& [common, share] : column.common)
      if (common == key) return share;
    if (uncommon() < kRoundingError) return kNewValueShare;
    return uncommon() / std::max(1.0, distinct - static_cast<double>(column.common.size()));
  }
  double below(Type type, const Datum& value, bool or_equal) const {
    const Bytes key = statistics_key(type, value);
    double sum = 0;
    for (const auto& [common, share] : column.common)
      if (or_equal ? common <= key : common < key) sum += share;
    const std::vector<Bytes>& bounds = column.bounds;
    if (bounds.empty()) return sum + uncommon() / 2;
    const auto above = std::ranges::upper_bound(bounds, key);
    if (above == bounds.begin()) return sum;
    if (above == bounds.end()) return sum + uncommon();
    const double parts =
        static_cast<double>(above - bounds.begin() - 1) + interpolate(above[-1], key, *above);
    return sum + uncommon() * parts / static_cast<double>(bounds.size() - 1);
  }
  double any_of(Type type, const ColumnCondition& c) const {
    double sum = 0;
    for (const Expr* e : c.list) sum += equal(type, constant_value(*e));
    if (c.array != nullptr) {
      const std::optional<Datum> array = constant_value(*c.array);
      if (!array || array->is_null()) return std::min(1.0, c.list_size() / distinct);
      const Array opened = Array::open(*array);
      for (const Datum& v : opened.values) sum += equal(type, v);
    }
    return std::min(not_null(), sum);
  }
};

}  // namespace

void Estimator::use_partition(uint32_t relation, TablePtr partition) {
  partitions_.clear();
  if (partition) partitions_[relation] = find_facts(std::move(partition));
}

const Estimator::Facts& Estimator::facts(uint32_t relation) const {
  if (partitions_.contains(relation)) return partitions_.at(relation);
  Facts& f = facts_[relation];
  if (!f.table) f = find_facts(query_.relations[relation].table);
  return f;
}

Estimator::Facts Estimator::find_facts(TablePtr of) const {
  Facts f;
  f.table = std::move(of);
  const TableDescriptor& table = *f.table;
  double stored = context_.rows ? context_.rows(table) : 0;
  if (table.partition_key && context_.statistics) {
    for (const TablePtr& part : with_partitions(*context_.catalog, f.table))
      if (const StatisticsPtr counted = context_.statistics(*part)) stored += counted->rows;
  }
  f.rows = std::max(cost::kSmallTableRows, stored);
  const StatisticsPtr known = context_.statistics ? context_.statistics(table) : nullptr;
  // Those of a table that was nearly empty say nothing about what has been loaded since.
  if (known == nullptr || known->rows == 0 ||
      (known->rows < cost::kSmallTableRows && stored > 2 * cost::kSmallTableRows))
    return f;
  f.statistics = known;
  f.rows = stored > 1.5 * known->rows ? stored : known->rows;
  return f;
}

const ColumnStatistics* Estimator::statistics_of(uint32_t relation, uint32_t column) const {
  const TableDescriptor& table = *facts(relation).table;
  if (!analyzed(relation) || column >= table.columns.size()) return nullptr;
  return facts(relation).statistics->column(table.columns[column]);
}

const Expr* Estimator::table_column(const Expr& e) const {
  const Expr* c = plain_column(e);
  const bool of_table = c != nullptr && c->relation < query_.relations.size() &&
                        query_.relations[c->relation].kind == Relation::Kind::kTable;
  return of_table ? c : nullptr;
}

std::optional<double> Estimator::distinct(uint32_t relation, uint32_t column) const {
  const ColumnStatistics* c = statistics_of(relation, column);
  if (c == nullptr || c->distinct == 0) return std::nullopt;
  const Facts& f = facts(relation);
  return f.statistics->grows(*c) ? c->distinct * f.rows / f.statistics->rows : c->distinct;
}

std::optional<double> Estimator::distinct(const Expr& e) const {
  const Expr* c = table_column(e);
  return c != nullptr ? distinct(c->relation, c->index) : std::nullopt;
}

void Estimator::weigh(uint32_t relation, ColumnCondition* c) const {
  const ColumnStatistics* column = statistics_of(relation, c->column);
  if (column == nullptr) return;
  const Type type{column->type, -1};
  const std::optional<double> values = distinct(relation, c->column);
  const Distribution d{*column, values.value_or(1)};
  if (c->is_null) c->share = column->null_share;
  if (c->is_not_null) c->share = d.not_null();
  if (c->is_null || c->is_not_null || !values) return;
  // An estimate must not tell which values the hidden rows have.
  if (query_.relations[relation].policy) {
    c->basis = ColumnCondition::Basis::kAverage;
    if (c->kind == ComparisonKind::kEqual)
      c->share = std::min(1.0, d.equal(type, std::nullopt) * (c->is_list() ? c->list_size() : 1));
    return;
  }
  const Expr& given = *(c->value != nullptr   ? c->value
                        : c->array != nullptr ? c->array
                                              : c->list[0]);
  const std::optional<Datum> value = likely_value(given, context_.clock);
  c->basis = value ? ColumnCondition::Basis::kValue : ColumnCondition::Basis::kAverage;
  c->not_null_share = d.not_null();
  c->closed_share = std::min(0.005, kUnknownRangeRows / rows(relation));
  if (c->kind == ComparisonKind::kEqual) {
    c->share = c->is_list() ? d.any_of(type, *c) : d.equal(type, value);
  } else if (!value || value->is_null()) {
    return;
  } else if (c->kind == ComparisonKind::kLike) {
    const Bytes prefix = like_prefix(value->as_bytes());
    c->share = d.below(type, Datum::of_bytes(prefix_successor(prefix)), false) -
               d.below(type, Datum::of_bytes(prefix), false);
  } else if (c->is_upper()) {
    c->share = d.below(type, *value, c->kind == ComparisonKind::kLessEqual);
  } else {
    c->share = d.not_null() - d.below(type, *value, c->kind == ComparisonKind::kGreater);
    if (c->share < kRoundingError) c->share = kNewRangeShare;
  }
}

// Join conditions that cover a unique key of several columns match one row of its table, however
// few values each column has. Takes them out of the list, and gives their share.
double Estimator::take_key_joins(std::vector<const Expr*>* conjuncts,
                                 const std::vector<uint32_t>& given) const {
  std::map<uint32_t, std::map<ColumnId, const Expr*>> joined;
  for (const Expr* e : *conjuncts) {
    for (size_t side = 0; side < 2 && is_equality(*e); ++side) {
      const Expr* c = table_column(*e->args[side]);
      if (c == nullptr || subset({c->relation}, given) ||
          c->index >= table(c->relation)->columns.size())
        continue;
      const std::vector<uint32_t> others = relations_of(*e->args[1 - side]);
      if (!others.empty() && !subset({c->relation}, others))
        joined[c->relation][table(c->relation)->columns[c->index].id] = e;
    }
  }
  double product = 1;
  for (const auto& entry : joined) {
    const auto is_joined = [&](const IndexColumn& c) {
      return entry.second.contains(c.column) &&
             std::ranges::count(*conjuncts, entry.second.at(c.column)) > 0;
    };
    for (const IndexDescriptor& index : table(entry.first)->indexes) {
      if (!index.unique || index.partial() || index.columns.size() < 2 ||
          !std::ranges::all_of(index.columns, is_joined))
        continue;
      for (const IndexColumn& c : index.columns) std::erase(*conjuncts, entry.second.at(c.column));
      product /= rows(entry.first);
    }
  }
  return product;
}

// After a = 5 and b = 5, the condition a = b removes no more rows.
bool Estimator::joins_fixed_columns(const Expr& e) const {
  if (!is_equality(e)) return false;
  const Expr *a = plain_column(*e.args[0]), *b = plain_column(*e.args[1]);
  if (a == nullptr || b == nullptr) return false;
  if (!fixed_) {
    fixed_.emplace();
    std::vector<const Expr*> conditions;
    split_conjuncts(query_.where.get(), &conditions);
    for (std::vector<const FromNode*> joins = {query_.from.get()}; !joins.empty();) {
      const FromNode* n = joins.back();
      joins.pop_back();
      if (n == nullptr) continue;
      split_conjuncts(n->condition.get(), &conditions);
      joins.insert(joins.end(), {n->left.get(), n->right.get()});
    }
    for (const Expr* c : conditions) {
      for (size_t side = 0; side < 2 && is_equality(*c); ++side) {
        const Expr* column = plain_column(*c->args[side]);
        if (column != nullptr && relations_of(*c->args[1 - side]).empty())
          fixed_->emplace(column->relation, column->index);
      }
    }
  }
  return fixed_->contains({a->relation, a->index}) && fixed_->contains({b->relation, b->index});
}

double Estimator::share(const std::vector<const Expr*>& conjuncts,
                        const std::vector<uint32_t>& given) const {
  check_stack();
  std::vector<const Expr*> rest = conjuncts;
  double product = rest.size() > 1 ? take_key_joins(&rest, given) : 1;
  std::map<std::pair<uint32_t, uint32_t>, ColumnCondition> open_ranges;
  for (const Expr* e : rest) {
    if (joins_fixed_columns(*e)) continue;
    uint32_t relation = 0;
    const auto key_of = [&](const Expr& x) -> std::optional<uint32_t> {
      const Expr* c = table_column(x);
      if (c == nullptr || subset({c->relation}, given)) return std::nullopt;
      relation = c->relation;
      return c->index;
    };
    auto c = key_condition(
        *e, key_of, [&](const Expr& v) { return subset(relations_of(v), given); }, true);
    if (!c) {
      product *= other_share(*e, given);
      continue;
    }
    weigh(relation, &*c);
    if (!c->is_lower() && !c->is_upper()) {
      product *= c->share;
      continue;
    }
    const auto [other, fresh] = open_ranges.try_emplace({relation, c->column}, *c);
    if (fresh || other->second.is_lower() == c->is_lower()) {
      if (c->share < other->second.share) other->second = *c;
      continue;
    }
    product *= share_between(other->second, *c);
    open_ranges.erase(other);
  }
  for (const auto& range : open_ranges) product *= range.second.share;
  return std::clamp(product, 0.0, 1.0);
}

// Each value of the side with fewer of them is taken to occur on the other side. Without
// statistics, the column of the smaller table is taken to be a key.
double Estimator::equality_share(const Expr& a, const Expr& b) const {
  const std::optional<double> x = distinct(a), y = distinct(b);
  if (x || y) return 1 / std::max(x.value_or(1), y.value_or(1));
  std::optional<double> fewest;
  for (const Expr* c : {table_column(a), table_column(b)})
    if (c != nullptr && (!fewest || rows(c->relation) < *fewest)) fewest = rows(c->relation);
  if (!fewest && (relations_of(a).empty() || relations_of(b).empty())) return kOtherShare;
  return 1 / fewest.value_or(kGuessedDistinct);
}

double Estimator::other_share(const Expr& e, const std::vector<uint32_t>& given) const {
  count_work(kCallWork);
  const auto share_of = [&](const Expr& x) {
    std::vector<const Expr*> parts;
    split_conjuncts(&x, &parts);
    return share(parts, given);
  };
  const Expr* c = table_column(e.args.empty() || !e.args[0] ? e : *e.args[0]);
  const ColumnStatistics* column = c != nullptr && !query_.relations[c->relation].policy
                                       ? statistics_of(c->relation, c->index)
                                       : nullptr;
  switch (e.kind) {
    case ExprKind::kOr: {
      double none = 1;
      for (const ExprPtr& arg : e.args) none *= 1 - share_of(*arg);
      return 1 - none;
    }
    case ExprKind::kNot:
    case ExprKind::kIsNotTrue:
    case ExprKind::kIsFalse:
      return 1 - share_of(*e.args[0]);
    case ExprKind::kIsTrue:
    case ExprKind::kIsNotFalse:
      return share_of(*e.args[0]);
    case ExprKind::kIsNotNull:
      return 1 - (column != nullptr ? column->null_share : kEqualShare);
    case ExprKind::kConst:
      return 1;
    case ExprKind::kColumn:
      return column != nullptr ? Distribution{*column, 2}.equal(e.type, Datum::of_bool(true)) : 0.5;
    default:
      break;
  }
  if (e.kind == ExprKind::kCall && e.op != nullptr && is_search(*e.op)) return kEqualShare;
  if (is_equality(e)) return equality_share(*e.args[0], *e.args[1]);
  if (e.kind != ExprKind::kCall || e.op == nullptr || e.op->comparison != ComparisonKind::kNotEqual)
    return kOtherShare;
  if (column == nullptr || column->distinct == 0 || !hashes_alike(e.args[0]->type, e.args[1]->type))
    return 1 - kEqualShare;
  const Distribution d{*column, column->distinct};
  return d.not_null() - d.equal(c->type, constant_value(*e.args[1]));
}

double Estimator::matched_share(const std::vector<const Expr*>& conjuncts,
                                const std::vector<uint32_t>& inner, double rows) const {
  for (const Expr* e : conjuncts) {
    for (size_t side = 0; side < 2 && is_equality(*e); ++side) {
      const Expr &mine = *e->args[side], &other = *e->args[1 - side];
      const std::optional<double> wanted = distinct(mine), offered = distinct(other);
      // Never all: an anti join is rarely asked for where it gives nothing.
      if (wanted && offered && !subset(relations_of(mine), inner))
        return std::min(0.99, std::min(*offered, rows) / *wanted);
    }
  }
  return 0.5;
}

double Estimator::groups(const std::vector<const Expr*>& keys, double rows) const {
  double product = 1;
  for (const Expr* key : keys) {
    const std::optional<double> values = distinct(*key);
    if (!values) return std::max(1.0, rows / 10);
    product *= *values;
  }
  return std::max(1.0, std::min(product, rows));
}

}  // namespace quorate::sql
