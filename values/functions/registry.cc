#include "values/functions/registry.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "values/functions/extension.h"
#include "values/functions/families.h"
#include "values/functions/registry_index.h"
#include "values/functions/system/verify_function.h"
#include "values/functions/time/date_fields.h"
#include "values/functions/type_families.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

namespace {

struct Registered {
  std::vector<std::span<const FunctionInfo>> families;
  bool closed = false;
};
Registered& registered() {
  static Registered all;
  return all;
}

void add_members(const ExtensionInfo& extension, RegistryIndex* x) {
  const auto add = [&](auto rows, auto& by_oid, auto& by_name) {
    for (const auto& row : rows) {
      CHECK_MSG(extension_of(row.oid) == &extension && by_oid.emplace(row.oid, &row).second,
                row.name);
      by_name[row.name].push_back(&row);
    }
  };
  add(extension.functions, x->function_by_oid, x->functions_by_name);
  add(extension.operators, x->operator_by_oid, x->operators_by_name);
  add(extension.aggregates, x->aggregate_by_oid, x->aggregates_by_name);
}

}  // namespace

FunctionRegistration::FunctionRegistration(
    std::initializer_list<std::span<const FunctionInfo>> families) {
  CHECK(!registered().closed);
  registered().families.insert(registered().families.end(), families);
}

// The indexes are built once, at the first use, and never change: magic statics make that safe
// between threads.
const RegistryIndex& registry_index() {
  static const RegistryIndex index = [] {
    RegistryIndex x;
    std::vector<std::span<const FunctionInfo>> families = {
        arithmetic_functions(), comparison_functions(),  string_functions(),
        pattern_functions(),    regex_functions(),       encoding_functions(),
        json_functions(),       json_build_functions(),  digest_functions(),
        period_functions(),     text_functions(),        math_functions(),
        binary_functions(),     array_shape_functions(), json_path_functions(),
        date_time_functions(),  date_field_functions(),  format_functions(),
        array_functions(),      set_functions(),         system_functions(),
        dump_functions(),       row_address_functions(), hash_functions(),
        enum_functions(),       json_record_functions(), bit_functions(),
        network_functions(),    quantity_functions(),    range_functions(),
        shape_functions(),      ordering_functions(),    acl_functions(),
        xid_functions(),        verify_functions()};
    families.insert(families.end(), registered().families.begin(), registered().families.end());
    registered().closed = true;
    for (std::span<const FunctionInfo> family : families) {
      for (const FunctionInfo& f : family) {
        CHECK_MSG(x.function_by_oid.emplace(f.oid, &f).second, f.name);
        x.functions.push_back(&f);
        x.functions_by_name[f.name].push_back(&f);
      }
    }
    std::sort(x.functions.begin(), x.functions.end(),
              [](auto* a, auto* b) { return a->oid < b->oid; });
    for (const OperatorInfo& o : operator_table()) {
      // The table lists more than there are functions for; an operator is known when its function
      // is.
      if (x.function_by_oid.contains(o.function)) x.operators.push_back(o);
    }
    for (const OperatorInfo& o : extended_operator_table()) x.operators.push_back(o);
    for (const OperatorInfo& o : x.operators) {
      x.operator_by_oid.emplace(o.oid, &o);
      x.operators_by_name[o.name].push_back(&o);
    }
    for (const AggregateInfo& a : aggregate_table()) {
      CHECK(x.aggregate_by_oid.emplace(a.oid, &a).second);
      x.aggregates_by_name[a.name].push_back(&a);
    }
    for (const ExtensionInfo& extension : available_extensions()) add_members(extension, &x);
    return x;
  }();
  return index;
}

namespace {

template <class Map>
typename Map::mapped_type visible_in(const Map& map, std::string_view name, Visibility visible) {
  const auto it = map.find(name);
  if (it == map.end()) return {};
  typename Map::mapped_type rows = it->second;
  std::erase_if(rows, [&](const auto* row) { return !visible.sees(row->oid); });
  return rows;
}

template <class Map>
typename Map::mapped_type find_in(const Map& map, Oid oid) {
  auto it = map.find(oid);
  return it == map.end() ? nullptr : it->second;
}

}  // namespace

std::span<const FunctionInfo* const> all_functions() { return registry_index().functions; }
std::span<const OperatorInfo> all_operators() { return registry_index().operators; }
std::span<const AggregateInfo> all_aggregates() { return aggregate_table(); }

const FunctionInfo* find_function(Oid oid) {
  return find_in(registry_index().function_by_oid, oid);
}
const OperatorInfo* find_operator(Oid oid) {
  return find_in(registry_index().operator_by_oid, oid);
}
const AggregateInfo* find_aggregate(Oid oid) {
  return find_in(registry_index().aggregate_by_oid, oid);
}
std::vector<const FunctionInfo*> functions_named(std::string_view name, Visibility visible) {
  return visible_in(registry_index().functions_by_name, name, visible);
}
std::vector<const OperatorInfo*> operators_named(std::string_view name, Visibility visible) {
  return visible_in(registry_index().operators_by_name, name, visible);
}
std::vector<const AggregateInfo*> aggregates_named(std::string_view name, Visibility visible) {
  return visible_in(registry_index().aggregates_by_name, name, visible);
}
bool is_aggregate_name(std::string_view name, Visibility visible) {
  return !aggregates_named(name, visible).empty();
}
bool is_function_name(std::string_view name, Visibility visible) {
  return !functions_named(name, visible).empty();
}

const OperatorInfo* find_operator(std::string_view name, Oid left, Oid right) {
  auto it = registry_index().operators_by_name.find(name);
  if (it == registry_index().operators_by_name.end()) return nullptr;
  for (const OperatorInfo* o : it->second) {
    if (o->left == left && o->right == right) return o;
  }
  return nullptr;
}

const OperatorInfo* comparison_operator(ComparisonKind kind, Oid type) {
  std::string_view name;
  switch (kind) {
    case ComparisonKind::kEqual:
      name = "=";
      break;
    case ComparisonKind::kNotEqual:
      name = "<>";
      break;
    case ComparisonKind::kLess:
      name = "<";
      break;
    case ComparisonKind::kLessEqual:
      name = "<=";
      break;
    case ComparisonKind::kGreater:
      name = ">";
      break;
    case ComparisonKind::kGreaterEqual:
      name = ">=";
      break;
    default:
      return nullptr;
  }
  type = stored_as(type);
  if (is_extension_type(type)) type = compared_as(type);
  if (find_extension_type(type) != nullptr)
    for (const OperatorInfo& o : extension_of(type)->operators)
      if (o.comparison == kind && o.left == type && o.right == type) return &o;
  if (is_enum(type)) type = oid::kAnyEnum;
  if (is_composite(type)) type = oid::kRecord;
  const TypeInfo* t = find_type(type);
  if (t == nullptr) return nullptr;
  if (type == oid::kVarchar) type = oid::kText;
  if (t->is_array()) type = oid::kAnyArray;
  // The reg* types and int2vector's like share the comparison of what they are made of.
  if (type != oid::kOid && t->category == 'N' && t->name.starts_with("reg")) type = oid::kOid;
  if (t->category == 'G') return nullptr;  // their = and < compare sizes
  type = compared_as(type);
  return find_operator(name, type, type);
}

}  // namespace quorate::sql
