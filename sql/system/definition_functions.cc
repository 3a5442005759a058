// pg_get_viewdef() and its like: the definitions of views, constraints and indexes as SQL.
#include "sql/catalog/types.h"
#include "sql/system/catalog_functions.h"
#include "sql/system/definitions.h"
#include "sql/system/names.h"

namespace quorate::sql::system {
namespace {

bool pretty(Args a, size_t at) { return a.size() > at && a[at].as_bool(); }

Style style_of(Args a, size_t at) { return pretty(a, at) ? Style::kPretty : Style::kPlain; }

template <bool kWraps>
Result<Datum> view_definition_of(const CatalogReader& r, Args a) {
  ASSIGN_OR_RETURN(const Oid view, a[0].holds_int() ? Result<Oid>(oid_of(a[0]))
                                                    : r.resolve(oid::kRegclass, a[0].as_bytes()));
  const std::optional<Relation> relation = r.view().relation(view);
  if (!relation) return null();
  if (kWraps)
    return view_definition(r.view(), *relation, Style::kPretty, static_cast<int>(a[1].as_int()));
  return view_definition(r.view(), *relation, style_of(a, 1));
}

// The only rules are those that stand for views.
Result<Datum> rule_definition(const CatalogReader& r, Args a) {
  for (const TablePtr& t : r.view().catalog().tables(r.view().database())) {
    if (!t->query() || t->query()->rule != oid_of(a[0])) continue;
    const Relation view = *r.view().relation(t->oid);
    const Datum query = view_definition(r.view(), view, style_of(a, 1));
    return text(
        fmt::format("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO {} DO INSTEAD {}",
                    pretty(a, 1) ? r.view().display_name(view) : r.view().qualified_name(view),
                    query.as_bytes()));
  }
  return null();
}

Datum constraint_definition_in(const CatalogReader& r, Args a) {
  const Oid oid = oid_of(a[0]);
  const Style style = style_of(a, 1);
  if (const TablePtr t = r.view().table_of_part(oid)) {
    for (const CheckDescriptor& c : t->checks)
      if (c.oid == oid) return text(check_definition(r.view(), *t, c, style));
    for (const TriggerDescriptor& g : t->triggers)
      if (g.constraint && g.oid == oid)
        return text(fmt::format("TRIGGER{}{}", g.deferrable ? " DEFERRABLE" : "",
                                g.initially_deferred ? " INITIALLY DEFERRED" : ""));
    for (const ForeignKeyDescriptor& k : t->foreign_keys)
      if (k.oid == oid) return text(foreign_key_definition(r.view(), *t, k));
    for (const IndexDescriptor& i : t->indexes)
      if (i.constraint && i.oid == oid)
        return text(i.excludes() ? exclusion_definition(r.view(), *t, i, style)
                                 : key_definition(*t, i));
  }
  for (const TypePtr& t : enums_and_domains(r.view().catalog(), r.view().database()))
    for (const CheckDescriptor& c : t->checks)
      if (c.oid == oid) return text(check_definition(r.view(), *domain_row(t->base), c, style));
  return null();
}

// As in PostgreSQL, it agrees with what pg_constraint shows. pg_dump does not lock a domain.
Result<Datum> constraint_definition(const CatalogReader& r, Args a) {
  if (const CatalogPtr& snapshot = r.facts().snapshot) {
    CatalogReader then(snapshot, r.view().database(), r.view().path());
    then.set_session(r.view().session());
    const CatalogTypeScope types(snapshot.get(), then.view().database(), then.view().path());
    if (Datum found = constraint_definition_in(then, a); !found.is_null()) return found;
  }
  return constraint_definition_in(r, a);
}

Result<Datum> index_definition_of(const CatalogReader& r, Args a) {
  std::optional<Relation> relation = r.view().relation(oid_of(a[0]));
  if (!relation || relation->index == nullptr) return null();
  const int64_t column = a.size() > 1 ? a[1].as_int() : 0;
  const Style style = style_of(a, 2);
  const size_t columns = relation->index->columns.size() + relation->index->included.size();
  if (column < 0 || column > static_cast<int64_t>(columns)) return text("");
  if (column > 0)
    return text(index_column_definition(r.view(), *relation->table, *relation->index,
                                        static_cast<size_t>(column), style));
  std::optional<Relation> table = r.view().relation(relation->table->oid);
  return text(index_definition(
      r.view(), *relation->table, *relation->index,
      pretty(a, 2) ? r.view().display_name(*table) : r.view().qualified_name(*table), style));
}

Datum policy_expression(const CatalogReader& r, const TableDescriptor& table, Args a) {
  for (const PolicyDescriptor& p : table.row_security.policies)
    for (const auto* condition : {&p.filter, &p.check})
      if (const Datum handle = condition_handle(p, *condition);
          *condition && handle.as_bytes() == a[0].as_bytes())
        return policy_condition(r.view(), table, *condition, style_of(a, 2));
  return null();
}

Result<Datum> expression(const CatalogReader& r, Args a) {
  if (a[0].as_bytes().starts_with("FOR VALUES ")) return a[0];  // relpartbound
  const std::string_view sql = a[0].as_bytes();
  const TablePtr table = r.view().catalog().table(oid_of(a[1]));
  if (sql.starts_with(kConditionHandle)) return table ? policy_expression(r, *table, a) : null();
  normal::Subject subject{table.get()};
  // The cast to its column's type is not shown, but the parentheses for it are.
  if (table && pretty(a, 2))
    for (const ColumnDescriptor& c : table->columns)
      if (c.default_sql == sql || c.generated_sql == sql) subject.type = c.type;
  return text(r.view().shown_expression(sql, subject, style_of(a, 2)));
}

constexpr FunctionInfo kDefinitionFunctions[] = {
    // clang-format off
    catalog_function<constraint_definition>(1387, "pg_get_constraintdef", oid::kText, {oid::kOid}),
    catalog_function<constraint_definition>(2508, "pg_get_constraintdef", oid::kText, {oid::kOid, oid::kBool}),
    catalog_function<expression>(1716, "pg_get_expr", oid::kText, {oid::kPgNodeTree, oid::kOid}),
    catalog_function<expression>(2509, "pg_get_expr", oid::kText, {oid::kPgNodeTree, oid::kOid, oid::kBool}),
    catalog_function<index_definition_of>(1643, "pg_get_indexdef", oid::kText, {oid::kOid}),
    catalog_function<index_definition_of>(2507, "pg_get_indexdef", oid::kText, {oid::kOid, oid::kInt4, oid::kBool}),
    catalog_function<rule_definition>(1573, "pg_get_ruledef", oid::kText, {oid::kOid}),
    catalog_function<rule_definition>(2504, "pg_get_ruledef", oid::kText, {oid::kOid, oid::kBool}),
    catalog_function<view_definition_of<false>>(1640, "pg_get_viewdef", oid::kText, {oid::kText}),
    catalog_function<view_definition_of<false>>(1641, "pg_get_viewdef", oid::kText, {oid::kOid}),
    catalog_function<view_definition_of<false>>(2505, "pg_get_viewdef", oid::kText, {oid::kText, oid::kBool}),
    catalog_function<view_definition_of<false>>(2506, "pg_get_viewdef", oid::kText, {oid::kOid, oid::kBool}),
    catalog_function<view_definition_of<true>>(3159, "pg_get_viewdef", oid::kText, {oid::kOid, oid::kInt4}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> definition_functions() { return kDefinitionFunctions; }

}  // namespace quorate::sql::system
