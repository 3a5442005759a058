#include "values/functions/format/number_pattern.h"

#include "fmt/format.h"
#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

std::optional<NumberItem> take_number_keyword(std::string_view& pattern) {
  using enum NumberItem::Kind;
  static constexpr NumberItem kKeywords[] = {
      {"9", kNine},         {"0", kZero},        {".", kPoint},    {"D", kPoint},
      {",", kGroup},        {"G", kGroup},       {"FM", kCompact}, {"L", kCurrency},
      {"MI", kMinus},       {"PL", kPlus},       {"SG", kSign},    {"SP", kNoEffect},
      {"S", kAnchoredSign}, {"PR", kBrackets},   {"RN", kRoman},   {"TH", kOrdinal},
      {"V", kShift},        {"EEEE", kExponent}, {"B", kNoEffect}, {"C", kNoEffect}};
  const std::string_view start = pattern;
  for (const NumberItem& k : kKeywords) {
    if (take_keyword(pattern, k.text)) return NumberItem{start.substr(0, k.text.size()), k.kind};
  }
  return std::nullopt;
}

// Whether `item` may follow the part of the pattern that `p` holds.
Status check_number_keyword(const NumberPattern& p, const NumberItem& item) {
  using enum NumberItem::Kind;
  const auto error = [](std::string message) {
    return invalid_argument(std::move(message), sqlstate::kSyntaxError);
  };
  const NumberItem::Kind k = item.kind;
  const bool has_sign = p.anchored_sign || p.plus || p.minus;
  if (p.exponent)
    return error(k == kExponent ? R"(cannot use "EEEE" twice)"
                                : R"("EEEE" must be the last pattern used)");
  if ((k == kNine || k == kZero) && p.brackets)
    return error(fmt::format(R"("{}" must be ahead of "PR")", item.text));
  if (k == kPoint && p.point) return error("multiple decimal points");
  if ((k == kPoint && p.shifted) || (k == kShift && p.point))
    return error(R"(cannot use "V" and decimal point together)");
  if (k == kAnchoredSign && p.anchored_sign) return error(R"(cannot use "S" twice)");
  if (k == kAnchoredSign && (has_sign || p.brackets))
    return error(R"(cannot use "S" and "PL"/"MI"/"SG"/"PR" together)");
  if ((k == kMinus || k == kPlus || k == kSign) && p.anchored_sign)
    return error(fmt::format(R"(cannot use "S" and "{}" together)", upper_text(item.text)));
  if (k == kBrackets && has_sign)
    return error(R"(cannot use "PR" and "S"/"PL"/"MI"/"SG" together)");
  if (k == kExponent && (has_sign || p.brackets || p.compact || p.roman || p.shifted)) {
    return error(R"("EEEE" is incompatible with other formats)")
        .with_detail(R"("EEEE" may only be used together with digit and decimal point patterns.)");
  }
  return {};
}

}  // namespace

Result<NumberPattern> NumberPattern::parse(std::string_view pattern) {
  using enum NumberItem::Kind;
  NumberPattern p;
  int digits_before_sign = 0;
  while (!pattern.empty()) {
    const std::optional<NumberItem> item = take_number_keyword(pattern);
    if (!item) {
      take_literal(pattern, [&](std::string_view c, bool) { p.items.push_back({c}); });
      continue;
    }
    RETURN_IF_ERROR(check_number_keyword(p, *item));
    p.items.push_back(*item);
    switch (item->kind) {
      case kNine:
        ++(p.shifted ? p.shift : p.point ? p.fraction : p.whole);
        break;
      case kZero:
        if (!p.point && !p.zeros_from) p.zeros_from = p.whole;
        ++(p.point ? p.fraction : p.whole);
        p.zeros_to = p.whole + p.fraction;
        break;
      case kAnchoredSign:
        p.anchored_sign = true;
        digits_before_sign = p.whole;
        break;
      case kPoint:
        p.point = true;
        break;
      case kCurrency:
        p.currency = true;
        break;
      case kMinus:
        p.minus = true;
        break;
      case kPlus:
        p.plus = true;
        break;
      case kSign:
        p.minus = p.plus = true;
        break;
      case kBrackets:
        p.brackets = true;
        break;
      case kRoman:
        p.roman = true;
        break;
      case kShift:
        p.shifted = true;
        break;
      case kExponent:
        p.exponent = true;
        break;
      case kCompact:
        p.compact = true;
        break;
      default:
        break;
    }
  }
  if (p.whole + p.fraction + p.shift > kNumericResultScaleMax)
    return unimplemented(fmt::format("a pattern of more than {} digits", kNumericResultScaleMax));
  p.leading_sign = p.anchored_sign && digits_before_sign < p.whole + p.shift;
  return p;
}

}  // namespace quorate::sql
