// The value of a variable or an expression, with its type. A row is kept field by field.
#pragma once

#include "sql/analyze/query.h"
#include "values/types/text/collation.h"

namespace quorate::sql::routine {

struct RowShape {
  std::vector<std::string> names;
  std::vector<Type> types;
  // As Expr::collation, where they are not the usual default. A composite type tells its own.
  std::vector<CollationId> collations = {};
  Oid collation(size_t at) const { return at < collations.size() ? collations[at].id() : 0; }
  friend bool operator==(const RowShape&, const RowShape&) = default;
};
using ShapePtr = std::shared_ptr<const RowShape>;

template <class Columns>
ShapePtr shape_of(const Columns& columns) {
  auto shape = std::make_shared<RowShape>();
  for (const auto& c : columns) {
    shape->names.push_back(c.name);
    shape->types.push_back(c.type);
    if (c.collation == 0 || c.collation == kDefaultCollation) continue;
    shape->collations.resize(shape->types.size());
    shape->collations.back() = c.collation;
  }
  return shape;
}

// Without its dropped columns.
ShapePtr shape_of_table(const TableDescriptor& table);
bool is_shape_of(const RowShape& shape, const TableDescriptor& table);

struct Value {
  Type type;
  Datum scalar = {};
  ShapePtr shape = {};             // null: no row, or a record that was never assigned
  std::vector<Datum> fields = {};  // one for each of `shape`
  bool null_row = false;

  static Value of(Type type, Datum datum);
  // The same for a column of a row. A record gets the collations of its fields.
  static Value of_column(const RowShape& shape, size_t at, Datum datum);
  // Fields that are not given are null.
  static Value row(ShapePtr shape, std::span<const Datum> fields);
  static Value text(std::string_view text) { return {Type{oid::kText, -1}, Datum::of_bytes(text)}; }
  // `row` has the table's dropped columns too. Null if not `present`.
  static Value table_row(const TableDescriptor& table, ShapePtr shape, std::span<const Datum> row,
                         bool present);

  bool is_null() const { return shape ? null_row : scalar.is_null(); }
  Datum datum() const;
  Value field(size_t at) const { return of_column(*shape, at, fields[at]); }
};

}  // namespace quorate::sql::routine
