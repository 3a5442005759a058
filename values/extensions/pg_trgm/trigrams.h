// The trigrams of a text, and how alike two texts are by them.
//
// A word is a run of letters and digits, in lower case, with two blanks before it and one behind.
// A trigram is three bytes: three neighbouring ASCII characters of a word, or a checksum of others.
// Indexes keep them, so they are frozen.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "values/functions/eval_context.h"
#include "values/types/text/letters.h"

namespace quorate::sql::pg_trgm {

using Trigram = uint32_t;  // ordered as show_trgm() lists them
using Trigrams = std::vector<Trigram>;

Bytes bytes_of(Trigram trigram);

// A character as trigrams see it: a letter or digit in lower case, or one of these.
using Symbol = char32_t;
inline constexpr Symbol kBetweenWords = ' ';
inline constexpr Symbol kWildcard = 0;  // of a pattern: any number of any characters
Symbol symbol_of(char32_t character, Alphabet alphabet);

// Follows a text symbol by symbol.
class TrigramReader {
 public:
  // The trigram that this symbol completes.
  std::optional<Trigram> take(Symbol symbol);

 private:
  std::array<Symbol, 2> last_ = {kBetweenWords, kBetweenWords};
};

// Sorted and distinct.
Trigrams trigrams_of(std::string_view text, Alphabet alphabet);

// What of the second text is compared with the first.
enum class Extent : uint8_t {
  kWhole,
  kStretch,  // its best run of trigrams
  kWords     // its best run of whole words
};
// Shared trigrams, divided by those of both together. Never more than share_of(shared, those of
// `sought`).
Result<float> similarity(Extent extent, std::string_view sought, std::string_view text,
                         Alphabet alphabet);
inline float share_of(size_t part, size_t whole) {
  return whole == 0 ? 0 : static_cast<float>(part) / static_cast<float>(whole);
}

// The setting that says how much similarity the operators want.
std::string_view threshold_name(Extent extent);
Result<double> threshold(Extent extent, EvalContext& context);

}  // namespace quorate::sql::pg_trgm
