#include "values/functions/index/index_class.h"

#include <algorithm>

#include "values/functions/extension.h"
#include "values/types/btree_classes.h"
#include "values/types/cast.h"

namespace quorate::sql {
namespace {

constexpr IndexMethodInfo kIndexMethods[] = {
    {IndexMethod::kBtree, "btree", 330, true, true, true, true},
    {IndexMethod::kHash, "hash", 331, false, false, true, false},
    {IndexMethod::kGist, "gist", 332, true, true, true, true},
    {IndexMethod::kGin, "gin", 333, true, false, false, false},
    {IndexMethod::kSpgist, "spgist", 334, false, true, true, false},
    {IndexMethod::kBrin, "brin", 335, true, false, false, false},
};

std::vector<IndexClass> gather_index_classes() {
  std::vector<IndexClass> out(builtin_index_classes().begin(), builtin_index_classes().end());
  for (const ExtensionInfo& e : available_extensions())
    out.insert(out.end(), e.classes.begin(), e.classes.end());
  std::ranges::sort(out, {}, &IndexClass::oid);
  return out;
}

}  // namespace

std::span<const IndexMethodInfo> index_methods() { return kIndexMethods; }

const IndexMethodInfo* find_index_method(std::string_view name) {
  for (const IndexMethodInfo& m : kIndexMethods)
    if (m.name == name) return &m;
  return nullptr;
}

const IndexMethodInfo* find_index_method(Oid oid) {
  for (const IndexMethodInfo& m : kIndexMethods)
    if (method_oid(m.method) == oid) return &m;
  return nullptr;
}

std::span<const IndexClass> index_classes() {
  static const std::vector<IndexClass> classes = gather_index_classes();
  return classes;
}

const IndexClass* find_index_class(Oid oid) {
  const std::span<const IndexClass> classes = index_classes();
  const auto found = std::ranges::lower_bound(classes, oid, {}, &IndexClass::oid);
  return found != classes.end() && found->oid == oid ? &*found : nullptr;
}

ClassFit class_fit(const IndexClass& c, Oid type) {
  type = stored_as(type);
  if (c.type == type) return ClassFit::kExact;
  if (c.type == oid::kAnyArray)
    return is_user_array(type) || element_type(type) != 0 ? ClassFit::kPreferred : ClassFit::kNone;
  if (const BtreeClass* usual = btree_class_of(type); usual != nullptr && usual->type == c.type)
    return ClassFit::kPreferred;
  if (is_user_type(type) || find_type(c.type) == nullptr) return ClassFit::kNone;
  const std::optional<CastPath> cast = find_cast(type, c.type, CastContext::kImplicit);
  if (!cast || cast->cast.method != 'b') return ClassFit::kNone;
  return c.type == oid::kText || c.type == oid::kOid ? ClassFit::kPreferred : ClassFit::kRelabelled;
}

}  // namespace quorate::sql
