// Everything that decides how a key encodes text. Frozen: on disk.
#pragma once

#include <string>

#include "values/types/text/collation_id.h"

namespace quorate::sql {

struct TextOrder {
  std::string icu_locale;      // empty: bytes decide. The root locale is "und"
  bool deterministic = true;   // texts that the locale finds equal are ordered by their bytes
  bool ascii_letters = false;  // citext and trigrams fold only the letters of ASCII
  // A key's order keeps its collation in the process, since codecs and plans point to that. It is
  // set by decoding, and by Collation::key_order().
  CollationId collation = {};

  bool is_bytewise() const { return icu_locale.empty() && !ascii_letters; }
  friend bool operator==(const TextOrder& a, const TextOrder& b) {
    return a.icu_locale == b.icu_locale && a.deterministic == b.deterministic &&
           a.ascii_letters == b.ascii_letters;
  }
  template <class A>
  void serialize(A& a) {
    a(icu_locale, deterministic, ascii_letters);
    if constexpr (A::kDecoding) keep_collation();
  }
  void keep_collation();
};

}  // namespace quorate::sql
