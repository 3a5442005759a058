// btree_gin: plain values as columns of a GIN index.
#include "values/extensions/available.h"
#include "values/functions/index/terms.h"

namespace quorate::sql {
namespace btree_gin {
namespace {

constexpr IndexClass row(Oid number, std::string_view name, Oid type) {
  return {number, IndexMethod::kGin, name, number + 1, type, 0, true, &kOrderedTerms};
}

constexpr IndexClass kClasses[] = {
    row(14600, "int2_ops", 21),          row(14602, "int4_ops", 23),
    row(14604, "int8_ops", 20),          row(14606, "float4_ops", 700),
    row(14608, "float8_ops", 701),       row(14610, "money_ops", 790),
    row(14612, "oid_ops", 26),           row(14614, "timestamp_ops", 1114),
    row(14616, "timestamptz_ops", 1184), row(14618, "time_ops", 1083),
    row(14620, "timetz_ops", 1266),      row(14622, "date_ops", 1082),
    row(14624, "interval_ops", 1186),    row(14626, "macaddr_ops", 829),
    row(14628, "inet_ops", 869),         row(14630, "cidr_ops", 650),
    row(14632, "text_ops", 25),          row(14634, "varchar_ops", 1043),
    row(14636, "char_ops", 18),          row(14638, "bytea_ops", 17),
    row(14640, "bit_ops", 1560),         row(14642, "varbit_ops", 1562),
    row(14644, "numeric_ops", 1700),     row(14646, "macaddr8_ops", 774),
    row(14648, "enum_ops", 3500),        row(14650, "uuid_ops", 2950),
    row(14652, "name_ops", 19),          row(14654, "bool_ops", 16),
    row(14656, "bpchar_ops", 1042),
};

}  // namespace
}  // namespace btree_gin

ExtensionInfo btree_gin_extension() {
  return {.name = "btree_gin",
          .version = "1.3",
          .comment = "support for indexing common datatypes in GIN",
          .first_oid = 14600,
          .last_oid = 14799,
          .classes = btree_gin::kClasses,
          .absent_functions = "gin_"};
}

}  // namespace quorate::sql
