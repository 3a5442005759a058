// Regular expressions as PostgreSQL matches them: the match that begins first; of these the longest
// or, where the pattern begins with a non-greedy quantifier, the shortest; inside it each part in
// turn takes as much, or as little, as lets the rest match.
//
// RE2 has neither the second rule nor the third, and knows borders of words in ASCII alone. Time is
// linear in the text for a test and at most quadratic for places. Back references and lookaround can
// take longer: beyond a limit of work, matching throws 54000 as a Refusal.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "values/functions/regex/regex_automaton.h"
#include "values/functions/regex/regex_syntax.h"

namespace quorate::sql {

struct RegexSpan {
  size_t begin = std::string_view::npos, end = std::string_view::npos;
  bool matched() const { return begin != std::string_view::npos; }
  bool empty() const { return begin == end; }
  std::string_view in(std::string_view text) const { return text.substr(begin, end - begin); }
};

class Regex {
 public:
  // 2201B, 0A000: see regex_syntax.h.
  static Result<std::unique_ptr<Regex>> compile(std::string_view pattern, RegexOptions options);
  ~Regex();

  size_t captures() const { return tree_.captures; }
  // The limit applies to all matching since reset_work().
  size_t work() const { return symbols_.work; }
  void reset_work() { symbols_.work = 0; }
  bool matches(std::string_view text);
  // The first match that begins at `from` or later. Fills as many of `spans` as there are: the
  // whole match, then the groups.
  bool find(std::string_view text, size_t from, std::span<RegexSpan> spans);

 private:
  struct Part;
  using PartPtr = std::unique_ptr<Part>;
  class Planner;

  Regex(RegexTree tree, const RegexOptions& options);
  RegexAutomaton& automaton(Part& part);
  // Sets the groups inside a part that is known to match from `begin` to `end`.
  void dissect(std::string_view text, Part* part, size_t begin, size_t end,
               std::span<RegexSpan> spans);
  // Where the left of two parts ends.
  size_t border(std::string_view text, Part& left, Part& right, size_t begin, size_t end);
  // Where the last round of a repeated part begins.
  size_t last_round(std::string_view text, Part& part, int most, size_t begin, size_t end);

  // With back references the automata accept too much: each way to match is checked in turn.
  bool find_checked(std::string_view text, size_t from, std::span<RegexSpan> spans);
  // The part's ends in the order of its preference; `after` is the one before, or kNone.
  size_t next_end(std::string_view text, Part& part, size_t begin, size_t most, size_t after);
  bool check(std::string_view text, Part& part, size_t begin, size_t end,
             std::span<RegexSpan> spans);
  bool check_rounds(std::string_view text, Part& part, size_t begin, size_t end,
                    std::span<RegexSpan> spans);
  bool repeats(const Part& part, std::string_view group, std::string_view text) const;
  void forget(const Part& part, std::span<RegexSpan> spans);

  RegexOptions options_;
  RegexTree tree_;
  RegexSymbols symbols_;
  PartPtr root_;
  RegexAutomaton search_;
};

}  // namespace quorate::sql
