// Patterns of numbers, such as 'FM9,990.00'. Signs and separators are those of the C locale.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "values/types/numbers/numeric.h"

namespace quorate::sql {

// A keyword, or one literal character.
struct NumberItem {
  enum class Kind : uint8_t {
    kText,
    kNine,
    kZero,
    kPoint,
    kGroup,
    kCurrency,
    kMinus,         // MI
    kPlus,          // PL
    kSign,          // SG
    kAnchoredSign,  // S
    kBrackets,      // PR
    kRoman,
    kOrdinal,
    kShift,  // V
    kExponent,
    kCompact,   // FM
    kNoEffect,  // B, C and SP, as in PostgreSQL
  };
  std::string_view text;  // as the pattern spells it
  Kind kind = Kind::kText;
};

struct NumberPattern {
  // 42601 for keywords that exclude each other. The items point into `pattern`.
  static Result<NumberPattern> parse(std::string_view pattern);

  std::vector<NumberItem> items;
  int whole = 0, fraction = 0;    // digits before and after the point
  int shift = 0;                  // nines after V
  std::optional<int> zeros_from;  // the digits before the first 0 of the whole part
  int zeros_to = 0;               // the digits up to the last 0
  bool leading_sign = false;      // S stands before a digit of the whole part
  bool point = false, compact = false, shifted = false, roman = false, exponent = false;
  bool anchored_sign = false, minus = false, plus = false, brackets = false, currency = false;
};

Result<std::string> write_numeric(Numeric value, const NumberPattern& pattern);
// `single`: the value is a real, which has fewer digits to show.
Result<std::string> write_float(double value, bool single, NumberPattern pattern);
// 22P02 without a digit, 22003 with too many.
Result<Datum> scan_number(std::string_view text, const NumberPattern& pattern);

}  // namespace quorate::sql
