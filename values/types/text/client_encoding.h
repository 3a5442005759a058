// The conversion between a client's bytes and the text inside, which is always UTF-8.
//
// A database in SQL_ASCII keeps bytes, whatever they mean. Inside, each of them is the character with
// its number, from U+0001 to U+00FF (docs/decisions/0094-client-encodings.md). This is called raw text.
#pragma once

#include "values/types/io_context.h"
#include "values/types/text/text_encoding.h"

namespace quorate::sql {

class ClientEncoding {
 public:
  // Null where the bytes are the text itself. Else it is immutable and lives for ever.
  static const ClientEncoding* of(const Encoding& client, bool raw_text);

  const Encoding& encoding() const { return *encoding_; }
  bool has_raw_text() const { return raw_text_; }

  // As decode_text() and encode_text(). Raw text is checked in the client's encoding.
  Status decode(BytesView bytes, Bytes& out, size_t* used = nullptr) const;
  Status encode(std::string_view text, Bytes& out, Unmapped unmapped = Unmapped::kFails) const;
  // Replaces the text that begins at `at` in `out` by the client's bytes.
  Status encode_tail(size_t at, Bytes& out, Unmapped unmapped = Unmapped::kFails) const;

 private:
  const Encoding* encoding_ = nullptr;
  bool raw_text_ = false;
};

inline bool has_raw_text(const IoContext& io) {
  return io.client_encoding != nullptr && io.client_encoding->has_raw_text();
}

void append_raw_text(BytesView bytes, Bytes& out);
// A character beyond U+00FF, which can come from a role's name for example, is given in UTF-8.
void append_raw_bytes(std::string_view text, Bytes& out);

// Valid text from a client's bytes: a view of them, or of `buffer`.
Result<std::string_view> text_from_client(const IoContext& io, BytesView bytes, Bytes* buffer);
// Appends text as the client's bytes.
Status text_to_client(const IoContext& io, std::string_view text, Bytes& out);

}  // namespace quorate::sql
