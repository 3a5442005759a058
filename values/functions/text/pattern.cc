// LIKE and SIMILAR TO.
#include "base/work_meter.h"
#include "values/functions/families.h"
#include "values/functions/regex/similar.h"
#include "values/types/text/collation.h"
#include "values/types/text/find_bytes.h"
#include "values/types/text/letters.h"

namespace quorate::sql {

namespace {

Status escape_at_end() {
  return invalid_argument("LIKE pattern must not end with escape character",
                          sqlstate::kInvalidEscapeSequence);
}

// % stands for any string, _ for any character, the backslash escapes. 22025 for one at the end.
// Greedy matching that remembers the last % only: with it, what stood before need not be tried
// again.
Result<bool> like_match(BytesView text, BytesView pattern, bool bytea = false) {
  const auto next_character = [&](BytesView s, size_t at) {
    return bytea ? at + 1 : sql::next_character(s, at);
  };
  constexpr size_t kNone = std::string_view::npos;
  size_t t = 0, p = 0, star_pattern = kNone, star_text = 0;
  BytesView plain;  // what follows the last %, up to a wildcard or an escape
  while (t < text.size()) {
    count_work(kByteWork);
    if (p < pattern.size() && pattern[p] == '%') {
      star_pattern = ++p;
      star_text = t;
      plain = pattern.substr(p, pattern.find_first_of("%_\\", p) - p);
      if (p + plain.size() == pattern.size()) return text.substr(t).ends_with(plain);
      continue;
    }
    if (p == star_pattern && !plain.empty()) {
      const size_t skipped = find_bytes(text.substr(t), plain);
      if (skipped == kNone) return false;
      star_text = t + skipped;
      t = star_text + plain.size();
      p += plain.size();
      continue;
    }
    bool match = false;
    size_t p_next = p, t_next = t + 1;
    if (p < pattern.size()) {
      if (pattern[p] == '_') {
        match = true;
        p_next = p + 1;
        t_next = next_character(text, t);
      } else {
        size_t literal = p;
        if (pattern[p] == '\\') {
          literal = p + 1;
          if (literal >= pattern.size()) return escape_at_end();
        }
        match = pattern[literal] == text[t];
        p_next = literal + 1;
      }
    }
    if (match) {
      p = p_next;
      t = t_next;
    } else if (star_pattern != kNone) {
      star_text = next_character(text, star_text);
      t = star_text;
      p = star_pattern;
    } else {
      return false;
    }
  }
  while (p < pattern.size() && pattern[p] == '%') ++p;
  return p == pattern.size();
}

using Args = std::span<const Datum>;

template <bool kNegate>
Result<Datum> like(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(ctx.check_deterministic("LIKE"));
  ASSIGN_OR_RETURN(bool match, like_match(a[0].as_bytes(), a[1].as_bytes()));
  return Datum::of_bool(match != kNegate);
}

template <bool kNegate>
Result<Datum> bytea_like(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(bool match, like_match(a[0].as_bytes(), a[1].as_bytes(), true));
  return Datum::of_bool(match != kNegate);
}

template <bool kNegate>
Result<Datum> ilike(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Collation* c, ctx.letters("ILIKE"));
  RETURN_IF_ERROR(ctx.check_deterministic("ILIKE"));
  ASSIGN_OR_RETURN(bool match, like_match(c->lower(a[0].as_bytes()), c->lower(a[1].as_bytes())));
  return Datum::of_bool(match != kNegate);
}

// LIKE ... ESCAPE: rewrites the pattern to the backslash as escape.
Result<Datum> like_escape(EvalContext&, Args a) {
  BytesView pattern = a[0].as_bytes(), escape = a[1].as_bytes();
  if (escape.size() > 1 && next_character(escape, 0) != escape.size()) {
    return invalid_argument("invalid escape string", sqlstate::kInvalidEscapeSequence)
        .with_hint("Escape string must be empty or one character.");
  }
  Bytes out;
  for (size_t i = 0; i < pattern.size();) {
    if (!escape.empty() && pattern.substr(i).starts_with(escape) && escape != "\\") {
      out.push_back('\\');
      i += escape.size();
      if (i < pattern.size()) out.push_back(pattern[i++]);
      continue;
    }
    if (escape == "\\" && pattern[i] == '\\') {
      out.push_back(pattern[i++]);
      if (i < pattern.size()) out.push_back(pattern[i++]);
      continue;
    }
    if (pattern[i] == '\\') out.push_back('\\');
    out.push_back(pattern[i++]);
  }
  return Datum::of_bytes(out);
}

// Where a bracket expression stands: the ] that ends it is not the first character in it, nor does
// one of a class name.
struct Bracket {
  int depth = 0, position = 0;
  void take(char c) {
    if (c == ']' && position > 2) {
      --depth;
    } else if (c == '[') {
      ++depth;
      position = 3;
    } else if (c == '^') {
      ++position;
    } else {
      position = 3;
    }
  }
};

Result<Datum> similar_to_escape(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Bytes out, regex_of_similar(a[0].as_bytes(),
                                               a.size() > 1 ? a[1].as_bytes() : BytesView("\\")));
  return Datum::of_bytes(out);
}

constexpr FunctionInfo kPatternFunctions[] = {
    // clang-format off
    {850, "textlike", 16, {25, 25}, Volatility::kImmutable, true, like<false>},
    {858, "namelike", 16, {19, 25}, Volatility::kImmutable, true, like<false>},
    {1569, "like", 16, {25, 25}, Volatility::kImmutable, true, like<false>},
    {1571, "like", 16, {19, 25}, Volatility::kImmutable, true, like<false>},
    {1631, "bpcharlike", 16, {1042, 25}, Volatility::kImmutable, true, like<false>},
    {2005, "bytealike", 16, {17, 17}, Volatility::kImmutable, true, bytea_like<false>},
    {2007, "like", 16, {17, 17}, Volatility::kImmutable, true, bytea_like<false>},
    {851, "textnlike", 16, {25, 25}, Volatility::kImmutable, true, like<true>},
    {859, "namenlike", 16, {19, 25}, Volatility::kImmutable, true, like<true>},
    {1570, "notlike", 16, {25, 25}, Volatility::kImmutable, true, like<true>},
    {1572, "notlike", 16, {19, 25}, Volatility::kImmutable, true, like<true>},
    {1632, "bpcharnlike", 16, {1042, 25}, Volatility::kImmutable, true, like<true>},
    {2006, "byteanlike", 16, {17, 17}, Volatility::kImmutable, true, bytea_like<true>},
    {2008, "notlike", 16, {17, 17}, Volatility::kImmutable, true, bytea_like<true>},
    {1633, "texticlike", 16, {25, 25}, Volatility::kImmutable, true, ilike<false>},
    {1635, "nameiclike", 16, {19, 25}, Volatility::kImmutable, true, ilike<false>},
    {1660, "bpchariclike", 16, {1042, 25}, Volatility::kImmutable, true, ilike<false>},
    {1634, "texticnlike", 16, {25, 25}, Volatility::kImmutable, true, ilike<true>},
    {1636, "nameicnlike", 16, {19, 25}, Volatility::kImmutable, true, ilike<true>},
    {1661, "bpcharicnlike", 16, {1042, 25}, Volatility::kImmutable, true, ilike<true>},
    {1637, "like_escape", 25, {25, 25}, Volatility::kImmutable, true, like_escape},
    {2009, "like_escape", 17, {17, 17}, Volatility::kImmutable, true, like_escape},
    {1986, "similar_to_escape", 25, {25, 25}, Volatility::kImmutable, true, similar_to_escape},
    {1987, "similar_to_escape", 25, {25}, Volatility::kImmutable, true, similar_to_escape},
    // clang-format on
};

}  // namespace

// % and _ are wildcards, | * + ? {} () [] mean what they mean in regular expressions, everything
// else stands for itself. Two escaped quotes mark what substring() gives.
Result<Bytes> regex_of_similar(BytesView pattern, BytesView escape) {
  if (escape.size() > 1 && next_character(escape, 0) != escape.size()) {
    return invalid_argument("invalid escape string", sqlstate::kInvalidEscapeSequence)
        .with_hint("Escape string must be empty or one character.");
  }
  Bytes out = "^(?:";
  Bracket bracket;
  int quotes = 0;
  for (size_t i = 0; i < pattern.size();) {
    if (!escape.empty() && pattern.substr(i).starts_with(escape)) {
      i += escape.size();
      if (i >= pattern.size()) break;
      if (pattern[i] == '"' && bracket.depth == 0) {
        if (quotes == 2) {
          return invalid_argument(
              "SQL regular expression may not contain more than two escape-double-quote separators",
              sqlstate::kInvalidUseOfEscapeCharacter);
        }
        out += quotes++ == 0 ? "){1,1}?(" : "){1,1}(?:";
        ++i;
        continue;
      }
      bracket.position = 3;
      out.push_back('\\');
      const size_t end = next_character(pattern, i);
      out += pattern.substr(i, end - i);
      i = end;
      continue;
    }
    const char c = pattern[i++];
    if (bracket.depth > 0) {
      if (c == '\\') out.push_back('\\');
      out.push_back(c);
      bracket.take(c);
    } else if (c == '[') {
      out.push_back(c);
      bracket = {1, 1};
    } else if (c == '%') {
      out += ".*";
    } else if (c == '_') {
      out.push_back('.');
    } else if (c == '(') {
      out += "(?:";
    } else {
      if (c == '\\' || c == '.' || c == '^' || c == '$') out.push_back('\\');
      out.push_back(c);
    }
  }
  return out + ")$";
}

std::span<const FunctionInfo> pattern_functions() { return kPatternFunctions; }

}  // namespace quorate::sql
