#include "values/extensions/ltree/queries.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"
#include "values/types/type_ops.h"

namespace quorate::sql::ltree {
namespace {

void put_word(const Word& word, std::string& out) {
  out += word.text;
  if (word.by_parts) out += '%';
  if (word.any_case) out += '@';
  if (word.prefix) out += '*';
}

void put_level(const Level& level, std::string& out) {
  if (level.negated) out += '!';
  if (level.words.empty()) out += '*';
  for (const Word& word : level.words) {
    if (&word != level.words.data()) out += '|';
    put_word(word, out);
  }
  const bool unbounded = level.most == kLevelsMax;
  if (level.words.empty() ? level.least == 0 && unbounded : !level.counted) return;
  const auto bound = [](size_t n, bool shown) { return shown ? std::to_string(n) : ""; };
  out += level.least == level.most ? fmt::format("{{{}}}", level.least)
                                   : fmt::format("{{{},{}}}", bound(level.least, level.least > 0),
                                                 bound(level.most, !unbounded));
}

class PatternParser {
 public:
  explicit PatternParser(std::string_view text) : text_(text), in_{text} {}

  Result<Pattern> parse() {
    Pattern out;
    do {
      RETURN_IF_ERROR(level(&out.emplace_back()));
    } while (in_.take('.'));
    if (!in_.rest.empty()) return stuck();
    return out;
  }

 private:
  Status stuck() const { return unexpected("lquery", text_, in_.rest); }

  Status level(Level* out) {
    if (in_.take('*')) {
      out->least = 0;
      out->most = kLevelsMax;
    } else {
      out->negated = in_.take('!');
      do {
        RETURN_IF_ERROR(word(out));
      } while (in_.take('|'));
    }
    return in_.take('{') ? bounds(out) : Status();
  }

  Status word(Level* out) {
    constexpr size_t kWordsMax = 4095;
    const Word next = Word::read(in_.rest);
    const std::string_view after = in_.rest.substr(next.written_size);
    if (next.text.empty() && out->negated && out->words.empty() &&
        (after.empty() || std::string_view(".|{").find(after[0]) != after.npos))
      return invalid_argument(
                 fmt::format("lquery syntax error at character {}", position_of(text_, in_.rest)),
                 sqlstate::kSyntaxError)
          .with_detail("Empty labels are not allowed.");
    if (next.text.empty()) return stuck();
    RETURN_IF_ERROR(check_label_length(next.text, text_, in_.rest.substr(next.text.size())));
    if (out->words.size() == kWordsMax)
      return resource_exhausted("lquery level is too large", sqlstate::kProgramLimitExceeded);
    out->words.push_back(next);
    in_.rest = after;
    return {};
  }

  bool at_digit() const { return !in_.rest.empty() && is_digit(in_.rest[0]); }

  Result<size_t> bound(std::string_view which, size_t least) {
    const std::string_view start = in_.rest;
    size_t n = 0;
    for (; at_digit(); in_.rest.remove_prefix(1))
      n = std::min<size_t>(n * 10 + static_cast<size_t>(in_.rest[0] - '0'), INT32_MAX);
    if (n > kLevelsMax)
      return resource_exhausted("lquery syntax error", sqlstate::kProgramLimitExceeded)
          .with_detail(
              fmt::format("{} limit ({}) exceeds the maximum allowed ({}), at character {}.", which,
                          n, kLevelsMax, position_of(text_, start)));
    if (n < least)
      return invalid_argument("lquery syntax error", sqlstate::kSyntaxError)
          .with_detail(
              fmt::format("Low limit ({}) is greater than high limit ({}), at character {}.", least,
                          n, position_of(text_, start)));
    return n;
  }

  Status bounds(Level* out) {
    if (!at_digit() && !in_.rest.starts_with(',')) return stuck();
    out->counted = true;
    ASSIGN_OR_RETURN(out->least, bound("Low", 0));
    out->most = out->least;
    if (in_.take(',')) {
      out->most = kLevelsMax;
      if (at_digit()) {
        ASSIGN_OR_RETURN(out->most, bound("High", out->least));
      }
    }
    return in_.take('}') ? Status() : stuck();
  }

  const std::string_view text_;
  TextReader in_;
};

bool takes(const Level& level, std::string_view label) {
  const auto fits = [label](const Word& word) { return word.matches(label); };
  return level.words.empty() || std::ranges::any_of(level.words, fits) != level.negated;
}

Result<size_t> word_size(std::string_view text) {
  constexpr size_t kOperandBytesMax = 255;
  const Word word = Word::read(text);
  if (word.text.empty()) return invalid_argument("operand syntax error", sqlstate::kSyntaxError);
  if (label_size(text.substr(word.written_size)) > 0)
    return invalid_argument("modifiers syntax error", sqlstate::kSyntaxError);
  if (word.text.size() > kOperandBytesMax) return invalid_argument("operand is too long");
  return word.written_size;
}

}  // namespace

Word Word::read(std::string_view source) {
  Word out{source.substr(0, label_size(source))};
  for (out.written_size = out.text.size(); out.written_size < source.size(); ++out.written_size) {
    const char c = source[out.written_size];
    if (c != '%' && c != '@' && c != '*') break;
    (c == '%' ? out.by_parts : c == '@' ? out.any_case : out.prefix) = true;
  }
  return out;
}

bool Word::matches(std::string_view label) const {
  const auto same = [this](std::string_view wanted, std::string_view given) {
    count_work(kItemWork);
    const auto equal = [this](std::string_view a, std::string_view b) {
      return prefix ? b.starts_with(a) : a == b;
    };
    return equal(wanted, given) || (any_case && equal(lower_text(wanted), lower_text(given)));
  };
  if (!by_parts) return same(text, label);
  const Labels parts = split(label, '_');
  return std::ranges::all_of(split(text, '_'), [&](std::string_view wanted) {
    return wanted.empty() ||
           std::ranges::any_of(parts, [&](std::string_view part) { return same(wanted, part); });
  });
}

Result<Pattern> parse_pattern(std::string_view text) {
  RETURN_IF_ERROR(
      check_levels("lquery items", static_cast<size_t>(std::ranges::count(text, '.')) + 1));
  return PatternParser(text).parse();
}

Result<BooleanQuery> parse_text_query(std::string_view text) {
  return BooleanQuery::parse(text, word_size);
}

Result<Datum> read_pattern(Type, std::string_view text, const IoContext&) {
  ASSIGN_OR_RETURN(const Pattern pattern, parse_pattern(text));
  std::string out;
  for (const Level& level : pattern) {
    if (!out.empty()) out += '.';
    put_level(level, out);
  }
  return Datum::of_bytes(out);
}

Result<Datum> read_text_query(Type, std::string_view text, const IoContext&) {
  ASSIGN_OR_RETURN(const BooleanQuery query, parse_text_query(text));
  return Datum::of_bytes(
      query.text([](std::string_view word, std::string& out) { put_word(Word::read(word), out); }));
}

bool matches(const Pattern& pattern, std::string_view path) {
  const Labels labels = split(path);
  // before[n]: in how many of the lengths below n the levels so far can match the path's start.
  absl::InlinedVector<uint32_t, 16> before(labels.size() + 2, 1), next(before.size());
  before[0] = 0;
  for (const Level& level : pattern) {
    count_work(kByteWork * before.size());
    size_t run = 0;  // how many of the labels just before `end` the level takes
    for (size_t end = 0; end <= labels.size(); ++end) {
      if (end > 0) run = before[end] > 0 && takes(level, labels[end - 1]) ? run + 1 : 0;
      const size_t most = std::min(run, level.most);
      const bool reached =
          level.least <= most && before[end - level.least + 1] > before[end - most];
      next[end + 1] = next[end] + reached;
    }
    before.swap(next);
    if (before.back() == 0) return false;
  }
  return before.back() > before[labels.size()];
}

bool matches(const BooleanQuery& query, std::string_view path) {
  const Labels labels = split(path);
  return query.holds([&](std::string_view operand) {
    const Word word = Word::read(operand);
    return std::ranges::any_of(labels, [&](std::string_view label) { return word.matches(label); });
  });
}

}  // namespace quorate::sql::ltree
