// The character sets that PostgreSQL has, by its names; text inside is always UTF-8.
#pragma once

#include <memory>
#include <string_view>

#include "base/bytes.h"
#include "base/status.h"

struct UConverter;

namespace quorate::sql {

struct Encoding {
  std::string_view name;  // "WIN1252"
  std::string_view icu;   // the library's name for it; empty: it cannot be converted
  bool is_utf8() const { return name == "UTF8"; }
};

// "latin1", "ISO-8859-1", "windows-1252": case and punctuation do not matter. Null where PostgreSQL
// has no such encoding (UTF-16, for one).
const Encoding* find_encoding(std::string_view name);

// Converts a stream, whose pieces may end anywhere.
class EncodingConverter {
 public:
  // 0A000 where the encoding cannot be converted.
  static Result<EncodingConverter> open(const Encoding& encoding);

  // Appends UTF-8. What comes before an error is appended too: 22021 for bytes that are no
  // character, 22P05 for one that Unicode does not have. `end`: no more will come.
  Status decode(BytesView bytes, bool end, Bytes& out);
  // Appends UTF-8 text as bytes of the encoding; 22P05 for a character that it does not have.
  Status encode(BytesView text, Bytes& out);

 private:
  struct Close {
    void operator()(UConverter* c) const;
  };
  EncodingConverter(const Encoding& encoding, UConverter* converter)
      : encoding_(&encoding), converter_(converter) {}

  const Encoding* encoding_;
  std::unique_ptr<UConverter, Close> converter_;
  std::u16string text_;
};

}  // namespace quorate::sql
