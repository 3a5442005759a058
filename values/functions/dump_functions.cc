// Functions that pg_dump's queries need.
#include "values/functions/families.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace {

Result<std::unique_ptr<RowGenerator>> options_to_table(EvalContext&, std::span<const Datum> a) {
  const Array options = Array::open(a[0]);
  std::vector<Datum> values;
  for (const Datum& option : options.values) {
    if (option.is_null())
      return invalid_argument("null array element not allowed in this context",
                              sqlstate::kNullValueNotAllowed);
    const std::string_view text = option.as_bytes();
    const size_t equals = text.find('=');
    values.push_back(Datum::of_bytes(text.substr(0, equals)));
    values.push_back(equals == text.npos ? Datum::null()
                                         : Datum::of_bytes(text.substr(equals + 1)));
  }
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(values), 2));
}

// name[i]: a name is 64 bytes, padded with zeros.
Result<Datum> name_byte(EvalContext&, std::span<const Datum> a) {
  const std::string_view name = a[0].as_bytes();
  const auto at = static_cast<uint64_t>(a[1].as_int());
  if (at >= 64) return Datum::null();
  return Datum::of_bytes(name.substr(std::min<size_t>(at, name.size()), 1));
}

// A sequence in FROM. The session gives {last_value, is_called}.
Result<std::unique_ptr<RowGenerator>> sequence_state(EvalContext& ctx, std::span<const Datum> a) {
  ASSIGN_OR_RETURN(const Datum state,
                   ctx.session->catalog_function(13961, "quorate.sequence_state", a));
  const Array fields = Array::open(state);
  std::vector<Datum> row{fields.values[0], Datum::of_int(0),
                         Datum::of_bool(fields.values[1].as_int() != 0)};
  return std::unique_ptr<RowGenerator>(std::make_unique<RowList>(std::move(row), 3));
}

Result<Datum> export_snapshot(EvalContext&, std::span<const Datum>) {
  return unimplemented("pg_export_snapshot()").with_hint("Run pg_dump without --jobs.");
}

constexpr OutColumn kOptionColumns[] = {{"option_name", 25}, {"option_value", 25}};
constexpr OutColumn kSequenceColumns[] = {{"last_value", 20}, {"log_cnt", 20}, {"is_called", 16}};

constexpr FunctionInfo kDumpFunctions[] = {
    // clang-format off
    {3809, "pg_export_snapshot", 25, {}, Volatility::kVolatile, true, export_snapshot},
    {2289, "pg_options_to_table", 2249, {1009}, Volatility::kStable, true, nullptr, options_to_table, 0, false, 0, kOptionColumns},
    {13960, "quorate.name_byte", 18, {19, 23}, Volatility::kImmutable, true, name_byte},
    {13961, "quorate.sequence_state", 2249, {2205}, Volatility::kVolatile, true, nullptr, sequence_state, 0, false, 0, kSequenceColumns},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> dump_functions() { return kDumpFunctions; }

}  // namespace quorate::sql
