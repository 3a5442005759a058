#include "values/extensions/ltree/path.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scalar_io.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::ltree {

Labels split(std::string_view text, char separator) {
  count_work(kItemWork + text.size());
  Labels out;
  for (size_t at = 0; !text.empty() && at <= text.size(); at += out.back().size() + 1)
    out.push_back(text.substr(at, text.find(separator, at) - at));
  return out;
}

std::string_view joined(std::span<const std::string_view> labels) {
  if (labels.empty()) return {};
  return {labels.front().data(), labels.back().data() + labels.back().size()};
}

bool is_ancestor(std::string_view ancestor, std::string_view path) {
  return ancestor.empty() || (path.starts_with(ancestor) &&
                              (path.size() == ancestor.size() || path[ancestor.size()] == '.'));
}

size_t label_size(std::string_view text) {
  size_t at = 0;
  for (size_t size = 1; at < text.size(); at += std::exchange(size, 1)) {
    count_work(kByteWork);
    const char c = text[at];
    if (is_alpha(c) || is_digit(c) || c == '_') continue;
    if (!is_in_class(LetterClass::kAlpha, first_character(text.substr(at), &size))) break;
  }
  return at;
}

size_t position_of(std::string_view text, std::string_view rest) {
  return utf8_length(text.substr(0, text.size() - rest.size())) + 1;
}

Status unexpected(std::string_view type, std::string_view text, std::string_view rest) {
  if (rest.empty())
    return invalid_argument(fmt::format("{} syntax error", type), sqlstate::kSyntaxError)
        .with_detail("Unexpected end of input.");
  return invalid_argument(
      fmt::format("{} syntax error at character {}", type, position_of(text, rest)),
      sqlstate::kSyntaxError);
}

Status check_label_length(std::string_view label, std::string_view text, std::string_view rest) {
  if (label.size() <= kLabelCharactersMax || utf8_length(label) <= kLabelCharactersMax) return {};
  return invalid_argument("label string is too long", sqlstate::kNameTooLong)
      .with_detail(fmt::format("Label length is {}, must be at most {}, at character {}.",
                               utf8_length(label), kLabelCharactersMax, position_of(text, rest)));
}

Status check_levels(std::string_view what, size_t levels) {
  if (levels <= kLevelsMax) return {};
  return resource_exhausted(
      fmt::format("number of {} ({}) exceeds the maximum allowed ({})", what, levels, kLevelsMax),
      sqlstate::kProgramLimitExceeded);
}

Result<Datum> read_path(Type, std::string_view text, const IoContext&) {
  RETURN_IF_ERROR(
      check_levels("ltree labels", static_cast<size_t>(std::ranges::count(text, '.')) + 1));
  for (std::string_view rest = text; !text.empty(); rest.remove_prefix(1)) {
    const std::string_view label = rest.substr(0, label_size(rest));
    rest.remove_prefix(label.size());
    if (label.empty() || (!rest.empty() && rest[0] != '.')) return unexpected("ltree", text, rest);
    RETURN_IF_ERROR(check_label_length(label, text, rest));
    if (rest.empty()) break;
  }
  return Datum::of_bytes(text);
}

}  // namespace quorate::sql::ltree
