// Fingerprints of what the linked libraries do to text. Stored keys depend on that behaviour, so an
// index records the fingerprints that it was built with (sql/analyze/text_rules.h).
//
// A fingerprint is a hash of a library's answers to a fixed sample. It is 0 for the answers of
// libstemmer 2.2.0 and ICU 72, which the releases that recorded no fingerprints were built with.
// The samples and the hash are frozen: a change would make every dependent index unusable.
#pragma once

#include <cstdint>

#include "values/functions/registry.h"

namespace quorate::sql {

struct LibraryFingerprints {
  uint64_t letters = 0;      // case mapping and character classes of the default collation
  uint64_t icu_locales = 0;  // the same and the order of the ICU collations, and normalization
  uint64_t stemmers = 0;
};

// The first call computes them, which takes some tens of milliseconds and cannot pause.
const LibraryFingerprints& library_fingerprints();

// Whether the result depends on case mapping or character classes.
bool uses_letters(const FunctionInfo& function);

}  // namespace quorate::sql
