// crosstab(): neighboring rows with the same first column become one row.
#include "fmt/format.h"
#include "values/extensions/tablefunc/tables.h"

namespace quorate::sql::tablefunc {
namespace {

Status bad_source() {
  return invalid_argument("invalid source data SQL statement")
      .with_detail("The provided SQL must return 3 columns: rowid, category, and values.");
}

Status bad_categories(std::string_view must) {
  return invalid_argument(fmt::format("provided \"categories\" SQL must {}", must),
                          sqlstate::kSyntaxError);
}

// `place` puts a row of the query into the result's row, as the `nth` of its group, counted from 0.
Rows pivot(EvalContext& ctx, std::string_view sql, ResultTable& table,
           const RoutineCalls::ColumnCheck& check,
           const std::function<void(const TextRow& source, size_t nth, TextRow* out)>& place) {
  TextRow open;
  size_t nth = 0;
  RETURN_IF_ERROR(read_texts(ctx, sql, check, [&](const TextRow& source) {
    if (open.empty() || open[0] != source[0]) {
      if (!open.empty()) RETURN_IF_ERROR(table.add(open));
      open.assign(table.types().size(), std::nullopt);
      open[0] = source[0];
      nth = 0;
    }
    place(source, nth++, &open);
    return Status();
  }));
  if (!open.empty()) RETURN_IF_ERROR(table.add(open));
  return table.finish();
}

constexpr std::string_view kOneColumn = "return 1 column of at least one row";

// The place of each category among the others.
Result<std::map<std::string, size_t>> read_categories(EvalContext& ctx, std::string_view sql,
                                                      ResultTable& table) {
  std::map<std::string, size_t> out;
  const auto check = [](std::span<const Type> types) {
    return types.size() == 1 ? Status() : bad_categories(kOneColumn);
  };
  RETURN_IF_ERROR(read_texts(ctx, sql, check, [&](const TextRow& row) -> Status {
    if (!row[0]) return bad_categories("not return NULL values");
    if (!out.emplace(*row[0], out.size()).second)
      return invalid_argument("duplicate category name", sqlstate::kDuplicateObject);
    return table.count_memory(3 * sizeof(std::string) + row[0]->size());
  }));
  return out;
}

}  // namespace

Rows crosstab_by_position(EvalContext& ctx, std::string_view sql,
                          std::span<const OutColumn> fixed) {
  ASSIGN_OR_RETURN(ResultTable table, ResultTable::open(ctx, fixed));
  const std::vector<Type>& wanted = table.types();
  const auto check = [&](std::span<const Type> given) -> Status {
    if (given.size() != 3) return bad_source();
    if (wanted.size() >= 2 && wanted[0].oid != given[0].oid)
      return bad_return_type("SQL rowid datatype does not match return rowid datatype.");
    const auto differs = [&](Type t) { return t.oid != given[2].oid; };
    if (wanted.size() < 2 || std::any_of(wanted.begin() + 1, wanted.end(), differs))
      return invalid_argument("return and sql tuple descriptions are incompatible",
                              sqlstate::kSyntaxError);
    return {};
  };
  return pivot(ctx, sql, table, check, [](const TextRow& source, size_t nth, TextRow* out) {
    if (nth + 1 < out->size()) (*out)[nth + 1] = source[2];
  });
}

// The query gives a name, any number of other columns, a category and a value.
Rows crosstab_by_category(EvalContext& ctx, std::span<const Datum> args) {
  ASSIGN_OR_RETURN(ResultTable table, ResultTable::open(ctx));
  const size_t width = table.types().size();
  if (width < 2)
    return invalid_argument("query-specified return tuple and crosstab function are not compatible",
                            sqlstate::kSyntaxError);
  ASSIGN_OR_RETURN(const auto categories, read_categories(ctx, args[1].as_bytes(), table));
  const auto check = [&](std::span<const Type> given) -> Status {
    if (categories.empty()) return bad_categories(kOneColumn);
    if (given.size() < 3) return bad_source();
    if (const size_t made = given.size() - 2 + categories.size(); made != width)
      return bad_return_type(
          fmt::format("Query-specified return tuple has {} columns but crosstab returns {}.", width,
                      made),
          sqlstate::kSyntaxError);
    return {};
  };
  return pivot(
      ctx, args[0].as_bytes(), table, check, [&](const TextRow& source, size_t nth, TextRow* out) {
        const size_t leading = source.size() - 2;
        if (nth == 0) std::copy_n(source.begin(), leading, out->begin());
        if (!source[leading]) return;
        if (const auto found = categories.find(*source[leading]); found != categories.end())
          (*out)[leading + found->second] = source.back();
      });
}

}  // namespace quorate::sql::tablefunc
