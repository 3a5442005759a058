#include "values/search/json_document.h"

#include <set>

#include "base/work_meter.h"
#include "values/types/json/json.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::search {
namespace {

struct JsonToken {
  std::string_view text;
  std::string_view kind;  // as a filter names it; empty for null, a blank or punctuation
};

// `json` is valid. One pass over its tokens needs no recursion.
JsonToken take_json_token(std::string_view& json) {
  size_t end = 1;
  std::string_view kind;
  if (json[0] == '"') {
    for (; json[end] != '"'; count_work(kByteWork)) end += json[end] == '\\' ? 2 : 1;
    const size_t next = json.find_first_not_of(" \t\r\n", ++end);
    kind = next != json.npos && json[next] == ':' ? "key" : "string";
  } else if (is_alpha(json[0]) || is_digit(json[0]) || json[0] == '-') {
    end = json.find_first_of(",]} \t\r\n");
    kind = json[0] == 'n' ? "" : is_alpha(json[0]) ? "boolean" : "numeric";
  }
  count_work(kItemWork);
  const JsonToken token{json.substr(0, end), kind};
  json.remove_prefix(token.text.size());
  return token;
}

Status add_wanted_kind(std::string_view flag, std::set<std::string_view>* kinds) {
  const std::string hint =
      R"(Possible values are: "string", "numeric", "boolean", "key", and "all".)";
  if (json_kind(flag) != JsonKind::kString)
    return invalid_argument("flag array element is not a string").with_hint(hint);
  ASSIGN_OR_RETURN(const std::string name, json_unquote(flag));
  const std::string lower = lower_text(name);
  for (const std::string_view kind : {"string", "numeric", "boolean", "key"})
    if (lower == kind || lower == "all") kinds->insert(kind);
  if (lower == "all" || kinds->contains(lower)) return {};
  return invalid_argument("wrong flag in flag array: \"" + name + "\"").with_hint(hint);
}

}  // namespace

Result<Datum> vector_of_json(Words words, std::string_view json, std::string_view filter) {
  std::set<std::string_view> kinds;
  if (json_kind(filter) == JsonKind::kObject)
    return invalid_argument("wrong flag type, only arrays and scalars are allowed");
  if (json_kind(filter) == JsonKind::kArray) {
    for (JsonItems flags(filter); flags.next();)
      RETURN_IF_ERROR(add_wanted_kind(flags.value(), &kinds));
  } else {
    RETURN_IF_ERROR(add_wanted_kind(filter, &kinds));
  }
  VectorBuilder out;
  while (!json.empty()) {
    const JsonToken token = take_json_token(json);
    if (!kinds.contains(token.kind)) continue;
    ASSIGN_OR_RETURN(const std::string text, token.text[0] == '"'
                                                 ? json_unquote(token.text)
                                                 : Result<std::string>(std::string(token.text)));
    if (words.add_to(out, text)) words.skip_position();  // no phrase spans two values
  }
  return out.finish();
}

Result<Datum> with_strings_replaced(std::string_view json, bool spaced,
                                    const std::function<std::string(std::string_view)>& replace) {
  Bytes out;
  while (!json.empty()) {
    const JsonToken token = take_json_token(json);
    if (token.text[0] == '"') {
      ASSIGN_OR_RETURN(const std::string text, json_unquote(token.text));
      json_quote(token.kind == "key" ? text : replace(text), out);
    } else if (spaced || !is_blank(token.text[0])) {
      out += token.text;
    }
  }
  return Datum::of_bytes(out);
}

}  // namespace quorate::sql::search
