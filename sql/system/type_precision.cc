#include "sql/system/type_precision.h"

#include "sql/system/catalog_functions.h"
#include "values/types/record.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql::system {

Precision precision_of(Type type) {
  Precision p;
  const int64_t mod = type.typmod;
  switch (type.oid) {
    case oid::kVarchar:
    case oid::kBpchar:
      if (mod >= 4) p.length = num(mod - 4);
      p.octets = num(mod >= 4 ? (mod - 4) * 4 : 1'073'741'824);
      break;
    case oid::kText:
      p.octets = num(1'073'741'824);
      break;
    case oid::kBit:
    case oid::kVarbit:
      if (mod > 0) p.length = num(mod);
      break;
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
      p.precision = num(type.oid == oid::kInt2 ? 16 : type.oid == oid::kInt4 ? 32 : 64);
      p.radix = num(2);
      p.scale = num(0);
      break;
    case oid::kFloat4:
    case oid::kFloat8:
      p.precision = num(type.oid == oid::kFloat4 ? 24 : 53);
      p.radix = num(2);
      break;
    case oid::kNumeric:
      p.radix = num(10);
      if (mod >= 4) {
        p.precision = num(((mod - 4) >> 16) & 0xffff);
        p.scale = num((((mod - 4) & 0x7ff) ^ 1024) - 1024);
      }
      break;
    case oid::kDate:
      p.datetime = num(0);
      break;
    case oid::kTime:
    case oid::kTimetz:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      p.datetime = num(mod < 0 ? 6 : mod);
      break;
    case oid::kInterval:
      p.datetime = num(mod < 0 || (mod & 0xffff) == 0xffff ? 6 : mod & 0xffff);
      if (const std::string name = format_type(type); name.find(' ') != std::string::npos)
        p.interval = text(ascii_upper(name.substr(name.find(' ') + 1)));
      break;
    default:
      break;
  }
  return p;
}

namespace {

// Tools call these helpers of PostgreSQL's views in their own queries.
template <Datum Precision::* kPart>
Result<Datum> precision_part(const CatalogReader&, Args a) {
  return precision_of(Type{oid_of(a[0]), static_cast<int32_t>(a[1].as_int())}).*kPart;
}

// A number in a whole row of a system table.
Result<Datum> number_in_row(const Datum& row, Oid table, std::string_view column) {
  const ShapedTable& shape = *find_system_table(table);
  const auto columns = shape.columns();
  const auto at = static_cast<size_t>(std::ranges::find(columns, column, &SystemColumn::name) -
                                      columns.begin());
  const std::vector<RecordField> record = open_record(row);
  if (record.size() != columns.size() || record[at].type != columns[at].type.oid ||
      record[at].value.is_null())
    return invalid_argument(fmt::format("expected a row of {}", shape.name()),
                            sqlstate::kDatatypeMismatch);
  return record[at].value;
}

// (pg_attribute, pg_type): the column's type or modifier, or that of its domain.
template <bool kModifier>
Result<Datum> true_type(const CatalogReader&, Args a) {
  ASSIGN_OR_RETURN(const Datum base, number_in_row(a[1], kTypeClass, "typbasetype"));
  if (base.as_int() == 0)
    return number_in_row(a[0], kAttributeClass, kModifier ? "atttypmod" : "atttypid");
  return number_in_row(a[1], kTypeClass, kModifier ? "typtypmod" : "typbasetype");
}

constexpr FunctionInfo kPrecisionFunctions[] = {
    // clang-format off
    catalog_function<precision_part<&Precision::length>>(13370, "information_schema._pg_char_max_length", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::octets>>(13371, "information_schema._pg_char_octet_length", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::precision>>(13372, "information_schema._pg_numeric_precision", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::radix>>(13373, "information_schema._pg_numeric_precision_radix", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::scale>>(13374, "information_schema._pg_numeric_scale", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::datetime>>(13375, "information_schema._pg_datetime_precision", oid::kInt4, {oid::kOid, oid::kInt4}),
    catalog_function<precision_part<&Precision::interval>>(13376, "information_schema._pg_interval_type", oid::kText, {oid::kOid, oid::kInt4}),
    catalog_function<true_type<false>>(13377, "information_schema._pg_truetypid", oid::kOid, {oid::kRecord, oid::kRecord}),
    catalog_function<true_type<true>>(13378, "information_schema._pg_truetypmod", oid::kInt4, {oid::kRecord, oid::kRecord}),
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> precision_functions() { return kPrecisionFunctions; }

}  // namespace quorate::sql::system
