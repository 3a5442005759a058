// money: an integer of cents, read and written as in the C locale.
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/numbers/numeric.h"
#include "values/types/type_casts.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

Result<Datum> money_input(Type type, std::string_view text, const IoContext&) {
  constexpr __int128 kTooMuch = __int128{1} << 64;
  TextReader in{text};
  in.take_token('$');
  bool negative = in.take_token('-') || in.take('(');
  if (!negative) in.take('+');
  in.take_token('$');
  in.skip_blanks();
  __int128 cents = 0;
  uint64_t digit = 0;
  const auto next_digit = [&] {
    count_work(kItemWork);
    while (in.take(',')) continue;
    return in.take_number(10, &digit, 1);
  };
  while (next_digit()) cents = std::min(cents * 10 + digit * 100, kTooMuch);
  if (in.take('.')) {
    if (next_digit()) cents += digit * 10;
    if (next_digit()) cents += digit;
    if (next_digit() && digit >= 5) ++cents;
    while (in.take_number(10, &digit, 1)) continue;
  }
  while (cents <= -__int128{INT64_MIN} && !in.at_end()) {
    if (in.take('-')) {
      negative = true;
    } else if (!in.take(')') && !in.take('+') && !in.take('$')) {
      return invalid_syntax(type.oid, text);
    }
  }
  if (negative) cents = -cents;
  if (cents >= INT64_MIN && cents <= INT64_MAX) return Datum::of_int(static_cast<int64_t>(cents));
  return invalid_argument(fmt::format("value \"{}\" is out of range for type money", text),
                          sqlstate::kNumericValueOutOfRange);
}

void money_output(Oid, const Datum& v, const IoContext&, Bytes& out) {
  const std::string dollars = std::to_string(std::abs(v.as_int() / 100));
  out += v.as_int() < 0 ? "-$" : "$";
  for (size_t i = 0; i < dollars.size(); ++i) {
    if (i > 0 && (dollars.size() - i) % 3 == 0) out.push_back(',');
    out.push_back(dollars[i]);
  }
  out += fmt::format(".{:02}", std::abs(v.as_int() % 100));
}

Result<Datum> money_receive(Type, WireReader& in, const IoContext&) {
  return Datum::of_int(static_cast<int64_t>(in.number(8)));
}

}  // namespace

const TypeOps kMoneyOps = {money_input, money_output, money_receive};

Result<Datum> number_to_money(const IoContext& io, Type, Type, bool, const Datum& v) {
  ASSIGN_OR_RETURN(Datum cents, numeric_multiply(v.holds_int() ? numeric_of_int(v.as_int()) : v,
                                                 numeric_of_int(100)));
  return cast_value(io, Type{oid::kNumeric}, Type{oid::kInt8}, true, cents);
}

Result<Datum> money_to_numeric(const IoContext&, Type, Type, bool, const Datum& v) {
  return Numeric(v.as_int(), 2).to_datum();
}

}  // namespace quorate::sql
