// The characters beyond ASCII that an encoding has, in both directions. They are read from ICU at the
// first use, and corrected where PostgreSQL's tables differ.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "values/types/text/text_encoding.h"

namespace quorate::sql {

class CodeTable {
 public:
  // `encoding` has an ICU name. The table is immutable and lives for ever.
  static const CodeTable& of(const Encoding& encoding);
  explicit CodeTable(const Encoding& encoding);

  // 0 if these well-formed bytes stand for nothing.
  char32_t character(BytesView code) const;
  // False if the encoding lacks the character.
  bool put_code(char32_t c, Bytes& out) const;

 private:
  const bool has_all_planes_;  // GB18030, which counts through them
  // A code is a character's bytes as a big-endian number.
  absl::flat_hash_map<uint32_t, char32_t> characters_;
  absl::flat_hash_map<char32_t, uint32_t> codes_;
};

}  // namespace quorate::sql
