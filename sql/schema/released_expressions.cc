// A table in the format of release 0.1 may only have defaults and checks that this release can
// evaluate (sql/catalog/released_format.h).
#include <set>

#include "sql/analyze/stored_expr.h"
#include "sql/catalog/released_builtins.h"
#include "sql/catalog/released_format.h"
#include "sql/schema/changes.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace {

// What release 0.1 lacks for this node; empty: nothing.
std::string later_feature(const Expr& e) {
  if (e.function != nullptr && !release_1_has_function(e.function->oid))
    return e.op != nullptr ? "this form of operator " + std::string(e.op->name)
                           : "this form of function " + std::string(e.function->name);
  if (!release_1_has_type(e.type.oid)) return "type " + format_type(e.type.oid);
  if (e.slice) return "array slices";
  if (e.collate != 0 && e.collate != kDefaultCollation && e.collate != kCCollation &&
      e.collate != kPosixCollation)
    return "this collation";
  if (e.kind != ExprKind::kCast) return "";
  // The only later casts between its types are those from jsonb to numbers and boolean.
  const auto scalar = [](Oid t) { return type_info(t).is_array() ? element_type(t) : t; };
  const char category = type_info(scalar(e.type.oid)).category;
  if (scalar(e.args[0]->type.oid) == oid::kJsonb && (category == 'N' || category == 'B'))
    return "the cast from jsonb to " + format_type(e.type.oid);
  return "";
}

std::set<std::string> later_features(const TablePtr& table, const CatalogPtr& catalog) {
  std::set<std::string> out;
  const auto add = [&](const std::string& sql) {
    if (sql.empty()) return;
    const Result<ExprPtr> bound = bind_stored(sql, table, catalog);
    if (bound.ok())
      walk(**bound, [&](const Expr& e) { out.insert(later_feature(e)); });
    else
      out.insert("the expression " + sql);
  };
  for (const ColumnDescriptor& column : table->columns)
    if (!column.dropped) add(column.default_sql);
  for (const CheckDescriptor& check : table->checks) add(check.expression_sql);
  out.erase("");
  return out;
}

}  // namespace

Status check_released_expressions(CatalogWriter& w, const DdlContext& c) {
  if (c.manager->client().active(Version::kFullCatalog)) return {};
  const CatalogPtr published = c.manager->last_known();
  for (const TablePtr& table : w.data().tables(c.database)) {
    if (table->version != w.new_version() || table->format > kReleasedFormat<TableDescriptor>)
      continue;
    const TablePtr before = published->table(table->oid);
    for (const std::string& feature : later_features(table, w.snapshot()))
      if (!before || !later_features(before, published).contains(feature))
        return needs_full_catalog(table->name).with_detail("Release 0.1 lacks " + feature + ".");
  }
  return {};
}

}  // namespace quorate::sql
