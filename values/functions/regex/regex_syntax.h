// The regular expressions of PostgreSQL (advanced, extended and basic ones), read into a tree.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "values/types/text/letters.h"

namespace quorate::sql {

struct RegexOptions {
  bool ignore_case = false;
  bool expanded = false;         // blanks and comments are skipped
  bool literal = false;          // no character is special
  bool advanced = true;          // escapes like \d, non-greedy quantifiers, (?:...)
  bool basic = false;            // \( \) and \{ \}; no | + ?
  bool newline_stops = false;    // . and [^...] don't match a newline
  bool newline_anchors = false;  // ^ and $ match at newlines
  Alphabet alphabet = Alphabet::kUnicode;
  friend auto operator<=>(const RegexOptions&, const RegexOptions&) = default;
};

// The characters that one place of a pattern matches.
class LetterSet {
 public:
  void add(char32_t first, char32_t last) { ranges_.push_back({first, last}); }
  // Besides itself each character of the range in its other case.
  void add_both_cases(char32_t first, char32_t last, Alphabet alphabet);
  void add(LetterClass k) { classes_.push_back({k, true}); }
  void add_all_but(LetterClass k) { classes_.push_back({k, false}); }
  void negate() { negated_ = !negated_; }
  bool contains(char32_t c, Alphabet alphabet) const;
  // Empty if there may be more than `most`.
  std::u32string members(size_t most) const;
  friend bool operator==(const LetterSet&, const LetterSet&) = default;

 private:
  struct Range {
    char32_t first, last;
    friend bool operator==(const Range&, const Range&) = default;
  };
  struct Class {
    LetterClass k;
    bool in;
    friend bool operator==(const Class&, const Class&) = default;
  };
  std::vector<Range> ranges_;
  std::vector<Class> classes_;
  bool negated_ = false;
};

enum class RegexAssertion : uint8_t {
  kTextBegin,
  kTextEnd,
  kLineBegin,  // of the text or after a newline
  kLineEnd,
  kWordBegin,
  kWordEnd,
  kWordEdge,
  kNoWordEdge
};

enum class RegexPreference : uint8_t { kNone = 0, kLonger = 1, kShorter = 2 };

struct RegexNode;
using RegexNodePtr = std::unique_ptr<const RegexNode>;

struct RegexNode {
  static constexpr int kUnlimited = -1;
  enum class Kind : uint8_t {
    kSet,
    kAssertion,
    kGroup,
    kRepeat,
    kSequence,
    kChoice,
    kLook,
    kReference
  };

  Kind kind = Kind::kSequence;
  uint32_t set = 0;  // kSet: position in RegexTree::sets
  RegexAssertion assertion = RegexAssertion::kTextBegin;
  uint32_t capture = 0;                                 // kGroup: its number; 0: captures nothing
  int min = 1, max = 1;                                 // kRepeat
  RegexPreference preference = RegexPreference::kNone;  // kRepeat
  std::vector<RegexNodePtr> parts;                      // kGroup, kRepeat and kLook have one
  bool behind = false, negated = false;                 // kLook
  const RegexNode* group = nullptr;  // kReference, whose `set` has all characters
};

struct RegexTree {
  RegexNodePtr root;
  std::vector<LetterSet> sets;
  uint32_t captures = 0;
  bool regular = true;  // no back reference, lookahead or lookbehind
};

// 2201B in PostgreSQL's words for what is no regular expression; 0A000 for the name of a
// collating element.
Result<RegexTree> parse_regex(std::string_view pattern, RegexOptions* options);

// 2201B `invalid regular expression: REASON`.
Status invalid_regex(std::string_view reason);

}  // namespace quorate::sql
