// The parser "default": cuts a text into words, numbers, addresses, paths and markup.
// Frozen: stored vectors and indexes depend on where it cuts.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "values/types/text/letters.h"
#include "values/types/type.h"

namespace quorate::sql::search {

inline constexpr Oid kDefaultParser = 3722;

// With PostgreSQL's numbers. A compound is a word with hyphens.
enum class TokenType : uint8_t {
  kAsciiWord = 1,
  kWord,
  kNumWord,
  kEmail,
  kUrl,
  kHost,
  kScientific,
  kVersion,
  kNumPart,
  kPart,
  kAsciiPart,
  kBlank,
  kTag,
  kProtocol,
  kNumCompound,
  kAsciiCompound,
  kCompound,
  kUrlPath,
  kFile,
  kDecimal,
  kSigned,
  kUnsigned,
  kEntity
};

struct TokenName {
  TokenType type;
  std::string_view alias, description;
};
std::span<const TokenName> token_names();  // in the order of their numbers

// The tokens that follow a URL or a compound give its text again, part by part.
bool has_parts(TokenType type);

struct Token {
  TokenType type;
  std::string_view text;
};

class Tokenizer {
 public:
  // With kAscii, all other characters count as letters.
  explicit Tokenizer(std::string_view text, Alphabet alphabet = Alphabet::kUnicode)
      : text_(text), alphabet_(alphabet) {}
  // May throw a Refusal.
  std::optional<Token> next();

 private:
  // Where a token ends. 0: there is none.
  struct Cut {
    TokenType type = TokenType::kBlank;
    size_t end = 0;
    size_t path = 0;  // where that of a URL begins
  };

  Cut cut(size_t at);
  Cut blank(size_t at) const;
  Cut word_or_number(size_t at);
  Cut address(size_t at);
  Cut email(size_t at);
  Cut fraction(size_t at) const;
  Cut compound_part(size_t at) const;
  size_t tag_end(size_t at);

  const std::string_view text_;
  const Alphabet alphabet_;
  size_t at_ = 0;
  Cut url_;  // whose parts are being given
  bool in_compound_ = false;
  bool in_script_ = false;  // between <script> or <style> and its end all is blank
  // The last "@" that was tried and what came of it: several rules may ask.
  std::pair<size_t, Cut> last_email_ = {0, Cut{TokenType::kEmail, 0, 0}};
};

// 42704 for any other than kDefaultParser.
Status check_parser_name(std::string_view name);

}  // namespace quorate::sql::search
