#include "sql/routine/value.h"

#include <absl/container/inlined_vector.h>

#include "values/types/record.h"
#include "values/types/user_type.h"

namespace quorate::sql::routine {

Value Value::of(Type type, Datum datum) {
  if (!is_row_type(type.oid) || (type.oid == oid::kRecord && datum.is_null()))
    return {type, std::move(datum).own()};
  const std::vector<RecordField> given =
      datum.is_null() ? std::vector<RecordField>() : open_record(datum);
  RowFields fields;
  if (type.oid != oid::kRecord) {
    Result<RowFields> known = composite_fields(base_type(type.oid));
    if (known.ok()) fields = std::move(*known);
  }
  // A record says itself what it holds. That counts too if its type has changed meanwhile.
  for (size_t i = 0; i < given.size(); ++i) {
    const Type own{given[i].type == oid::kUnknown ? oid::kText : given[i].type, -1};
    if (i == fields.size())
      fields.push_back(
          {given[i].name.empty() ? fmt::format("f{}", i + 1) : std::string(given[i].name), own});
    else if (!given[i].value.is_null() && stored_as(own.oid) != stored_as(fields[i].type.oid))
      fields[i].type = own;
  }
  Value out{type, {}, shape_of(fields), std::vector<Datum>(fields.size()), datum.is_null()};
  for (size_t i = 0; i < given.size(); ++i) out.fields[i] = given[i].value.own();
  return out;
}

Value Value::of_column(const RowShape& shape, size_t at, Datum datum) {
  Value out = of(shape.types[at], std::move(datum));
  const Collation* row = out.shape != nullptr && shape.collation(at) != 0
                             ? find_collation(shape.collation(at))
                             : nullptr;
  if (row == nullptr || !row->is_of_row()) return out;
  auto collated = std::make_shared<RowShape>(*out.shape);
  for (size_t i = 0; i < out.fields.size(); ++i)
    collated->collations.push_back(row->field(i) != nullptr ? row->field(i)->id() : 0);
  out.shape = std::move(collated);
  return out;
}

Value Value::row(ShapePtr shape, std::span<const Datum> fields) {
  Value out{Type{oid::kRecord, -1}, {}, std::move(shape)};
  out.fields.resize(out.shape->types.size());
  for (size_t i = 0; i < fields.size(); ++i) out.fields[i] = fields[i].own();
  return out;
}

ShapePtr shape_of_table(const TableDescriptor& table) {
  auto shape = std::make_shared<RowShape>();
  for (const ColumnDescriptor& column : table.columns) {
    if (column.dropped) continue;
    shape->names.push_back(column.name);
    shape->types.push_back(column.type);
  }
  return shape;
}

bool is_shape_of(const RowShape& shape, const TableDescriptor& table) {
  size_t at = 0;
  for (const ColumnDescriptor& column : table.columns) {
    if (column.dropped) continue;
    if (at == shape.types.size() || shape.types[at] != column.type ||
        shape.names[at] != column.name)
      return false;
    ++at;
  }
  return at == shape.types.size();
}

Value Value::table_row(const TableDescriptor& table, ShapePtr shape, std::span<const Datum> row,
                       bool present) {
  Value out{Type{row_type_of(table.oid), -1}, {}, std::move(shape), {}, !present};
  out.fields.reserve(out.shape->types.size());
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (!table.columns[i].dropped) out.fields.push_back(present ? row[i].own() : Datum::null());
  return out;
}

Datum Value::datum() const {
  if (shape == nullptr || null_row) return scalar;
  absl::InlinedVector<Oid, 32> types;
  for (const Type& t : shape->types) types.push_back(t.oid);
  return type.oid == oid::kRecord ? make_record(types, fields, shape->names)
                                  : make_record(types, fields);
}

}  // namespace quorate::sql::routine
