#include "values/types/btree_classes.h"

#include "values/types/extension_type.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

// Facts of PostgreSQL 15's pg_opclass: oid, name, family, input type, "=", family's name.
constexpr BtreeClass kClasses[] = {
    {10003, "bool_ops", 424, 16, 91, "bool_ops"},
    {10006, "bytea_ops", 428, 17, 1955, "bytea_ops"},
    {10007, "char_ops", 429, 18, 92, "char_ops"},
    {10028, "name_ops", 1994, 19, 93, "text_ops"},
    {3124, "int8_ops", 1976, 20, 410, "integer_ops"},
    {1979, "int2_ops", 1976, 21, 94, "integer_ops"},
    {1978, "int4_ops", 1976, 23, 96, "integer_ops"},
    {3126, "text_ops", 1994, 25, 98, "text_ops"},
    {1981, "oid_ops", 1989, 26, 607, "oid_ops"},
    {10050, "tid_ops", 2789, 27, 387, "tid_ops"},
    {10032, "oidvector_ops", 1991, 30, 649, "oidvector_ops"},
    {10012, "float4_ops", 1970, 700, 620, "float_ops"},
    {3123, "float8_ops", 1970, 701, 670, "float_ops"},
    {10004, "bpchar_ops", 426, 1042, 1054, "bpchar_ops"},
    {3122, "date_ops", 434, 1082, 1093, "datetime_ops"},
    {10038, "time_ops", 1996, 1083, 1108, "time_ops"},
    {3128, "timestamp_ops", 434, 1114, 2060, "datetime_ops"},
    {3127, "timestamptz_ops", 434, 1184, 1320, "datetime_ops"},
    {10022, "interval_ops", 1982, 1186, 1330, "interval_ops"},
    {10041, "timetz_ops", 2000, 1266, 1550, "timetz_ops"},
    {10002, "bit_ops", 423, 1560, 1784, "bit_ops"},
    {10043, "varbit_ops", 2002, 1562, 1804, "varbit_ops"},
    {3125, "numeric_ops", 1988, 1700, 1752, "numeric_ops"},
    {10034, "record_ops", 2994, 2249, 2988, "record_ops"},
    {10000, "array_ops", 397, 2277, 1070, "array_ops"},
    {10065, "uuid_ops", 2968, 2950, 2972, "uuid_ops"},
    {10069, "enum_ops", 3522, 3500, 3516, "enum_ops"},
    {10088, "jsonb_ops", 4033, 3802, 3240, "jsonb_ops"},
    {10053, "xid8_ops", 5067, 5069, 5068, "xid8_ops"},
    {10026, "macaddr8_ops", 3371, 774, 3362, "macaddr8_ops"},
    {10047, "money_ops", 2099, 790, 900, "money_ops"},
    {10024, "macaddr_ops", 1984, 829, 1220, "macaddr_ops"},
    {10015, "inet_ops", 1974, 869, 1201, "network_ops"},
    {10067, "pg_lsn_ops", 3253, 3220, 3222, "pg_lsn_ops"},
    {10076, "range_ops", 3901, 3831, 3882, "range_ops"},
    {10080, "multirange_ops", 4199, 4537, 2860, "multirange_ops"},
    {10071, "tsvector_ops", 3626, 3614, 3629, "tsvector_ops"},
    {10074, "tsquery_ops", 3683, 3615, 3676, "tsquery_ops"},
    {10009, "cidr_ops", 1974, 869, 1201, "network_ops", false},
    {10044, "varchar_ops", 1994, 25, 98, "text_ops", false},
    {4217, "text_pattern_ops", 2095, 25, 98, "text_pattern_ops", false},
    {4218, "varchar_pattern_ops", 2095, 25, 98, "text_pattern_ops", false},
    {4219, "bpchar_pattern_ops", 2097, 1042, 1054, "bpchar_pattern_ops", false},
};

}  // namespace

std::span<const BtreeClass> btree_classes() {
  static const std::vector<BtreeClass> all = [] {
    std::vector<BtreeClass> classes(std::begin(kClasses), std::end(kClasses));
    for (const ExtensionType* t : extension_types())
      classes.insert(classes.end(), t->classes.begin(), t->classes.end());
    return classes;
  }();
  return all;
}

const BtreeClass* find_btree_class(Oid oid) {
  for (const BtreeClass& c : btree_classes())
    if (c.oid == oid) return &c;
  return nullptr;
}

const BtreeClass* btree_class_of(Oid type) {
  type = stored_as(type);
  if (is_enum(type)) type = oid::kAnyEnum;
  if (is_composite(type)) type = oid::kRecord;
  const TypeInfo* info = find_type(type);
  if (info == nullptr) return nullptr;
  if (type == oid::kVarchar) type = oid::kText;
  type = compared_as(type);
  if (info->is_array()) type = oid::kAnyArray;
  for (const BtreeClass& c : btree_classes())
    if (c.type == type && c.is_default) return &c;
  return nullptr;
}

}  // namespace quorate::sql
