// Index methods, and the operator classes of all but btree (values/types/btree_classes.h).
//
// An index is one of three things, whatever method it declares: a B-tree, an inverted index of
// terms (terms.h), or an index of extents. Its classes decide which (sql/catalog/gin.h).
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string_view>

#include "values/types/type.h"

namespace quorate::sql {

struct TermOps;

// The OIDs of pg_am.
enum class IndexMethod : uint16_t {
  kBtree = 403,
  kHash = 405,
  kGist = 783,
  kGin = 2742,
  kBrin = 3580,
  kSpgist = 4000
};
constexpr Oid method_oid(IndexMethod method) { return static_cast<Oid>(method); }

// What PostgreSQL lets an index of the method declare.
struct IndexMethodInfo {
  IndexMethod method;
  std::string_view name;
  Oid handler;
  bool many_columns, includes, excludes, clusters;
};
std::span<const IndexMethodInfo> index_methods();
const IndexMethodInfo* find_index_method(std::string_view name);
const IndexMethodInfo* find_index_method(Oid oid);
inline const IndexMethodInfo& method_info(IndexMethod m) {
  return *find_index_method(method_oid(m));
}

// Which options a class takes. They size structures of PostgreSQL, and are only shown.
enum class ClassOptions : uint8_t { kNone, kSignature, kBloom, kManyRanges, kRangeCount };

// With neither `terms` nor `keyed`, it has extents (sql/catalog/extents.h) or is refused.
struct IndexClass {
  Oid oid = 0;  // frozen: on disk
  IndexMethod method = IndexMethod::kGin;
  std::string_view name;
  Oid family = 0, type = 0, key_type = 0;
  bool is_default = true;
  const TermOps* terms = nullptr;
  bool keyed = false;  // a B-tree of the values serves it
  ClassOptions options = ClassOptions::kNone;
  std::string_view family_name = {};  // empty: `name`
  // Of an extension's GiST class: the operators that an exclusion constraint may use.
  std::array<std::string_view, 2> excludes_by = {};
};

std::span<const IndexClass> builtin_index_classes();
// With those of all extensions, installed or not. In the order of their OIDs.
std::span<const IndexClass> index_classes();
const IndexClass* find_index_class(Oid oid);

// How well the class suits a column of the type. Later is better.
enum class ClassFit : uint8_t { kNone, kRelabelled, kPreferred, kExact };
ClassFit class_fit(const IndexClass& c, Oid type);

}  // namespace quorate::sql
