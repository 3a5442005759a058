#include "sql/plan/table_expressions.h"

#include "sql/analyze/stored_expr.h"

namespace quorate::sql {

Result<CompiledExpr> compile_over_row(const Expr& e) {
  return CompiledExpr::compile(e, [](const Expr& x) -> std::optional<Slot> {
    if (x.kind != ExprKind::kColumn) return std::nullopt;
    return Slot{0, x.index};
  });
}

Result<TableExpressions> TableExpressions::compile(const TablePtr& table,
                                                   const CatalogPtr& catalog) {
  TableExpressions out;
  const auto columns = static_cast<uint32_t>(table->columns.size());
  const auto position = [&](ColumnId id) {
    return id == kRowidColumn ? columns
                              : static_cast<uint32_t>(table->column(id) - table->columns.data());
  };
  for (const ColumnDescriptor& c : table->columns) {
    if (c.generated_sql.empty()) continue;
    ASSIGN_OR_RETURN(ExprPtr e, bind_stored(c.generated_sql, table, catalog, c.type));
    ASSIGN_OR_RETURN(CompiledExpr compiled, compile_over_row(*e));
    out.generated_.emplace_back(position(c.id), std::move(compiled));
  }
  for (const IndexDescriptor& d : table->indexes) {
    Index& index = out.indexes_.emplace_back();
    std::set<uint32_t> read;
    const auto compiled = [&](const std::string& sql) -> Result<CompiledExpr> {
      ASSIGN_OR_RETURN(ExprPtr e, bind_stored(sql, table, catalog));
      add_columns_read(*e, &read);
      return compile_over_row(*e);
    };
    if (d.partial()) {
      ASSIGN_OR_RETURN(index.predicate, compiled(d.predicate_sql));
    }
    uint32_t next = columns + (table->hidden_rowid ? 1 : 0);
    for (const IndexColumn& c : d.columns) {
      index.keys.push_back(c.column == 0 ? next++ : position(c.column));
      if (c.column == 0) {
        ASSIGN_OR_RETURN(index.expressions.emplace_back(), compiled(c.expression_sql));
      } else {
        read.insert(index.keys.back());
      }
    }
    for (ColumnId id : d.included) read.insert(position(id));
    index.read.assign(read.begin(), read.end());
  }
  return out;
}

Status TableExpressions::generate(std::span<Datum> row, EvalContext* context, size_t first) const {
  for (const auto& [column, expression] : generated_) {
    if (column < first) continue;
    Frame frame;
    frame.row = row;
    frame.context = context;
    Datum value;
    if (!expression.eval(frame, &value)) return frame.error;
    row[column] = value.own();
  }
  return {};
}

Result<bool> TableExpressions::extend(const Index& plan, EvalContext* context,
                                      std::span<const Datum>& row, std::vector<Datum>& extended) {
  if (!plan.predicate.valid() && plan.expressions.empty()) return true;
  Frame frame;
  frame.row = row;
  frame.context = context;
  // Who removes the entry must compute the same key, whatever bytea_output or extra_float_digits say.
  const IoContext settings = std::exchange(context->io, IoContext());
  context->io.types = settings.types;
  bool indexed = !plan.predicate.valid() || plan.predicate.holds(frame);
  if (indexed && !plan.expressions.empty()) {
    extended.reserve(row.size() + plan.expressions.size());
    extended.assign(row.begin(), row.end());
    for (const CompiledExpr& e : plan.expressions)
      indexed = indexed && e.eval(frame, &extended.emplace_back());
    row = extended;
  }
  context->io = settings;
  RETURN_IF_ERROR(frame.error);
  return indexed;
}

Result<std::vector<Datum>> TableExpressions::keys(size_t index, std::span<const Datum> row,
                                                  EvalContext* context) const {
  std::vector<Datum> extended, values;
  ASSIGN_OR_RETURN(const bool indexed, extend(indexes_[index], context, row, extended));
  if (!indexed) return values;
  for (uint32_t position : indexes_[index].keys) values.push_back(row[position]);
  return values;
}

Result<GinTerms> TableExpressions::terms(const TableDescriptor& table, size_t index,
                                         std::span<const Datum> row, EvalContext* context) const {
  ASSIGN_OR_RETURN(const std::vector<Datum> values, keys(index, row, context));
  return gin_terms(table, index, values);
}

Result<TableExpressions::Entry> TableExpressions::encode(const RowCodec& codec, size_t index,
                                                         std::span<const Datum> row,
                                                         EvalContext* context, Bytes* key,
                                                         Bytes* value) const {
  const Index& plan = indexes_[index];
  std::vector<Datum> extended;
  ASSIGN_OR_RETURN(const bool indexed, extend(plan, context, row, extended));
  if (!indexed) return Entry::kNone;
  RETURN_IF_ERROR(codec.encode_index(index, row, key, value));
  const IndexDescriptor& d = codec.table().indexes[index];
  if (!d.unique) return Entry::kPlain;
  for (uint32_t position : plan.keys)
    if (row[position].is_null() && !d.nulls_not_distinct) return Entry::kPlain;
  return Entry::kUnique;
}

}  // namespace quorate::sql
