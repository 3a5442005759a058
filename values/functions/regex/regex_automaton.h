// Finds where a part of a regular expression ends, in one pass over the text: an automaton whose
// states are made when they are first needed and forgotten when they become many.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "values/functions/regex/regex_syntax.h"

namespace quorate::sql {

// Characters that no set of a pattern tells apart are one symbol.
class RegexSymbols {
 public:
  RegexSymbols(std::vector<LetterSet> sets, Alphabet alphabet);
  uint32_t of(char32_t c) { return c < ascii_.size() ? ascii_[c] : of_other(c); }
  bool in_set(uint32_t symbol, uint32_t set) const { return members_[symbol][set]; }
  bool is_word(uint32_t symbol) const { return members_[symbol][sets_.size() - 2]; }
  bool is_newline(uint32_t symbol) const { return members_[symbol][sets_.size() - 1]; }

  // The work of all automata of the pattern, in characters read. Throws 54000 as a Refusal.
  void spend(size_t amount);
  size_t work = 0, work_max = SIZE_MAX;

 private:
  uint32_t of_other(char32_t c);
  uint32_t classify(char32_t c);

  std::vector<LetterSet> sets_;  // the pattern's, then word characters, then the newline
  Alphabet alphabet_;
  std::vector<std::vector<bool>> members_;  // by symbol and set
  std::array<uint32_t, 128> ascii_{};
  struct Seen {
    char32_t c = 0;
    uint32_t symbol = 0;
  };
  std::array<Seen, 256> others_{};
};

class RegexAutomaton {
 public:
  static constexpr size_t kNone = std::string_view::npos;
  static constexpr size_t kNodesMax = 20'000;

  // Matches `parts` one after the other. `symbols` outlives it.
  explicit RegexAutomaton(RegexSymbols* symbols) : symbols_(symbols) {}
  // 2201B where the pattern is too large. `anywhere`: the match may begin later than the search.
  Status build(std::span<const RegexNodePtr> parts, bool anywhere);

  // The last, or first, end of a match that begins at `begin`; kNone where there is none. What
  // stands around it in `text` counts for ^, $ and the borders of words.
  size_t longest(std::string_view text, size_t begin, size_t most);
  size_t shortest(std::string_view text, size_t begin, size_t least, size_t most);
  // For `anywhere`: where the first match to end ends, and the first place where it can begin.
  size_t first_end(std::string_view text, size_t begin, size_t* earliest);

 private:
  struct Node {
    enum class Kind : uint8_t { kSet, kSplit, kAssertion, kLook, kMatch } kind = Kind::kMatch;
    RegexAssertion assertion = RegexAssertion::kTextBegin;
    uint32_t set = 0, next = 0, other = 0;
  };
  // What stands before a place, as far as the pattern asks.
  enum Before : uint8_t { kNothing = 0, kText = 1, kNewline = 2, kWord = 4 };
  struct State {
    std::vector<uint32_t> nodes;  // before assertions and branches are followed
    uint8_t before = 0;
    bool fresh = false;          // no match has begun
    std::vector<int32_t> edges;  // by symbol + 1, 0 the end of the text; see step()
  };
  // Lookahead or lookbehind; Node::set is its position in looks_.
  struct Look {
    const RegexNode* node;
    size_t reach;  // the most characters that it matches
    std::unique_ptr<RegexAutomaton> automaton;
  };
  static constexpr size_t kLooksMax = 64;
  static constexpr int32_t kUnknown = -1;
  static constexpr size_t kStatesMax = 2'000, kStateBytesMax = 2u << 20;

  uint32_t add(Node n);
  uint32_t emit(const RegexNode& n, uint32_t next);
  uint32_t emit_sequence(std::span<const RegexNodePtr> parts, uint32_t next);
  uint32_t emit_repeat(const RegexNode& n, uint32_t next);
  uint32_t emit_look(const RegexNode& n, uint32_t next);
  uint32_t emit_reference(const RegexNode& n, uint32_t next);

  // Calls visit(place, whether no match has begun, whether one ends there) until it gives false or
  // no match can come.
  template <class Visit>
  void run(std::string_view text, size_t begin, Visit visit);
  uint32_t start(std::string_view text, size_t begin);
  uint32_t state_of(std::vector<uint32_t> nodes, uint8_t before);
  // The edge over a symbol: twice the state behind it, and one more where a match ends before it.
  int32_t edge(uint32_t state, uint32_t symbol, std::string_view text, size_t place);
  int32_t make_edge(uint32_t state, uint32_t symbol, std::string_view text, size_t place);
  static bool holds(const Look& look, std::string_view text, size_t place);
  bool holds(RegexAssertion a, uint8_t before, uint32_t symbol) const;

  RegexSymbols* symbols_;
  std::vector<Node> nodes_;
  std::vector<Look> looks_;
  size_t look_count_ = 0;  // with the nested ones
  bool in_reference_ = false;
  uint32_t first_ = 0;
  bool anywhere_ = false;
  uint8_t asked_ = 0;          // which of Before matter
  std::vector<State> states_;  // the first has no nodes: nothing can match any more
  absl::flat_hash_map<std::string, uint32_t> known_;
  size_t held_ = 0;       // bytes of the states
  uint64_t flushes_ = 0;  // how often all were forgotten
  std::vector<uint32_t> marks_;
  uint32_t mark_ = 0;
};

}  // namespace quorate::sql
