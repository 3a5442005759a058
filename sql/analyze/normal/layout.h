// Text whose line breaks, and some of whose words, are settled once all of it is there. Until then
// it holds marks, which begin with a zero byte. Equal expressions have equal text.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/status.h"
#include "fmt/format.h"

namespace quorate::sql::normal {

// Thrown where there is no normal form that is sure to mean the same.
struct Unprintable : std::exception {};

inline void insist(bool printable) {
  if (!printable) throw Unprintable();
}
template <class T>
T must(Result<T> result) {
  insist(result.ok());
  return std::move(result).value();
}

inline constexpr size_t kTextBytesMax = 16 << 20;
inline constexpr int kQueryIndent = 8, kItemIndent = 4;

using Texts = std::vector<std::string>;
std::string joined(const Texts& texts, std::string_view separator = ", ");

class Layout {
 public:
  explicit Layout(bool one_line) : one_line_(one_line) {}

  static std::string indent(int by);
  // Indentation that changes within the text ends with it.
  static std::string nested(const std::string& text);
  // A line break, or `otherwise` in a text of one line.
  std::string line(std::string_view otherwise = "") const;
  // What stands before the first word of a statement.
  std::string opening() const;
  // A keyword on a new line, `offset` to the right of where its statement begins.
  std::string clause(std::string_view keyword, int offset) const;
  // Items with commas, wrapped. In a select list, an item of several lines also ends its last one.
  std::string list(const Texts& items, bool select_list) const;
  // Stands for what `text` gives in the end.
  std::string later(std::function<std::string()> text);

  std::string render(std::string_view text, int wrap_column) const;

 private:
  bool one_line_;
  std::vector<std::function<std::string()>> later_;
};

}  // namespace quorate::sql::normal
