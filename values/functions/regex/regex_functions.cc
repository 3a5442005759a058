// Functions and operators of regular expressions.
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/regex/regex.h"
#include "values/functions/regex/regex_cache.h"
#include "values/functions/regex/similar.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

RegexCache::RegexCache() = default;
RegexCache::~RegexCache() = default;

Result<Regex*> RegexCache::regex(std::string_view pattern, const RegexOptions& options) {
  auto it = compiled_.find(pattern);
  if (it != compiled_.end()) {
    for (const Entry& e : it->second) {
      if (e.options != options) continue;
      e.regex->reset_work();
      return e.regex.get();
    }
  }
  ASSIGN_OR_RETURN(std::unique_ptr<Regex> compiled, Regex::compile(pattern, options));
  if (count_ >= kPatternsMax) {
    compiled_.clear();
    count_ = 0;
  }
  ++count_;
  std::vector<Entry>& entries = compiled_[std::string(pattern)];
  entries.push_back({options, std::move(compiled)});
  return entries.back().regex.get();
}

namespace {

using Args = std::span<const Datum>;
using Rows = Result<std::unique_ptr<RowGenerator>>;

Result<Regex*> compiled(EvalContext& ctx, BytesView pattern, RegexOptions options) {
  ASSIGN_OR_RETURN(const Collation* c, ctx.letters("regular expression"));
  RETURN_IF_ERROR(ctx.check_deterministic("regular expressions"));
  options.alphabet = c->alphabet();
  return ctx.regexes().regex(pattern, options);
}

Datum value_of(const RegexSpan& s, BytesView text) {
  return s.matched() ? Datum::of_bytes(s.in(text)) : Datum::null();
}

template <bool kIgnoreCase, bool kNegate>
Result<Datum> regex(EvalContext& ctx, Args a) {
  RegexOptions options;
  options.ignore_case = kIgnoreCase;
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), options));
  return Datum::of_bool(re->matches(a[0].as_bytes()) != kNegate);
}

struct Flags {
  bool global = false;
  RegexOptions options;
};

Result<Flags> flags_of(BytesView text) {
  Flags f;
  RegexOptions& o = f.options;
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    const char32_t c = first_character(text, &size);
    switch (c) {
      case 'g':
        f.global = true;
        break;
      case 'c':
      case 'i':
        o.ignore_case = c == 'i';
        break;
      case 'b':
      case 'e':
        o.basic = c == 'b';
        o.advanced = o.literal = false;
        break;
      case 'm':
      case 'n':
      case 's':
        o.newline_stops = o.newline_anchors = c != 's';
        break;
      case 'p':
      case 'w':
        o.newline_stops = c == 'p';
        o.newline_anchors = c == 'w';
        break;
      case 'q':
        o.literal = true;
        o.advanced = false;
        break;
      case 't':
      case 'x':
        o.expanded = c == 'x';
        break;
      default:
        return invalid_argument(
            fmt::format("invalid regular expression option: \"{}\"", text.substr(0, size)));
    }
  }
  return f;
}

// The flags of a function that has no use for 'g'.
Result<Flags> flags_of(Args a, size_t at, std::string_view function) {
  if (a.size() <= at) return Flags();
  ASSIGN_OR_RETURN(Flags f, flags_of(a[at].as_bytes()));
  if (f.global) {
    return invalid_argument(fmt::format("{}() does not support the \"global\" option", function));
  }
  return f;
}

// An integer argument that may be left out.
Result<int64_t> number(Args a, size_t at, int64_t otherwise, std::string_view name, int64_t least,
                       int64_t most = INT32_MAX) {
  if (a.size() <= at) return otherwise;
  const int64_t v = a[at].as_int();
  if (v < least || v > most)
    return invalid_argument(fmt::format("invalid value for parameter \"{}\": {}", name, v));
  return v;
}

// Where the character with that number, from 1, begins; behind the end where there are fewer.
size_t place_of(BytesView text, int64_t character) {
  size_t at = 0;
  for (; character > 1 && at <= text.size(); --character) at = next_character(text, at);
  return at;
}

// Calls visit(spans) for each match from `from` on until it gives false. After an empty match the
// search goes on one character later.
template <class Visit>
void each_match(Regex& re, BytesView text, size_t from, std::span<RegexSpan> spans, Visit visit) {
  while (from <= text.size() && re.find(text, from, spans) && visit()) {
    from = spans[0].empty() ? next_character(text, spans[0].end) : spans[0].end;
  }
}

// \1 and \& stand for what was matched, \\ for a backslash.
void put_replacement(BytesView replacement, BytesView text, std::span<const RegexSpan> spans,
                     Bytes* out) {
  count_work(kByteWork * replacement.size());
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (replacement[i] != '\\' || !(next == '\\' || next == '&' || (next >= '1' && next <= '9'))) {
      out->push_back(replacement[i]);
      continue;
    }
    ++i;
    if (next == '\\') {
      out->push_back('\\');
      continue;
    }
    const size_t group = next == '&' ? 0 : static_cast<size_t>(next - '0');
    if (group < spans.size() && spans[group].matched()) append_counted(spans[group].in(text), out);
  }
}

// The n-th match; all where `nth` is 0.
Result<Datum> replaced(EvalContext& ctx, Args a, const RegexOptions& options, int64_t start,
                       int64_t nth) {
  const BytesView text = a[0].as_bytes();
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), options));
  std::vector<RegexSpan> spans(std::min<size_t>(re->captures(), 9) + 1);
  Bytes out;
  size_t done = 0;
  int64_t count = 0;
  each_match(*re, text, place_of(text, start), spans, [&] {
    if (++count < nth) return true;
    append_counted(text.substr(done, spans[0].begin - done), &out);
    put_replacement(a[2].as_bytes(), text, spans, &out);
    done = spans[0].end;
    return nth == 0;
  });
  out += text.substr(done);
  return Datum::of_bytes(out);
}

Result<Datum> regexp_replace(EvalContext& ctx, Args a) {
  Flags f;
  if (a.size() > 3) {
    const BytesView text = a[3].as_bytes();
    auto read = flags_of(text);
    if (!read.ok() && !text.empty() && is_digit(text[0])) {
      return Status(read.status())
          .with_hint(
              "If you meant to use regexp_replace() with a start parameter, cast the fourth "
              "argument to integer explicitly.");
    }
    if (!read.ok()) return read.status();
    f = *read;
  }
  return replaced(ctx, a, f.options, 1, f.global ? 0 : 1);
}
Result<Datum> regexp_replace_from(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t start, number(a, 3, 1, "start", 1));
  ASSIGN_OR_RETURN(int64_t nth, number(a, 4, 1, "n", 0));
  Flags f;
  if (a.size() > 5) {
    ASSIGN_OR_RETURN(f, flags_of(a[5].as_bytes()));
  }
  return replaced(ctx, a, f.options, start, nth);
}

Result<Datum> regexp_like(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(Flags f, flags_of(a, 2, "regexp_like"));
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  return Datum::of_bool(re->matches(a[0].as_bytes()));
}

Result<Datum> regexp_count(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t start, number(a, 2, 1, "start", 1));
  ASSIGN_OR_RETURN(Flags f, flags_of(a, 3, "regexp_count"));
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  const BytesView text = a[0].as_bytes();
  RegexSpan span;
  int64_t count = 0;
  each_match(*re, text, place_of(text, start), {&span, 1}, [&] { return ++count > 0; });
  return Datum::of_int(count);
}

// A group of the n-th match, or the whole where `group` is 0; nothing where there is none.
RegexSpan nth_match(Regex& re, BytesView text, int64_t start, int64_t nth, int64_t group) {
  // PostgreSQL takes group 1 of a pattern without groups for the whole match.
  if (group == 1 && re.captures() == 0) group = 0;
  if (group > static_cast<int64_t>(re.captures())) return {};
  std::vector<RegexSpan> spans(static_cast<size_t>(group) + 1);
  RegexSpan found;
  each_match(re, text, place_of(text, start), spans, [&] {
    if (--nth == 0) found = spans.back();
    return nth > 0;
  });
  return found;
}

Result<Datum> regexp_instr(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t start, number(a, 2, 1, "start", 1));
  ASSIGN_OR_RETURN(int64_t nth, number(a, 3, 1, "n", 1));
  ASSIGN_OR_RETURN(int64_t end, number(a, 4, 0, "endoption", 0, 1));
  ASSIGN_OR_RETURN(int64_t group, number(a, 6, 0, "subexpr", 0));
  ASSIGN_OR_RETURN(Flags f, flags_of(a, 5, "regexp_instr"));
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  const BytesView text = a[0].as_bytes();
  const RegexSpan s = nth_match(*re, text, start, nth, group);
  if (!s.matched()) return Datum::of_int(0);
  const size_t characters = utf8_length(text.substr(0, end == 1 ? s.end : s.begin));
  return Datum::of_int(static_cast<int64_t>(characters) + 1);
}

Result<Datum> regexp_substr(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t start, number(a, 2, 1, "start", 1));
  ASSIGN_OR_RETURN(int64_t nth, number(a, 3, 1, "n", 1));
  ASSIGN_OR_RETURN(int64_t group, number(a, 5, 0, "subexpr", 0));
  ASSIGN_OR_RETURN(Flags f, flags_of(a, 4, "regexp_substr"));
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  return value_of(nth_match(*re, a[0].as_bytes(), start, nth, group), a[0].as_bytes());
}

// substring(text from pattern): the first group, or the whole where there is none.
Result<Datum> first_part(EvalContext& ctx, BytesView text, BytesView pattern) {
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, pattern, RegexOptions()));
  return value_of(nth_match(*re, text, 1, 1, 1), text);
}
Result<Datum> regexp_substring(EvalContext& ctx, Args a) {
  return first_part(ctx, a[0].as_bytes(), a[1].as_bytes());
}
Result<Datum> similar_substring(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(Bytes pattern, regex_of_similar(a[1].as_bytes(), a[2].as_bytes()));
  return first_part(ctx, a[0].as_bytes(), pattern);
}

// The groups of one match as an array; the whole match where the pattern has no group.
Datum match_groups(std::span<const RegexSpan> spans, BytesView text) {
  std::vector<Datum> values;
  for (const RegexSpan& s : spans.size() > 1 ? spans.subspan(1) : spans)
    values.push_back(value_of(s, text));
  return Array::of(oid::kText, std::move(values)).to_datum();
}

Result<Datum> regexp_match(EvalContext& ctx, Args a) {
  auto f = flags_of(a, 2, "regexp_match");
  if (!f.ok() && f.status().sqlstate() == sqlstate::kInvalidParameterValue &&
      flags_of(a[2].as_bytes()).ok())
    return Status(f.status()).with_hint("Use the regexp_matches function instead.");
  if (!f.ok()) return f.status();
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f->options));
  std::vector<RegexSpan> spans(re->captures() + 1);
  if (!re->find(a[0].as_bytes(), 0, spans)) return Datum::null();
  return match_groups(spans, a[0].as_bytes());
}

Rows regexp_matches(EvalContext& ctx, Args a) {
  Flags f;
  if (a.size() > 2) {
    ASSIGN_OR_RETURN(f, flags_of(a[2].as_bytes()));
  }
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  std::vector<RegexSpan> spans(re->captures() + 1);
  std::vector<Datum> rows;
  each_match(*re, a[0].as_bytes(), 0, spans, [&] {
    rows.push_back(match_groups(spans, a[0].as_bytes()));
    return f.global;
  });
  return Rows(std::make_unique<RowList>(std::move(rows)));
}

// Empty matches at either end, or right behind another match, split nothing.
Result<std::vector<Datum>> split(EvalContext& ctx, Args a, std::string_view function) {
  ASSIGN_OR_RETURN(Flags f, flags_of(a, 2, function));
  ASSIGN_OR_RETURN(Regex * re, compiled(ctx, a[1].as_bytes(), f.options));
  const BytesView text = a[0].as_bytes();
  std::vector<Datum> parts;
  RegexSpan span;
  size_t begin = 0, last_end = 0;
  each_match(*re, text, 0, {&span, 1}, [&] {
    if (span.begin < text.size() && span.end > last_end) {
      parts.push_back(Datum::of_bytes(text.substr(begin, span.begin - begin)));
      begin = span.end;
    }
    last_end = span.end;
    return true;
  });
  parts.push_back(Datum::of_bytes(text.substr(begin)));
  return parts;
}
Result<Datum> regexp_split_to_array(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(std::vector<Datum> parts, split(ctx, a, "regexp_split_to_array"));
  return Array::of(oid::kText, std::move(parts)).to_datum();
}
Rows regexp_split_to_table(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(std::vector<Datum> parts, split(ctx, a, "regexp_split_to_table"));
  return Rows(std::make_unique<RowList>(std::move(parts)));
}

constexpr FunctionInfo kRegexFunctions[] = {
    // clang-format off
    {79, "nameregexeq", 16, {19, 25}, Volatility::kImmutable, true, catching<regex<false, false>>},
    {1254, "textregexeq", 16, {25, 25}, Volatility::kImmutable, true, catching<regex<false, false>>},
    {1658, "bpcharregexeq", 16, {1042, 25}, Volatility::kImmutable, true, catching<regex<false, false>>},
    {1252, "nameregexne", 16, {19, 25}, Volatility::kImmutable, true, catching<regex<false, true>>},
    {1256, "textregexne", 16, {25, 25}, Volatility::kImmutable, true, catching<regex<false, true>>},
    {1659, "bpcharregexne", 16, {1042, 25}, Volatility::kImmutable, true, catching<regex<false, true>>},
    {1238, "texticregexeq", 16, {25, 25}, Volatility::kImmutable, true, catching<regex<true, false>>},
    {1240, "nameicregexeq", 16, {19, 25}, Volatility::kImmutable, true, catching<regex<true, false>>},
    {1656, "bpcharicregexeq", 16, {1042, 25}, Volatility::kImmutable, true, catching<regex<true, false>>},
    {1239, "texticregexne", 16, {25, 25}, Volatility::kImmutable, true, catching<regex<true, true>>},
    {1241, "nameicregexne", 16, {19, 25}, Volatility::kImmutable, true, catching<regex<true, true>>},
    {1657, "bpcharicregexne", 16, {1042, 25}, Volatility::kImmutable, true, catching<regex<true, true>>},
    {2284, "regexp_replace", 25, {25, 25, 25}, Volatility::kImmutable, true, catching<regexp_replace>},
    {2285, "regexp_replace", 25, {25, 25, 25, 25}, Volatility::kImmutable, true, catching<regexp_replace>},
    {6253, "regexp_replace", 25, {25, 25, 25, 23}, Volatility::kImmutable, true, catching<regexp_replace_from>},
    {6252, "regexp_replace", 25, {25, 25, 25, 23, 23}, Volatility::kImmutable, true, catching<regexp_replace_from>},
    {6251, "regexp_replace", 25, {25, 25, 25, 23, 23, 25}, Volatility::kImmutable, true, catching<regexp_replace_from>},
    {6263, "regexp_like", 16, {25, 25}, Volatility::kImmutable, true, catching<regexp_like>},
    {6264, "regexp_like", 16, {25, 25, 25}, Volatility::kImmutable, true, catching<regexp_like>},
    {6254, "regexp_count", 23, {25, 25}, Volatility::kImmutable, true, catching<regexp_count>},
    {6255, "regexp_count", 23, {25, 25, 23}, Volatility::kImmutable, true, catching<regexp_count>},
    {6256, "regexp_count", 23, {25, 25, 23, 25}, Volatility::kImmutable, true, catching<regexp_count>},
    {6257, "regexp_instr", 23, {25, 25}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6258, "regexp_instr", 23, {25, 25, 23}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6259, "regexp_instr", 23, {25, 25, 23, 23}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6260, "regexp_instr", 23, {25, 25, 23, 23, 23}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6261, "regexp_instr", 23, {25, 25, 23, 23, 23, 25}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6262, "regexp_instr", 23, {25, 25, 23, 23, 23, 25, 23}, Volatility::kImmutable, true, catching<regexp_instr>},
    {6265, "regexp_substr", 25, {25, 25}, Volatility::kImmutable, true, catching<regexp_substr>},
    {6266, "regexp_substr", 25, {25, 25, 23}, Volatility::kImmutable, true, catching<regexp_substr>},
    {6267, "regexp_substr", 25, {25, 25, 23, 23}, Volatility::kImmutable, true, catching<regexp_substr>},
    {6268, "regexp_substr", 25, {25, 25, 23, 23, 25}, Volatility::kImmutable, true, catching<regexp_substr>},
    {6269, "regexp_substr", 25, {25, 25, 23, 23, 25, 23}, Volatility::kImmutable, true, catching<regexp_substr>},
    {2073, "substring", 25, {25, 25}, Volatility::kImmutable, true, catching<regexp_substring>},
    {2074, "substring", 25, {25, 25, 25}, Volatility::kImmutable, true, catching<similar_substring>},
    {3396, "regexp_match", 1009, {25, 25}, Volatility::kImmutable, true, catching<regexp_match>},
    {3397, "regexp_match", 1009, {25, 25, 25}, Volatility::kImmutable, true, catching<regexp_match>},
    {2763, "regexp_matches", 1009, {25, 25}, Volatility::kImmutable, true, nullptr, catching<regexp_matches>},
    {2764, "regexp_matches", 1009, {25, 25, 25}, Volatility::kImmutable, true, nullptr, catching<regexp_matches>},
    {2767, "regexp_split_to_array", 1009, {25, 25}, Volatility::kImmutable, true, catching<regexp_split_to_array>},
    {2768, "regexp_split_to_array", 1009, {25, 25, 25}, Volatility::kImmutable, true, catching<regexp_split_to_array>},
    {2765, "regexp_split_to_table", 25, {25, 25}, Volatility::kImmutable, true, nullptr, catching<regexp_split_to_table>},
    {2766, "regexp_split_to_table", 25, {25, 25, 25}, Volatility::kImmutable, true, nullptr, catching<regexp_split_to_table>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> regex_functions() { return kRegexFunctions; }

}  // namespace quorate::sql
