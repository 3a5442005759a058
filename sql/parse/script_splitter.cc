#include "sql/parse/script_splitter.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace quorate::sql {
namespace {

size_t script_word_end(std::string_view text, bool with_dollar) {
  size_t end = 0;
  for (const unsigned char c : text) {
    if (!std::isalnum(c) && c != '_' && c < 0x80 && (c != '$' || !with_dollar)) break;
    ++end;
  }
  return end;
}

}  // namespace

std::vector<ScriptSplitter::Statement> ScriptSplitter::read(std::string_view line, size_t number) {
  std::vector<Statement> ended;
  while (!line.empty()) {
    size_t size = quote_.empty() ? skip_blank(line) : step_in_quote(line);
    const bool token = size == 0;
    if (token) size = read_token(line);
    if (pending_.text.empty()) pending_.line = number;
    if (token || !pending_.text.empty()) pending_.text += line.substr(0, size);
    if (token && line[0] == ';' && parentheses_ == 0 && blocks_ == 0)
      ended.push_back(std::exchange(pending_, {}));
    line.remove_prefix(std::min(size, line.size()));
  }
  if (!pending_.text.empty()) pending_.text += '\n';
  return ended;
}

size_t ScriptSplitter::skip_blank(std::string_view text) {
  if (text.starts_with("/*") || (comments_ > 0 && text.starts_with("*/"))) {
    comments_ = text[0] == '/' ? comments_ + 1 : comments_ - 1;
    return 2;
  }
  if (comments_ > 0 || std::isspace(static_cast<unsigned char>(text[0]))) return 1;
  return text.starts_with("--") ? std::min(text.find('\r'), text.size()) : 0;
}

size_t ScriptSplitter::step_in_quote(std::string_view text) {
  if (escapes_ && (text[0] == '\\' || text.starts_with("''"))) return 2;
  return text.starts_with(quote_) ? std::exchange(quote_, {}).size() : 1;
}

size_t ScriptSplitter::read_token(std::string_view text) {
  escapes_ = text.starts_with("E'") || text.starts_with("e'");
  if (escapes_) {
    quote_ = text.substr(1, 1);
    return 2;
  }
  const char first = text[0];
  if (first == '(') ++parentheses_;
  if (first == ')' && parentheses_ > 0) --parentheses_;
  if (first == '\'' || first == '"') quote_ = first;
  if (first == '$') {
    const size_t end = 1 + script_word_end(text.substr(1), false);
    if (text.substr(end).starts_with('$')) quote_ = text.substr(0, end + 1);
  }
  const size_t word = quote_.empty() ? script_word_end(text, true) : 0;
  note_word(std::string(text.substr(0, word)));
  return std::max({word, quote_.size(), size_t{1}});
}

void ScriptSplitter::note_word(std::string word) {
  for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (parentheses_ == 0) {
    if (blocks_ > 0 ? word == "case" : after_begin_ && word == "atomic") ++blocks_;
    if (blocks_ > 0 && word == "end") --blocks_;
  }
  after_begin_ = word == "begin" && !pending_.words.empty() && pending_.words[0] == "create";
  if (!word.empty() && pending_.words.size() < kWords) pending_.words.push_back(std::move(word));
}

}  // namespace quorate::sql
