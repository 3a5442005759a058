// to_char of numbers: round the value to decimal text, then lay that out over the pattern.
#include <algorithm>
#include <cmath>

#include "fmt/format.h"
#include "values/functions/format/number_pattern.h"
#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

// Each 9, 0 and point of the pattern is a slot. The first `padding_` slots lie before the number;
// the others show one of its characters each.
class NumberLayout {
 public:
  NumberLayout(std::string_view number, const NumberPattern& p) : p_(p) {
    negative_ = take_prefix(number, "-");
    digits_ = number;
    const int whole = p.whole + p.shift;
    padding_ = whole - static_cast<int>(std::min(number.find('.'), number.size()));
    if (padding_ < 0) {
      digits_ = fmt::format("{0:#<{1}}.{0:#<{2}}", "", whole, p.fraction);
      padding_ = 0;
    }
    const bool placed_sign = p.plus || p.minus;
    brackets_ = p.brackets && (negative_ || !p.compact || placed_sign);
    sign_due_ = placed_sign ? !p.minus : negative_ || !p.compact || p.anchored_sign;
    closing_slot_ = whole + p.fraction + p.point - (sign_due_ || padding_ > 0 ? 1 : 2);
    if (p.compact && p.point && digits_.find('.') != std::string::npos) {
      last_shown_ = std::max(static_cast<int>(digits_.find_last_not_of('0')),
                             std::min(length() - 1, p.zeros_to - padding_));
    }
  }

  Result<std::string> write() {
    using enum NumberItem::Kind;
    int slot = 0;
    for (const NumberItem& item : p_.items) {
      switch (item.kind) {
        case kNine:
        case kZero:
        case kPoint:
          fill(slot++, item.kind == kZero);
          break;
        case kText:
          out_ += item.text;
          break;
        case kGroup:
          put_if(after_digit_, ',');
          break;
        case kCurrency:
          out_ += ' ';
          break;
        case kMinus:
          put_if(negative_, '-');
          break;
        case kPlus:
          put_if(!negative_, '+');
          break;
        case kSign:
          out_ += sign();
          break;
        case kOrdinal:
          if (negative_ || p_.point || digits_[0] == '#') break;
          if (!is_digit(digits_.back()))
            return invalid_argument(fmt::format("\"{}\" is not a number", digits_),
                                    sqlstate::kInvalidTextRepresentation);
          out_ += ordinal_suffix(digits_, item.text == "th");
          break;
        default:
          break;
      }
    }
    return out_.substr(0, end_);
  }

 private:
  int length() const { return static_cast<int>(digits_.size()); }
  char digit(int at) const { return digits_[static_cast<size_t>(at)]; }
  char sign() const { return negative_ ? '-' : '+'; }
  void put_if(bool shown, char c) {
    if (shown || !p_.compact) out_ += shown ? c : ' ';
  }

  void open_sign() {
    sign_due_ = false;
    if (p_.anchored_sign) {
      if (p_.leading_sign) out_ += sign();
    } else if (brackets_) {
      out_ += negative_ ? '<' : ' ';
    } else {
      put_if(negative_, '-');
    }
  }
  void close_sign() {
    if (brackets_ && !sign_due_) out_ += negative_ ? '>' : ' ';
    if (p_.anchored_sign && !p_.leading_sign) out_ += sign();
  }

  void fill(int slot, bool forced) {
    const int at = std::min(slot - padding_, length());
    const bool zero_padded = p_.zeros_from && slot >= *p_.zeros_from;
    // 0.5 is shown as .5, but 0.0 under FM as "0.".
    const bool lone_zero = at == 0 && digits_[0] == '0' && p_.fraction > 0 && !p_.zeros_from;
    const bool ends_at_point = last_shown_ >= 0 && digit(last_shown_) == '.';
    if (sign_due_ && (at >= 0 || zero_padded) && (!lone_zero || ends_at_point)) open_sign();
    after_digit_ = false;
    if (at < 0) {
      put_if(zero_padded, '0');
      after_digit_ = zero_padded;
    } else if (lone_zero) {
      put_if(ends_at_point, '0');
    } else if (last_shown_ < 0 || at <= last_shown_ || forced) {
      // PostgreSQL ends the result at the first slot for which the number has no character.
      if (at == length()) end_ = std::min(end_, out_.size());
      out_ += digit(at);
      after_digit_ = digit(at) != '.';
    }
    if (slot == closing_slot_ && last_shown_ != std::max(at + 1, 0)) close_sign();
  }

  const NumberPattern& p_;
  std::string digits_, out_;
  size_t end_ = std::string::npos;
  int padding_ = 0, closing_slot_ = 0;
  int last_shown_ = -1;  // where FM cuts the fraction, as an index of digits_
  bool negative_ = false, brackets_ = false, sign_due_ = false, after_digit_ = false;
};

constexpr size_t kRomanWidth = 15;

std::string roman_numeral(double value) {
  static constexpr std::pair<int, std::string_view> kSteps[] = {
      {1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"},
      {40, "XL"},  {10, "X"},   {9, "IX"},  {5, "V"},    {4, "IV"},  {1, "I"}};
  if (!(value >= 1 && value < 4000)) return std::string(kRomanWidth, '#');
  std::string out;
  for (const auto& [step, letters] : kSteps) {
    for (; value >= step; value -= step) out += letters;
  }
  return out;
}

Result<std::string> write_roman(double value, const NumberPattern& p) {
  using enum NumberItem::Kind;
  const std::string numeral = roman_numeral(value);
  std::string out;
  for (const NumberItem& item : p.items) {
    if (item.kind == kText) {
      out += item.text;
    } else if (item.kind == kRoman) {
      if (!p.compact) out.append(kRomanWidth - numeral.size(), ' ');
      out += item.text == "rn" ? lower_text(numeral) : numeral;
    } else if (item.kind != kCompact && item.kind != kOrdinal) {
      return unimplemented(fmt::format("\"RN\" together with \"{}\"", item.text));
    }
  }
  return out;
}

// NaN and the infinities under EEEE.
std::string scientific_overflow(const NumberPattern& p) {
  return fmt::format(" {0:#<{1}}.{0:#<{2}}", "", p.whole, p.fraction + 4);
}

// Multiplies a finite value by 10^places.
void move_point(Numeric& value, int places) {
  if (value.scale() < places) value.round(places);
  value.set_scale(value.scale() - places);
}

}  // namespace

Result<std::string> write_numeric(Numeric value, const NumberPattern& p) {
  if (p.exponent) {
    if (!value.is_finite()) return scientific_overflow(p);
    const int exponent = value.sign() == 0 ? 0 : value.decimal_exponent() - 1;
    move_point(value, -exponent);
    value.round(p.fraction);
    return fmt::format("{}{}e{:+03}", value.sign() < 0 ? "" : " ", value.to_string(), exponent);
  }
  if (value.is_finite()) {
    move_point(value, p.shift);
    value.round(p.fraction);
  } else if (p.roman) {
    return invalid_argument(
        fmt::format("cannot convert {} to integer", value.is_nan() ? "NaN" : "infinity"),
        sqlstate::kFeatureNotSupported);
  }
  if (p.roman) return write_roman(value.to_double(), p);
  return NumberLayout(value.to_string(), p).write();
}

Result<std::string> write_float(double value, bool single, NumberPattern p) {
  if (p.roman) return write_roman(std::rint(value), p);
  if (p.exponent)
    return std::isfinite(value) ? fmt::format("{: .{}e}", value, p.fraction)
                                : scientific_overflow(p);
  const double factor = std::pow(10.0, p.shift);
  value = single ? static_cast<double>(static_cast<float>(value) * static_cast<float>(factor))
                 : value * factor;
  const auto text = [](double v, int fraction) -> std::string {
    if (std::isfinite(v)) return fmt::format("{:.{}f}", v, fraction);
    return std::isnan(v) ? "NaN" : v > 0 ? "Infinity" : "-Infinity";
  };
  const int whole = static_cast<int>(text(std::fabs(value), 0).size());
  p.fraction = std::clamp((single ? 6 : 15) - whole, 0, p.fraction);
  return NumberLayout(text(value, p.fraction), p).write();
}

}  // namespace quorate::sql
