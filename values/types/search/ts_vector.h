// tsvector: the lexemes of a document, each with the positions at which it stands.
//
// A Datum holds the binary form (frozen, it is on disk), with big-endian numbers:
//
//   4 bytes   number of lexemes; then for each, in the order of their bytes:
//             its text, a zero byte, 2 bytes for the number of its positions,
//             and 2 bytes for each of them: weight << 14 | position
#pragma once

#include <map>
#include <vector>

#include "values/types/type_ops.h"

namespace quorate::sql {

namespace oid {
inline constexpr Oid kTsvector = 3614, kTsquery = 3615, kRegconfig = 3734, kRegdictionary = 3769;
}  // namespace oid

extern const TypeOps kTsvectorOps, kTsqueryOps;

namespace search {

inline constexpr size_t kLexemeBytesMax = 2047;
inline constexpr size_t kValueBytesMax = (1 << 20) - 1;  // all lexemes and positions of a value
inline constexpr size_t kPositionsMax = 256;             // of a lexeme; more are dropped
inline constexpr int kLastPosition = 16383;              // later words all stand here
inline constexpr std::string_view kWeightLetters = "DCBA";

// The place of a letter of either case in kWeightLetters, or -1.
int weight_of_letter(char letter);

struct Position {
  int at = 0;  // from 1
  int weight = 0;
};

// A view into a Datum.
struct Lexeme {
  std::string_view text;
  BytesView packed;

  size_t count() const { return packed.size() / 2; }  // 0 after strip()
  Position position(size_t i) const {
    const int high = static_cast<uint8_t>(packed[2 * i]);
    return {(high & 0x3f) << 8 | static_cast<uint8_t>(packed[2 * i + 1]), high >> 6};
  }
  std::vector<Position> positions() const;
};
using Lexemes = std::span<const Lexeme>;

// Sorted and distinct.
std::vector<Lexeme> lexemes_of(const Datum& vector);
// The one with this text, or all that begin with it.
Lexemes find_lexemes(Lexemes all, std::string_view text, bool prefix);

// Takes lexemes and positions in any order and any number of times.
class VectorBuilder {
 public:
  // The list to which to add its positions, valid until the next call.
  std::vector<Position>& operator[](std::string_view text);
  // Whether finish() is sure to fail.
  bool is_overfull() const { return text_bytes_ > kValueBytesMax; }
  // 54000 beyond kValueBytesMax.
  Result<Datum> finish();

 private:
  std::map<std::string, std::vector<Position>, std::less<>> lexemes_;
  size_t text_bytes_ = 0;
};

}  // namespace search
}  // namespace quorate::sql
