// Character sets that text comes in and goes out in; inside all text is UTF-8. Names and numbers
// are PostgreSQL's. Sets of one byte a character are converted; of the others only the names are
// known.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::sql {

struct CharacterSet {
  int number = 0;         // pg_char_to_encoding()
  std::string_view name;  // "LATIN1"
};

// By any of PostgreSQL's spellings ("latin1", "ISO-8859-1"); nullptr where there is no such set.
const CharacterSet* find_character_set(std::string_view name);
const CharacterSet* find_character_set(int number);

// To UTF-8. 22021 for bytes that are no text in the set, 22P05 for characters that Unicode lacks,
// 0A000 where the set isn't converted.
Result<std::string> decode_text(const CharacterSet& from, BytesView bytes);
// From UTF-8. 22P05 for characters that the set lacks.
Result<Bytes> encode_text(const CharacterSet& to, std::string_view text);

}  // namespace quorate::sql
