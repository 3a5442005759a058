// ctid is computed from a row's key and xmin (values/types/system/tid.h). Comparisons with it become
// comparisons of keys, which an index can serve.
#pragma once

#include "absl/cleanup/cleanup.h"
#include "sql/analyze/query.h"

namespace quorate::sql {

// Inside a cast that does nothing, because a bare column is taken for a declared one.
ExprPtr make_xmin(const TableDescriptor& table, uint32_t relation);
ExprPtr make_ctid(const TableDescriptor& table, uint32_t relation);
bool is_ctid(const Expr& e);
// 55000, for an alias that the session does not know, or a long tid without a version.
Status unknown_ctid_error(const Datum& tid, const IoContext& io);

// For ctid IN (SELECT tid ...): makes the sub-query fail for a tid that no row can have.
std::unique_ptr<Query> with_known_tids(std::unique_ptr<Query> q);

// For ctid IN (SELECT ctid ...); leaves others alone, and returns false. A write keeps the ctids
// behind the keys, because they tell the planner what to do with a row that has changed.
bool compare_keys_for_ctid(std::vector<ExprPtr>* left, Query* q, bool keeps_ctid);
// The name of those keys in the sub-query of a write.
inline constexpr std::string_view kKeyForCtid = "quorate.ctid";

// A key's = does not depend on the search path, so it is looked up as in a stored expression.
// Sets that flag of the analyzer for as long as the result lives.
[[nodiscard]] inline auto comparing_keys(bool* stored, bool are_keys = true) {
  const bool before = std::exchange(*stored, *stored || are_keys);
  return absl::Cleanup([stored, before] { *stored = before; });
}

// Makes ctid = x, ctid IN (x, y) and ctid = ANY (x) fail for a tid that no row can have. Unless
// `equal` is empty, adds the conditions on the key to the first. Leaves other expressions alone.
using MakeEquality = std::function<Result<ExprPtr>(ExprPtr, ExprPtr)>;
Result<ExprPtr> search_by_ctid(ExprPtr comparison, const MakeEquality& equal);

inline bool is_comparison_name(std::string_view op) {
  return op == "=" || op == "<>" || op == "<" || op == "<=" || op == ">" || op == ">=";
}
// Whether a value of type `other` is read as a tid when it is compared with one of `type`. In release
// 0.2 ctid was a text, and programs pass it back as one.
inline bool is_read_as_tid(Oid other, Oid type) {
  return type == oid::kTid && (other == oid::kText || other == oid::kVarchar);
}

}  // namespace quorate::sql
