// The bound of a new partition.
#include <fmt/format.h>

#include "sql/analyze/stored_expr.h"
#include "sql/schema/partition/partition.h"
#include "values/types/key_encoding.h"
#include "values/types/user_type.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

Status invalid_bound(std::string message, int32_t position = 0) {
  return ddl_error(sqlstate::kInvalidObjectDefinition, std::move(message), position);
}

Result<BoundValue> compute_bound_value(CatalogWriter& w, DdlContext& c, const TablePtr& parent,
                                       Type type, const BoundDefinition::Value& given) {
  BoundValue out;
  out.kind = given.kind;
  if (out.kind != BoundValue::Kind::kValue) return out;
  ASSIGN_OR_RETURN(const ExprPtr e,
                   bind_stored(given.sql, parent, w.snapshot(), Type{type.oid, type.typmod}));
  ASSIGN_OR_RETURN(const CompiledExpr compiled, compile_over_row(*e));
  const TypeScope none(nullptr);  // it may call a function that waits
  EvalContext plain;
  Frame frame;
  frame.context = c.eval != nullptr ? c.eval : &plain;
  Datum v;
  if (c.use_catalog) c.use_catalog(w.snapshot());
  const bool known = !compiled.has_effects() && compiled.eval(frame, &v);
  if (c.use_catalog) c.use_catalog(nullptr);
  if (compiled.has_effects() || frame.error.code() == StatusCode::kUnavailable)
    return unimplemented("this function in a partition bound");
  if (!known) return frame.error;
  if (v.is_null())
    out.kind = BoundValue::Kind::kNull;
  else
    encode_value(type.oid, v, out.value);
  encode_key(type, v, false, false, out.key);
  return out;
}

// Errors point at the first column in which two ends of ranges differ.
int32_t differing_position(const std::vector<BoundDefinition::Value>& given,
                           const std::vector<BoundValue>& a, const std::vector<BoundValue>& b,
                           size_t if_equal) {
  for (size_t i = 0; i < a.size(); ++i)
    if (a[i].kind != b[i].kind || a[i].key != b[i].key) return given[i].position;
  return given[if_equal].position;
}

class NewBound {
 public:
  NewBound(const BoundDefinition& given, const PartitionBound& bound, const std::string& name,
           std::vector<TablePtr> others)
      : given_(given), bound_(bound), name_(name), others_(std::move(others)) {}

  Status check_default() const {
    for (const TablePtr& t : others_)
      if (t->bound.is_default)
        return invalid_bound(
            fmt::format("partition \"{}\" conflicts with existing default partition \"{}\"", name_,
                        t->name),
            given_.position);
    return {};
  }

  Status check_list() const {
    std::map<BytesView, const TableDescriptor*> taken;
    for (const TablePtr& t : others_)
      for (const BoundValue& v : t->bound.values) taken[v.key] = t.get();
    for (size_t i = 0; i < bound_.values.size(); ++i)
      if (const auto found = taken.find(bound_.values[i].key); found != taken.end())
        return overlap(*found->second, given_.values[i].position);
    return {};
  }

  Status check_range(const PartitionKey& key, const IoContext& io) {
    const Bytes lower = range_bound_key(bound_.lower), upper = range_bound_key(bound_.upper);
    if (lower >= upper)
      return invalid_bound("empty range bound specified for partition \"" + name_ + "\"",
                           differing_position(given_.lower, bound_.lower, bound_.upper,
                                              key.columns.size() - 1))
          .with_detail(fmt::format(
              "Specified lower bound {} is greater than or equal to upper bound {}.",
              bound_values_text(key, bound_.lower, io), bound_values_text(key, bound_.upper, io)));
    const auto start = [](const TablePtr& t) { return range_bound_key(t->bound.lower); };
    std::erase_if(others_, [&](const TablePtr& t) {
      return range_bound_key(t->bound.upper) <= lower || start(t) >= upper;
    });
    if (others_.empty()) return {};
    const TablePtr& first = *std::ranges::min_element(others_, {}, start);
    return overlap(*first,
                   start(first) <= lower
                       ? differing_position(given_.lower, bound_.lower, first->bound.lower, 0)
                       : differing_position(given_.upper, bound_.upper, first->bound.lower, 0));
  }

  Status check_hash() {
    const auto order = [](const TablePtr& t) {
      return std::pair(t->bound.modulus, t->bound.remainder);
    };
    const auto unfit = [&](const char* how, const TablePtr& t) -> Status {
      return invalid_bound(
                 "every hash partition modulus must be a factor of the next larger modulus")
          .with_detail(fmt::format(
              "The new modulus {} is not {} {}, the modulus of existing partition \"{}\".",
              bound_.modulus, how, t->bound.modulus, t->name));
    };
    std::ranges::sort(others_, {}, order);
    const auto next =
        std::ranges::upper_bound(others_, std::pair(bound_.modulus, bound_.remainder), {}, order);
    if (next != others_.begin() && bound_.modulus % next[-1]->bound.modulus != 0)
      return unfit("divisible by", next[-1]);
    if (next != others_.end() && (*next)->bound.modulus % bound_.modulus != 0)
      return unfit("a factor of", *next);
    for (const TablePtr& t : others_) {
      const uint32_t common = std::min(bound_.modulus, t->bound.modulus);
      if (bound_.remainder % common == t->bound.remainder % common)
        return overlap(*t, given_.position);
    }
    return {};
  }

 private:
  Status overlap(const TableDescriptor& other, int32_t position) const {
    return invalid_bound(
        fmt::format("partition \"{}\" would overlap partition \"{}\"", name_, other.name),
        position);
  }

  const BoundDefinition& given_;
  const PartitionBound& bound_;
  const std::string& name_;
  std::vector<TablePtr> others_;
};

}  // namespace

Result<PartitionBound> make_bound(CatalogWriter& w, DdlContext& c, const TablePtr& parent,
                                  const BoundDefinition& given, const std::string& name) {
  const PartitionKey& key = *parent->partition_key;
  PartitionBound out{given.is_default, {}, {}, {}, given.modulus, given.remainder};
  for (const auto& [from, to] :
       {std::pair(&given.values, &out.values), std::pair(&given.lower, &out.lower),
        std::pair(&given.upper, &out.upper)}) {
    for (size_t i = 0; i < from->size(); ++i) {
      ASSIGN_OR_RETURN(
          to->emplace_back(),
          compute_bound_value(w, c, parent, partition_key_type(key.columns[i % key.columns.size()]),
                              (*from)[i]));
      if (to != &out.values && to->back().kind == BoundValue::Kind::kNull)
        return invalid_bound("cannot specify NULL in range bound");
    }
  }
  std::vector<TablePtr> others;
  for (Oid oid : parent->partitions) others.push_back(with_current_bound(key, w.data().table(oid)));
  NewBound bound(given, out, name, std::move(others));
  RETURN_IF_ERROR(out.is_default                             ? bound.check_default()
                  : key.strategy == PartitionStrategy::kList ? bound.check_list()
                  : key.strategy == PartitionStrategy::kHash
                      ? bound.check_hash()
                      : bound.check_range(key, c.io != nullptr ? *c.io : IoContext()));
  std::set<Bytes> seen;
  std::erase_if(out.values, [&](const BoundValue& v) { return !seen.insert(v.key).second; });
  return out;
}

}  // namespace quorate::sql
