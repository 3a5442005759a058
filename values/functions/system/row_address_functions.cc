// What tableoid and TABLESAMPLE are computed by.
#include <bit>

#include "fmt/format.h"
#include "values/functions/families.h"

namespace quorate::sql {
namespace {

// A text that differs for any two keys of a table and depends on no setting. Integers keep their
// order.
Result<Datum> row_address(EvalContext&, std::span<const Datum> key) {
  std::string out;
  for (const Datum& d : key) {
    out += out.empty() ? '(' : ',';
    if (d.holds_int())
      out += fmt::format("{:016x}", static_cast<uint64_t>(d.as_int()) ^ (uint64_t{1} << 63));
    else if (d.holds_double())
      out += fmt::format("{:016x}", std::bit_cast<uint64_t>(d.as_double()));
    else if (d.holds_bool())
      out += d.as_bool() ? '1' : '0';
    else if (d.as_bytes().size() > 65'536)
      return invalid_argument("value is too long for a key");
    else
      for (const char c : d.as_bytes()) out += fmt::format("{:02x}", static_cast<uint8_t>(c));
  }
  return Datum::of_bytes(out + ")").own();
}

// Arguments: percentage, seed, the row's address.
Result<Datum> row_sampled(EvalContext&, std::span<const Datum> a) {
  if (a[0].is_null())
    return invalid_argument("TABLESAMPLE parameter cannot be null",
                            sqlstate::kInvalidTablesampleArgument);
  if (a[1].is_null())
    return invalid_argument("TABLESAMPLE REPEATABLE parameter cannot be null",
                            sqlstate::kInvalidTablesampleRepeat);
  const double share = a[0].as_double() / 100;
  if (!(share >= 0 && share <= 1))
    return invalid_argument("sample percentage must be between 0 and 100",
                            sqlstate::kInvalidTablesampleArgument);
  if (a[2].is_null()) return Datum::null();
  auto hash = std::bit_cast<uint64_t>(a[1].as_double());
  for (const char c : a[2].as_bytes())
    hash = (hash ^ (hash >> 29) ^ static_cast<uint8_t>(c)) * 0xbf58476d1ce4e5b9;
  return Datum::of_bool(static_cast<double>(hash >> 11) * 0x1p-53 < share);
}

// The address of a row of a partitioned table begins with the OID of its partition.
Result<Datum> row_partition(EvalContext&, std::span<const Datum> a) {
  Oid partition = 0;
  a[0].as_bytes().copy(reinterpret_cast<char*>(&partition), sizeof partition);
  return Datum::of_int(partition);
}

constexpr FunctionInfo kRowAddressFunctions[] = {
    // clang-format off
    {13972, "quorate.row_address", 25, {2276}, Volatility::kImmutable, true, row_address, nullptr, 2276},
    {13973, "quorate.sampled", 16, {701, 701, 25}, Volatility::kImmutable, false, row_sampled},
    {13647, "quorate.row_partition", 26, {17}, Volatility::kImmutable, true, row_partition},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> row_address_functions() { return kRowAddressFunctions; }

}  // namespace quorate::sql
