// Functions on aclitem.
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/functions/text/quote.h"
#include "values/types/acl_item.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace acl_calls {
namespace {

using Args = std::span<const Datum>;

Result<std::vector<AclItem>> items_of(const Datum& acl) {
  const Array array = Array::open(acl);
  if (array.dimensions.size() > 1) return invalid_argument("ACL arrays must be one-dimensional");
  std::vector<AclItem> out;
  for (const Datum& v : array.values) {
    if (v.is_null())
      return invalid_argument("ACL arrays must not contain null values",
                              sqlstate::kNullValueNotAllowed);
    ASSIGN_OR_RETURN(out.emplace_back(), parse_acl_item(v.as_bytes()));
  }
  return out;
}

Result<Datum> equal(EvalContext&, Args a) {
  return Datum::of_bool(a[0].as_bytes() == a[1].as_bytes());
}

Result<Datum> contains(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const auto items, items_of(a[0]));
  ASSIGN_OR_RETURN(const AclItem part, parse_acl_item(a[1].as_bytes()));
  for (const AclItem& i : items)
    if (i.grantee == part.grantee && i.grantor == part.grantor &&
        !(part.privileges & ~i.privileges) && !(part.grant_options & ~i.grant_options))
      return Datum::of_bool(true);
  return Datum::of_bool(false);
}

Result<Oid> role_of(EvalContext& ctx, const std::string& name) {
  if (name.empty() || ctx.io.catalog == nullptr) return Oid{0};
  return ctx.io.catalog->resolve(oid::kRegrole, quoted_identifier(name));
}

Result<std::unique_ptr<RowGenerator>> explode(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const auto items, items_of(a[0]));
  std::vector<Datum> values;
  for (const AclItem& i : items) {
    ASSIGN_OR_RETURN(const Oid grantor, role_of(ctx, i.grantor));
    ASSIGN_OR_RETURN(const Oid grantee, role_of(ctx, i.grantee));
    for (uint32_t bit = 1; bit < privilege::kEnd; bit <<= 1)
      if (i.privileges & bit)
        values.insert(values.end(), {Datum::of_int(grantor), Datum::of_int(grantee),
                                     Datum::of_bytes(privilege_name(bit)),
                                     Datum::of_bool(i.grant_options & bit)});
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 4));
}

constexpr OutColumn kExploded[] = {
    {"grantor", 26}, {"grantee", 26}, {"privilege_type", 25}, {"is_grantable", 16}};

constexpr FunctionInfo kFunctions[] = {
    // clang-format off
    {1037, "aclcontains", 16, {1034, 1033}, Volatility::kImmutable, true, contains},
    {1689, "aclexplode", 2249, {1034}, Volatility::kStable, true, nullptr, explode, 0, false, 0, kExploded},
    {1062, "aclitemeq", 16, {1033, 1033}, Volatility::kImmutable, true, equal},
    // clang-format on
};

}  // namespace
}  // namespace acl_calls

std::span<const FunctionInfo> acl_functions() { return acl_calls::kFunctions; }

}  // namespace quorate::sql
