// Everything that decides how a key encodes text. Frozen: on disk.
#pragma once

#include <string>

namespace quorate::sql {

struct TextOrder {
  std::string icu_locale;      // empty: bytes decide. The root locale is "und"
  bool deterministic = true;   // texts that the locale finds equal are ordered by their bytes
  bool ascii_letters = false;  // citext and trigrams fold only the letters of ASCII

  bool is_bytewise() const { return icu_locale.empty() && !ascii_letters; }
  friend bool operator==(const TextOrder&, const TextOrder&) = default;
  template <class A>
  void serialize(A& a) {
    a(icu_locale, deterministic, ascii_letters);
  }
};

}  // namespace quorate::sql
