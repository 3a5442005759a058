// How the rows of one table are found: which index, which part of it, in which order.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// The share of rows that a condition lets through, where nothing is known.
inline constexpr double kEqualShare = 0.02, kOtherShare = 0.3;

struct KeyBranch;  // sql/plan/implied_keys.h

// A condition on one column: `column op value`, where the value does not depend on the table's own
// row.
struct ColumnCondition {
  const Expr* conjunct = nullptr;
  uint32_t column = 0;  // position in the table's columns, or expression_column()
  ComparisonKind kind = ComparisonKind::kNone;
  const Expr* value = nullptr;    // null for IN lists and ANY
  std::vector<const Expr*> list;  // IN (...): each alternative
  const Expr* array = nullptr;    // = ANY (array)
  bool is_list() const { return !list.empty() || array != nullptr; }
  bool is_null = false;                  // IS NULL
  bool is_not_null = false;              // IS NOT NULL
  std::optional<SearchOperator> search;  // of a GIN index; `column` is an expression_column()
  // Of a bound: its collation's order. Of an equality: the same, unless bytes decide it.
  const Collation* order = nullptr;
  bool is_lower() const {
    return kind == ComparisonKind::kGreater || kind == ComparisonKind::kGreaterEqual;
  }
  bool is_upper() const {
    return kind == ComparisonKind::kLess || kind == ComparisonKind::kLessEqual;
  }
  double list_size() const;
  // The expressions of a list, or of ARRAY[...]. Empty for any other array.
  std::vector<const Expr*> alternatives() const;

  // All but kWritten only follow from the conjunct (implied_keys.h).
  enum class Origin : uint8_t { kWritten, kTest, kDate, kOr, kPattern } origin = Origin::kWritten;
  bool exact = true;                           // the conjunct holds for all rows that satisfy it
  std::shared_ptr<const Expr> own_value = {};  // `value`, if that is no part of the query
  // Of an OR. For a list all its branches; for a bound those in which the column may equal it.
  std::shared_ptr<const std::vector<KeyBranch>> branches = {};

  double share = kEqualShare;  // of the table's rows that satisfy it
  // kAverage: from statistics, but the value is not known yet.
  enum class Basis : uint8_t { kGuess, kAverage, kValue } basis = Basis::kGuess;
  double not_null_share = 1, closed_share = kEqualShare;  // for share_between()
};

// The share of rows between a lower and an upper bound of one column.
double share_between(const ColumnCondition& a, const ColumnCondition& b);
// The column of the query itself that `e` is, apart from relabelling; or null.
const Expr* plain_column(const Expr& e);
// If the aggregate is min() or max() of a column of the table, in an order that an index could
// have: that column. Otherwise null.
const Expr* extreme_column(const Expr& aggregate, const TableDescriptor& table);
bool is_equality(const Expr& e);
// Containment, a match of full text, or similarity: few rows pass these.
bool is_search(const OperatorInfo& op);
std::optional<Datum> constant_value(const Expr& e);
// What every match of a LIKE pattern begins with.
Bytes like_prefix(BytesView pattern);

// Stands for key `key` of an index, an expression, where a column's position is expected.
inline uint32_t expression_column(size_t index, size_t key) {
  return static_cast<uint32_t>((index + 1) << 11 | key);
}

// One of the columns by which the entries of a B-tree are ordered.
struct IndexKey {
  uint32_t column = 0;  // as ColumnCondition's
  bool descending = false, nulls_first = false;
  const Collation* order = nullptr;  // see Type::order
};
// Whether keys in this order, which may be null, tell the rows that satisfy the condition.
bool fits_order(const ColumnCondition& c, const Collation* order);
// The index's own keys. With `suffix`, those of the primary key follow, which order its ties.
std::vector<IndexKey> index_keys(const TableDescriptor& table, size_t index, bool suffix);

// A partial index that has all the wanted rows.
struct PartialIndex {
  std::shared_ptr<const Expr> predicate;  // over the query's relation
  double share = 0.1;                     // of the table's rows
  std::vector<const Expr*> implied = {};  // the conjuncts that hold for all of them
  std::vector<uint32_t> unneeded = {};    // the columns that nothing else uses
};

// What a path must give besides rows.
struct PathWish {
  // Columns in the wanted order; empty: any order.
  struct Order {
    uint32_t column;
    bool descending;
    bool nulls_first;
    const Collation* order = nullptr;  // see Type::order
  };
  std::vector<Order> order = {};
  double limit = 0;                 // rows wanted when known; 0: all
  std::vector<uint32_t> used = {};  // positions in the codec's row that must be given
  bool whole_rows = false;          // the primary entry is needed whatever the index covers
  std::map<size_t, PartialIndex> partial = {};
  bool spans = false;  // AccessPath::spans may be used
  bool avoids_full_scan = false;
  bool key_suffix = false, keys_after_list = false;  // the rules of these names are on
  uint64_t cost_seed = 0;                            // see cost::noise()
  // The number of values of a column, if that is known. Unset: no column is skipped.
  std::function<std::optional<double>(uint32_t column)> distinct = {};
  // A conjunct, and the share of rows that it lets through whatever the statistics say.
  std::pair<const Expr*, double> assumed = {};
};

struct AccessPath {
  size_t index = 0;
  std::vector<const ColumnCondition*> equal;  // one an index column of the prefix
  const ColumnCondition* in_list =
      nullptr;                             // on the column after `equal`, making several whole keys
  const ColumnCondition* spans = nullptr;  // on that column: another list, LIKE or IS NULL
  // In place of the values of `in_list`: those of all columns after `equal`, one list a key.
  std::vector<std::vector<const Expr*>> listed_keys;
  uint32_t skipped = 0;       // in place of `spans`: columns without a condition
  double skipped_values = 0;  // that they have together
  std::vector<const ColumnCondition*> equal_after;  // on the columns after any of these
  // These three are on the next column after all of the above.
  const ColumnCondition* lower = nullptr;
  const ColumnCondition* upper = nullptr;
  const ColumnCondition* not_null = nullptr;
  std::vector<const ColumnCondition*> searches;  // of a GIN index
  bool unique = false;                           // at most one row
  bool ordered = false;                          // gives the wished order
  bool reverse = false;
  bool covered = false;
  bool uses_suffix = false;          // of the primary key behind the index's own columns
  bool keys_exact = false;           // `listed_keys` are all that their conjunct asks for
  std::vector<const Expr*> implied;  // see PartialIndex; they need no test
  double rows = 0, cost = 0;
  std::vector<const ColumnCondition*> conditions() const;  // all of the above
};

// Reads `conjunct` as a condition on a column of `relation`; nullopt where it is none. `usable`
// tells whether an expression can be computed before the table's row is known. With `spans`, LIKE
// and IS NULL count too, and so do comparisons that are not bytewise: see fits_order().
std::optional<ColumnCondition> column_condition(const Expr& conjunct, uint32_t relation,
                                                const TableDescriptor& table,
                                                const std::function<bool(const Expr&)>& usable,
                                                bool spans = false);

// The same for any key of an index: `key_of` gives the number of the one that an expression is.
std::optional<ColumnCondition> key_condition(
    const Expr& conjunct, const std::function<std::optional<uint32_t>(const Expr&)>& key_of,
    const std::function<bool(const Expr&)>& usable, bool spans = false);

// What a query's conditions mean for the partial, expression and GIN indexes of a table.
struct IndexMatches {
  std::map<size_t, PartialIndex> partial;   // with their predicates alone
  std::vector<ColumnCondition> conditions;  // on expressions, and searches
  std::set<uint32_t> decisive_params;       // see Plan
  std::set<size_t> implied_by_order;        // those of `partial` that needed follows_by_order()
};
Result<IndexMatches> match_indexes(const TablePtr& table, uint32_t relation,
                                   const std::vector<const Expr*>& conjuncts,
                                   const std::function<bool(const Expr&)>& usable,
                                   const CatalogPtr& catalog, bool by_order);

// Those of the conjuncts that follow from an index's predicate.
std::vector<const Expr*> implied_conjuncts(const Expr& predicate, uint32_t relation,
                                           const std::vector<const Expr*>& conjuncts);

AccessPath choose_path(const TableDescriptor& table, const RowCodec& codec, double table_rows,
                       const std::vector<ColumnCondition>& conditions, const PathWish& wish);

}  // namespace quorate::sql
