#include "sql/analyze/large_object_catalogs.h"

#include "sql/catalog/large_objects.h"
#include "sql/catalog/name_list.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

// Empty if there is no such role.
std::string unquoted_role_name(const EvalContext& context, Oid role) {
  const auto names = split_identifiers(context.io.catalog->name_of(oid::kRegrole, role));
  return names && !names->empty() ? names->front() : "";
}

Ownership shown_ownership(const EvalContext& context, std::span<const Datum> columns) {
  return large_object_ownership(
      columns, [&](Oid role) { return !unquoted_role_name(context, role).empty(); });
}

Result<Datum> shown_large_object_owner(EvalContext& context, std::span<const Datum> columns) {
  return Datum::of_int(shown_ownership(context, columns).owner);
}

Result<Datum> shown_large_object_acl(EvalContext& context, std::span<const Datum> columns) {
  const Ownership ownership = shown_ownership(context, columns);
  if (!ownership.acl) return Datum::null();
  std::vector<Datum> items;
  for (const Grant& g : *ownership.acl) {
    const AclItem item{g.grantee == 0 ? "" : unquoted_role_name(context, g.grantee),
                       unquoted_role_name(context, g.grantor), g.privileges, g.grant_options};
    items.push_back(Datum::of_bytes(item.text()));
  }
  return Array::of(oid::kAclItem, std::move(items)).to_datum();
}

// They are not in the registry, so no statement can name them.
constexpr FunctionInfo kShownOwner{.name = "large_object_owner",
                                   .volatility = Volatility::kStable,
                                   .strict = false,
                                   .fn = shown_large_object_owner};
constexpr FunctionInfo kShownAcl{.name = "large_object_acl",
                                 .volatility = Volatility::kStable,
                                 .strict = false,
                                 .fn = shown_large_object_acl};

ExprPtr call_on_ownership(const FunctionInfo& function, Oid result, const TableDescriptor& table) {
  ExprPtr call = make_expr(ExprKind::kCall, result);
  call->function = &function;
  for (uint32_t c = LargeObjectTables::kOwner; c <= LargeObjectTables::kAclBits; ++c)
    call->args.push_back(make_column(0, c, table.columns[c].type));
  return call;
}

}  // namespace

std::unique_ptr<Query> large_object_catalog_query(const AnalyzeContext& context, Oid catalog) {
  if (catalog != kLargeObjectClass && catalog != kLargeObjectMetadataClass) return nullptr;
  const LargeObjectTables tables = large_object_tables(*context.catalog, context.database);
  if (!tables) return nullptr;
  auto q = std::make_unique<Query>();
  Relation& r = q->relations.emplace_back();
  r.table = catalog == kLargeObjectClass ? tables.pages : tables.objects;
  r.alias = r.table->name;
  for (const ColumnDescriptor& c : r.table->columns) r.columns.push_back({c.name, c.type});
  q->from = std::make_unique<FromNode>();
  q->from->relation = 0;
  for (uint32_t c = 0; c < (catalog == kLargeObjectClass ? r.columns.size() : 1); ++c)
    q->targets.push_back({make_column(0, c, r.columns[c].type), r.columns[c].name});
  if (catalog == kLargeObjectClass) return q;
  q->targets.push_back({call_on_ownership(kShownOwner, oid::kOid, *r.table), "lomowner"});
  q->targets.push_back(
      {call_on_ownership(kShownAcl, array_type(oid::kAclItem), *r.table), "lomacl"});
  return q;
}

}  // namespace quorate::sql
