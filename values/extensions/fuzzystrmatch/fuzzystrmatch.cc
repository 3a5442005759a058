// fuzzystrmatch: how much two words differ in spelling or in sound.
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/extensions/fuzzystrmatch/sounds.h"
#include "values/functions/type_calls.h"
#include "values/types/scalar_io.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace fuzzystrmatch {
namespace {

using extended::Args, extended::pure;
using oid::kInt4, oid::kText;

constexpr size_t kWordSizeMax = 255;

std::u32string characters_of(std::string_view text) {
  std::u32string out;
  for (size_t size = 0; !text.empty(); text.remove_prefix(size))
    out += first_character(text, &size);
  return out;
}

// Arguments: two texts, perhaps the costs of an insertion, a deletion and a substitution, and perhaps
// the greatest distance of interest. Any greater one is given as one more than that.
Result<Datum> levenshtein(EvalContext&, Args a) {
  const auto cost = [a](size_t at) { return a.size() >= 5 ? a[at].as_int() : 1; };
  const int64_t insertion = cost(2), deletion = cost(3), substitution = cost(4);
  const int64_t most = a.size() % 3 == 0 ? a.back().as_int() : -1;
  const auto result = [](int64_t distance) -> Result<Datum> {
    if (distance != static_cast<int32_t>(distance)) return extended::out_of_range("integer");
    return Datum::of_int(distance);
  };
  const size_t from_size = utf8_length(a[0].as_bytes()), to_size = utf8_length(a[1].as_bytes());
  if (from_size == 0 || to_size == 0)
    return result(static_cast<int64_t>(to_size) * insertion +
                  static_cast<int64_t>(from_size) * deletion);
  if (std::max(from_size, to_size) > kWordSizeMax)
    return invalid_argument(
        fmt::format("levenshtein argument exceeds maximum length of {} characters", kWordSizeMax));
  count_work(kByteWork * from_size * to_size);
  const std::u32string from = characters_of(a[0].as_bytes());
  // row[i]: the distance from the first i characters to the part of the target seen so far.
  std::vector<int64_t> row(from.size() + 1);
  for (size_t i = 1; i < row.size(); ++i) row[i] = row[i - 1] + deletion;
  for (const char32_t c : characters_of(a[1].as_bytes())) {
    int64_t diagonal = std::exchange(row[0], row[0] + insertion);
    for (size_t i = 1; i < row.size(); ++i) {
      const int64_t replaced = diagonal + (from[i - 1] == c ? 0 : substitution);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + insertion, row[i - 1] + deletion});
    }
  }
  return result(most >= 0 ? std::min(row.back(), most + 1) : row.back());
}

Result<Datum> soundex_of(EvalContext&, Args a) { return Datum::of_bytes(soundex(a[0].as_bytes())); }

Result<Datum> soundex_agreement(EvalContext&, Args a) {
  std::string x = soundex(a[0].as_bytes()), y = soundex(a[1].as_bytes());
  x.resize(4);
  y.resize(4);
  int64_t same = 0;
  for (size_t i = 0; i < x.size(); ++i) same += x[i] == y[i];
  return Datum::of_int(same);
}

Result<Datum> metaphone_of(EvalContext&, Args a) {
  const BytesView text = a[0].as_bytes();
  const int64_t size = a[1].as_int();
  if (text.empty()) return a[0];
  if (text.size() > kWordSizeMax || size > static_cast<int64_t>(kWordSizeMax))
    return invalid_argument(fmt::format("{} exceeds the maximum length of {} bytes",
                                        text.size() > kWordSizeMax ? "argument" : "output",
                                        kWordSizeMax));
  if (size <= 0) return invalid_argument("output cannot be empty string", SqlState("2200F"));
  return Datum::of_bytes(metaphone(text, static_cast<size_t>(size)));
}

template <size_t kWhich>
Result<Datum> double_metaphone_of(EvalContext&, Args a) {
  return Datum::of_bytes(double_metaphone(a[0].as_bytes())[kWhich]);
}

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15650, "levenshtein", kInt4, {kText, kText}, levenshtein),
    pure(15651, "levenshtein", kInt4, {kText, kText, kInt4, kInt4, kInt4}, levenshtein),
    pure(15652, "levenshtein_less_equal", kInt4, {kText, kText, kInt4}, levenshtein),
    pure(15653, "levenshtein_less_equal", kInt4, {kText, kText, kInt4, kInt4, kInt4, kInt4}, levenshtein),
    pure(15654, "metaphone", kText, {kText, kInt4}, metaphone_of),
    pure(15655, "soundex", kText, {kText}, soundex_of),
    pure(15656, "text_soundex", kText, {kText}, soundex_of),
    pure(15657, "difference", kInt4, {kText, kText}, soundex_agreement),
    pure(15658, "dmetaphone", kText, {kText}, double_metaphone_of<0>),
    pure(15659, "dmetaphone_alt", kText, {kText}, double_metaphone_of<1>),
};
// clang-format on

}  // namespace
}  // namespace fuzzystrmatch

ExtensionInfo fuzzystrmatch_extension() {
  return {.name = "fuzzystrmatch",
          .version = "1.1",
          .comment = "determine similarities and distance between strings",
          .first_oid = 15650,
          .last_oid = 15699,
          .functions = fuzzystrmatch::kFunctions};
}

}  // namespace quorate::sql
