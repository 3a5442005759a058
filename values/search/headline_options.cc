#include "fmt/format.h"
#include "values/search/headline.h"
#include "values/types/search/syntax.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql::search {
namespace {

constexpr size_t kMarkBytesMax = 32767;

// In one of `quotes`, or else up to a space or `end`.
std::optional<std::string> take_option_word(SearchText& in, std::string_view quotes,
                                            std::string_view end) {
  if (!in.skip_spaces()) return std::nullopt;
  std::string word;
  if (in.rest.starts_with("E'")) in.take('E');
  if (!in.at_one_of(quotes)) {
    do {
      word += in.take_character();
    } while (!in.rest.empty() && !in.at_space() && !in.at_one_of(end));
    return word;
  }
  const char quote = in.take_character()[0];
  while (!in.take(quote) || in.rest.starts_with(quote)) {
    if (in.rest.empty()) return std::nullopt;
    if (quote == '\'' && in.rest.starts_with("\\\\")) in.take('\\');
    word += in.take_character();
  }
  return word;
}

Status set_headline_option(HeadlineOptions& o, const std::string& name, const std::string& value) {
  const std::string key = lower_text(name);
  for (const auto& [known, number] : {std::pair("maxwords", &o.max_words),
                                      {"minwords", &o.min_words},
                                      {"shortword", &o.short_word},
                                      {"maxfragments", &o.max_fragments}}) {
    if (key != known) continue;
    ASSIGN_OR_RETURN(const Datum read, input_text(Type{oid::kInt4}, value, IoContext()));
    *number = read.as_int();
    return {};
  }
  for (const auto& [known, text] : {std::pair("StartSel", &o.start),
                                    {"StopSel", &o.stop},
                                    {"FragmentDelimiter", &o.delimiter}}) {
    if (key != lower_text(known)) continue;
    if (value.size() > kMarkBytesMax)
      return invalid_argument(fmt::format("value for \"{}\" is too long", known));
    *text = value;
    return {};
  }
  if (key != "highlightall")
    return invalid_argument(fmt::format("unrecognized headline parameter: \"{}\"", name));
  const std::string v = lower_text(value);
  o.highlight_all = v == "1" || v == "on" || v == "true" || v == "t" || v == "y" || v == "yes";
  return {};
}

}  // namespace

Result<HeadlineOptions> HeadlineOptions::parse(std::string_view text) {
  HeadlineOptions o;
  for (SearchText in(oid::kText, text); in.skip_spaces();) {
    if (in.take(',')) continue;
    const std::optional<std::string> name = take_option_word(in, "\"", "=");
    const std::optional<std::string> value =
        name && in.skip_spaces() && in.take('=') ? take_option_word(in, "\"'", ",") : std::nullopt;
    if (!value)
      return invalid_argument(fmt::format("invalid parameter list format: \"{}\"", text),
                              sqlstate::kSyntaxError);
    RETURN_IF_ERROR(set_headline_option(o, *name, *value));
  }
  if (o.highlight_all) return o;
  if (o.min_words >= o.max_words) return invalid_argument("MinWords should be less than MaxWords");
  if (o.min_words <= 0) return invalid_argument("MinWords should be positive");
  if (o.short_word < 0) return invalid_argument("ShortWord should be >= 0");
  if (o.max_fragments < 0) return invalid_argument("MaxFragments should be >= 0");
  return o;
}

}  // namespace quorate::sql::search
