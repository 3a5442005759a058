// to_number. Each item of the pattern takes about one character; text beyond the pattern is ignored.
#include "fmt/format.h"
#include "values/functions/format/number_pattern.h"
#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

class NumberScanner {
 public:
  NumberScanner(std::string_view text, const NumberPattern& p) : p_(p), rest_(text) {}

  Result<Datum> scan() {
    using enum NumberItem::Kind;
    for (const NumberItem& item : p_.items) {
      switch (item.kind) {
        case kNine:
        case kZero:
        case kPoint:
          slot(item.kind != kPoint);
          break;
        case kText:
          take_character(rest_);
          break;
        case kGroup:
          if (!p_.compact) take_prefix(rest_, ",");
          break;
        case kCurrency:
          skip_decoration(1);
          break;
        case kMinus:
          if (!take_sign("-")) skip_decoration(1);
          break;
        case kPlus:
          if (!take_sign("+")) skip_decoration(1);
          break;
        case kSign:
          if (!take_sign("+-")) skip_decoration(1);
          break;
        case kOrdinal:
          if (!p_.point) skip_decoration(2);
          break;
        default:
          break;
      }
    }
    const int scale = static_cast<int>(fraction_.size()), precision = p_.whole + p_.shift + scale;
    return numeric_input(fmt::format("{}{}{}{}", sign_, whole_, scale > 0 ? "." : "", fraction_),
                         (precision << 16 | scale) + 4);
  }

 private:
  bool at_one_of(std::string_view characters) const {
    return !rest_.empty() && characters.find(rest_[0]) != std::string_view::npos;
  }
  bool has_digits() const { return !whole_.empty() || !fraction_.empty(); }

  bool take_sign(std::string_view signs) {
    if (!at_one_of(signs)) return false;
    sign_ = take_character(rest_) == "+" ? '+' : '-';
    return true;
  }
  void skip_decoration(int count) {
    for (; count > 0 && !at_one_of("0123456789.,+-"); --count) take_character(rest_);
  }

  void slot(bool for_digit) {
    take_prefix(rest_, " ");
    if (for_digit && sign_ == ' ' && !has_digits()) take_sign(p_.brackets ? "+-<" : "+-");
    if (rest_.empty()) return;
    const char c = rest_[0];
    rest_.remove_prefix(1);  // a byte, as in PostgreSQL
    if (is_digit(c)) {
      if (after_point_ && std::ssize(fraction_) == p_.fraction) return;
      (after_point_ ? fraction_ : whole_) += c;
    } else if (c == '.' && p_.point && !after_point_) {
      after_point_ = true;
    } else {
      if ((c == '+' || c == '-') && (p_.plus || p_.minus) && sign_ == ' ' && has_digits())
        sign_ = c;
      return;
    }
    if (p_.anchored_sign && sign_ == ' ' && has_digits()) take_sign("+-");
  }

  const NumberPattern& p_;
  std::string_view rest_;
  std::string whole_, fraction_;
  char sign_ = ' ';
  bool after_point_ = false;
};

}  // namespace

Result<Datum> scan_number(std::string_view text, const NumberPattern& p) {
  if (p.exponent || p.roman)
    return invalid_argument(fmt::format("\"{}\" not supported for input", p.roman ? "RN" : "EEEE"),
                            sqlstate::kFeatureNotSupported);
  ASSIGN_OR_RETURN(Datum value, NumberScanner(text, p).scan());
  if (!p.shifted) return value;
  ASSIGN_OR_RETURN(Datum factor, numeric_power(numeric_of_int(10), numeric_of_int(-p.shift)));
  return numeric_multiply(value, factor);
}

}  // namespace quorate::sql
