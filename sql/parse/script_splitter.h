// Cuts a script into statements where psql would, line by line and without a grammar.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::sql {

class ScriptSplitter {
 public:
  struct Statement {
    std::string text;                // from its first token to its semicolon
    std::vector<std::string> words;  // the first kWords that are not quoted, in lower case
    size_t line = 0;
  };
  static constexpr size_t kWords = 4;

  // Returns the statements that end in this line, which comes without its line feed.
  std::vector<Statement> read(std::string_view line, size_t number = 0);
  // Inside a string, a quoted name or a comment.
  bool quoted() const { return !quote_.empty() || comments_ > 0; }
  // What has no semicolon yet.
  const Statement& pending() const { return pending_; }

 private:
  // These return the number of bytes that they have read.
  size_t skip_blank(std::string_view text);
  size_t step_in_quote(std::string_view text);
  size_t read_token(std::string_view text);
  void note_word(std::string word);

  Statement pending_;
  std::string quote_;  // what closes the open quote
  bool escapes_ = false, after_begin_ = false;
  size_t comments_ = 0, parentheses_ = 0;
  size_t blocks_ = 0;  // BEGIN ATOMIC, and each CASE inside it
};

}  // namespace quorate::sql
