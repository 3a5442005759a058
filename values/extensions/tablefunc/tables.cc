#include "values/extensions/tablefunc/tables.h"

#include "base/memory.h"
#include "values/functions/row_list.h"
#include "values/types/record.h"
#include "values/types/text_io.h"

namespace quorate::sql::tablefunc {

Status read_texts(EvalContext& ctx, std::string_view sql, const RoutineCalls::ColumnCheck& check,
                  const std::function<Status(TextRow)>& read) {
  if (ctx.session == nullptr || ctx.session->routines == nullptr)
    return unimplemented("a function that runs a query in this place");
  std::vector<Type> types;
  bool checked = false;
  const auto keep_types = [&](std::span<const Type> columns) {
    types.assign(columns.begin(), columns.end());
    return Status();
  };
  return ctx.session->routines->read_query(sql, keep_types, [&](std::span<const Datum> values) {
    if (!std::exchange(checked, true)) RETURN_IF_ERROR(check(types));
    TextRow row(types.size());
    for (size_t i = 0; i < row.size(); ++i)
      if (!values[i].is_null()) row[i] = to_text(types[i], values[i], ctx.io);
    return read(std::move(row));
  });
}

Result<ResultTable> ResultTable::open(EvalContext& ctx, std::span<const OutColumn> fixed) {
  ResultTable out(ctx, fixed.empty());
  for (const OutColumn& column : fixed) out.types_.push_back(Type{column.type});
  if (!fixed.empty()) return out;
  if (ctx.result_fields == nullptr)
    return invalid_argument(
        "function returning record called in context that cannot accept type record",
        sqlstate::kFeatureNotSupported);
  for (const RowField& field : *ctx.result_fields) out.types_.push_back(field.type);
  return out;
}

Status ResultTable::count_memory(size_t bytes) {
  bytes_ += bytes;
  return bytes_ > ctx_.io.memory_limit ? value_too_large() : Status();
}

Status ResultTable::add(const TextRow& row) {
  std::vector<Datum> values(types_.size());
  std::vector<Oid> oids;
  for (size_t i = 0; i < types_.size(); ++i) {
    oids.push_back(types_[i].oid);
    if (!row[i]) {
      RETURN_IF_ERROR(check_domain(types_[i].oid, Datum::null(), ctx_.io));
      continue;
    }
    ASSIGN_OR_RETURN(values[i], input_text(types_[i], *row[i], ctx_.io));
  }
  if (as_records_) values = {make_record(oids, values)};
  for (const Datum& value : values)
    RETURN_IF_ERROR(count_memory(sizeof(Datum) + values_.emplace_back(value.own()).heap_bytes()));
  return {};
}

Rows ResultTable::finish() {
  return Rows(std::make_unique<RowList>(std::move(values_), as_records_ ? 1 : types_.size()));
}

Status bad_return_type(std::string detail, SqlState state) {
  return invalid_argument("invalid return type", state).with_detail(std::move(detail));
}

}  // namespace quorate::sql::tablefunc
