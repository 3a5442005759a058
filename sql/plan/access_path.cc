#include "sql/plan/access_path.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "sql/analyze/collations.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/extent_index.h"
#include "sql/plan/conditions.h"
#include "sql/plan/cost.h"
#include "sql/plan/implied_keys.h"
#include "sql/plan/implied_predicates.h"
#include "sql/plan/rules/simplify.h"
#include "sql/plan/scope.h"
#include "values/types/array.h"
#include "values/types/text/collation.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

// Of a pattern that is not known yet: better than a full scan, worse than any other index.
constexpr double kUnknownPatternShare = 0.15;
// A scan that filters until it has enough rows reads a whole table if the value is rarer than guessed.
constexpr double kGuessDoubt = 20;
constexpr size_t kLikePrefixBytesMax = 256;

// Types whose values have the same key form, so that a value of one can be looked up among the
// other's.
int key_class(Oid type) {
  type = is_enum(type) ? enum_type_of(0) : stored_as(type);
  if (is_user_range(type)) type = with_type_number(type, 0);
  if (is_extension_type(type)) type = compared_as(type);
  switch (type) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kOid:
      return 1;
    case oid::kFloat4:
    case oid::kFloat8:
      return 2;
    case oid::kText:
    case oid::kVarchar:
    case oid::kName:
      return 3;
    case oid::kInet:
    case oid::kCidr:
      return 4;
    case oid::kBit:
    case oid::kVarbit:
      return 5;
    default:
      return static_cast<int>(type) + 1000;
  }
}

// Whether the cast leaves each value's key as it is: varchar as text, or integer as bigint.
bool keeps_keys(const Expr& cast) {
  const Oid from = cast.args[0]->type.oid, to = cast.type.oid;
  if (is_integer_type(from) && is_integer_type(to)) return node_cannot_fail(cast);
  return cast.cast.fn == nullptr && !cast.coerce_length && key_class(from) == key_class(to);
}

const Expr* strip(const Expr* e) {
  while (e->kind == ExprKind::kCast && keeps_keys(*e)) e = e->args[0].get();
  return e;
}

bool indexable(ComparisonKind k) {
  return k == ComparisonKind::kEqual ||
         (k >= ComparisonKind::kLess && k <= ComparisonKind::kGreaterEqual);
}

bool is_on_key(const ColumnCondition& c, const IndexKey& key) {
  return c.column == key.column && fits_order(c, key.order);
}

const ColumnCondition* find(const std::vector<ColumnCondition>& conditions, const IndexKey& key,
                            bool equal, bool list) {
  for (const auto& c : conditions) {
    if (!is_on_key(c, key)) continue;
    if (list ? c.is_list() : (!c.is_list() && (c.kind == ComparisonKind::kEqual) == equal))
      return &c;
  }
  return nullptr;
}

uint32_t position(const TableDescriptor& table, ColumnId id) {
  for (uint32_t i = 0; i < table.columns.size(); ++i) {
    if (table.columns[i].id == id) return i;
  }
  return static_cast<uint32_t>(table.columns.size());  // the hidden row id
}

// How many of the keys give the wished order, forwards or backwards; nullopt if they do not. The
// first `unique_keys` of them are a unique key, if that is not 0.
std::optional<size_t> keys_for_order(const TableDescriptor& table, std::span<const IndexKey> keys,
                                     size_t unique_keys, const PathWish& wish,
                                     const std::vector<ColumnCondition>& conditions,
                                     bool* reverse) {
  if (wish.order.empty()) return std::nullopt;
  // A column with one value orders nothing, and neither does one that has come before.
  // Values that are only equal by a collation still differ in every other order.
  std::set<std::pair<uint32_t, const Collation*>> settled;
  const auto is_settled = [&settled](const auto& key) {
    return settled.contains({key.column, nullptr}) || settled.contains({key.column, key.order});
  };
  std::set<uint32_t> not_null;
  for (const ColumnCondition& c : conditions) {
    if (c.is_null || (c.kind == ComparisonKind::kEqual && !c.is_list()))
      settled.emplace(c.column, c.order);
    if (!c.is_null) not_null.insert(c.column);
  }
  const auto has_no_nulls = [&](const IndexKey& key) {
    return not_null.contains(key.column) ||
           (key.column < table.columns.size() && table.columns[key.column].not_null);
  };
  // Nulls may repeat in a unique index.
  if (unique_keys > 0 && !std::ranges::all_of(keys.first(unique_keys), has_no_nulls))
    unique_keys = 0;
  size_t at = 0, needed = 0;
  std::optional<bool> backwards;
  for (const PathWish::Order& o : wish.order) {
    if (is_settled(o)) continue;
    while (at < keys.size() && is_settled(keys[at])) ++at;
    // A whole unique key orders rows entirely: what follows it in the wish changes nothing.
    if (unique_keys > 0 && at >= unique_keys) break;
    if (at == keys.size() || keys[at].column != o.column || keys[at].order != o.order)
      return std::nullopt;
    const IndexKey& key = keys[at];
    const bool flip = key.descending != o.descending;
    if (!has_no_nulls(key) && (key.nulls_first != o.nulls_first) != flip) return std::nullopt;
    if (backwards && *backwards != flip) return std::nullopt;
    backwards = flip;
    settled.emplace(o.column, o.order != nullptr ? o.order->equality() : nullptr);
    needed = ++at;
  }
  *reverse = backwards.value_or(false);
  return needed;
}

// The share of the path's rows that the conditions it does not decide let through.
// An equality without statistics lets `doubt` times fewer through than it is guessed to.
double passing(const AccessPath& path, const std::vector<ColumnCondition>& conditions,
               double doubt = 1) {
  double share = 1;
  const std::vector<const ColumnCondition*> decided = path.conditions();
  for (const ColumnCondition& c : conditions) {
    if (std::ranges::count(decided, c.conjunct, &ColumnCondition::conjunct) > 0 ||
        std::ranges::count(path.implied, c.conjunct) > 0)
      continue;
    const bool guessed =
        c.kind == ComparisonKind::kEqual && c.basis == ColumnCondition::Basis::kGuess;
    share *= guessed ? c.share / doubt : c.share;
  }
  return std::max(share, 1e-9);
}

// Chooses among the conditions on the index column after the equal ones; gives their share.
double narrow_next(const std::vector<ColumnCondition>& conditions, const IndexKey& key, bool spans,
                   AccessPath* path) {
  for (const ColumnCondition& c : conditions) {
    if (!is_on_key(c, key)) continue;
    const ColumnCondition*& best = c.is_lower()    ? path->lower
                                   : c.is_upper()  ? path->upper
                                   : c.is_not_null ? path->not_null
                                                   : path->spans;
    if (best == nullptr || c.share < best->share) best = &c;
  }
  if (path->lower != nullptr || path->upper != nullptr) path->not_null = nullptr;
  double share = path->not_null != nullptr ? path->not_null->share : 1;
  if (path->lower != nullptr && path->upper != nullptr)
    share = share_between(*path->lower, *path->upper);
  else if (path->lower != nullptr || path->upper != nullptr)
    share = (path->lower != nullptr ? path->lower : path->upper)->share;
  if (spans && path->spans != nullptr && path->spans->share <= share) {
    path->lower = path->upper = path->not_null = nullptr;
    return path->spans->share;
  }
  path->spans = nullptr;
  return share;
}

double path_cost(const AccessPath& path, double table_rows,
                 const std::vector<ColumnCondition>& conditions, const PathWish& wish) {
  const std::vector<const ColumnCondition*> keys = path.conditions();
  const double passed = passing(path, conditions);
  double read = path.rows;
  const bool large = table_rows > cost::kSmallTableRows;
  if (wish.limit > 0 && (path.ordered || wish.order.empty()))
    read = std::min(read, wish.limit * 2 / passing(path, conditions, large ? kGuessDoubt : 1));
  double total = read * (path.covered ? 1 : 1 + cost::kFetch);
  // For an unknown value an index loses a small factor at worst, and a full scan may lose any.
  // The same holds for a bound on a large table without statistics.
  const auto is_unknown = [large](const ColumnCondition* c) {
    return c->basis == ColumnCondition::Basis::kAverage ||
           (c->basis == ColumnCondition::Basis::kGuess && (c->is_lower() || c->is_upper()) &&
            large);
  };
  if (std::ranges::any_of(keys, is_unknown))
    total = std::min(total, 0.9 * table_rows + 0.01 * total);
  total += cost::kSeek * (path.spans != nullptr ? std::max(1.0, path.spans->list_size()) : 1);
  total += cost::kSkip * path.skipped_values;
  if (!wish.order.empty() && !path.ordered) total += cost::sort(path.rows * passed);
  if (wish.avoids_full_scan && keys.empty()) total += 1e10;
  // On a tie the longer key wins: it stays right when statistics are out of date.
  return total - 0.01 * static_cast<double>(keys.size());
}

// Takes whole keys from an OR whose branches each fix all of `keys`, as (a, b) IN (...) does.
bool take_listed_keys(const std::vector<ColumnCondition>& conditions,
                      std::span<const IndexKey> keys, AccessPath* path) {
  for (const ColumnCondition& list : conditions) {
    if (!is_on_key(list, keys[0]) || !list.is_list() || !list.branches) continue;
    std::vector<std::vector<const Expr*>> listed;
    bool exact = true;
    for (const KeyBranch& branch : *list.branches) {
      std::vector<const Expr*> values;
      for (const IndexKey& key : keys)
        if (const ColumnCondition* c = equality_in(branch, key)) values.push_back(c->value);
      if (values.size() < keys.size()) break;
      exact = exact && branch.complete && branch.conditions.size() == keys.size();
      listed.push_back(std::move(values));
    }
    if (listed.size() < list.branches->size()) continue;
    path->in_list = &list;
    path->listed_keys = std::move(listed);
    path->keys_exact = exact;
    return true;
  }
  return false;
}

// A key is computed before any row is read, so it would fail even if no row reached the condition.
bool value_may_fail(const ColumnCondition* c) {
  return c->value != nullptr && c->basis != ColumnCondition::Basis::kValue &&
         !cannot_fail(*c->value);
}

// Chooses the conditions that narrow what is read of a B-tree, and returns their share. `keys` are
// those that a search can use, and the first `own` of them belong to the index itself.
double narrow_keys(const std::vector<ColumnCondition>& conditions, std::span<const IndexKey> keys,
                   size_t own, bool unique, const PathWish& wish, AccessPath* path) {
  double share = 1;
  size_t at = 0;
  const auto take_equalities = [&](std::vector<const ColumnCondition*>* out) {
    for (; at < keys.size(); ++at) {
      const ColumnCondition* c = find(conditions, keys[at], true, false);
      if (c == nullptr) break;
      // A column of the primary key may be in the index twice.
      if (std::ranges::count(keys.first(at), c->column, &IndexKey::column) == 0) share *= c->share;
      out->push_back(c);
    }
  };
  take_equalities(&path->equal);
  if (at == keys.size()) return share;
  if (unique && at + 1 == own) path->in_list = find(conditions, keys[at], false, true);
  if (path->in_list != nullptr || (unique && take_listed_keys(conditions, keys.subspan(at), path)))
    return share;
  share *= narrow_next(conditions, keys[at], wish.spans && at < own, path);
  const ColumnCondition* const list = path->spans;
  if (list != nullptr && list->kind != ComparisonKind::kLike && wish.keys_after_list) {
    const auto before = std::tuple(*path, at, share);
    ++at;
    take_equalities(&path->equal_after);
    if (at < keys.size()) share *= narrow_next(conditions, keys[at], false, path);
    path->spans = list;
    const std::vector<const ColumnCondition*> taken = path->conditions();
    if (std::any_of(std::ranges::find(taken, list) + 1, taken.end(), value_may_fail))
      std::tie(*path, at, share) = before;
  }
  const bool bounded = path->lower != nullptr || path->upper != nullptr;
  path->uses_suffix = at + (bounded ? 1 : 0) > own;
  return share;
}

// Goes on after the equal columns of `path`, at the first later one of the index that has a condition.
// Gives the share of the further conditions; nothing if there is none, or the columns between have an
// unknown number of values.
std::optional<double> skip_keys(const std::vector<ColumnCondition>& conditions,
                                std::span<const IndexKey> keys, const PathWish& wish,
                                AccessPath* path) {
  double values = 1;
  for (size_t at = path->equal.size() + 1; at < keys.size(); ++at) {
    const std::optional<double> distinct = wish.distinct(keys[at - 1].column);
    if (!distinct) break;
    values *= *distinct;
    AccessPath later;
    const double share =
        narrow_keys(conditions, keys.subspan(at), keys.size() - at, false, PathWish(), &later);
    if (later.equal.empty() && later.lower == nullptr && later.upper == nullptr) continue;
    if (std::ranges::any_of(later.conditions(), value_may_fail)) break;
    path->skipped = static_cast<uint32_t>(at - path->equal.size());
    path->skipped_values = values;
    path->equal_after = std::move(later.equal);
    std::tie(path->lower, path->upper, path->not_null) =
        std::tie(later.lower, later.upper, later.not_null);
    return share;
  }
  return std::nullopt;
}

// The share of the table's rows that an index has among those with these keys.
double share_in_index(const AccessPath& path, double of_keys, const PathWish& wish) {
  const auto partial = wish.partial.find(path.index);
  if (partial == wish.partial.end()) return of_keys;
  std::set<uint32_t> tested;
  add_columns_read(*partial->second.predicate, &tested);
  const auto is_tested = [&](const ColumnCondition* c) { return tested.contains(c->column); };
  return std::ranges::any_of(path.conditions(), is_tested)
             ? std::min(of_keys, partial->second.share)
             : of_keys * partial->second.share;
}

bool is_covered(const RowCodec& codec, const PathWish& wish, AccessPath* path) {
  if (path->index == 0) return true;
  if (wish.whole_rows) return false;
  const auto partial = wish.partial.find(path->index);
  if (partial == wish.partial.end() || path->unique || path->in_list != nullptr)
    return codec.index_covers(path->index, wish.used);
  path->implied = partial->second.implied;
  std::vector<uint32_t> used = wish.used;
  for (const uint32_t column : partial->second.unneeded) std::erase(used, column);
  return codec.index_covers(path->index, used);
}

AccessPath path_over(const TableDescriptor& table, const RowCodec& codec, size_t number,
                     double table_rows, const std::vector<ColumnCondition>& conditions,
                     const PathWish& wish) {
  const IndexDescriptor& index = table.indexes[number];
  const bool key_unique = index.unique || number == 0;
  const size_t own = index.columns.size();
  const std::vector<IndexKey> keys = index_keys(table, number, wish.key_suffix);
  AccessPath path;
  path.index = number;
  // A unique index has the primary key in its entry's key only where one of its columns is null.
  const double share =
      narrow_keys(conditions, std::span(keys).first(key_unique ? own : keys.size()), own,
                  key_unique, wish, &path);
  path.unique = key_unique && path.equal.size() == own;
  path.rows = path.unique ? 1 : std::max(1.0, table_rows * share_in_index(path, share, wish));
  if (path.in_list != nullptr) path.rows = std::max(1.0, path.in_list->list_size());
  path.covered = is_covered(codec, wish, &path);
  if (path.in_list == nullptr && !path.unique) {
    const size_t unique_keys = key_unique ? own : keys.size() > own ? keys.size() : 0;
    const std::optional<size_t> needed =
        keys_for_order(table, keys, unique_keys, wish, conditions, &path.reverse);
    path.ordered = needed.has_value();
    path.uses_suffix |= needed > own;
  }
  if (path.unique) path.ordered = true;
  path.cost = path_cost(path, table_rows, conditions, wish);
  if (!wish.distinct || path.equal.size() + 1 >= own ||
      path.conditions().size() > path.equal.size())
    return path;
  AccessPath skipping = path;
  const std::optional<double> later =
      skip_keys(conditions, std::span(keys).first(own), wish, &skipping);
  if (!later) return path;
  skipping.rows = std::max(1.0, table_rows * share_in_index(skipping, share * *later, wish));
  skipping.cost = path_cost(skipping, table_rows, conditions, wish);
  return skipping.cost < path.cost ? skipping : path;
}

AccessPath search_over(const TableDescriptor& table, size_t number, double table_rows,
                       const std::vector<ColumnCondition>& conditions, const PathWish& wish) {
  AccessPath path;
  path.index = number;
  double share = share_in_index(path, 1, wish);
  for (const ColumnCondition& c : conditions) {
    if (c.column < expression_column(number, 0) || c.column >= expression_column(number + 1, 0))
      continue;
    if (!c.is_lower() && !c.is_upper()) path.searches.push_back(&c);
  }
  for (const ColumnCondition* c : path.searches) share *= c->share;
  // The entries between two bounds are all read and sorted before the first row.
  double sorted = 0;
  for (size_t k = 0; k < table.indexes[number].columns.size(); ++k) {
    AccessPath bounds;
    const double between = narrow_next(conditions, {expression_column(number, k)}, false, &bounds);
    const std::vector<const ColumnCondition*> found = bounds.conditions();
    if (found.empty() || (!path.searches.empty() && between > share * cost::kFetch)) continue;
    path.searches.insert(path.searches.end(), found.begin(), found.end());
    sorted += table_rows * between;
    share *= between;
  }
  path.rows = std::max(1.0, table_rows * share);
  const std::vector<IndexKey> primary = index_keys(table, 0, false);
  path.ordered =
      keys_for_order(table, primary, primary.size(), wish, conditions, &path.reverse).has_value();
  path.cost = path_cost(path, table_rows, conditions, wish) + cost::kSeek + sorted;
  return path;
}

// The key's columns narrow what is read up to the first that is not equal to a value. The entries
// then tell which rows to fetch.
AccessPath search_extents(const TableDescriptor& table, size_t number, double table_rows,
                          const std::vector<ColumnCondition>& conditions, const PathWish& wish) {
  constexpr double kEntryCost = 0.5;
  AccessPath path;
  path.index = number;
  double read = table_rows * share_in_index(path, 1, wish);
  path.rows = read;
  for (const ColumnCondition& c : conditions) {
    if (c.column < expression_column(number, 0) || c.column >= expression_column(number + 1, 0))
      continue;
    path.searches.push_back(&c);
    path.rows = std::max(1.0, path.rows * c.share);
  }
  const ExtentIndex layout(table, table.indexes[number]);
  for (const size_t key : layout.key_columns()) {
    const auto c =
        std::ranges::find(conditions, expression_column(number, key), &ColumnCondition::column);
    if (c != conditions.end()) read *= c->share;
    if (c == conditions.end() || c->kind != ComparisonKind::kEqual) break;
  }
  path.cost = path_cost(path, table_rows, conditions, wish) + kEntryCost * read;
  return path;
}

// Reads `conjunct` as a search in one column of an index of extents.
std::optional<ColumnCondition> extent_condition(
    const Expr& conjunct, const ExtentIndex& layout, size_t column,
    const std::function<std::optional<uint32_t>(const Expr&)>& key_of,
    const std::function<bool(const Expr&)>& usable) {
  if (layout.kind(column) == ExtentKind::kNone) {
    std::optional<ColumnCondition> c = key_condition(conjunct, key_of, usable);
    if (c) c->search = SearchOperator{"", c->kind};
    return c && layout.answers(column, *c->search) ? c : std::nullopt;
  }
  if (conjunct.kind != ExprKind::kCall || conjunct.op == nullptr || conjunct.args.size() != 2)
    return std::nullopt;
  for (int side = 0; side < 2; ++side) {
    const OperatorInfo* op = find_operator(side == 0 ? conjunct.op->oid : conjunct.op->commutator);
    const std::optional<uint32_t> key = key_of(*conjunct.args[side]);
    const Expr& operand = *conjunct.args[1 - side];
    if (op == nullptr || !key || !usable(operand)) continue;
    const SearchOperator search{op->name, ComparisonKind::kNone,
                                op->right == oid::kAnyElement ? operand.type.oid : op->right};
    if (layout.answers(column, search))
      return ColumnCondition{
          .conjunct = &conjunct, .column = *key, .value = &operand, .search = search};
  }
  return std::nullopt;
}

// Reads `conjunct` as a search in one column of an inverted index.
std::optional<ColumnCondition> search_condition(
    const Expr& conjunct, const IndexClass& index_class,
    const std::function<std::optional<uint32_t>(const Expr&)>& key_of,
    const std::function<bool(const Expr&)>& usable) {
  if (index_class.terms == nullptr) return std::nullopt;
  // The terms of texts that such a collation finds equal differ.
  if (const Collation* own = equality_of_collation(conjunct.input_collation);
      own != nullptr && !own->text_order().deterministic)
    return std::nullopt;
  if (std::optional<ColumnCondition> c = key_condition(conjunct, key_of, usable)) {
    c->search = SearchOperator{"", c->kind};
    return index_class.terms->answers(*c->search) ? c : std::nullopt;
  }
  const bool any = conjunct.kind == ExprKind::kAnyOf;
  if ((!any && conjunct.kind != ExprKind::kCall) || conjunct.op == nullptr ||
      conjunct.args.size() != 2)
    return std::nullopt;
  for (int side = 0; side < (any ? 1 : 2); ++side) {
    const OperatorInfo* op = find_operator(side == 0 ? conjunct.op->oid : conjunct.op->commutator);
    if (op == nullptr) continue;
    const Expr &indexed = *conjunct.args[side], &operand = *conjunct.args[1 - side];
    std::optional<uint32_t> key = key_of(indexed);
    // As citext is read as text.
    if (!key && indexed.kind == ExprKind::kCast && indexed.cast.method == 'b' &&
        indexed.type.oid == index_class.type)
      key = key_of(*indexed.args[0]);
    ColumnCondition c;
    c.search = SearchOperator{op->name, ComparisonKind::kNone, op->right, conjunct.input_collation};
    if (!key || !usable(operand) || !index_class.terms->answers(*c.search)) continue;
    c.conjunct = &conjunct;
    c.column = *key;
    (any ? c.array : c.value) = &operand;
    return c;
  }
  return std::nullopt;
}

}  // namespace

std::vector<const Expr*> ColumnCondition::alternatives() const {
  std::vector<const Expr*> out = list;
  const Expr* made = array;
  while (made != nullptr && made->kind == ExprKind::kCast) made = made->args[0].get();
  if (made == nullptr || made->kind != ExprKind::kArray) return out;
  const int wanted = key_class(element_type(array->type.oid));
  for (const ExprPtr& element : made->args) {
    if (key_class(element->type.oid) != wanted) return {};
    out.push_back(element.get());
  }
  return out;
}

double ColumnCondition::list_size() const {
  constexpr double kArrayElements = 10;
  if (const size_t count = alternatives().size(); count > 0 || array == nullptr)
    return static_cast<double>(count);
  const std::optional<Datum> known = constant_value(*array);
  return known && !known->is_null() ? static_cast<double>(array_cardinality(*known))
                                    : kArrayElements;
}

std::vector<const ColumnCondition*> AccessPath::conditions() const {
  std::vector<const ColumnCondition*> out = searches.empty() ? equal : searches;
  for (const ColumnCondition* c : {in_list, spans})
    if (c != nullptr) out.push_back(c);
  out.insert(out.end(), equal_after.begin(), equal_after.end());
  for (const ColumnCondition* c : {lower, upper, not_null})
    if (c != nullptr) out.push_back(c);
  return out;
}

bool fits_order(const ColumnCondition& c, const Collation* order) {
  if (c.is_null || c.is_not_null) return true;
  if (c.kind == ComparisonKind::kEqual && order != nullptr) return c.order == order->equality();
  return c.order == order;
}

std::vector<IndexKey> index_keys(const TableDescriptor& table, size_t index, bool suffix) {
  std::vector<IndexKey> out;
  for (const IndexColumn& c : table.indexes[index].columns) {
    const uint32_t column =
        c.column == 0 ? expression_column(index, out.size()) : position(table, c.column);
    out.push_back({column, c.descending, c.nulls_first, collation_of_order(c.order)});
  }
  if (suffix && index != 0 && !table.hidden_rowid && table.indexes[0].primary)
    std::ranges::copy(index_keys(table, 0, false), std::back_inserter(out));
  return out;
}

double share_between(const ColumnCondition& a, const ColumnCondition& b) {
  if (a.basis != ColumnCondition::Basis::kValue || b.basis != a.basis) return a.closed_share;
  return std::max(0.0, a.share + b.share - a.not_null_share);
}

const Expr* plain_column(const Expr& e) {
  const Expr* c = strip(&e);
  return c->kind == ExprKind::kColumn && c->levels_up == 0 ? c : nullptr;
}

const Expr* extreme_column(const Expr& aggregate, const TableDescriptor& table) {
  const std::string_view name = aggregate.aggregate->info->name;
  if ((name != "min" && name != "max") || aggregate.aggregate->filter || aggregate.args.size() != 1)
    return nullptr;
  const Expr& argument = *aggregate.args[0];
  const Expr* column = plain_column(argument);
  // Of the casts that keep a value, only that of varchar to text surely keeps its order.
  if (column == nullptr || (column != &argument && argument.type.oid != oid::kText) ||
      column->index >= table.columns.size())
    return nullptr;
  return column;
}

bool is_equality(const Expr& e) {
  return e.kind == ExprKind::kCall && e.op != nullptr && e.args.size() == 2 &&
         e.op->comparison == ComparisonKind::kEqual;
}

bool is_search(const OperatorInfo& op) {
  constexpr std::string_view kNames[] = {"@>", "&&", "?",  "?|",  "?&", "@@",
                                         "%",  "<%", "%>", "<<%", "%>>"};
  return std::ranges::count(kNames, op.name) > 0;
}

std::optional<Datum> constant_value(const Expr& e) {
  if (e.kind == ExprKind::kConst) return e.value;
  if (!is_stable(e) || find_kind(e, ExprKind::kParam) != nullptr) return std::nullopt;
  const auto folded = CompiledExpr::compile(e, [](const Expr&) { return std::optional<Slot>(); });
  if (!folded.ok() || !folded->is_constant()) return std::nullopt;
  return folded->constant()->own();
}

Bytes like_prefix(BytesView pattern) {
  Bytes prefix;
  for (size_t i = 0; i < pattern.size() && prefix.size() < kLikePrefixBytesMax; ++i) {
    if (pattern[i] == '%' || pattern[i] == '_') break;
    if (pattern[i] == '\\' && ++i == pattern.size()) break;
    prefix += pattern[i];
  }
  return prefix;
}

std::optional<ColumnCondition> column_condition(const Expr& conjunct, uint32_t relation,
                                                const TableDescriptor& table,
                                                const std::function<bool(const Expr&)>& usable,
                                                bool spans) {
  const auto key_of = [&](const Expr& e) -> std::optional<uint32_t> {
    const Expr& c = *strip(&e);
    if (c.kind != ExprKind::kColumn || c.levels_up != 0 || c.relation != relation ||
        c.index >= table.columns.size())
      return std::nullopt;
    return c.index;
  };
  return key_condition(conjunct, key_of, usable, spans);
}

std::optional<ColumnCondition> key_condition(
    const Expr& conjunct, const std::function<std::optional<uint32_t>(const Expr&)>& key_of,
    const std::function<bool(const Expr&)>& usable, bool spans) {
  ColumnCondition c;
  c.conjunct = &conjunct;
  const auto column_of = [&](const Expr& e) -> const Expr* {
    const std::optional<uint32_t> key = key_of(e);
    c.column = key.value_or(0);
    return key ? &e : nullptr;
  };
  const ComparisonKind kind = is_collated_equality(conjunct) ? ComparisonKind::kEqual
                              : conjunct.op != nullptr       ? conjunct.op->comparison
                                                             : ComparisonKind::kNone;
  if (kind == ComparisonKind::kEqual || kind == ComparisonKind::kLike ||
      conjunct.kind == ExprKind::kInList)
    c.order = equality_of_collation(conjunct.input_collation);
  else if (indexable(kind))
    c.order = order_of_collation(conjunct.input_collation);
  if (c.order != nullptr && (!spans || kind == ComparisonKind::kLike)) return std::nullopt;
  if (conjunct.input_collation == kConflictingCollation && kind != ComparisonKind::kNone)
    return std::nullopt;  // the comparison fails
  const Expr* column = nullptr;
  if (conjunct.kind == ExprKind::kCall && conjunct.args.size() == 2 && indexable(kind)) {
    for (int side = 0; side < 2; ++side) {
      const Expr& other = *conjunct.args[1 - side];
      column = column_of(*conjunct.args[side]);
      if (column == nullptr || !usable(other) ||
          key_class(other.type.oid) != key_class(column->type.oid)) {
        column = nullptr;
        continue;
      }
      c.kind = side == 0 ? kind : commuted(kind);
      c.value = &other;
      break;
    }
  } else if (conjunct.kind == ExprKind::kInList && !conjunct.negated) {
    column = column_of(*conjunct.args[0]);
    for (size_t i = 1; i < conjunct.args.size() && column != nullptr; ++i) {
      const Expr& e = *conjunct.args[i];
      if (!usable(e) || key_class(e.type.oid) != key_class(column->type.oid)) column = nullptr;
      c.list.push_back(&e);
    }
    c.kind = ComparisonKind::kEqual;
  }
  if (conjunct.kind == ExprKind::kAnyOf && kind == ComparisonKind::kEqual) {
    const Expr& array = *conjunct.args[1];
    column = column_of(*conjunct.args[0]);
    if (column != nullptr &&
        (!usable(array) || key_class(element_type(array.type.oid)) != key_class(column->type.oid)))
      column = nullptr;
    c.array = &array;
    c.kind = ComparisonKind::kEqual;
  }
  if (spans && conjunct.kind == ExprKind::kIsNull &&
      !is_row_type(stored_as(conjunct.args[0]->type.oid))) {
    column = column_of(*conjunct.args[0]);
    c.is_null = true;
  }
  if (spans && conjunct.kind == ExprKind::kCall && kind == ComparisonKind::kLike &&
      conjunct.op->left == oid::kText && usable(*conjunct.args[1])) {
    c.kind = ComparisonKind::kLike;
    c.value = conjunct.args[1].get();
    const std::optional<Datum> pattern = constant_value(*c.value);
    if (!pattern) c.share = kUnknownPatternShare;
    if (!pattern || !like_prefix(pattern->as_bytes()).empty())
      column = column_of(*conjunct.args[0]);
  }
  if (column == nullptr) return std::nullopt;
  if (c.is_lower() || c.is_upper()) c.share = kOtherShare;
  if (c.is_list()) c.share = kEqualShare * std::min(5.0, c.list_size());
  return c;
}

Result<IndexMatches> match_indexes(const TablePtr& table, uint32_t relation,
                                   const std::vector<const Expr*>& conjuncts,
                                   const std::function<bool(const Expr&)>& usable,
                                   const CatalogPtr& catalog, bool by_order) {
  IndexMatches out;
  const ExprMatcher exact(relation), ordered(relation, nullptr, follows_by_order);
  for (size_t i = 1; i < table->indexes.size(); ++i) {
    const IndexDescriptor& index = table->indexes[i];
    if (index.state != SchemaState::kPublic) continue;
    std::set<uint32_t> assumed;
    const ExprMatcher hopeful(relation, &assumed);
    if (index.partial()) {
      ASSIGN_OR_RETURN(ExprPtr predicate, bind_stored(index.predicate_sql, table, catalog));
      // The conjuncts may have been simplified.
      ExprPtr simple = clone(*predicate);
      fold_condition(simple);
      factor_condition(simple);
      const auto proves = [&](const ExprMatcher& matcher) {
        return matcher.implies(conjuncts, *predicate) || matcher.implies(conjuncts, *simple);
      };
      const bool is_exact = proves(exact);
      if (is_exact || (by_order && proves(ordered))) {
        if (!is_exact) out.implied_by_order.insert(i);
        visit_expr(*simple, [relation](Expr& e, uint32_t) {
          if (e.kind == ExprKind::kColumn) e.relation = relation;
        });
        out.partial[i].predicate = std::move(simple);
      } else if (!proves(hopeful)) {
        continue;
      }
    }
    for (size_t k = 0; k < index.columns.size(); ++k) {
      const IndexColumn& column = index.columns[k];
      ExprPtr key;
      if (column.column == 0) {
        ASSIGN_OR_RETURN(key, bind_stored(column.expression_sql, table, catalog));
      } else if (!is_btree(index)) {
        key = make_column(0, position(*table, column.column), table->column(column.column)->type);
      } else {
        continue;
      }
      const auto key_of = [&](const Expr& given) -> std::optional<uint32_t> {
        const Expr &e = *strip(&given), &own = *strip(key.get());
        if (is_stable(e) || !hopeful.same(e, own) || !exact.same(e, own)) return std::nullopt;
        return expression_column(i, k);
      };
      for (const Expr* e : conjuncts) {
        const auto c =
            has_extents(index) ? extent_condition(*e, ExtentIndex(*table, index), k, key_of, usable)
            : is_gin(index)    ? search_condition(*e, *class_of(*table, column), key_of, usable)
                               : key_condition(*e, key_of, usable, true);
        if (c) out.conditions.push_back(*c);
      }
    }
    out.decisive_params.merge(assumed);
  }
  return out;
}

std::vector<const Expr*> implied_conjuncts(const Expr& predicate, uint32_t relation,
                                           const std::vector<const Expr*>& conjuncts) {
  std::vector<const Expr*> parts, out;
  split_conjuncts(&predicate, &parts);
  const ExprMatcher matcher(relation);
  for (const Expr* e : conjuncts) {
    // The matcher takes the columns of what it proves for those of the table.
    bool is_own = true;
    walk(*e, [&](const Expr& x) {
      is_own &= !x.subquery &&
                (x.kind != ExprKind::kColumn || (x.levels_up == 0 && x.relation == relation));
    });
    if (is_own && matcher.implies(parts, *e)) out.push_back(e);
  }
  return out;
}

AccessPath choose_path(const TableDescriptor& table, const RowCodec& codec, double table_rows,
                       const std::vector<ColumnCondition>& conditions, const PathWish& wish) {
  AccessPath best = path_over(table, codec, 0, table_rows, conditions, wish);
  best.cost *= cost::noise(wish.cost_seed, table.oid, 0);
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    if (table.indexes[i].state != SchemaState::kPublic) continue;
    if (table.indexes[i].partial() && !wish.partial.contains(i)) continue;
    const bool searched = !is_btree(table.indexes[i]);
    AccessPath path = has_extents(table.indexes[i])
                          ? search_extents(table, i, table_rows, conditions, wish)
                      : searched ? search_over(table, i, table_rows, conditions, wish)
                                 : path_over(table, codec, i, table_rows, conditions, wish);
    if (searched && path.searches.empty()) continue;
    path.cost *= cost::noise(wish.cost_seed, table.oid, i);
    // One row for certain is better than one by an estimate.
    if (std::pair(!path.unique, path.cost) < std::pair(!best.unique, best.cost))
      best = std::move(path);
  }
  return best;
}

}  // namespace quorate::sql
