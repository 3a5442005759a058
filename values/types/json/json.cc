#include "values/types/json/json.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "base/stack.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/numbers/numeric.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

constexpr int kDepthMax = 6000;  // beyond it PostgreSQL's stack check answers 54001 as well

bool is_json_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

// One pass that checks and, where `normal` is wanted, writes jsonb's form.
class JsonParser {
 public:
  JsonParser(std::string_view text, bool normal) : text_(text), normal_(normal) {}

  Status parse(Bytes* out) {
    RETURN_IF_ERROR(value(out, 0));
    skip_blanks();
    return at_ == text_.size() ? Status() : bad_token();
  }

  Result<std::string> whole_string() {
    std::string out;
    RETURN_IF_ERROR(string(&out));
    return out;
  }

 private:
  void skip_blanks() {
    while (at_ < text_.size() && is_json_blank(text_[at_])) ++at_;
  }

  Status error(std::string detail) {
    return invalid_argument("invalid input syntax for type json",
                            sqlstate::kInvalidTextRepresentation)
        .with_detail(std::move(detail));
  }

  Status bad_token() {
    if (at_ >= text_.size()) return error("The input string ended unexpectedly.");
    size_t end = at_;
    auto word = [](char c) {
      return (c >= '0' && c <= '9') || (c | 32) >= 'a'
                 ? (c | 32) <= 'z' || static_cast<signed char>(c) < 0 || (c >= '0' && c <= '9')
                 : c == '_';
    };
    while (end < text_.size() && word(text_[end])) ++end;
    if (end == at_) end = at_ + 1;
    return error(fmt::format("Token \"{}\" is invalid.", text_.substr(at_, end - at_)));
  }

  Status value(Bytes* out, int depth) {
    count_work(kItemWork);
    if (depth > kDepthMax || stack_room() < kStackMarginBytes) return too_deep();
    skip_blanks();
    if (at_ >= text_.size()) return bad_token();
    switch (text_[at_]) {
      case '{':
        return object(out, depth);
      case '[':
        return array(out, depth);
      case '"':
        return literal(out).status();
      default:
        return number_or_word(out);
    }
  }

  // Checks a string and, where `normal_`, writes it. Gives its content if that needs escapes.
  Result<std::optional<std::string>> literal(Bytes* out) {
    size_t end = at_ + 1;
    const size_t limit = std::min(text_.size(), at_ + kWorkPerLook);
    while (end < limit && text_[end] != '"' && text_[end] != '\\' &&
           static_cast<unsigned char>(text_[end]) >= 0x20)
      ++end;
    if (end < limit && text_[end] == '"') {
      if (normal_) append_counted(text_.substr(at_, end + 1 - at_), out);
      count_work(end - at_);
      at_ = end + 1;
      return std::optional<std::string>();
    }
    std::string content;
    RETURN_IF_ERROR(string(&content));
    if (normal_) json_quote(content, *out);
    return std::optional(std::move(content));
  }

  // Where it stands in the output.
  struct Member {
    size_t start, key_end, end = 0;
    std::optional<std::string> escaped_key;

    std::string_view key(std::string_view out) const {
      return escaped_key ? *escaped_key : out.substr(start + 1, key_end - start - 2);
    }
  };

  // Members are written as they come, and sorted afterwards.
  Status object(Bytes* out, int depth) {
    const size_t first = members_.size();
    ++at_;
    if (normal_) out->push_back('{');
    skip_blanks();
    for (bool more = at_ >= text_.size() || text_[at_] != '}'; more;) {
      skip_blanks();
      if (at_ >= text_.size() || text_[at_] != '"') return bad_token();
      Member member{out->size(), 0, 0, {}};
      ASSIGN_OR_RETURN(member.escaped_key, literal(out));
      member.key_end = out->size();
      skip_blanks();
      if (at_ >= text_.size() || text_[at_] != ':') return bad_token();
      ++at_;
      if (normal_) *out += ": ";
      RETURN_IF_ERROR(value(out, depth + 1));
      member.end = out->size();
      if (normal_) members_.push_back(std::move(member));
      skip_blanks();
      if (at_ >= text_.size() || (text_[at_] != ',' && text_[at_] != '}')) return bad_token();
      more = text_[at_] == ',';
      at_ += more ? 1 : 0;
      if (normal_ && more) *out += ", ";
    }
    ++at_;
    if (!normal_) return {};
    sort_members(std::span(members_).subspan(first), out);
    members_.resize(first);
    out->push_back('}');
    return {};
  }

  // Of members with the same key the last one stays. They end `*out`.
  static void sort_members(std::span<Member> members, Bytes* out) {
    const auto comes_before = [out](const Member& a, const Member& b) {
      const std::string_view x = a.key(*out), y = b.key(*out);
      count_work(kItemWork);
      return x.size() != y.size() ? x.size() < y.size() : x < y;
    };
    if (std::ranges::adjacent_find(members, std::not_fn(comes_before)) == members.end()) return;
    const size_t start = members[0].start;
    std::ranges::sort(members, [&](const Member& a, const Member& b) {
      return comes_before(a, b) || (!comes_before(b, a) && a.start < b.start);
    });
    Bytes sorted;
    for (size_t i = 0; i < members.size(); ++i) {
      if (i + 1 < members.size() && !comes_before(members[i], members[i + 1])) continue;
      if (!sorted.empty()) sorted += ", ";
      append_counted(BytesView(*out).substr(members[i].start, members[i].end - members[i].start),
                     &sorted);
    }
    out->resize(start);
    append_counted(sorted, out);
  }

  Status array(Bytes* out, int depth) {
    ++at_;
    if (normal_) out->push_back('[');
    skip_blanks();
    if (at_ < text_.size() && text_[at_] == ']') {
      ++at_;
    } else {
      for (;;) {
        RETURN_IF_ERROR(value(out, depth + 1));
        skip_blanks();
        if (at_ >= text_.size() || (text_[at_] != ',' && text_[at_] != ']')) return bad_token();
        if (text_[at_++] == ']') break;
        if (normal_) *out += ", ";
      }
    }
    if (normal_) out->push_back(']');
    return {};
  }

  bool hex4(uint32_t* v) {
    if (at_ + 4 > text_.size()) return false;
    *v = 0;
    for (int i = 0; i < 4; ++i) {
      char c = text_[at_++];
      int d = c >= '0' && c <= '9'                 ? c - '0'
              : (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10
                                                   : -1;
      if (d < 0) return false;
      *v = *v << 4 | static_cast<uint32_t>(d);
    }
    return true;
  }

  Status unicode_escape(std::string* out) {
    uint32_t c = 0, low = 0;
    if (!hex4(&c)) return error("\"\\u\" must be followed by four hexadecimal digits.");
    if (c >= 0xd800 && c < 0xdc00) {
      if (text_.substr(at_, 2) != "\\u")
        return error("Unicode low surrogate must follow a high surrogate.");
      at_ += 2;
      if (!hex4(&low) || low < 0xdc00 || low > 0xdfff)
        return error("Unicode low surrogate must follow a high surrogate.");
      c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
    } else if (c >= 0xdc00 && c < 0xe000) {
      return error("Unicode low surrogate must follow a high surrogate.");
    }
    if (c == 0 && normal_) {
      return invalid_argument("unsupported Unicode escape sequence",
                              sqlstate::kUntranslatableCharacter)
          .with_detail("\\u0000 cannot be converted to text.");
    }
    put_character(c, *out);
    return {};
  }

  Status string(std::string* out) {
    for (++at_; at_ < text_.size(); ++at_) {
      count_work(kByteWork);
      char c = text_[at_];
      if (c == '"') {
        ++at_;
        return {};
      }
      if (static_cast<unsigned char>(c) < 0x20) {
        return error(fmt::format("Character with value 0x{:02x} must be escaped.",
                                 static_cast<unsigned char>(c)));
      }
      if (c != '\\') {
        out->push_back(c);
        continue;
      }
      if (++at_ >= text_.size()) break;
      static constexpr std::string_view kFrom = "\"\\/bfnrt", kTo = "\"\\/\b\f\n\r\t";
      if (text_[at_] == 'u') {
        ++at_;
        RETURN_IF_ERROR(unicode_escape(out));
        --at_;
        continue;
      }
      size_t i = kFrom.find(text_[at_]);
      if (i == std::string_view::npos)
        return error(fmt::format("Escape sequence \"\\{}\" is invalid.", text_[at_]));
      out->push_back(kTo[i]);
    }
    return error("The input string ended unexpectedly.");
  }

  Status number_or_word(Bytes* out) {
    for (std::string_view word : {"true", "false", "null"}) {
      if (text_.substr(at_, word.size()) == word) {
        at_ += word.size();
        if (normal_) *out += word;
        return {};
      }
    }
    size_t i = at_;
    auto digits = [&] {
      size_t start = i;
      while (i < text_.size() && text_[i] >= '0' && text_[i] <= '9') ++i;
      return i - start;
    };
    if (i < text_.size() && text_[i] == '-') ++i;
    size_t first = i;
    size_t whole = digits();
    if (whole == 0 || (whole > 1 && text_[first] == '0')) return bad_token();
    if (i < text_.size() && text_[i] == '.') {
      ++i;
      if (digits() == 0) return bad_token();
    }
    if (i < text_.size() && (text_[i] | 32) == 'e') {
      ++i;
      if (i < text_.size() && (text_[i] == '+' || text_[i] == '-')) ++i;
      if (digits() == 0) return bad_token();
    }
    const std::string_view number = text_.substr(at_, i - at_);
    constexpr size_t kPlainDigitsMax = 100;
    if (normal_ && number.size() <= kPlainDigitsMax && !number.starts_with("-0") &&
        std::ranges::none_of(number, [](char c) { return (c | 32) == 'e'; })) {
      *out += number;
    } else if (normal_) {
      ASSIGN_OR_RETURN(Datum n, numeric_input(number, -1));
      numeric_output(n, *out);
    }
    at_ = i;
    return {};
  }

  std::string_view text_;
  bool normal_;
  size_t at_ = 0;
  std::vector<Member> members_;  // of the objects that are open
};

}  // namespace

Status json_check(std::string_view text) {
  Bytes ignored;
  return JsonParser(text, false).parse(&ignored);
}

Result<Datum> jsonb_input(std::string_view text) {
  Bytes out;
  RETURN_IF_ERROR(JsonParser(text, true).parse(&out));
  return Datum::of_bytes(out);
}

JsonKind json_kind(std::string_view v) {
  switch (v[0]) {
    case '{':
      return JsonKind::kObject;
    case '[':
      return JsonKind::kArray;
    case '"':
      return JsonKind::kString;
    case 't':
    case 'f':
      return JsonKind::kBool;
    case 'n':
      return JsonKind::kNull;
    default:
      return JsonKind::kNumber;
  }
}

std::string_view json_kind_name(JsonKind k) {
  static constexpr std::string_view kNames[] = {"null",    "string", "number",
                                                "boolean", "array",  "object"};
  return kNames[static_cast<size_t>(k)];
}

JsonItems::JsonItems(std::string_view container) : text_(container), object_(container[0] == '{') {
  check_stack();  // every walk through a document comes here at each level
}

void JsonItems::skip_blanks() {
  while (is_json_blank(text_[at_])) ++at_;
}

size_t json_string_end(std::string_view text, size_t start) {
  constexpr size_t kShortBytes = 16;  // for these a loop beats a call
  size_t at = start + 1;
  for (; at < start + kShortBytes; at += text[at] == '\\' ? 2 : 1)
    if (text[at] == '"') return at + 1;
  for (;; ++at) {
    const size_t from = std::exchange(at, text.find('"', at));
    CHECK(at != std::string_view::npos);
    count_work(kByteWork + (at - from) / 8);
    size_t escapes = 0;
    while (text[at - 1 - escapes] == '\\') ++escapes;
    if (escapes % 2 == 0) return at + 1;
  }
}

std::string_view JsonItems::take() {
  const size_t begin = at_;
  const char first = text_[at_];
  if (first == '"') {
    at_ = json_string_end(text_, at_);
  } else if (first != '{' && first != '[') {
    // Blanks come before the comma in ASCII.
    while ((text_[at_] > ',' || text_[at_] == '+') && text_[at_] != '}' && text_[at_] != ']') ++at_;
  } else {
    size_t at = at_ + 1;
    for (size_t depth = 1; depth > 0;) {
      if (at % kWorkPerLook == 0) count_work(kWorkPerLook);
      const char c = text_[at];
      at = c == '"' ? json_string_end(text_, at) : at + 1;
      if (c == '"') count_work(kByteWork);
      if (c == '{' || c == '[') ++depth;
      if (c == '}' || c == ']') --depth;
    }
    at_ = at;
  }
  return text_.substr(begin, at_ - begin);
}

bool JsonItems::next() {
  skip_blanks();
  if (text_[at_] == ',') {
    ++at_;
    skip_blanks();
  }
  if (text_[at_] == '}' || text_[at_] == ']') return false;
  if (object_) {
    key_ = take();
    skip_blanks();
    ++at_;  // the colon
    skip_blanks();
  }
  value_ = take();
  count_work(kItemWork + key_.size() + value_.size());
  return true;
}

size_t json_count(std::string_view container) {
  size_t n = 0;
  for (JsonItems items(container); items.next();) ++n;
  return n;
}

std::string_view json_element(std::string_view array, int64_t index) {
  if (json_kind(array) != JsonKind::kArray) return {};
  if (index < 0) index += static_cast<int64_t>(json_count(array));
  for (JsonItems items(array); index >= 0 && items.next(); --index)
    if (index == 0) return items.value();
  return {};
}

Result<std::string> json_unquote(std::string_view literal) {
  if (literal.find('\\') == std::string_view::npos)
    return std::string(literal.substr(1, literal.size() - 2));
  return JsonParser(literal, true).whole_string();
}

Bytes jsonb_canonical(BytesView v) {
  Bytes out;
  out.reserve(v.size());
  for (size_t at = 0; at < v.size();) {
    size_t end = at + 1;
    count_work(kByteWork);
    if (v[at] == '"') {
      while (v[end] != '"') end += v[end] == '\\' ? 2 : 1;
      ++end;
    } else if (v[at] == '-' || (v[at] >= '0' && v[at] <= '9')) {
      while (end < v.size() && (v[end] == '.' || (v[end] >= '0' && v[end] <= '9'))) ++end;
      BytesView number = v.substr(at, end - at);
      if (number.find('.') != BytesView::npos) {
        while (number.back() == '0') number.remove_suffix(1);
        if (number.back() == '.') number.remove_suffix(1);
      }
      out += number;
      at = end;
      continue;
    }
    out += v.substr(at, end - at);
    at = end;
  }
  return out;
}

namespace {

int sign_of(int c) { return c < 0 ? -1 : c > 0; }

int compare_strings(std::string_view a, std::string_view b) {
  // What jsonb holds is text.
  return sign_of(json_unquote(a)->compare(*json_unquote(b)));
}

int compare_json(std::string_view a, std::string_view b) {
  const JsonKind kind = json_kind(a);
  if (kind != json_kind(b)) return kind < json_kind(b) ? -1 : 1;
  switch (kind) {
    case JsonKind::kNull:
      return 0;
    case JsonKind::kBool:
      return int{a[0] == 't'} - int{b[0] == 't'};
    case JsonKind::kString:
      return compare_strings(a, b);
    case JsonKind::kNumber: {
      const Result<Datum> x = numeric_input(a, -1), y = numeric_input(b, -1);
      return numeric_compare(x->as_bytes(), y->as_bytes());
    }
    case JsonKind::kArray:
    case JsonKind::kObject:
      break;
  }
  const size_t m = json_count(a), n = json_count(b);
  if (m != n) return m < n ? -1 : 1;
  for (JsonItems x(a), y(b); x.next() && y.next();) {
    if (kind == JsonKind::kObject)
      if (int c = compare_strings(x.key(), y.key()); c != 0) return c;
    if (int c = compare_json(x.value(), y.value()); c != 0) return c;
  }
  return 0;
}

}  // namespace

// By itself a scalar counts as an array of one element, before true ones.
int jsonb_compare(const Datum& a, const Datum& b) {
  const BytesView x = a.as_bytes(), y = b.as_bytes();
  const JsonKind p = json_kind(x), q = json_kind(y);
  const bool scalar = p < JsonKind::kArray;
  if (scalar != (q < JsonKind::kArray) && (p == JsonKind::kArray || q == JsonKind::kArray)) {
    const size_t m = scalar ? 1 : json_count(x), n = scalar ? json_count(y) : 1;
    if (m != n) return m < n ? -1 : 1;
    return scalar ? -1 : 1;
  }
  return compare_json(x, y);
}

void json_quote(std::string_view s, Bytes& out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  append_counted("\"", &out);
  size_t plain_from = 0;
  for (size_t i = 0; i < s.size(); ++i) {
    count_work(kByteWork);
    const auto c = static_cast<unsigned char>(s[i]);
    if (c >= 0x20 && c != '"' && c != '\\') continue;
    append_counted(s.substr(plain_from, i - plain_from), &out);
    plain_from = i + 1;
    const size_t at = kEscaped.find(s[i]);
    append_counted(
        at != kEscaped.npos ? std::string{'\\', kLetters[at]} : fmt::format("\\u{:04x}", c), &out);
  }
  append_counted(s.substr(plain_from), &out);
  append_counted("\"", &out);
}

}  // namespace quorate::sql
