// What PostgreSQL's index methods can do, for tools that ask before they show an index.
#include "sql/catalog/extension.h"
#include "sql/catalog/index_method.h"
#include "sql/system/catalog_functions.h"
#include "values/types/btree_classes.h"
#include "values/types/text/letters.h"

namespace quorate::sql::system {
namespace {

std::string property_name(const Datum& given) {
  return lower_text(given.as_bytes(), Alphabet::kAscii);
}

Result<Datum> method_property(const CatalogReader&, Args a) {
  const IndexMethodInfo* method = find_index_method(oid_of(a[0]));
  if (method == nullptr) return null();
  const std::string property = property_name(a[1]);
  if (property == "can_order" || property == "can_unique")
    return flag(method->method == IndexMethod::kBtree);
  if (property == "can_multi_col") return flag(method->many_columns);
  if (property == "can_exclude") return flag(method->excludes);
  return property == "can_include" ? flag(method->includes) : null();
}

Result<Datum> index_property(const CatalogReader& r, Args a) {
  using enum IndexMethod;
  const std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || relation->index == nullptr) return null();
  const IndexMethod method = index_method(*relation->index);
  const std::string property = property_name(a[1]);
  if (property == "clusterable") return flag(method_info(method).clusters);
  if (property == "index_scan") return flag(method != kGin && method != kBrin);
  if (property == "backward_scan") return flag(method == kBtree || method == kHash);
  return property == "bitmap_scan" ? flag(true) : null();
}

Result<Datum> index_column_property(const CatalogReader& r, Args a) {
  const std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || relation->index == nullptr) return null();
  const IndexDescriptor& index = *relation->index;
  const auto at = static_cast<size_t>(a[1].as_int() - 1);
  if (at >= index.columns.size() + index.included.size()) return null();
  const std::string property = property_name(a[2]);
  const bool key = at < index.columns.size(), btree = index_method(index) == IndexMethod::kBtree;
  if (property == "returnable") return flag(btree);
  if (property == "orderable") return flag(btree && key);
  if (property == "distance_orderable") return flag(false);
  if (!key) return null();
  if (property == "asc") return flag(btree && !index.columns[at].descending);
  if (property == "desc") return flag(index.columns[at].descending);
  if (property == "nulls_first") return flag(index.columns[at].nulls_first);
  if (property == "nulls_last") return flag(btree && !index.columns[at].nulls_first);
  return property == "search_array" || property == "search_nulls" ? flag(btree) : null();
}

// Classes are compiled in, so each that exists is whole.
Result<Datum> class_is_valid(const CatalogReader& r, Args a) {
  const Oid number = oid_of(a[0]);
  if (member_schema(r.view().catalog(), r.view().database(), number) == 0) return null();
  return find_btree_class(number) != nullptr || find_index_class(number) != nullptr ? flag(true)
                                                                                    : null();
}

// clang-format off
constexpr FunctionInfo kIndexFunctions[] = {
    catalog_function<class_is_valid>(338, "amvalidate", oid::kBool, {oid::kOid}, Volatility::kVolatile),
    catalog_function<method_property>(636, "pg_indexam_has_property", oid::kBool, {oid::kOid, oid::kText}),
    catalog_function<index_property>(637, "pg_index_has_property", oid::kBool, {oid::kRegclass, oid::kText}),
    catalog_function<index_column_property>(638, "pg_index_column_has_property", oid::kBool, {oid::kRegclass, oid::kInt4, oid::kText}),
};
// clang-format on

}  // namespace

std::span<const FunctionInfo> index_functions() { return kIndexFunctions; }

}  // namespace quorate::sql::system
