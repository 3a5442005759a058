#include "sql/exec/pushdown.h"

#include "sql/plan/pushdown.h"
#include "values/types/array.h"
#include "values/types/numeric.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// Bound the size of a request, and the leaseholder's work for a row.
constexpr size_t kProgramPartsMax = 128, kProgramValueBytesMax = 1024;

bool encode_test_values(const Pushdown::Test& test, const Frame& frame, std::vector<Bytes>* out) {
  for (const CompiledExpr& e : test.values) {
    Datum value;
    if (!e.eval(frame, &value)) return false;
    if (value.is_null()) continue;
    if (test.is_array && std::cmp_greater(array_cardinality(value), kProgramPartsMax)) return false;
    const Array list = test.is_array ? Array::open(value) : Array::of(e.type().oid, {value});
    for (const Datum& v : list.values) {
      if (v.is_null()) continue;
      encode_value(list.element, v, out->emplace_back());
      if (out->back().size() > kProgramValueBytesMax) return false;
    }
  }
  return true;
}

}  // namespace

std::optional<range::ScanProgram> scan_program(const TableScanNode& scan, const Frame& frame,
                                               bool with_aggregates) {
  const Pushdown& pushed = *scan.pushdown;
  const auto slot = [&](ColumnId id) { return stored_slot(*scan.codec, id).value_or(UINT32_MAX); };
  size_t parts = pushed.tests.size() + pushed.groups.size() + pushed.aggregates.size();
  range::ScanProgram out;
  for (const Pushdown::Test& test : pushed.tests) {
    out.tests.push_back({slot(test.column), test.form, test.accepts, {}});
    if (!encode_test_values(test, frame, &out.tests.back().values)) return std::nullopt;
    parts += out.tests.back().values.size();
  }
  if (parts > kProgramPartsMax) return std::nullopt;
  if (!with_aggregates) return out;
  for (const ColumnId id : pushed.groups) out.group_slots.push_back(slot(id));
  for (const Pushdown::Aggregate& a : pushed.aggregates)
    out.aggregates.push_back({a.function, slot(a.column), a.form});
  return out;
}

std::optional<range::ColumnTest> test_up_to(const TableScanNode& scan, const SortKey& key,
                                            const Datum& last) {
  using range::ColumnTest;
  if (last.is_null() || key.order != nullptr || key.slot >= scan.columns.size() ||
      (last.holds_bytes() && last.as_bytes().size() > kProgramValueBytesMax))
    return std::nullopt;
  const auto& columns = scan.codec->table().columns;
  const uint32_t position = scan.columns[key.slot];
  if (position >= columns.size() || columns[position].type.oid != key.type.oid) return std::nullopt;
  const std::optional<uint32_t> slot = stored_slot(*scan.codec, columns[position].id);
  const std::optional<range::ValueForm> form = stored_form(key.type.oid);
  if (!slot || !form) return std::nullopt;
  ColumnTest test{*slot, *form, ColumnTest::kEqual, {}};
  test.accepts |= key.descending ? ColumnTest::kGreater : ColumnTest::kLess;
  if (key.nulls_first) test.accepts |= ColumnTest::kNull;
  encode_value(key.type.oid, last, test.values.emplace_back());
  return test;
}

Status deliver_partial(const TableScanNode& scan, const range::PartialGroup& group,
                       PartialSink* sink) {
  const auto damaged = [] { return corruption("partial aggregate from a leaseholder"); };
  const Pushdown& pushed = *scan.pushdown;
  if (sink == nullptr || group.values.size() != pushed.aggregates.size()) return damaged();
  std::vector<Datum> keys(pushed.groups.size());
  BytesView rest = group.key;
  for (size_t i = 0; i < keys.size(); ++i) {
    const size_t size = rest.empty() ? 1 : static_cast<uint8_t>(rest[0]);
    if (size > rest.size()) return damaged();
    if (size > 0) {
      const Oid type = scan.table->column(pushed.groups[i])->type.oid;
      ASSIGN_OR_RETURN(keys[i], decode_value(type, rest.substr(1, size - 1)));
    }
    rest.remove_prefix(std::max<size_t>(size, 1));
  }
  std::vector<PartialSink::Value> values(group.values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    const range::PartialValue& v = group.values[i];
    if (v.scale > kNumericScaleMax) return damaged();
    values[i].count = static_cast<int64_t>(v.count);
    values[i].result = pushed.aggregates[i].form == range::ValueForm::kDecimal
                           ? Numeric(v.coefficient, static_cast<int>(v.scale)).to_datum()
                           : Datum::of_int(v.coefficient);
  }
  return sink->add_partial(keys, values);
}

}  // namespace quorate::sql
