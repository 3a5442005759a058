#include "sql/analyze/partition_condition.h"

#include <fmt/format.h>

#include "sql/analyze/expr.h"
#include "sql/catalog/partition.h"
#include "values/types/text_io.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// The bounds of one table's partitions as conditions.
class BoundConditions {
 public:
  using Terms = std::vector<std::string>;

  BoundConditions(const CatalogSnapshot& catalog, const TableDescriptor& parent,
                  const IoContext& io)
      : catalog_(catalog), parent_(parent), key_(parent.partition_key->columns), io_(io) {}

  static std::string joined(const Terms& terms, std::string_view word) {
    return terms.size() == 1 ? terms[0] : fmt::format("({})", fmt::join(terms, word));
  }

  // All of them hold.
  Terms of(const PartitionBound& bound) const {
    if (bound.is_default) return of_default();
    if (!bound.values.empty()) return of_list(bound.values);
    if (bound.modulus == 0) return not_null(of_range(bound));
    std::string call = fmt::format("satisfies_hash_partition('{}'::oid, {}, {}", parent_.oid,
                                   bound.modulus, bound.remainder);
    for (const PartitionColumn& c : key_) call += ", " + c.expression_sql;
    return {call + ")"};
  }

 private:
  std::string constant(size_t i, const BoundValue& v) const {
    const Result<Datum> value = decode_value(key_[i].type.oid, v.value);
    CHECK(value.ok());
    if (key_[i].type.oid == oid::kNumeric)
      return fmt::format("'{}'::{}", to_text(key_[i].type, *value, io_), format_type(key_[i].type));
    return deparse(*make_const(key_[i].type, value->own()), nullptr, io_);
  }

  std::string compared(size_t i, const char* op, const BoundValue& v) const {
    return fmt::format("({} {} {})", key_[i].expression_sql, op, constant(i, v));
  }

  Terms not_null(Terms terms) const {
    for (size_t i = key_.size(); i-- > 0;)
      terms.insert(terms.begin(), fmt::format("({} IS NOT NULL)", key_[i].expression_sql));
    return terms;
  }

  Terms of_list(const std::vector<BoundValue>& values) const {
    const std::string& key = key_[0].expression_sql;
    Terms constants, out;
    for (const BoundValue& v : values)
      if (v.kind != BoundValue::Kind::kNull) constants.push_back(constant(0, v));
    const bool takes_null = constants.size() < values.size();
    if (takes_null) out.push_back(fmt::format("({} IS NULL)", key));
    if (constants.size() == 1) out.push_back(fmt::format("({} = {})", key, constants[0]));
    if (constants.size() > 1)
      out.push_back(fmt::format("({} = ANY (ARRAY[{}]))", key, fmt::join(constants, ", ")));
    return takes_null ? Terms{joined(out, " OR ")} : not_null(out);
  }

  Terms of_range(const PartitionBound& bound) const {
    using Kind = BoundValue::Kind;
    Terms out;
    size_t first = 0;
    for (; bound.lower[first].kind == Kind::kValue &&
           bound.lower[first].key == bound.upper[first].key;
         ++first)
      out.push_back(compared(first, "=", bound.lower[first]));
    for (const bool lower : {true, false}) {
      const std::vector<BoundValue>& end = lower ? bound.lower : bound.upper;
      Terms arms, equal;
      for (size_t i = first; i < end.size() && end[i].kind == Kind::kValue; ++i) {
        const Kind next = i + 1 < end.size() ? end[i + 1].kind : Kind::kMin;
        equal.push_back(compared(
            i, lower ? (next == Kind::kMin ? ">=" : ">") : (next == Kind::kMax ? "<=" : "<"),
            end[i]));
        arms.push_back(joined(equal, " AND "));
        equal.back() = compared(i, "=", end[i]);
      }
      if (!arms.empty()) out.push_back(joined(arms, " OR "));
    }
    return out;
  }

  Terms of_default() const {
    std::vector<BoundValue> values;
    std::map<Bytes, Terms> ranges;
    for (Oid oid : parent_.partitions) {
      const PartitionBound& other = catalog_.table(oid)->bound;
      values.insert(values.end(), other.values.begin(), other.values.end());
      if (!other.lower.empty()) ranges[range_bound_key(other.lower)] = of_range(other);
    }
    if (values.empty() && ranges.empty()) return {};
    std::ranges::sort(values, {}, &BoundValue::key);
    Terms arms;
    for (const auto& [start, terms] : ranges)
      arms.push_back(joined(terms.empty() ? not_null({}) : terms, " AND "));
    // The grammar would make one list of (a OR b) OR c. The cast is not shown.
    if (arms.size() > 1) arms[0] = fmt::format("({})::boolean", arms[0]);
    return {fmt::format(
        "(NOT {})",
        joined(arms.empty() ? of_list(values) : not_null({joined(arms, " OR ")}), " AND "))};
  }

  const CatalogSnapshot& catalog_;
  const TableDescriptor& parent_;
  const std::vector<PartitionColumn>& key_;
  const IoContext& io_;
};

}  // namespace

std::string partition_condition(const CatalogSnapshot& catalog, const TablePtr& partition) {
  const std::vector<TablePtr> path = with_ancestors(catalog, partition);
  const IoContext io;
  BoundConditions::Terms all;
  for (size_t i = path.size(); i-- > 1;)
    for (std::string& term : BoundConditions(catalog, *path[i], io).of(path[i - 1]->bound))
      all.push_back(std::move(term));
  return all.empty() ? "" : BoundConditions::joined(all, " AND ");
}

}  // namespace quorate::sql
