// Functions that take text apart: escapes, identifiers, sizes, fields.
#include <charconv>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/array.h"
#include "values/types/numbers/numeric.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/find_bytes.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;
using Rows = Result<std::unique_ptr<RowGenerator>>;

constexpr Oid kQuoteLiteral = 1285, kConvertFrom = 1714;

// After the backslash.
Result<uint32_t> take_unicode_escape(BytesView& s) {
  const size_t width = s.starts_with('U') ? 8 : s.starts_with('+') ? 6 : 4;
  if (width > 4 || s.starts_with('u')) s.remove_prefix(1);
  uint32_t code = 0;
  if (s.size() < width ||
      std::from_chars(s.data(), s.data() + width, code, 16).ptr != s.data() + width)
    return invalid_argument("invalid Unicode escape", sqlstate::kSyntaxError)
        .with_hint(R"(Unicode escapes must be \XXXX, \+XXXXXX, \uXXXX, or \UXXXXXXXX.)");
  if (code == 0 || code > 0x10ffff)
    return invalid_argument(fmt::format("invalid Unicode code point: {:04X}", code));
  s.remove_prefix(width);
  return code;
}

Result<Datum> unistr(EvalContext&, Args a) {
  const auto bad_pair = [] {
    return invalid_argument("invalid Unicode surrogate pair", sqlstate::kSyntaxError);
  };
  Bytes out;
  uint32_t high = 0;
  for (BytesView s = a[0].as_bytes(); !s.empty();) {
    const char c = s[0];
    s.remove_prefix(1);
    if (c != '\\' || s.starts_with('\\')) {
      if (high != 0) return bad_pair();
      if (c == '\\') s.remove_prefix(1);
      out.push_back(c);
      continue;
    }
    ASSIGN_OR_RETURN(uint32_t code, take_unicode_escape(s));
    if ((high != 0) != (code >= 0xdc00 && code <= 0xdfff)) return bad_pair();
    if (high != 0) code = 0x10000 + ((high - 0xd800) << 10) + (code - 0xdc00);
    high = code >= 0xd800 && code < 0xdc00 ? code : 0;
    if (high == 0) put_character(code, out);
  }
  if (high != 0) return bad_pair();
  return Datum::of_bytes(out);
}

Result<Datum> parse_ident(EvalContext&, Args a) {
  const auto invalid = [&](const char* detail) {
    return invalid_argument(
               fmt::format("string is not a valid identifier: \"{}\"", a[0].as_bytes()))
        .with_detail(detail);
  };
  const auto is_letter = [](char c) { return is_alpha(c) || c == '_' || (c & 0x80) != 0; };
  std::vector<Datum> parts;
  for (BytesView s = a[0].as_bytes();; s.remove_prefix(1)) {
    count_work(kItemWork);
    s = trim_blanks(s);
    Bytes name;
    if (s.starts_with('"')) {
      while (s.starts_with('"')) {
        const size_t end = s.find('"', 1);
        if (end == BytesView::npos) return invalid("String has unclosed double quotes.");
        name += s.substr(1, end);
        s.remove_prefix(end + 1);
      }
      name.pop_back();
      if (name.empty()) return invalid("Quoted identifier must not be empty.");
    } else if (!s.empty() && is_letter(s[0])) {
      for (; !s.empty() && (is_letter(s[0]) || is_digit(s[0]) || s[0] == '$'); s.remove_prefix(1))
        name.push_back(to_lower(s[0]));
    } else {
      return invalid(s.starts_with('.') ? "No valid identifier before \".\"."
                     : parts.empty()    ? ""
                                        : "No valid identifier after \".\".");
    }
    parts.push_back(Datum::of_bytes(name));
    s = trim_blanks(s);
    if (s.starts_with('.')) continue;
    if (!s.empty() && (a.size() < 2 || a[1].as_bool())) return invalid("");
    return Array::of(oid::kText, std::move(parts)).to_datum();
  }
}

// Units change at ten times their size, so that at least two digits are shown.
Result<Datum> pg_size_pretty(EvalContext&, Args a) {
  Datum size = a[0].holds_int() ? numeric_of_int(a[0].as_int()) : a[0];
  const auto is_below = [&size](int64_t limit) {
    const Datum magnitude = numeric_abs(size), bound = numeric_of_int(limit);
    return numeric_compare(magnitude.as_bytes(), bound.as_bytes()) < 0;
  };
  std::string_view unit = "bytes";
  if (!is_below(10 * 1024)) {
    // Counted in halves of the unit, which then round away from zero.
    int64_t divisor = 512;
    for (const std::string_view larger : {"kB", "MB", "GB", "TB", "PB"}) {
      unit = larger;
      ASSIGN_OR_RETURN(size,
                       numeric_integer_divide(size, numeric_of_int(std::exchange(divisor, 1024))));
      if (is_below(20 * 1024 - 1)) break;
    }
    ASSIGN_OR_RETURN(size, numeric_add(size, numeric_of_int(Numeric::from_datum(size).sign())));
    ASSIGN_OR_RETURN(size, numeric_integer_divide(size, numeric_of_int(2)));
  }
  Bytes out;
  numeric_output(size, out);
  return Datum::of_bytes(out.append(" ").append(unit));
}

Result<Datum> pg_size_bytes(EvalContext& ctx, Args a) {
  const auto invalid = [&] {
    return invalid_argument(fmt::format("invalid size: \"{}\"", a[0].as_bytes()));
  };
  const BytesView s = trim_blanks(a[0].as_bytes());
  size_t at = 0;
  const auto take = [&](std::string_view any) {
    const bool found = at < s.size() && any.find(s[at]) != std::string_view::npos;
    at += found;
    return found;
  };
  const auto digits = [&] {
    const size_t from = at;
    while (at < s.size() && is_digit(s[at])) ++at;
    return at > from;
  };
  take("+-");
  const bool whole = digits(), fraction = take(".") && digits();
  if (!whole && !fraction) return invalid();
  if (const size_t end = at; take("eE")) {
    take("+-");
    if (!digits()) at = end;
  }
  ASSIGN_OR_RETURN(Datum n, numeric_input(s.substr(0, at), -1));
  const BytesView unit = trim_blanks(s.substr(at));
  int64_t factor = 1;
  for (const char* name : {"bytes", "kB", "MB", "GB", "TB", "PB"}) {
    if (unit.empty() || equals_ignoring_case(unit, name)) {
      ASSIGN_OR_RETURN(n, numeric_multiply(n, numeric_of_int(factor)));
      return cast_value(ctx.io, Type{oid::kNumeric}, Type{oid::kInt8}, true, n);
    }
    factor *= 1024;
  }
  return invalid()
      .with_detail(fmt::format("Invalid size unit: \"{}\".", unit))
      .with_hint(R"(Valid units are "bytes", "kB", "MB", "GB", "TB", and "PB".)");
}

// The fields of string_to_array(), one at a time.
class SeparatedFields final : public RowGenerator {
 public:
  explicit SeparatedFields(Args a)
      : text_(a[0].own()),
        separator_(a[1].own()),
        null_text_(a.size() > 2 ? a[2].own() : Datum::null()),
        rest_(text_.is_null() ? BytesView() : text_.as_bytes()),
        ended_(rest_.empty()) {}

  Result<bool> next(std::vector<Datum>* row) override {
    if (ended_) return false;
    const BytesView field = separator_.is_null() ? take_character() : take_field();
    const bool null = !null_text_.is_null() && field == null_text_.as_bytes();
    row->assign(1, null ? Datum::null() : Datum::of_bytes(field));
    return true;
  }

 private:
  BytesView take_character() {
    const BytesView field = rest_.substr(0, next_character(rest_, 0));
    rest_.remove_prefix(field.size());
    ended_ = rest_.empty();
    return field;
  }
  BytesView take_field() {
    const BytesView separator = separator_.as_bytes();
    const size_t end = separator.empty() ? BytesView::npos : find_bytes(rest_, separator);
    const BytesView field = rest_.substr(0, end);
    ended_ = end == BytesView::npos;
    if (!ended_) rest_.remove_prefix(end + separator.size());
    return field;
  }

  const Datum text_, separator_, null_text_;
  BytesView rest_;  // of text_
  bool ended_;
};

Rows string_to_table(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  return Rows(std::make_unique<SeparatedFields>(a));
}

Result<Datum> quote_nullable_any(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::of_bytes("NULL");
  return find_function(kQuoteLiteral)->fn(ctx, a);
}

Result<Datum> encoded_length(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum text, find_function(kConvertFrom)->fn(ctx, a));
  return Datum::of_int(static_cast<int64_t>(utf8_length(text.as_bytes())));
}

Result<Datum> pg_client_encoding(EvalContext& ctx, Args) {
  if (ctx.session == nullptr) return unavailable("a session's function");
  ASSIGN_OR_RETURN(const std::string name, ctx.session->setting("client_encoding"));
  return Datum::of_bytes(name == "UNICODE" ? "UTF8" : name);
}

Result<Datum> oidvectortypes(EvalContext&, Args a) {
  const Array types = Array::open(a[0]);
  Bytes out;
  for (const Datum& t : types.values)
    out.append(out.empty() ? "" : ", ").append(format_type(static_cast<Oid>(t.as_int())));
  return Datum::of_bytes(out);
}

constexpr FunctionInfo kTextFunctions[] = {
    // clang-format off
    {1349, "oidvectortypes", 25, {30}, Volatility::kStable, true, oidvectortypes},
    {1268, "parse_ident", 1009, {25, 16}, Volatility::kImmutable, true, parse_ident, nullptr, 0, false, 1},
    {810, "pg_client_encoding", 19, {}, Volatility::kStable, true, pg_client_encoding},
    {2288, "pg_size_pretty", 25, {20}, Volatility::kImmutable, true, pg_size_pretty},
    {3166, "pg_size_pretty", 25, {1700}, Volatility::kImmutable, true, pg_size_pretty},
    {3334, "pg_size_bytes", 20, {25}, Volatility::kImmutable, true, pg_size_bytes},
    {6160, "string_to_table", 25, {25, 25}, Volatility::kImmutable, false, nullptr, string_to_table},
    {6161, "string_to_table", 25, {25, 25, 25}, Volatility::kImmutable, false, nullptr, string_to_table},
    {6198, "unistr", 25, {25}, Volatility::kImmutable, true, unistr},
    {1290, "quote_nullable", 25, {2283}, Volatility::kStable, false, quote_nullable_any, nullptr, 0, true},
    {1713, "length", 23, {17, 19}, Volatility::kStable, true, encoded_length},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> text_functions() { return kTextFunctions; }

}  // namespace quorate::sql
