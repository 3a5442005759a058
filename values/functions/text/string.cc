// Functions of text, bpchar and bytea. Positions and lengths count characters of UTF-8, from 1.
#include <algorithm>

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/bytes/digest.h"
#include "values/functions/families.h"
#include "values/functions/text/quote.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/collation.h"
#include "values/types/text/find_bytes.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql {

namespace {

using Args = std::span<const Datum>;

constexpr size_t kResultBytesMax = (1u << 30) - 5;  // PostgreSQL's bound of a value

Status too_large() { return resource_exhausted("requested length too large"); }

// A slice of the argument: no copy, see the header's rule about views.
Datum slice(BytesView v) { return Datum::view(v); }

Result<Datum> concatenate(EvalContext&, Args a) {
  Bytes out;
  out.reserve(a[0].as_bytes().size() + a[1].as_bytes().size());
  append_counted(a[0].as_bytes(), &out);
  append_counted(a[1].as_bytes(), &out);
  return Datum::of_bytes(out);
}
// text || anynonarray and the other way round.
Result<Datum> concatenate_any(EvalContext& ctx, Args a) {
  Bytes out;
  for (size_t i = 0; i < 2; ++i) {
    ASSIGN_OR_RETURN(Datum text,
                     cast_value(ctx.io, ctx.arg_types[i], Type{oid::kText}, true, a[i]));
    out += text.as_bytes();
  }
  return Datum::of_bytes(out);
}

Result<Datum> text_length(EvalContext&, Args a) {
  return Datum::of_int(static_cast<int64_t>(utf8_length(a[0].as_bytes())));
}
Result<Datum> bpchar_length(EvalContext&, Args a) {
  return Datum::of_int(static_cast<int64_t>(utf8_length(without_trailing_blanks(a[0].as_bytes()))));
}
Result<Datum> byte_length(EvalContext&, Args a) {
  return Datum::of_int(static_cast<int64_t>(a[0].byte_size()));
}
Result<Datum> bit_length(EvalContext&, Args a) {
  return Datum::of_int(8 * static_cast<int64_t>(a[0].byte_size()));
}
Result<Datum> lower(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Collation* c, ctx.letters("lower() function"));
  return Datum::of_bytes(c->lower(a[0].as_bytes()));
}
Result<Datum> upper(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Collation* c, ctx.letters("upper() function"));
  return Datum::of_bytes(c->upper(a[0].as_bytes()));
}
Result<Datum> initcap(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Collation* c, ctx.letters("initcap() function"));
  return Datum::of_bytes(c->capitalized(a[0].as_bytes()));
}

// Of a deferred value, no more is loaded than so many characters can take.
Datum first_characters(const Datum& text, int64_t count) {
  constexpr size_t kCharacterBytesMax = 4;
  const auto wanted = static_cast<size_t>(count);
  if (text.deferred() == nullptr)
    return slice(text.as_bytes().substr(0, utf8_prefix(text.as_bytes(), wanted)));
  const Datum start = text.deferred()->part(0, (wanted + 1) * kCharacterBytesMax);
  return first_characters(start, count).own();
}

// substring(v from start for count); PostgreSQL lets it begin before the first character.
Result<Datum> substring_with(Args a, bool characters) {
  int64_t start = a[1].as_int();
  int64_t end = INT64_MAX;
  if (a.size() > 2) {
    if (a[2].as_int() < 0)
      return invalid_argument("negative substring length not allowed", sqlstate::kSubstringError);
    end = start + a[2].as_int();
  }
  start = std::max<int64_t>(start, 1);
  if (end <= start) return Datum::of_bytes("");
  const auto skipped = static_cast<size_t>(start - 1), count = static_cast<size_t>(end - start);
  if (!characters) {
    if (a[0].deferred() != nullptr) return a[0].deferred()->part(skipped, count);
    return slice(a[0].as_bytes().substr(std::min(skipped, a[0].byte_size()), count));
  }
  const Datum head = end == INT64_MAX ? slice(a[0].as_bytes()) : first_characters(a[0], end - 1);
  const Datum rest = slice(head.as_bytes().substr(utf8_prefix(head.as_bytes(), skipped)));
  return head.is_view() ? rest : rest.own();
}
Result<Datum> text_substring(EvalContext&, Args a) { return substring_with(a, true); }
Result<Datum> bytea_substring(EvalContext&, Args a) { return substring_with(a, false); }

// overlay(text PLACING new FROM start [FOR length]); without a length as many as `new` has.
Result<Datum> overlay_with(Args a, bool characters) {
  const BytesView v = a[0].as_bytes(), placed = a[1].as_bytes();
  const int64_t from = a[2].as_int();
  const auto size = [&](BytesView s) {
    return static_cast<int64_t>(characters ? utf8_length(s) : s.size());
  };
  const int64_t length = a.size() > 3 ? a[3].as_int() : size(placed);
  if (from <= 0)
    return invalid_argument("negative substring length not allowed", sqlstate::kSubstringError);
  if (from + length > INT32_MAX)
    return invalid_argument("integer out of range", sqlstate::kNumericValueOutOfRange);
  const auto bytes = [&](int64_t count) {
    if (count <= 0) return size_t{0};
    if (count >= size(v)) return v.size();
    return characters ? utf8_prefix(v, static_cast<size_t>(count)) : static_cast<size_t>(count);
  };
  Bytes out(v.substr(0, bytes(from - 1)));
  out += placed;
  out += v.substr(bytes(from - 1 + length));
  return Datum::of_bytes(out);
}
Result<Datum> text_overlay(EvalContext&, Args a) { return overlay_with(a, true); }
Result<Datum> bytea_overlay(EvalContext&, Args a) { return overlay_with(a, false); }

enum class Side : uint8_t { kLeft = 1, kRight = 2, kBoth = 3 };

bool contains_character(std::string_view set, std::string_view character) {
  return find_bytes(set, character) != std::string_view::npos;
}

template <Side kSide>
Result<Datum> trim(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes();
  const Bytes blank = " ";
  BytesView set = a.size() > 1 ? a[1].as_bytes() : BytesView(blank);
  if ((static_cast<int>(kSide) & 1) != 0) {
    while (!v.empty()) {
      size_t n = utf8_prefix(v, 1);
      if (!contains_character(set, v.substr(0, n))) break;
      v.remove_prefix(n);
    }
  }
  if ((static_cast<int>(kSide) & 2) != 0) {
    while (!v.empty()) {
      size_t n = 1;
      while (n < v.size() && (static_cast<unsigned char>(v[v.size() - n]) & 0xc0) == 0x80) ++n;
      if (!contains_character(set, v.substr(v.size() - n))) break;
      v.remove_suffix(n);
    }
  }
  return slice(v);
}

Result<Datum> left(EvalContext&, Args a) {
  int64_t n = a[1].as_int();
  if (n < 0) n = std::max<int64_t>(0, static_cast<int64_t>(utf8_length(a[0].as_bytes())) + n);
  return first_characters(a[0], n);
}
Result<Datum> right(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes();
  int64_t n = a[1].as_int();
  auto length = static_cast<int64_t>(utf8_length(v));
  int64_t skip = n < 0 ? -n : length - n;
  return slice(v.substr(utf8_prefix(v, static_cast<size_t>(std::clamp<int64_t>(skip, 0, length)))));
}

void append_repeated(BytesView v, size_t count, Bytes* out) {
  constexpr size_t kPieceBytes = 1024;
  if (v.empty()) return;
  if (const size_t in_piece = kPieceBytes / v.size(); in_piece > 1 && count > 4 * in_piece) {
    Bytes piece;
    append_repeated(v, in_piece, &piece);
    for (; count >= in_piece; count -= in_piece) append_counted(piece, out);
  }
  for (; count > 0; --count) append_counted(v, out);
}

template <bool kLeft>
Result<Datum> pad(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes();
  const Bytes blank = " ";
  BytesView fill = a.size() > 2 ? a[2].as_bytes() : BytesView(blank);
  int64_t wanted = std::max<int64_t>(a[1].as_int(), 0);
  auto length = static_cast<int64_t>(utf8_length(v));
  if (length >= wanted || fill.empty())
    return slice(v.substr(0, utf8_prefix(v, static_cast<size_t>(wanted))));
  if (static_cast<size_t>(wanted) * 4 > kResultBytesMax) return too_large();
  int64_t missing = wanted - length;
  auto fill_length = static_cast<int64_t>(utf8_length(fill));
  Bytes out;
  if (!kLeft) append_counted(v, &out);
  append_repeated(fill, static_cast<size_t>(missing / fill_length), &out);
  append_counted(fill.substr(0, utf8_prefix(fill, static_cast<size_t>(missing % fill_length))),
                 &out);
  if (kLeft) append_counted(v, &out);
  return Datum::of_bytes(out);
}

Result<Datum> replace(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  BytesView v = a[0].as_bytes(), from = a[1].as_bytes(), to = a[2].as_bytes();
  if (from.empty()) return a[0];
  Bytes out;
  for (;;) {
    size_t at = find_bytes(v, from);
    if (at == BytesView::npos) break;
    out += v.substr(0, at);
    append_counted(to, &out);
    v.remove_prefix(at + from.size());
  }
  out += v;
  return Datum::of_bytes(out);
}

Result<Datum> translate(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes(), from = a[1].as_bytes(), to = a[2].as_bytes();
  Bytes out;
  while (!v.empty()) {
    size_t n = utf8_prefix(v, 1);
    BytesView c = v.substr(0, n);
    v.remove_prefix(n);
    size_t at = find_bytes(from, c);
    if (at == BytesView::npos) {
      out += c;
      continue;
    }
    BytesView rest = to.substr(utf8_prefix(to, utf8_length(from.substr(0, at))));
    out += rest.substr(0, utf8_prefix(rest, 1));
  }
  return Datum::of_bytes(out);
}

Result<Datum> position(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  BytesView v = a[0].as_bytes();
  size_t at = find_bytes(v, a[1].as_bytes());
  return Datum::of_int(
      at == BytesView::npos ? 0 : static_cast<int64_t>(utf8_length(v.substr(0, at))) + 1);
}
Result<Datum> byte_position(EvalContext&, Args a) {
  const size_t at = find_bytes(a[0].as_bytes(), a[1].as_bytes());
  return Datum::of_int(at == BytesView::npos ? 0 : static_cast<int64_t>(at) + 1);
}
Result<Datum> starts_with(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  return Datum::of_bool(a[0].as_bytes().starts_with(a[1].as_bytes()));
}

std::vector<BytesView> split(BytesView v, BytesView by) {
  std::vector<BytesView> parts;
  for (size_t at = 0; !by.empty() && (at = find_bytes(v, by)) != BytesView::npos;) {
    parts.push_back(v.substr(0, at));
    v.remove_prefix(at + by.size());
  }
  parts.push_back(v);
  return parts;
}

Result<Datum> split_part(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  int64_t n = a[2].as_int();
  if (n == 0) return invalid_argument("field position must not be zero");
  if (a[0].as_bytes().empty()) return Datum::of_bytes("");
  std::vector<BytesView> parts = split(a[0].as_bytes(), a[1].as_bytes());
  auto count = static_cast<int64_t>(parts.size());
  int64_t at = n > 0 ? n - 1 : count + n;
  return at < 0 || at >= count ? Datum::of_bytes("") : slice(parts[static_cast<size_t>(at)]);
}

Result<Datum> string_to_array(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("substring searches"));
  if (a[0].is_null()) return Datum::null();
  BytesView v = a[0].as_bytes();
  auto value = [&](BytesView part) {
    count_work(kItemWork);
    return a.size() > 2 && !a[2].is_null() && part == a[2].as_bytes() ? Datum::null()
                                                                      : Datum::view(part);
  };
  std::vector<Datum> values;
  if (a[1].is_null()) {
    values.reserve(utf8_length(v));
    while (!v.empty()) {
      size_t n = utf8_prefix(v, 1);
      values.push_back(value(v.substr(0, n)));
      v.remove_prefix(n);
    }
  } else if (!v.empty()) {
    const std::vector<BytesView> parts = split(v, a[1].as_bytes());
    values.reserve(parts.size());
    for (BytesView part : parts) values.push_back(value(part));
  }
  return Array::of(oid::kText, std::move(values)).to_datum();
}

Result<Datum> repeat(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes();
  int64_t n = std::max<int64_t>(a[1].as_int(), 0);
  if (!v.empty() && static_cast<size_t>(n) > kResultBytesMax / v.size()) return too_large();
  Bytes out;
  out.reserve(v.size() * static_cast<size_t>(n));
  append_repeated(v, static_cast<size_t>(n), &out);
  return Datum::of_bytes(out);
}

Result<Datum> reverse(EvalContext&, Args a) {
  BytesView v = a[0].as_bytes();
  Bytes out(v.size(), '\0');
  size_t end = v.size();
  while (!v.empty()) {
    size_t n = utf8_prefix(v, 1);
    end -= n;
    std::copy_n(v.data(), n, out.data() + end);
    v.remove_prefix(n);
  }
  return Datum::of_bytes(out);
}

Result<Datum> ascii(EvalContext&, Args a) {
  if (a[0].as_bytes().empty()) return Datum::of_int(0);
  size_t size = 0;
  return Datum::of_int(first_character(a[0].as_bytes(), &size));
}

Result<Datum> chr(EvalContext&, Args a) {
  int64_t c = a[0].as_int();
  if (c == 0) return resource_exhausted("null character not permitted");
  if (c < 0) return invalid_argument("character number must be positive");
  if (c > 0x10ffff)
    return resource_exhausted(fmt::format("requested character too large for encoding: {}", c));
  if (c >= 0xd800 && c < 0xe000)
    return resource_exhausted(fmt::format("requested character not valid for encoding: {}", c));
  Bytes out;
  put_character(static_cast<char32_t>(c), out);
  return Datum::of_bytes(out);
}

Result<Datum> md5(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Bytes digest, md5_digest(a[0].as_bytes()));
  return Datum::of_bytes(to_hex(digest));
}

template <class Number>
std::string hex_of(Number v) {
  return fmt::format("{:x}", v);
}
Result<Datum> to_hex32(EvalContext&, Args a) {
  return Datum::of_bytes(hex_of(static_cast<uint32_t>(a[0].as_int())));
}
Result<Datum> to_hex64(EvalContext&, Args a) {
  return Datum::of_bytes(hex_of(static_cast<uint64_t>(a[0].as_int())));
}

// --- concat and format: arguments of any type, as text ---

Result<Datum> concat(EvalContext& ctx, Args a) {
  Bytes out;
  for (size_t i = 0; i < a.size(); ++i) {
    if (!a[i].is_null()) output_text(ctx.arg_types[i], a[i], ctx.io, out);
  }
  return Datum::of_bytes(out);
}

Result<Datum> concat_ws(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  Bytes out;
  bool first = true;
  for (size_t i = 1; i < a.size(); ++i) {
    if (a[i].is_null()) continue;
    if (!first) append_counted(a[0].as_bytes(), &out);
    first = false;
    output_text(ctx.arg_types[i], a[i], ctx.io, out);
  }
  return Datum::of_bytes(out);
}

bool plain_identifier(BytesView s) {
  if (s.empty() || !(is_alpha(s[0]) || s[0] == '_')) return false;
  for (char c : s) {
    if (!(c >= 'a' && c <= 'z') && !is_digit(c) && c != '_') return false;
  }
  // Words that the grammar reserves must be quoted; the list is that of PostgreSQL 15's fully and
  // partly reserved words.
  static constexpr std::string_view kReserved[] = {"all",
                                                   "analyse",
                                                   "analyze",
                                                   "and",
                                                   "any",
                                                   "array",
                                                   "as",
                                                   "asc",
                                                   "asymmetric",
                                                   "authorization",
                                                   "between",
                                                   "bigint",
                                                   "binary",
                                                   "bit",
                                                   "boolean",
                                                   "both",
                                                   "case",
                                                   "cast",
                                                   "char",
                                                   "character",
                                                   "check",
                                                   "coalesce",
                                                   "collate",
                                                   "collation",
                                                   "column",
                                                   "concurrently",
                                                   "constraint",
                                                   "create",
                                                   "cross",
                                                   "current_catalog",
                                                   "current_date",
                                                   "current_role",
                                                   "current_schema",
                                                   "current_time",
                                                   "current_timestamp",
                                                   "current_user",
                                                   "dec",
                                                   "decimal",
                                                   "default",
                                                   "deferrable",
                                                   "desc",
                                                   "distinct",
                                                   "do",
                                                   "else",
                                                   "end",
                                                   "except",
                                                   "exists",
                                                   "extract",
                                                   "false",
                                                   "fetch",
                                                   "float",
                                                   "for",
                                                   "foreign",
                                                   "freeze",
                                                   "from",
                                                   "full",
                                                   "grant",
                                                   "greatest",
                                                   "group",
                                                   "grouping",
                                                   "having",
                                                   "ilike",
                                                   "in",
                                                   "initially",
                                                   "inner",
                                                   "inout",
                                                   "int",
                                                   "integer",
                                                   "intersect",
                                                   "interval",
                                                   "into",
                                                   "is",
                                                   "isnull",
                                                   "join",
                                                   "lateral",
                                                   "leading",
                                                   "least",
                                                   "left",
                                                   "like",
                                                   "limit",
                                                   "localtime",
                                                   "localtimestamp",
                                                   "national",
                                                   "natural",
                                                   "nchar",
                                                   "none",
                                                   "normalize",
                                                   "not",
                                                   "notnull",
                                                   "null",
                                                   "nullif",
                                                   "numeric",
                                                   "offset",
                                                   "on",
                                                   "only",
                                                   "or",
                                                   "order",
                                                   "out",
                                                   "outer",
                                                   "overlaps",
                                                   "overlay",
                                                   "placing",
                                                   "position",
                                                   "precision",
                                                   "primary",
                                                   "real",
                                                   "references",
                                                   "returning",
                                                   "right",
                                                   "row",
                                                   "select",
                                                   "session_user",
                                                   "setof",
                                                   "similar",
                                                   "smallint",
                                                   "some",
                                                   "substring",
                                                   "symmetric",
                                                   "table",
                                                   "tablesample",
                                                   "then",
                                                   "time",
                                                   "timestamp",
                                                   "to",
                                                   "trailing",
                                                   "treat",
                                                   "trim",
                                                   "true",
                                                   "union",
                                                   "unique",
                                                   "user",
                                                   "using",
                                                   "values",
                                                   "varchar",
                                                   "variadic",
                                                   "verbose",
                                                   "when",
                                                   "where",
                                                   "window",
                                                   "with",
                                                   "xmlattributes",
                                                   "xmlconcat",
                                                   "xmlelement",
                                                   "xmlexists",
                                                   "xmlforest",
                                                   "xmlnamespaces",
                                                   "xmlparse",
                                                   "xmlpi",
                                                   "xmlroot",
                                                   "xmlserialize",
                                                   "xmltable"};
  return !std::binary_search(std::begin(kReserved), std::end(kReserved), std::string_view(s));
}

}  // namespace

std::string quoted_identifier(BytesView s) {
  if (plain_identifier(s)) return std::string(s);
  std::string out = "\"";
  for (char c : s) {
    if (c == '"') out.push_back('"');
    out.push_back(c);
  }
  return out + "\"";
}

std::string quoted_literal(BytesView s) {
  std::string out = s.find('\\') != BytesView::npos ? "E'" : "'";
  for (char c : s) {
    count_work(kByteWork);
    if (c == '\'' || c == '\\') out.push_back(c);
    out.push_back(c);
  }
  return std::move(out) + "'";
}

namespace {

Result<Datum> quote_ident(EvalContext&, Args a) {
  return Datum::of_bytes(quoted_identifier(a[0].as_bytes()));
}
Result<Datum> quote_literal(EvalContext& ctx, Args a) {
  if (ctx.arg_types.size() == 1 && ctx.arg_types[0].oid != oid::kText &&
      ctx.arg_types[0].oid != oid::kUnknown) {
    ASSIGN_OR_RETURN(Datum text,
                     cast_value(ctx.io, ctx.arg_types[0], Type{oid::kText}, true, a[0]));
    return Datum::of_bytes(quoted_literal(text.as_bytes()));
  }
  return Datum::of_bytes(quoted_literal(a[0].as_bytes()));
}
Result<Datum> quote_text(EvalContext&, Args a) {
  return Datum::of_bytes(quoted_literal(a[0].as_bytes()));
}
Result<Datum> quote_nullable(EvalContext&, Args a) {
  return Datum::of_bytes(a[0].is_null() ? "NULL" : quoted_literal(a[0].as_bytes()));
}

// PostgreSQL's largest string. A statement's memory ends below it (53200).
constexpr size_t kFormattedBytesMax = (1u << 30) - 1;

// One % of format(): %[position$][-][width]type.
struct FormatSpec {
  int64_t position = 0, width = 0, width_position = 0;
  bool left = false, width_from_argument = false;
  char type = 0;
};

Status format_number_out_of_range() {
  return invalid_argument("number is out of range", sqlstate::kNumericValueOutOfRange);
}

Result<FormatSpec> take_spec(BytesView f, size_t* at) {
  FormatSpec s;
  bool overflow = false;
  auto number = [&](int64_t* v) {
    size_t start = *at;
    while (*at < f.size() && is_digit(f[*at]) && *v <= INT32_MAX) *v = *v * 10 + (f[(*at)++] - '0');
    overflow = overflow || *v > INT32_MAX;
    return *at > start && !overflow;
  };
  int64_t n = 0;
  size_t before = *at;
  if (number(&n)) {
    if (*at < f.size() && f[*at] == '$') {
      ++*at;
      if (n == 0)
        return invalid_argument("format specifies argument 0, but arguments are numbered from 1");
      s.position = n;
    } else {
      *at = before;
    }
  }
  while (*at < f.size() && f[*at] == '-') s.left = true, ++*at;
  if (*at < f.size() && f[*at] == '*') {
    ++*at;
    s.width_from_argument = true;
    if (number(&s.width_position) && *at < f.size()) {
      if (f[(*at)++] != '$')
        return invalid_argument("width argument position must be ended by \"$\"");
      if (s.width_position == 0)
        return invalid_argument("format specifies argument 0, but arguments are numbered from 1");
    }
  } else {
    number(&s.width);
  }
  if (overflow) return format_number_out_of_range();
  if (*at >= f.size()) {
    return invalid_argument("unterminated format() type specifier")
        .with_hint("For a single \"%\" use \"%%\".");
  }
  s.type = f[(*at)++];
  if (s.type != 's' && s.type != 'I' && s.type != 'L') {
    return invalid_argument(fmt::format("unrecognized format() type specifier \"{}\"", s.type))
        .with_hint("For a single \"%\" use \"%%\".");
  }
  return s;
}

Result<Datum> format(EvalContext& ctx, Args a) {
  if (a[0].is_null()) return Datum::null();
  BytesView f = a[0].as_bytes();
  Bytes out;
  size_t next = 1;
  for (size_t at = 0; at < f.size();) {
    if (f[at] != '%') {
      out.push_back(f[at++]);
      continue;
    }
    ++at;
    if (at < f.size() && f[at] == '%') {
      out.push_back('%');
      ++at;
      continue;
    }
    ASSIGN_OR_RETURN(FormatSpec spec, take_spec(f, &at));
    if (spec.width_from_argument) {
      if (spec.width_position > 0) next = static_cast<size_t>(spec.width_position);
      if (next >= a.size()) return invalid_argument("too few arguments for format()");
      if (!a[next].is_null()) {
        Bytes text;
        output_text(ctx.arg_types[next], a[next], ctx.io, text);
        ASSIGN_OR_RETURN(const Datum width, input_text(Type{oid::kInt4}, text, ctx.io));
        spec.width = width.as_int();
        if (spec.width == INT32_MIN) return format_number_out_of_range();
        if (spec.width < 0) spec.left = true, spec.width = -spec.width;
      }
      ++next;
    }
    size_t i = spec.position > 0 ? static_cast<size_t>(spec.position) : next;
    if (i >= a.size()) return invalid_argument("too few arguments for format()");
    next = i + 1;
    if (out.size() + static_cast<size_t>(spec.width) >= kFormattedBytesMax)
      return resource_exhausted("out of memory", sqlstate::kProgramLimitExceeded);
    count_work(kItemWork);
    Bytes value;
    if (!a[i].is_null()) output_text(ctx.arg_types[i], a[i], ctx.io, value);
    if (spec.type == 'I') {
      if (a[i].is_null()) {
        return invalid_argument("null values cannot be formatted as an SQL identifier",
                                sqlstate::kNullValueNotAllowed);
      }
      value = quoted_identifier(value);
    } else if (spec.type == 'L') {
      value = a[i].is_null() ? "NULL" : quoted_literal(value);
    }
    auto length = static_cast<int64_t>(utf8_length(value));
    if (spec.left) append_counted(value, &out);
    if (spec.width > length) append_repeated(" ", static_cast<size_t>(spec.width - length), &out);
    if (!spec.left) append_counted(value, &out);
  }
  return Datum::of_bytes(out);
}

constexpr FunctionInfo kStringFunctions[] = {
    // clang-format off
    {1258, "textcat", 25, {25, 25}, Volatility::kImmutable, true, concatenate},
    {2011, "byteacat", 17, {17, 17}, Volatility::kImmutable, true, concatenate},
    {2003, "textanycat", 25, {25, 2776}, Volatility::kStable, true, concatenate_any, nullptr, 0, true},
    {2004, "anytextcat", 25, {2776, 25}, Volatility::kStable, true, concatenate_any, nullptr, 0, true},
    {1257, "textlen", 23, {25}, Volatility::kImmutable, true, text_length},
    {1317, "length", 23, {25}, Volatility::kImmutable, true, text_length},
    {1381, "char_length", 23, {25}, Volatility::kImmutable, true, text_length},
    {1369, "character_length", 23, {25}, Volatility::kImmutable, true, text_length},
    {1318, "length", 23, {1042}, Volatility::kImmutable, true, bpchar_length},
    {1372, "char_length", 23, {1042}, Volatility::kImmutable, true, bpchar_length},
    {1367, "character_length", 23, {1042}, Volatility::kImmutable, true, bpchar_length},
    {2010, "length", 23, {17}, Volatility::kImmutable, true, byte_length},
    {1374, "octet_length", 23, {25}, Volatility::kImmutable, true, byte_length},
    {1375, "octet_length", 23, {1042}, Volatility::kImmutable, true, byte_length},
    {720, "octet_length", 23, {17}, Volatility::kImmutable, true, byte_length},
    {1811, "bit_length", 23, {25}, Volatility::kImmutable, true, bit_length},
    {1810, "bit_length", 23, {17}, Volatility::kImmutable, true, bit_length},
    {870, "lower", 25, {25}, Volatility::kImmutable, true, lower},
    {871, "upper", 25, {25}, Volatility::kImmutable, true, upper},
    {872, "initcap", 25, {25}, Volatility::kImmutable, true, initcap},
    {877, "substr", 25, {25, 23, 23}, Volatility::kImmutable, true, text_substring},
    {883, "substr", 25, {25, 23}, Volatility::kImmutable, true, text_substring},
    {936, "substring", 25, {25, 23, 23}, Volatility::kImmutable, true, text_substring},
    {937, "substring", 25, {25, 23}, Volatility::kImmutable, true, text_substring},
    {2012, "substring", 17, {17, 23, 23}, Volatility::kImmutable, true, bytea_substring},
    {2013, "substring", 17, {17, 23}, Volatility::kImmutable, true, bytea_substring},
    {2085, "substr", 17, {17, 23, 23}, Volatility::kImmutable, true, bytea_substring},
    {2086, "substr", 17, {17, 23}, Volatility::kImmutable, true, bytea_substring},
    {1404, "overlay", 25, {25, 25, 23, 23}, Volatility::kImmutable, true, text_overlay},
    {1405, "overlay", 25, {25, 25, 23}, Volatility::kImmutable, true, text_overlay},
    {749, "overlay", 17, {17, 17, 23, 23}, Volatility::kImmutable, true, bytea_overlay},
    {752, "overlay", 17, {17, 17, 23}, Volatility::kImmutable, true, bytea_overlay},
    {884, "btrim", 25, {25, 25}, Volatility::kImmutable, true, trim<Side::kBoth>},
    {885, "btrim", 25, {25}, Volatility::kImmutable, true, trim<Side::kBoth>},
    {875, "ltrim", 25, {25, 25}, Volatility::kImmutable, true, trim<Side::kLeft>},
    {881, "ltrim", 25, {25}, Volatility::kImmutable, true, trim<Side::kLeft>},
    {401, "text", 25, {1042}, Volatility::kImmutable, true, trim<Side::kRight>},
    {876, "rtrim", 25, {25, 25}, Volatility::kImmutable, true, trim<Side::kRight>},
    {882, "rtrim", 25, {25}, Volatility::kImmutable, true, trim<Side::kRight>},
    {3060, "left", 25, {25, 23}, Volatility::kImmutable, true, left},
    {3061, "right", 25, {25, 23}, Volatility::kImmutable, true, right},
    {873, "lpad", 25, {25, 23, 25}, Volatility::kImmutable, true, pad<true>},
    {874, "rpad", 25, {25, 23, 25}, Volatility::kImmutable, true, pad<false>},
    {879, "lpad", 25, {25, 23}, Volatility::kImmutable, true, pad<true>},
    {880, "rpad", 25, {25, 23}, Volatility::kImmutable, true, pad<false>},
    {2087, "replace", 25, {25, 25, 25}, Volatility::kImmutable, true, replace},
    {878, "translate", 25, {25, 25, 25}, Volatility::kImmutable, true, translate},
    {849, "position", 23, {25, 25}, Volatility::kImmutable, true, position},
    {868, "strpos", 23, {25, 25}, Volatility::kImmutable, true, position},
    {2014, "position", 23, {17, 17}, Volatility::kImmutable, true, byte_position},
    {3696, "starts_with", 16, {25, 25}, Volatility::kImmutable, true, starts_with},
    {2088, "split_part", 25, {25, 25, 23}, Volatility::kImmutable, true, split_part},
    {394, "string_to_array", 1009, {25, 25}, Volatility::kImmutable, false, string_to_array},
    {376, "string_to_array", 1009, {25, 25, 25}, Volatility::kImmutable, false, string_to_array},
    {1622, "repeat", 25, {25, 23}, Volatility::kImmutable, true, repeat},
    {3062, "reverse", 25, {25}, Volatility::kImmutable, true, reverse},
    {1620, "ascii", 23, {25}, Volatility::kImmutable, true, ascii},
    {1621, "chr", 25, {23}, Volatility::kImmutable, true, chr},
    {2311, "md5", 25, {25}, Volatility::kImmutable, true, md5},
    {2321, "md5", 25, {17}, Volatility::kImmutable, true, md5},
    {2089, "to_hex", 25, {23}, Volatility::kImmutable, true, to_hex32},
    {2090, "to_hex", 25, {20}, Volatility::kImmutable, true, to_hex64},
    {3058, "concat", 25, {2276}, Volatility::kStable, false, concat, nullptr, 2276, true},
    {3059, "concat_ws", 25, {25, 2276}, Volatility::kStable, false, concat_ws, nullptr, 2276, true},
    {3539, "format", 25, {25, 2276}, Volatility::kStable, false, format, nullptr, 2276, true},
    {3540, "format", 25, {25}, Volatility::kStable, false, format},
    {1282, "quote_ident", 25, {25}, Volatility::kImmutable, true, quote_ident},
    {1283, "quote_literal", 25, {25}, Volatility::kImmutable, true, quote_text},
    {1285, "quote_literal", 25, {2283}, Volatility::kStable, true, quote_literal, nullptr, 0, true},
    {1289, "quote_nullable", 25, {25}, Volatility::kImmutable, false, quote_nullable},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> string_functions() { return kStringFunctions; }

}  // namespace quorate::sql
