#include "sql/plan/check_exclusion.h"

#include <algorithm>
#include <set>

#include "base/mark.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"

namespace quorate::sql {
namespace {

// The values that a column can still have, as encoded keys.
struct PossibleKeys {
  std::optional<std::set<Bytes>> one_of;
  Bytes lower, upper = "\xff";  // `upper` is excluded

  bool is_empty() const {
    if (!one_of) return lower >= upper;
    const auto first = one_of->lower_bound(lower);
    return first == one_of->end() || *first >= upper;
  }

  // Does nothing if the condition's values are not known, or if one of them is null.
  void restrict_by(const PartitionFilter::Condition& condition, Type type, const Frame* frame) {
    using enum ComparisonKind;
    std::set<Bytes> keys;
    for (const CompiledExpr& e : condition.values) {
      Datum value = e.is_constant() ? *e.constant() : Datum::null();
      if (!e.is_constant() && frame != nullptr && !e.eval(Frame(*frame), &value)) return;
      if (value.is_null()) return;
      const Array array = condition.array ? Array::open(value) : Array::of(type.oid, {value});
      for (const Datum& element : array.values) {
        if (element.is_null()) return;
        Bytes key;
        encode_key(type, element, false, false, key);
        if (condition.kind != kEqual || !one_of || one_of->contains(key))
          keys.insert(std::move(key));
      }
    }
    if (condition.kind == kEqual) {
      one_of = std::move(keys);
      return;
    }
    if (keys.size() != 1) return;
    const bool after = condition.kind == kGreater || condition.kind == kLessEqual;
    const Bytes limit = after ? prefix_successor(*keys.begin()) : *keys.begin();
    if (condition.kind == kGreater || condition.kind == kGreaterEqual)
      lower = std::max(lower, limit);
    else
      upper = std::min(upper, limit);
  }
};

}  // namespace

// A check also passes a null, but the query's condition on the same column does not.
std::vector<uint32_t> leaves_allowed_by_checks(const PartitionFilter& filter,
                                               const PartitionTree& tree, const Frame* frame) {
  const auto type_of = [&](size_t column) { return tree.top()->columns[column].type; };
  std::map<size_t, PossibleKeys> asked;
  if (const auto query = filter.conditions.find(kQueryConditions); query != filter.conditions.end())
    for (const PartitionFilter::Condition& c : query->second)
      asked[c.column].restrict_by(c, type_of(c.column), frame);
  std::vector<uint32_t> out;
  for (uint32_t leaf = 0; leaf < tree.leaves().size(); ++leaf) {
    bool excluded = false;
    if (const auto checks = filter.conditions.find(tree.leaves()[leaf].table->oid);
        checks != filter.conditions.end()) {
      for (const auto& [column, of_query] : asked) {
        PossibleKeys possible = of_query;
        for (const PartitionFilter::Condition& c : checks->second)
          if (c.column == column) possible.restrict_by(c, type_of(column), nullptr);
        excluded |= possible.is_empty();
      }
    }
    MARK_IF(excluded, "sql: a check excludes a child table");
    if (!excluded) out.push_back(leaf);
  }
  return out;
}

}  // namespace quorate::sql
