// A table in the format of release 0.1 may only have defaults and checks that this release can
// evaluate (sql/catalog/released_format.h).
#include <algorithm>
#include <set>

#include "sql/analyze/stored_expr.h"
#include "sql/catalog/released_format.h"
#include "sql/schema/changes.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace {

struct OidRange {
  Oid first, last;
};

// pg_proc of release 0.1. It includes the functions behind operators.
constexpr OidRange kReleasedFunctions[] = {
    {31, 31},     {33, 35},     {38, 57},      {60, 70},     {72, 74},     {79, 79},
    {84, 84},     {89, 89},     {109, 110},    {141, 141},   {144, 173},   {176, 185},
    {195, 198},   {200, 207},   {212, 221},    {228, 234},   {279, 310},   {321, 324},
    {350, 351},   {354, 356},   {359, 360},    {376, 376},   {378, 379},   {383, 384},
    {390, 396},   {401, 401},   {438, 438},    {440, 440},   {460, 472},   {474, 479},
    {619, 619},   {655, 659},   {677, 681},    {710, 710},   {716, 717},   {720, 720},
    {740, 746},   {748, 752},   {837, 842},    {849, 859},   {861, 861},   {868, 868},
    {870, 885},   {936, 943},   {945, 945},    {947, 948},   {1031, 1032}, {1039, 1039},
    {1044, 1053}, {1066, 1069}, {1081, 1081},  {1084, 1092}, {1102, 1107}, {1140, 1145},
    {1150, 1172}, {1175, 1175}, {1188, 1192},  {1194, 1194}, {1199, 1199}, {1215, 1218},
    {1230, 1230}, {1238, 1246}, {1251, 1254},  {1256, 1256}, {1258, 1258}, {1264, 1264},
    {1269, 1269}, {1272, 1285}, {1289, 1289},  {1295, 1296}, {1299, 1299}, {1312, 1314},
    {1317, 1319}, {1326, 1326}, {1339, 1348},  {1350, 1357}, {1367, 1369}, {1372, 1375},
    {1381, 1381}, {1384, 1387}, {1389, 1390},  {1394, 1398}, {1402, 1405}, {1481, 1481},
    {1564, 1565}, {1569, 1576}, {1579, 1580},  {1597, 1606}, {1608, 1610}, {1618, 1622},
    {1624, 1624}, {1631, 1643}, {1656, 1662},  {1665, 1665}, {1690, 1693}, {1701, 1702},
    {1704, 1712}, {1716, 1716}, {1718, 1739},  {1741, 1741}, {1747, 1748}, {1764, 1765},
    {1769, 1778}, {1780, 1780}, {1798, 1799},  {1810, 1811}, {1848, 1848}, {1850, 1861},
    {1892, 1915}, {1922, 1927}, {1946, 1954},  {1973, 1973}, {1980, 1980}, {1986, 1987},
    {1993, 1993}, {2003, 2014}, {2020, 2021},  {2025, 2026}, {2031, 2034}, {2045, 2045},
    {2048, 2059}, {2069, 2069}, {2071, 2073},  {2077, 2083}, {2085, 2093}, {2096, 2096},
    {2098, 2098}, {2100, 2111}, {2113, 2120},  {2122, 2124}, {2126, 2136}, {2138, 2140},
    {2142, 2165}, {2167, 2169}, {2171, 2171},  {2174, 2178}, {2181, 2186}, {2188, 2193},
    {2197, 2197}, {2199, 2199}, {2212, 2221},  {2232, 2232}, {2236, 2241}, {2244, 2245},
    {2250, 2255}, {2268, 2273}, {2284, 2286},  {2288, 2288}, {2290, 2301}, {2304, 2305},
    {2308, 2313}, {2320, 2321}, {2324, 2325},  {2331, 2332}, {2335, 2335}, {2338, 2343},
    {2351, 2356}, {2364, 2369}, {2377, 2382},  {2400, 2427}, {2430, 2461}, {2468, 2479},
    {2500, 2509}, {2517, 2525}, {2527, 2532},  {2546, 2546}, {2548, 2550}, {2559, 2560},
    {2626, 2626}, {2641, 2649}, {2705, 2730},  {2747, 2749}, {2767, 2768}, {2777, 2778},
    {2803, 2803}, {2854, 2855}, {2893, 2894},  {2898, 2899}, {2902, 2921}, {2943, 2943},
    {2952, 2962}, {2981, 2986}, {2997, 2999},  {3012, 3029}, {3058, 3062}, {3120, 3121},
    {3159, 3159}, {3166, 3168}, {3179, 3179},  {3259, 3260}, {3277, 3279}, {3281, 3281},
    {3294, 3294}, {3298, 3299}, {3308, 3309},  {3352, 3352}, {3396, 3397}, {3403, 3403},
    {3425, 3425}, {3432, 3432}, {3461, 3462},  {3493, 3495}, {3504, 3505}, {3537, 3540},
    {3545, 3545}, {3696, 3696}, {3756, 3757},  {3768, 3769}, {3778, 3778}, {3803, 3806},
    {3810, 3810}, {3815, 3815}, {3829, 3829},  {3846, 3847}, {4032, 4032}, {4038, 4043},
    {4084, 4088}, {4092, 4092}, {4094, 4095},  {4098, 4098}, {5044, 5045}, {5059, 5059},
    {5066, 5066}, {5070, 5070}, {5081, 5083},  {5086, 5093}, {6120, 6121}, {6164, 6166},
    {6174, 6174}, {6199, 6204}, {13950, 13950}};

// Its pg_type, without bit strings and aclitem, which it only lists.
constexpr OidRange kReleasedValueTypes[] = {
    {16, 30},     {114, 114},   {142, 143},   {194, 194},   {199, 199},   {271, 271},
    {700, 701},   {705, 705},   {1000, 1003}, {1005, 1016}, {1021, 1022}, {1028, 1028},
    {1042, 1043}, {1082, 1083}, {1114, 1115}, {1182, 1187}, {1231, 1231}, {1263, 1263},
    {1266, 1266}, {1270, 1270}, {1700, 1700}, {2202, 2211}, {2249, 2249}, {2275, 2279},
    {2281, 2281}, {2283, 2283}, {2776, 2776}, {2950, 2951}, {3500, 3500}, {3802, 3802},
    {3807, 3807}, {4089, 4090}, {4096, 4097}, {5069, 5069}, {5077, 5079}};

bool is_among(std::span<const OidRange> ranges, Oid oid) {
  return std::ranges::any_of(ranges, [oid](OidRange r) { return r.first <= oid && oid <= r.last; });
}

// What release 0.1 lacks for this node; empty: nothing.
std::string later_feature(const Expr& e) {
  if (e.function != nullptr && !is_among(kReleasedFunctions, e.function->oid))
    return e.op != nullptr ? "this form of operator " + std::string(e.op->name)
                           : "this form of function " + std::string(e.function->name);
  if (!is_among(kReleasedValueTypes, e.type.oid)) return "type " + format_type(e.type.oid);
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
