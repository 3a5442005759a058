#include "sql/analyze/normal/layout.h"

#include <fmt/ranges.h>

#include <charconv>

#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql::normal {
namespace {

// kNested and kList last until their kEnd. That of a list's item says whether another follows.
enum class Mark : char { kIndent = 'a', kLine, kLater, kNested, kList, kEnd };

std::string mark(Mark kind, int number = 0) {
  return fmt::format("{}{}{};", '\0', static_cast<char>(kind), number);
}

void trim_blanks(std::string* out) { out->erase(out->find_last_not_of(' ') + 1); }

void break_line(int level, int offset, std::string* out) {
  // Deeper levels take smaller steps, and begin at the left again.
  constexpr int kIndentMax = 40;
  if (level >= kIndentMax) level = (level - kIndentMax) / kItemIndent % kIndentMax;
  trim_blanks(out);
  out->append("\n").append(std::max(level, 0) + offset, ' ');
}

struct Renderer {
  const std::vector<std::function<std::string()>>& later;
  const int wrap_column;
  int level = 0;
  size_t bytes = 0;

  // Takes `text` up to a kEnd, whose number it gives.
  int run(std::string_view& text, std::string* out) {
    check_stack();
    while (true) {
      const std::string_view words = text.substr(0, text.find('\0'));
      bytes += words.size() + 1;
      insist(bytes <= kTextBytesMax);
      append_counted(words, out);
      text.remove_prefix(words.size());
      if (text.empty()) return 0;
      const auto kind = static_cast<Mark>(text[1]);
      int number = 0;
      std::from_chars(text.data() + 2, text.data() + text.size(), number);
      text.remove_prefix(text.find(';') + 1);
      switch (kind) {
        case Mark::kIndent:
          level += number;
          break;
        case Mark::kLine:
          break_line(level, number, out);
          break;
        case Mark::kLater: {
          const std::string settled = later[number]();
          std::string_view rest = settled;
          run(rest, out);
          break;
        }
        case Mark::kNested: {
          const int outer = level;
          run(text, out);
          level = outer;
          break;
        }
        case Mark::kList:
          list(text, number != 0, out);
          break;
        case Mark::kEnd:
          return number;
      }
    }
  }

  void list(std::string_view& text, bool select_list, std::string* out) {
    bool after_lines = false;
    for (bool first = true, more = true; more; first = false) {
      if (first && !select_list) {
        more = run(text, out) != 0;
        continue;
      }
      std::string item;
      more = run(text, &item) != 0;
      if (!first) *out += ", ";
      if (wrap_column >= 0) {
        const size_t width = out->size() - (out->rfind('\n') + 1) + item.size();
        if (item.starts_with('\n'))
          trim_blanks(out);
        else if (!first && (after_lines || width > static_cast<size_t>(wrap_column)))
          break_line(level - kQueryIndent, kItemIndent, out);
      }
      after_lines = select_list && item.find('\n', 1) != std::string::npos;
      append_counted(item, out);
    }
  }
};

}  // namespace

std::string joined(const Texts& texts, std::string_view separator) {
  return fmt::format("{}", fmt::join(texts, separator));
}

std::string Layout::indent(int by) { return mark(Mark::kIndent, by); }

std::string Layout::nested(const std::string& text) {
  return mark(Mark::kNested) + text + mark(Mark::kEnd);
}

std::string Layout::line(std::string_view otherwise) const {
  return one_line_ ? std::string(otherwise) : mark(Mark::kLine);
}

std::string Layout::opening() const { return one_line_ ? "" : indent(kQueryIndent) + " "; }

std::string Layout::clause(std::string_view keyword, int offset) const {
  if (one_line_) return std::string(keyword);
  return indent(-kQueryIndent) + mark(Mark::kLine, offset).append(keyword) + indent(kQueryIndent);
}

std::string Layout::list(const Texts& items, bool select_list) const {
  if (one_line_ || items.empty()) return joined(items);
  return mark(Mark::kList, select_list) + joined(items, mark(Mark::kEnd, 1)) + mark(Mark::kEnd);
}

std::string Layout::later(std::function<std::string()> text) {
  later_.push_back(std::move(text));
  return mark(Mark::kLater, static_cast<int>(later_.size()) - 1);
}

std::string Layout::render(std::string_view text, int wrap_column) const {
  std::string out;
  Renderer{later_, wrap_column}.run(text, &out);
  return out;
}

}  // namespace quorate::sql::normal
