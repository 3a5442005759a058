#include "sql/plan/estimate.h"

#include <algorithm>

#include "base/stack.h"
#include "base/work_meter.h"
#include "sql/analyze/collations.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/plan/conditions.h"
#include "sql/plan/cost.h"
#include "sql/plan/distribution.h"
#include "sql/plan/implied_keys.h"
#include "sql/plan/moment_bounds.h"
#include "sql/plan/scope.h"

namespace quorate::sql {
namespace {

constexpr double kGuessedDistinct = 200;
// A range with two unknown ends is taken to be short, as those of transactions are.
constexpr double kUnknownRangeRows = 500;
// Rows may have been added since the sample, with values above all that it had.
constexpr double kNewRangeShare = 0.01;
// The store counts only a tiny table exactly. For others it may add some rows of their neighbours.
constexpr double kExactStoredRows = 256, kStoredRowsSlack = 10'000;

using OpenRanges =
    std::map<std::pair<uint32_t, uint32_t>, ColumnCondition>;  // by relation and column

// Returns the condition's share. A bound waits in `open` for the other end of its range instead.
double pair_bounds(uint32_t relation, const ColumnCondition& c, OpenRanges* open) {
  if (!c.is_lower() && !c.is_upper()) return c.share;
  const auto [other, fresh] = open->try_emplace({relation, c.column}, c);
  if (fresh || other->second.is_lower() == c.is_lower()) {
    if (c.share < other->second.share) other->second = c;
    return 1;
  }
  const double share = share_between(other->second, c);
  open->erase(other);
  return share;
}

// The key of an index that an expression_column() stands for; or null.
const IndexColumn* expression_key_of(const TableDescriptor& table, uint32_t column) {
  for (size_t i = 0; i < table.indexes.size(); ++i)
    if (const size_t key = column - expression_column(i, 0); key < table.indexes[i].columns.size())
      return &table.indexes[i].columns[key];
  return nullptr;
}

// A pattern match, a regular expression that ignores case, or the negation of one.
bool matches_text(const Expr& e) {
  return is_pattern_match(e) ||
         (e.kind == ExprKind::kCall && e.op != nullptr && e.op->left == oid::kText &&
          (e.op->name == "~*" || e.op->name == "!~" || e.op->name == "!~*"));
}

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
  if (is_family(table) && context_.rows) {
    stored = 0;
    for (const TablePtr& member : with_partitions(*context_.catalog, f.table))
      stored += context_.rows(*member);
  } else if (table.partition_key && context_.statistics) {
    for (const TablePtr& part : with_partitions(*context_.catalog, f.table))
      if (const StatisticsPtr counted = context_.statistics(*part)) stored += counted->rows;
  }
  f.rows = std::max(cost::kSmallTableRows, stored);
  const StatisticsPtr known = context_.statistics ? context_.statistics(table) : nullptr;
  if (known != nullptr && known->rows > kExactStoredRows &&
      stored <= known->rows + kStoredRowsSlack)
    stored = std::min(stored, known->rows);
  // Those of a table that was nearly empty say nothing about what has been loaded since.
  if (known == nullptr || known->rows == 0 ||
      (known->rows < cost::kSmallTableRows && stored > 2 * cost::kSmallTableRows))
    return f;
  f.statistics = known;
  f.rows = stored > 1.5 * known->rows ? stored : known->rows;
  return f;
}

const Expr* Estimator::sampled_expression(uint32_t relation, size_t position) const {
  const Facts& f = facts(relation);
  while (f.expressions.size() <= position) {
    const ExpressionStatistics& known = f.statistics->expressions[f.expressions.size()];
    Result<ExprPtr> bound = bind_stored(known.sql, f.table, context_.catalog);
    const bool fits = bound.ok() && (*bound)->type.oid == known.values.type;
    f.expressions.emplace_back(fits ? std::move(*bound) : nullptr);
  }
  return f.expressions[position].get();
}

const ColumnStatistics* Estimator::statistics_of(uint32_t relation, uint32_t column) const {
  if (!analyzed(relation)) return nullptr;
  const TableDescriptor& table = *facts(relation).table;
  const TableStatistics& known = *facts(relation).statistics;
  if (column < table.columns.size()) return known.column(table.columns[column]);
  size_t position = column - ExpressionStatistics::kFirstId;
  if (const IndexColumn* key = expression_key_of(table, column)) {
    const auto same =
        std::ranges::find(known.expressions, key->expression_sql, &ExpressionStatistics::sql);
    position = static_cast<size_t>(same - known.expressions.begin());
  }
  if (position >= known.expressions.size() || sampled_expression(relation, position) == nullptr)
    return nullptr;
  return &known.expressions[position].values;
}

std::optional<Estimator::Subject> Estimator::subject_of(const Expr& e) const {
  if (const Expr* c = table_column(e)) return Subject{c->relation, c->index};
  if (e.args.empty()) return std::nullopt;
  const std::vector<uint32_t> used = relations_of(e);
  if (used.size() != 1 || used[0] >= query_.relations.size() ||
      query_.relations[used[0]].kind != Relation::Kind::kTable || !analyzed(used[0]))
    return std::nullopt;
  for (uint32_t i = 0; i < facts(used[0]).statistics->expressions.size(); ++i) {
    const Expr* sampled = sampled_expression(used[0], i);
    if (sampled != nullptr && ExprMatcher(used[0]).same(e, *sampled))
      return Subject{used[0], ExpressionStatistics::kFirstId + i};
  }
  return std::nullopt;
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
  const std::optional<Subject> s = subject_of(e);
  return s ? distinct(s->relation, s->column) : std::nullopt;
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
    c->share = d.below({type.oid, -1, c->order}, *value, c->kind == ComparisonKind::kLessEqual);
  } else {
    c->share = d.not_null() -
               d.below({type.oid, -1, c->order}, *value, c->kind == ComparisonKind::kGreater);
    if (c->share < kRoundingError) c->share = kNewRangeShare;
  }
}

// Join conditions that cover a unique key of several columns match one row of its table, however
// few values each column has. Those that a statistics object covers match one of its combinations.
// Takes them out of the list, and gives their share.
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
  for (const auto& [relation, by_column] : joined) {
    if (by_column.size() < 2 || !analyzed(relation) || facts(relation).statistics->groups.empty())
      continue;
    std::map<uint32_t, const Expr*> left;  // by position
    std::vector<uint32_t> columns;
    for (const auto& [id, e] : by_column) {
      if (std::ranges::count(*conjuncts, e) == 0) continue;
      columns.push_back(
          static_cast<uint32_t>(table(relation)->column(id) - table(relation)->columns.data()));
      left[columns.back()] = e;
    }
    product /= take_combinations(relation, &columns).value_or(1);
    for (const auto& [column, e] : left)
      if (std::ranges::count(columns, column) == 0) std::erase(*conjuncts, e);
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
  OpenRanges open_ranges;
  std::map<uint32_t, std::vector<ColumnCondition>> in_groups;  // by relation
  for (const Expr* e : rest) {
    if (joins_fixed_columns(*e)) continue;
    uint32_t relation = 0;
    const auto key_of = [&](const Expr& x) -> std::optional<uint32_t> {
      const std::optional<Subject> s = subject_of(x);
      if (!s || subset({s->relation}, given)) return std::nullopt;
      relation = s->relation;
      return s->column;
    };
    const auto usable = [&](const Expr& v) { return subset(relations_of(v), given); };
    std::vector<ColumnCondition> found;
    if (auto c = key_condition(*e, key_of, usable, true)) {
      found.push_back(std::move(*c));
    } else if (is_comparison(*e) && is_moment(e->op->left) && is_moment(e->op->right) &&
               (key_of(*e->args[0]) || key_of(*e->args[1]))) {
      add_column_conditions(*e, relation, *table(relation), usable, context_.rules, &found);
    }
    if (found.empty()) product *= other_share(*e, given);
    for (ColumnCondition& c : found) {
      weigh(relation, &c);
      if (analyzed(relation) && !facts(relation).statistics->groups.empty())
        in_groups[relation].push_back(c);
      product *= pair_bounds(relation, c, &open_ranges);
    }
  }
  for (const auto& range : open_ranges) product *= range.second.share;
  for (const auto& [relation, conditions] : in_groups) {
    std::vector<const ColumnCondition*> all;
    for (const ColumnCondition& c : conditions) all.push_back(&c);
    product *= correlation(relation, std::move(all));
  }
  return std::clamp(product, 0.0, 1.0);
}

// Each value of the side with fewer of them is taken to occur on the other side. Without
// statistics, the column of the smaller table is taken to be a key.
double Estimator::equality_share(const Expr& a, const Expr& b) const {
  const std::optional<double> x = distinct(a), y = distinct(b);
  const auto not_null = [this](const Expr& e) {
    const std::optional<Subject> s = subject_of(e);
    const ColumnStatistics* column = s ? statistics_of(s->relation, s->column) : nullptr;
    return column != nullptr ? 1 - column->null_share : 1;
  };
  if (x || y) return not_null(a) * not_null(b) / std::max(x.value_or(1), y.value_or(1));
  std::optional<double> fewest;
  for (const Expr* c : {table_column(a), table_column(b)})
    if (c != nullptr && (!fewest || rows(c->relation) < *fewest)) fewest = rows(c->relation);
  if (!fewest && (relations_of(a).empty() || relations_of(b).empty())) return kOtherShare;
  return 1 / fewest.value_or(kGuessedDistinct);
}

double Estimator::pattern_share(const Expr& e, const ColumnStatistics& column) const {
  const std::optional<Datum> pattern = known_value(*e.args[1]);
  if (!pattern || !pattern->holds_bytes()) return kOtherShare;
  const auto [known, fresh] =
      pattern_shares_.try_emplace({&column, e.function, Bytes(pattern->as_bytes())});
  if (fresh) known->second = Distribution{column, column.distinct}.passing(e).value_or(kOtherShare);
  return known->second;
}

double Estimator::other_share(const Expr& e, const std::vector<uint32_t>& given) const {
  count_work(kCallWork);
  const auto share_of = [&](const Expr& x) {
    std::vector<const Expr*> parts;
    split_conjuncts(&x, &parts);
    return share(parts, given);
  };
  const std::optional<Subject> s = subject_of(e.args.empty() || !e.args[0] ? e : *e.args[0]);
  const ColumnStatistics* column =
      s && !query_.relations[s->relation].policy ? statistics_of(s->relation, s->column) : nullptr;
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
    case ExprKind::kInList: {
      if (!e.negated || column == nullptr || column->distinct == 0) break;
      const Distribution d{*column, column->distinct};
      double share = d.not_null();
      for (const ExprPtr& value : std::span(e.args).subspan(1))
        if (hashes_alike(e.args[0]->type, value->type))
          share -= d.equal({column->type, -1}, constant_value(*value));
      return std::max(0.0, share);
    }
    default:
      break;
  }
  if (column != nullptr && matches_text(e)) return pattern_share(e, *column);
  if (e.kind == ExprKind::kCall && e.op != nullptr && is_search(*e.op)) return kEqualShare;
  if (is_equality(e) || (e.kind == ExprKind::kCall && is_collated_equality(e)))
    return equality_share(*e.args[0], *e.args[1]);
  if (e.kind != ExprKind::kCall || e.op == nullptr || e.op->comparison != ComparisonKind::kNotEqual)
    return kOtherShare;
  if (column == nullptr || column->distinct == 0 || !hashes_alike(e.args[0]->type, e.args[1]->type))
    return 1 - kEqualShare;
  const Distribution d{*column, column->distinct};
  return d.not_null() - d.equal({column->type, -1}, constant_value(*e.args[1]));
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
  std::map<uint32_t, std::vector<uint32_t>> columns;  // by relation
  for (const Expr* key : keys) {
    if (!distinct(*key)) return std::max(1.0, rows / 10);
    const Subject s = *subject_of(*key);
    columns[s.relation].push_back(s.column);
  }
  double product = 1;
  for (auto& [relation, left] : columns) {
    double combinations = 1;
    while (const std::optional<double> some = take_combinations(relation, &left))
      combinations *= *some;
    for (const uint32_t column : left) combinations *= *distinct(relation, column);
    product *= std::min(combinations, this->rows(relation));
  }
  return std::max(1.0, std::min(product, rows));
}

}  // namespace quorate::sql
