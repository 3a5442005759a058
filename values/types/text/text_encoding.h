// PostgreSQL's encodings, and conversions between them and UTF-8, in which all text is held.
// Each has the characters of ASCII as their own bytes.
#pragma once

#include <string_view>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::sql {

inline constexpr int kSqlAsciiNumber = 0, kUtf8Number = 6;
inline constexpr size_t kEncodingCount = 42;

// Which bytes make a character.
enum class CodeForm : uint8_t {
  kSingleByte,
  kEuc,
  kEucJp,
  kEucTw,
  kShiftJis,
  kDoubleByte,
  kGb18030
};

struct Encoding {
  int number = 0;             // pg_char_to_encoding()
  std::string_view name;      // "WIN1252"
  std::string_view aliases;   // in lower case without punctuation, separated by blanks
  const char* icu = nullptr;  // ICU's name, if it is converted by a table
  CodeForm form = CodeForm::kSingleByte;

  bool is_utf8() const { return number == kUtf8Number; }
  // Bytes of which nothing is known. They are never converted.
  bool is_sql_ascii() const { return number == kSqlAsciiNumber; }
  // PostgreSQL has no database in it, because it hides bytes of ASCII inside other characters.
  bool is_for_clients_only() const { return number >= 35; }
};

// "latin1", "ISO-8859-1", "windows-1252": case and punctuation do not matter. Null where PostgreSQL
// has no such encoding.
const Encoding* find_encoding(std::string_view name);
const Encoding* find_encoding(int64_t number);

// 0A000 for an encoding of which only the name is known.
Status check_convertible(const Encoding& encoding);

// The functions below fail with 22021 for bytes that are no character, and with 22P05 for a
// character that the other side lacks. What came before the error has been appended.
// With `used`, the bytes may end inside a character. It gets how many of them were whole characters.

Status check_text(const Encoding& encoding, BytesView bytes, size_t* used = nullptr);
// Appends UTF-8.
Status decode_text(const Encoding& from, BytesView bytes, Bytes& out, size_t* used = nullptr);

enum class Unmapped : bool { kFails, kBecomesQuestionMark };
// Zero bytes in `text` stay as they are.
Status encode_text(const Encoding& to, std::string_view text, Bytes& out,
                   Unmapped unmapped = Unmapped::kFails);

}  // namespace quorate::sql
